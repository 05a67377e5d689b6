/** Tests that a reader which pauses stays connected, and that one which is dead harms no client but its publishers. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { connect } from '../../mqtt/probe.ts';
import type { Client, ClientOptions } from '../clients/client.ts';
import { fetch, NS_PER_MS } from '../clients/jetstream.ts';
import { createStream, scenario, type ScenarioOptions } from '../scenario.ts';
import { HUB, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

/** The share for output is 15 MiB. */
const SINGLE: ScenarioOptions = {
  nodes: 1,
  limits: { memoryMiB: 160, maxPendingKiB: 65_536, maxPayloadKiB: 1024 },
  isTestOnly: true,
  // Otherwise a whole flood would arrive before any write can end.
  prepare: (world) => {
    world.network.path(world.clients.host, world.node('n1').host).bytesPerMs = 100_000;
  },
};
const MESSAGE_BYTES = 16_000;
/** These are more than the share holds, even when it is overdrawn. */
const MESSAGES = 1600;
const QUIET_MS = 100;
const WRITE_DEADLINE_MS = 10_000;
const JOBS = 5;
const ACK_WAIT_MS = 3000;

/** A client that doesn't give up on its server during a scenario. */
function patientClient(stage: Stage, role: string, options: ClientOptions = {}): Client {
  return stage.client(role, { node: stage.world.node('n1'), stays: true, pingMs: 60_000, ...options });
}

/** Reads `feed`, and checks the order. */
class Reader {
  readonly client: Client;
  count = 0;

  constructor(stage: Stage) {
    this.client = patientClient(stage, 'reader');
    this.client.subscribe('feed', ({ payload }) => {
      assert.equal(Number.parseInt(payload), this.count++);
    });
  }
}

/** Returns a reader that continues, and one that has stopped reading. Older clients have then shown that they can wait. */
async function twoReaders(stage: Stage): Promise<{ healthy: Reader; paused: Reader }> {
  const [healthy, paused] = [new Reader(stage), new Reader(stage)];
  await stage.world.sleep(WRITE_DEADLINE_MS / 2 + QUIET_MS);
  paused.client.stopReading();
  return { healthy, paused };
}

function payloadOf(at: number): string {
  return `${at}`.padEnd(MESSAGE_BYTES, '.');
}

function flood(publisher: Client): void {
  for (let at = 0; at < MESSAGES; at++) publisher.publish('feed', payloadOf(at));
}

function expectAll(stage: Stage, withinMs: number, ...readers: Reader[]): Promise<unknown> {
  const what = (): string => `the readers have ${readers.map(({ count }) => count).join()} of ${MESSAGES} messages`;
  return stage.world.within(withinMs, what, () => readers.every(({ count }) => count === MESSAGES));
}

/** Lets the worker take jobs that have one attempt, and finish them after `work`. Fails if one counts as failed. */
async function finishJobs(stage: Stage, worker: Client, work: () => void): Promise<void> {
  const { world, operator } = stage;
  await createStream(stage, 'Q', { retention: 'workqueue' });
  await stage.addConsumer('Q.W', { max_deliver: 1, ack_wait: ACK_WAIT_MS * NS_PER_MS });
  for (let job = 0; job < JOBS; job++) await operator.admin.request('Q', 'job');
  let failed = 0;
  operator.admin.subscribe('$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.>', () => failed++);
  const jobs = await fetch(world, worker, { consumer: 'Q.W', batch: JOBS, expiresMs: 1000 });
  assert.equal(jobs.length, JOBS);
  work();
  const acks = Promise.all(jobs.map(({ reply }) => worker.request(reply, '+ACK', { timeoutMs: ACK_WAIT_MS })));
  assert.ok(
    (await acks).every((answer) => answer?.status === 0),
    'all acks are confirmed in time',
  );
  await world.sleep(ACK_WAIT_MS);
  assert.equal(failed, 0);
}

scenario('a reader that pauses for seven seconds in a flood gets every message', SINGLE, async (stage) => {
  const publisher = patientClient(stage, 'publisher');
  const { healthy, paused } = await twoReaders(stage);
  flood(publisher);
  await stage.world.sleep(7000);
  paused.client.resumeReading();
  await expectAll(stage, 2000, healthy, paused);
});

scenario(
  "a dead reader fails no job of a worker that publishes to it on its acks' connection",
  SINGLE,
  async (stage) => {
    const worker = patientClient(stage, 'worker');
    const { healthy } = await twoReaders(stage);
    await finishJobs(stage, worker, () => {
      flood(worker);
    });
    assert.equal(healthy.count, MESSAGES);
  },
);

scenario('a dead reader holds up its own publisher until the write deadline, and no other', SINGLE, async (stage) => {
  const [publisher, worker] = [patientClient(stage, 'publisher'), patientClient(stage, 'worker')];
  const [bystander, service] = [patientClient(stage, 'bystander'), patientClient(stage, 'service')];
  service.subscribe('service', ({ reply, payload }) => {
    service.publish(reply, payload);
  });
  const { healthy } = await twoReaders(stage);
  flood(publisher);
  await stage.world.sleep(2000);

  const payload = 'x'.repeat(4 * MESSAGE_BYTES);
  for (let call = 0; call < 10; call++)
    assert.equal((await bystander.request('service', payload, { timeoutMs: QUIET_MS }))?.payload, payload);
  await finishJobs(stage, worker, () => undefined);
  assert.ok(healthy.count < MESSAGES, 'the publisher still waits');
  await expectAll(stage, WRITE_DEADLINE_MS - ACK_WAIT_MS, healthy);
});

