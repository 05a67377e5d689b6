/** A workload with a plain stream: publishers, a watcher, deletions with erasure, and a mirror. */
import { api, readStream, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { OrderedConsumer } from '../clients/ordered-consumer.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory, markOf, type Published } from './publish-history.ts';

/** The longest time for an erasure that docs/guarantees.md allows. */
const ERASURE_MS = 60_000;

export const streams: Workload = async (stage) => {
  const { random, world, operator } = stage;
  const publishes = new PublishHistory(stage, 'LOG');
  await stage.addStream('LOG', { subjects: ['log.*'], num_replicas: random.pick([3, world.nodes.length]) });
  // An erasure doesn't reach the copies in a mirror.
  const extra = random.pick(['erasures', 'erasures', 'mirror', 'source'] as const);
  if (extra === 'mirror') await stage.addStream('COPY', { mirror: { name: 'LOG' }, duplicate_window: 0 });
  if (extra === 'source') await stage.addStream('COPY', { sources: [{ name: 'LOG' }] });
  const writers = [publisher(stage, publishes), publisher(stage, publishes)];
  if (extra === 'erasures') writers.push(eraser(stage, publishes));
  const watcher = watch(stage, publishes);

  return async () => {
    for (const done of writers) await done();
    await stage.eventually(
      'LOG stores a new message',
      async () => (await publishes.publish(operator.admin, 'log.0')).seq,
    );
    const content = await stage.eventually('LOG is read', () => readStream(world, operator.admin, 'LOG'));
    publishes.checkContent(content);
    await stage.eventually('the watcher of LOG has every message', () => watcher.lastSeq === publishes.lastSeq);
    if (extra === 'erasures') await checkErased(stage, publishes);
    else await checkCopy(stage, publishes);
  };
};

function publisher(stage: Stage, publishes: PublishHistory): () => Promise<unknown> {
  const { random } = stage;
  const client = stage.client('publisher');
  const publish = () => publishes.publish(client, `log.${random.below(5)}`, random.pick([0, 0, 0, 200, 3000, 40_000]));
  return stage.repeat(client.name, 400, () => Promise.all(Array.from({ length: random.pick([1, 1, 2, 6]) }, publish)));
}

/**
 * Further copies of a publish are not erased. Its client may have repeated it, or its node, if the leader was replaced.
 */
function wasSentOnce({ attempts, metElection }: Published): boolean {
  return attempts === 1 && metElection === false;
}

function eraser(stage: Stage, publishes: PublishHistory): () => Promise<unknown> {
  const client = stage.client('eraser');
  return stage.repeat(client.name, 2000, async () => {
    const candidates = publishes.acknowledged().filter((message) => wasSentOnce(message) && !message.deletion);
    if (candidates.length === 0) return;
    const message = stage.random.pick(candidates);
    message.deletion = 'asked';
    if (await api(client, 'STREAM.MSG.DELETE.LOG', { seq: message.seq })) message.deletion = 'confirmed';
  });
}

function watch(stage: Stage, publishes: PublishHistory): OrderedConsumer {
  const { history } = stage;
  const watcher: OrderedConsumer = new OrderedConsumer(stage.world, stage.client('watcher'), 'LOG', (delivery) => {
    const { lastSeq } = watcher;
    publishes.seen(delivery);
    history.check(delivery.seq > lastSeq, () => `the watcher got ${delivery.seq} after ${lastSeq}`);
    for (let seq = Math.max(lastSeq + 1, stage.firstSeq); seq < delivery.seq; seq++) {
      history.check(publishes.bySeq.get(seq)?.deletion !== undefined, () => `the watcher missed ${seq}`);
    }
  });
  watcher.onRepeat = ({ seq }) => {
    history.check(false, () => `the watcher's subscription got ${seq} again`);
  };
  return watcher;
}

/** A node that has given up its replica learns of no later erasure, so only the stream's present nodes count. */
async function checkErased(stage: Stage, publishes: PublishHistory): Promise<void> {
  const { world, history, operator } = stage;
  const members = await stage.eventually('LOG is settled', () => settledMembers(operator.admin, 'LOG'));
  for (const { id } of publishes.acknowledged().filter(({ deletion }) => deletion === 'confirmed')) {
    const places = (): string[] => members.flatMap((name) => world.node(name).volume.root.search(markOf(id), name));
    await world.within(
      ERASURE_MS,
      () => `${id} is erased from ${places().join(', ')}`,
      async () => {
        if (places().length === 0) return true;
        // A search reads every file.
        await world.sleep(2000);
        return false;
      },
    );
    history.count('erasures');
  }
}

async function checkCopy(stage: Stage, publishes: PublishHistory): Promise<void> {
  const { world, history, operator } = stage;
  const copied = async (): Promise<number> => (await streamInfo(operator.admin, 'COPY'))?.state.messages ?? 0;
  await stage.eventually('COPY has every message of LOG', async () => (await copied()) >= publishes.count);
  const content = await stage.eventually('COPY is read', () => readStream(world, operator.admin, 'COPY'));
  const wrong = content.find(({ payload }, at) => payload !== publishes.bySeq.get(stage.firstSeq + at)?.payload);
  history.check(wrong === undefined, () => `COPY differs from LOG at sequence ${wrong?.seq}`);
}
