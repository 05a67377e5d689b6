/**
 * A workload in an account with small limits. It never gets more streams, consumers or bytes than those allow, and what
 * it frees can be used again.
 */
import { addConsumer, addStream, api, ATTEMPT_MS, outcomeOf } from '../clients/jetstream.ts';
import type { Workload } from '../stage.ts';

const LIMITS = { streams: 2, consumers: 2, bytes: 24_000 };
const PAYLOAD = 'x'.repeat(2000);
const REPLICAS = 3;

export const THRIFTY_ACCOUNT = `THRIFTY {
  users: [{ user: thrifty, password: secret }]
  jetstream { max_streams: ${LIMITS.streams}, max_consumers: ${LIMITS.consumers}, max_file: ${LIMITS.bytes} }
}`;

export const quotas: Workload = async (stage) => {
  const { random, history } = stage;
  const clients = [1, 2].map(() => stage.client('thrifty', { user: 'thrifty' }));
  const client = clients[0]!;
  await stage.eventually('PURSE is created', () => addStream(client, 'PURSE', { num_replicas: REPLICAS }));
  const publish = async () =>
    outcomeOf(await random.pick(clients).request('PURSE', PAYLOAD, { timeoutMs: ATTEMPT_MS }));
  let names = 0;
  const checkUse = async (): Promise<boolean> => {
    const info = await api<{ state: { bytes: number; consumer_count: number } }>(client, 'STREAM.INFO.PURSE');
    const listed = await api<{ total: number }>(client, 'STREAM.NAMES');
    await api(client, 'INFO');
    const { bytes = 0, consumer_count: consumers = 0 } = info?.state ?? {};
    // A leader knows only its own copy exactly. It hears of the others late, or not at all.
    const used = { streams: listed?.total ?? 0, consumers, bytes };
    const isWithin = (['streams', 'consumers', 'bytes'] as const).every((name) => used[name] <= LIMITS[name]);
    history.check(isWithin, () => `THRIFTY has ${JSON.stringify(used)}`);
    return info !== undefined && listed !== undefined;
  };
  const steps: (() => Promise<unknown>)[] = [
    checkUse,
    () => Promise.all(clients.map((each) => addStream(each, `EXTRA${++names}`, { num_replicas: REPLICAS }))),
    () => Promise.all(clients.map((each) => addConsumer(each, `PURSE.c${++names}`, {}))),
    () => api(client, 'STREAM.PURGE.PURSE', { keep: 3 }),
  ];
  const spending = stage.repeat('spending', 200, async () => {
    if (random.chance(0.4)) await random.pick(steps)();
    else
      for (const { kind } of await Promise.all([publish(), publish(), publish()]))
        history.count(`thrifty publishes ${kind}`);
  });
  return async () => {
    await spending();
    await stage.eventually('THRIFTY is within its limits', checkUse);
    await stage.eventually('PURSE is emptied', () => api(client, 'STREAM.PURGE.PURSE'));
    await stage.eventually('PURSE has room again', async () => (await publish()).kind === 'done');
  };
};