scenario('a dead reader does not make a new client with a short ping interval reconnect', SINGLE, async (stage) => {
  const { healthy } = await twoReaders(stage);
  const publisher = patientClient(stage, 'publisher', { pingMs: 1000 });
  await stage.world.sleep(QUIET_MS);
  flood(publisher);
  await expectAll(stage, WRITE_DEADLINE_MS / 2, healthy);
  assert.equal(publisher.connections, 1);
});

scenario('readers that die one after another hold up their publisher only once', SINGLE, async (stage) => {
  const publisher = patientClient(stage, 'publisher');
  const second = new Reader(stage);
  const { healthy } = await twoReaders(stage);
  flood(publisher);
  await stage.world.sleep(WRITE_DEADLINE_MS - 1000);
  second.client.stopReading();
  for (let at = MESSAGES; at < 2 * MESSAGES; at++) publisher.publish('feed', payloadOf(at));
  await stage.world.sleep(WRITE_DEADLINE_MS);
  assert.equal(healthy.count, 2 * MESSAGES);
});

for (const { keepalive, isWaiting } of [
  { keepalive: 60, isWaiting: true },
  { keepalive: 10, isWaiting: false },
]) {
  const title = `a device with a keep-alive of ${keepalive} s ${isWaiting ? 'waits' : 'does not wait'} for a dead reader`;
  scenario(title, { ...SINGLE, ...THIRD_TIER, mqtt: '' }, async (stage) => {
    const device = await connect(stage, 'device', { keepalive });
    const { healthy } = await twoReaders(stage);
    for (let at = 0; at < MESSAGES; at++) device.send('feed', payloadOf(at));
    await stage.world.sleep(WRITE_DEADLINE_MS / 2);
    assert.equal(healthy.count < MESSAGES, isWaiting);
    await expectAll(stage, WRITE_DEADLINE_MS, healthy);
  });
}

scenario(
  'a device that has waited for a dead reader waits for another reader after its next ping',
  { ...SINGLE, ...THIRD_TIER, mqtt: '' },
  async (stage) => {
    const device = await connect(stage, 'device', { keepalive: 60 });
    const { healthy } = await twoReaders(stage);
    for (let at = 0; at < MESSAGES; at++) device.send('feed', payloadOf(at));
    await expectAll(stage, 2 * WRITE_DEADLINE_MS, healthy);

    device.wire.send({ cmd: 'pingreq' });
    await device.next('pingresp');
    healthy.client.stopReading();
    for (let at = MESSAGES; at < 2 * MESSAGES; at++) device.send('feed', payloadOf(at));
    await stage.world.sleep(7000);
    healthy.client.resumeReading();
    await stage.world.sleep(2000);
    assert.equal(healthy.count, 2 * MESSAGES);
  },
);

scenario('a leaf link does not wait for a dead reader', { ...SINGLE, ...HUB, ...THIRD_TIER }, async (stage) => {
  const publisher = patientClient(stage, 'publisher', { node: startEdge(stage.world, 'west') });
  await createStream(stage, 'OTHER');
  await stage.eventually('the link is up', async () => (await publisher.request('OTHER'))?.status === 0);
  const { healthy } = await twoReaders(stage);
  flood(publisher);
  await expectAll(stage, 1000, healthy);
});

for (const { nodes, stopsAfterMs, how } of [
  { nodes: 1, stopsAfterMs: 500, how: 'is stalled' },
  { nodes: 1, stopsAfterMs: 2000, how: 'waits' },
  { nodes: 2, stopsAfterMs: 2000, how: 'waits' },
]) {
  scenario(
    `a stopping server ${nodes === 1 ? 'alone' : 'in a cluster'} first reads the input of a publisher that ${how}`,
    { ...SINGLE, nodes, ...(stopsAfterMs > 500 ? THIRD_TIER : {}) },
    async (stage) => {
      const { world } = stage;
      const publisher = patientClient(stage, 'publisher');
      const { healthy, paused } = await twoReaders(stage);
      flood(publisher);
      await world.sleep(stopsAfterMs);
      world.node('n1').beginStop('stop');
      await world.sleep(5000);
      assert.ok(healthy.count < MESSAGES, 'the publisher still waits');
      paused.client.resumeReading();
      await expectAll(stage, 2000, healthy, paused);
    },
  );
}

scenario(
  "a stopping server reads a waiting publisher's input, even if its dead reader has a long write deadline",
  { ...SINGLE, settings: 'write_deadline: 30s' },
  async (stage) => {
    const { world } = stage;
    const publisher = patientClient(stage, 'publisher');
    await world.sleep(WRITE_DEADLINE_MS);
    const { healthy } = await twoReaders(stage);
    flood(publisher);
    await world.sleep(5000);
    assert.ok(healthy.count < MESSAGES, 'the publisher waits');
    world.node('n1').beginStop('stop');
    await expectAll(stage, 16_000, healthy);
  },
);
