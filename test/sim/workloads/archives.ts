/**
 * A workload that backs a stream up while clients publish to it, and restores the archive under another name. Either
 * transfer may be given up at any chunk. A restore that is confirmed has exactly the messages up to the backup's end,
 * and the stream's consumer. One that was given up leaves its name free.
 */
import type { Client } from '../clients/client.ts';
import { addStream, api, ATTEMPT_MS, outcomeOf, readStream, streamInfo } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const GIVING_UP = 0.04;

interface Archive {
  readonly config: object;
  readonly state: { readonly last_seq: number };
  readonly chunks: readonly string[];
}

export const archives: Workload = async (stage) => {
  const { world, random, history, operator } = stage;
  await stage.addStream('VAULT', { subjects: ['vault.*'] });
  await stage.addConsumer('VAULT.reader', {});
  const [publishes, client] = [new PublishHistory(stage, 'VAULT'), stage.client('archivist')];
  const restored = new Map<string, Archive>();
  let names = 0;
  const copy = async (): Promise<boolean> => {
    const [name, knownSeq] = [`RESTORED${++names}`, publishes.lastSeq];
    const archive = await backUp(stage, client);
    if (archive === undefined) return false;
    history.check(archive.state.last_seq >= knownSeq, () => `a backup ends before the acknowledged ${knownSeq}`);
    if (await restore(stage, client, name, archive)) restored.set(name, archive);
    return restored.has(name);
  };
  const loads = [
    stage.repeat('filling the vault', 200, async () => {
      await publishes.publish(client, `vault.${random.below(3)}`, random.pick([0, 2000]));
      if (random.chance(0.2)) client.publish('$JS.API.CONSUMER.MSG.NEXT.VAULT.reader', '1', { reply: '_INBOX.vault' });
    }),
    stage.repeat('copying the vault', 1500, copy),
  ];
  client.subscribe('_INBOX.vault', () => undefined);
  return async () => {
    for (const isOver of loads) await isOver();
    await stage.eventually('the vault is copied', copy);
    for (const [name, { state }] of [...restored].slice(-2)) {
      const content = await stage.eventually(`${name} is read`, () => readStream(world, operator.admin, name));
      for (const message of content) publishes.seen(message);
      const expected = Math.max(0, state.last_seq - stage.firstSeq + 1);
      history.check(content.length === expected, () => `${name} has ${content.length} messages, not ${expected}`);
      await stage.eventually(`${name} has its consumer`, () => api(operator.admin, `CONSUMER.INFO.${name}.reader`));
      history.count('archives restored');
    }
    const lost = `RESTORED${names - 1}`;
    if (names === 1 || restored.has(lost)) return;
    await stage.eventually(`${lost} is whole, or its name is free`, async () => {
      return (await streamInfo(client, lost))?.cluster?.leader ?? (await addStream(client, lost, { num_replicas: 1 }));
    });
  };
};

async function backUp({ world, random, faultsAreOver }: Stage, client: Client): Promise<Archive | undefined> {
  const [deliver_subject, chunks] = [client.newInbox(), [] as string[]];
  let end: 'whole' | 'broken' | 'given up' | undefined;
  await client.connected();
  const [connections, sinceMs] = [client.connections, world.nowMs];
  const unsubscribe = client.subscribe(deliver_subject, ({ payload, reply, status }) => {
    if (payload === '') end ??= status === 0 || status === 204 ? 'whole' : 'broken';
    else if (!faultsAreOver && random.chance(GIVING_UP)) end = 'given up';
    else if (end === undefined && chunks.push(payload) > 0 && reply !== '') client.publish(reply);
  });
  const request = { deliver_subject, chunk_size: 1024, window_size: 4096, jsck: random.chance(0.3) };
  const answer = await api<Archive>(client, 'STREAM.SNAPSHOT.VAULT', request);
  for (let tries = 0; answer !== undefined && end === undefined && tries < 50; tries++) await world.sleep(100);
  unsubscribe();
  if (answer && end === 'whole' && connections === client.connections) return { ...answer, chunks };
  if (end !== 'given up') world.excuses.judge('abandoned transfer', sinceMs, `a backup is ${end ?? 'not sent'}`);
  return undefined;
}

/** Resolves with true if the server has confirmed the whole restore. */
async function restore(
  stage: Stage,
  client: Client,
  name: string,
  { config, state, chunks }: Archive,
): Promise<boolean> {
  const request = { config: { ...config, name, subjects: [name] }, state };
  const sinceMs = stage.world.nowMs;
  const failed = (step: string): false => {
    stage.world.excuses.judge('abandoned transfer', sinceMs, `the restore of ${name} fails at ${step}`);
    return false;
  };
  const begun = await api<{ deliver_subject: string }>(client, `STREAM.RESTORE.${name}`, request);
  if (begun === undefined) return failed('its start');
  for (const chunk of chunks) {
    if (!stage.faultsAreOver && stage.random.chance(GIVING_UP)) return false;
    const answer = await client.request(begun.deliver_subject, chunk, { timeoutMs: ATTEMPT_MS });
    if (answer?.status !== 0 || answer.payload !== '') return failed('a chunk');
  }
  const outcome = outcomeOf(await client.request(begun.deliver_subject, '', { timeoutMs: ATTEMPT_MS }));
  return outcome.kind === 'done' || failed('its end');
}
