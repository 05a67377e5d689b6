/**
 * Tests that runs change nothing that a client or an operator can see. Each seed draws a stream and several readers. A
 * reader gets its consumer twice, with runs and without, and must see the same bytes and cause the same counters.
 */
import assert from 'node:assert/strict';
import { AckEpoch } from '../../../src/consumer/acks/ack-epoch.ts';
import { Delivery } from '../../../src/consumer/delivery/delivery.ts';
import { PushTarget } from '../../../src/consumer/delivery/push-target.ts';
import { PullQueue } from '../../../src/consumer/pull/pull-queue.ts';
import { Route } from '../../../src/router/route.ts';
import { test } from '../../harness/computing-test.ts';
import { byTier, searchSeeds, seedsUpTo, THIRD_TIER } from '../../harness/seeds.ts';
import { api, settledMembers } from '../clients/jetstream.ts';
import { faulty, type Faulty, sound, withAllFaulty, withFaulty } from '../faulty.ts';
import { Random } from '../random.ts';
import { createStream, playScenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { HUB, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';
import { WEBSOCKET_PORT, World } from '../world.ts';
import {
  type DrawnPull,
  drawReader,
  drawStream,
  MAX_MESSAGE_BYTES,
  PACED_MS,
  type ReaderPlan,
  SECRET_SUBJECT,
  type StreamPlan,
} from './plan.ts';
import { Reader } from './reader.ts';

const READERS_PER_SEED = 6;
/** Everything that a step of the reader sets off has ended by then. */
const STEP_MS = 600;

const WITHOUT_RUNS = faulty(Route, {
  get takesRuns() {
    return false;
  },
});

/** Number of messages that have followed another one in its run. */
let followers = 0;
const advance = sound(Delivery, 'advance');
const COUNTING = faulty(Delivery, {
  advance() {
    const hasMoved = advance.call(this);
    if (hasMoved) followers++;
    return hasMoved;
  },
});

interface Places {
  readonly leader: ServerNode;
  readonly edge: ServerNode;
}

async function fill(stage: Stage, { storage, firstSeq, messages, entryLength, deleted }: StreamPlan): Promise<void> {
  const { admin } = stage.operator;
  const config = { subjects: ['s.>'], storage, first_seq: firstSeq, max_msg_size: MAX_MESSAGE_BYTES };
  await createStream(stage, 'S', { ...config, num_replicas: stage.world.nodes.length });
  for (const [at, { subject, payload, ...options }] of messages.entries()) {
    if ((at + 1) % entryLength !== 0 && at + 1 < messages.length) admin.publish(subject, payload, options);
    else assert.ok(await admin.request(subject, payload, options));
  }
  await Promise.all(deleted.map((at) => api(admin, 'STREAM.MSG.DELETE.S', { seq: firstSeq + at, no_erase: true })));
}

async function consumerCounters({ operator }: Stage): Promise<string> {
  const info = await api<Record<string, unknown>>(operator.admin, 'CONSUMER.INFO.S.C');
  const names = ['delivered', 'ack_floor', 'consumer_seq', 'stream_seq'];
  return JSON.stringify(info, [...names, 'num_ack_pending', 'num_redelivered', 'num_waiting', 'num_pending']);
}

async function connectionCounters({ operator }: Stage, node: ServerNode, { connectionId }: Reader): Promise<string> {
  const answer = await operator.askNode(node, 'CONNZ', { cid: connectionId, state: 2, subscriptions_detail: true });
  const names = ['data', 'connections', 'subscriptions_list_detail', 'sid', 'msgs', 'max'];
  const counters = JSON.stringify(answer, [...names, 'in_msgs', 'out_msgs', 'out_bytes', 'pending_bytes']);
  assert.match(counters, /"out_msgs"/);
  return counters;
}

function pullLine({ inbox, body }: DrawnPull): string {
  const json = JSON.stringify(body);
  return `PUB $JS.API.CONSUMER.MSG.NEXT.S.C ${inbox} ${json.length}\r\n${json}`;
}

/** Creates the consumer, lets the reader go through its rounds, and returns all that could be seen. */
async function observe(stage: Stage, { leader, edge }: Places, plan: ReaderPlan): Promise<string[]> {
  const { world, operator } = stage;
  const { way, config, rounds, maxMessages, stop } = plan;
  const node = way === 'link' ? edge : way === 'otherNode' ? world.nodes.find((each) => each !== leader)! : leader;
  const reader = new Reader(world, node, plan);
  await world.sleep(100);
  reader.send('SUB to.0 1', 'SUB to.1 2', ...(maxMessages === undefined ? [] : [`UNSUB 1 ${maxMessages}`]));
  await world.sleep(100);
  assert.ok(await api(operator.admin, 'CONSUMER.CREATE.S.C', { stream_name: 'S', config }));
  const seen: string[] = [];
  for (const [round, pulls] of rounds.entries()) {
    if (round > 0 && stop === 'connection') reader.close();
    if (round > 0 && stop === 'nothing') reader.answer();
    await world.sleep(STEP_MS);
    if (round === 2 && reader.arrivalsMs.length >= (maxMessages ?? Infinity)) reader.send('SUB to.0 3');
    reader.send(...pulls.map(pullLine));
    await world.sleep(STEP_MS);
    if (round === 0 && 'rate_limit_bps' in config)
      seen.push(reader.arrivalsMs.at(-1)! - reader.arrivalsMs[0]! > PACED_MS / 4 ? 'paced' : 'at once');
    seen.push(...reader.takeLines(), await consumerCounters(stage));
  }
  if (way !== 'link') seen.push(await connectionCounters(stage, node, reader));
  reader.close();
  assert.ok(await api(operator.admin, 'CONSUMER.DELETE.S.C'));
  return seen;
}

function firstDifference(withRuns: readonly string[], without: readonly string[]): string | undefined {
  for (let at = 0; at < Math.max(withRuns.length, without.length); at++) {
    if (withRuns[at] !== without[at]) return `line ${at} is ${withRuns[at]} with runs, and ${without[at]} without`;
  }
  return undefined;
}

/** Returns the violations of a seed. */
async function compare(seed: number): Promise<readonly string[]> {
  const random = new Random(seed);
  const isCluster = seed % 4 === 0;
  const stream = drawStream(random, seed % 3 === 0);
  const readers = Array.from({ length: READERS_PER_SEED }, () => drawReader(random, stream, isCluster));
  const options = {
    nodes: isCluster ? 3 : 1,
    jetstream: HUB.jetstream,
    settings: `${HUB.settings}, websocket { port: ${WEBSOCKET_PORT}, no_tls: true }, trace: ${random.chance(0.25)}`,
    app: 'exports: [{ stream: "to.*" }]',
    appUsers: `{ user: limited, password: secret, permissions: { subscribe: { deny: ${SECRET_SUBJECT} } } }`,
    accounts: `OTHER {
      users: [{ user: importer, password: secret }], imports: [{ stream: { account: APP, subject: "to.*" } }]
    }`,
  };
  const world = new World({ ...options, seed });
  const script = async (stage: Stage): Promise<void> => {
    const edge = startEdge(world, 'west');
    await fill(stage, stream);
    const members = isCluster ? await stage.eventually('S', () => settledMembers(stage.operator.admin, 'S')) : ['n1'];
    const places = { leader: world.node(members[0]!), edge };
    await world.sleep(STEP_MS);
    for (const plan of readers) {
      const withRuns = await observe(stage, places, plan);
      await withFaulty(WITHOUT_RUNS, async () => {
        const before = followers;
        const without = await observe(stage, places, plan);
        assert.equal(followers, before, 'no message follows another one');
        const difference = firstDifference(withRuns, without);
        world.history.check(difference === undefined, () => `${difference!}, for ${JSON.stringify(plan)}`);
      });
    }
  };
  // Each consumer is a new epoch, whose leading zeros would differ from the last one's. These end in the middle of the
  // stream.
  const zerosThrough = stream.firstSeq + stream.messages.length / 2;
  const sameZeros = faulty(AckEpoch, { epochZeros: (seq) => (seq <= zerosThrough ? 3 : 0) });
  await withFaulty(sameZeros, () => withFaulty(COUNTING, () => playScenario(world, { title: '', options, script })));
  return world.history.violations;
}

test('readers get the same bytes and counters with runs and without', async () => {
  const seeds = seedsUpTo(byTier({ merge: 15, all: 100 }));
  for (const seed of seeds) {
    const violations = await compare(seed);
    assert.ok(violations.length === 0, `SIM_SEED=${seed} ${violations.join('\n')}`);
  }
  assert.ok(followers > 100 * seeds.length, `only ${followers} messages have followed another one`);
});

const capacityForPulls = sound(PullQueue, 'capacityForRun');
const PLANTED: Record<string, readonly Faulty[]> = {
  'a run ignores flow control': [faulty(PushTarget, { capacityForRun: () => Infinity })],
  'the first request of an inbox gets the whole run': [
    faulty(PullQueue, {
      capacityForRun(first, nowMs) {
        return Math.min(first.remaining, capacityForPulls.call(this, first, nowMs));
      },
      inTurn: (first, count) => Array.from({ length: count }, () => first),
    }),
  ],
  'a run ignores the limit of bytes and other inboxes': [faulty(PullQueue, { capacityForRun: () => 2 })],
};

for (const [fault, changes] of Object.entries(PLANTED)) {
  test(`the comparison notices if ${fault}`, THIRD_TIER, () =>
    withAllFaulty(changes, async () => {
      await searchSeeds(60, async (seed) => (await compare(seed)).some((each) => each.includes('with runs')));
    }),
  );
}
