/** Tests that no sender's burst closes readers that keep up, although its copies exceed the memory for output. */
import assert from 'node:assert/strict';
import { LAST_COPIES_MS } from '../../../src/jetstream/time-limits.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { Device } from '../clients/device.ts';
import { api, fetch, NS_PER_MS } from '../clients/jetstream.ts';
import { headerOf } from '../clients/message-reader.ts';
import { createStream, scenario, type ScenarioOptions } from '../scenario.ts';
import { HUB, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

const SINGLE: ScenarioOptions = {
  nodes: 1,
  // A burst makes about twice as much output as its share allows.
  limits: { memoryMiB: 160, maxPendingKiB: 65_536, maxPayloadKiB: 1024 },
  isTestOnly: true,
};
/** A whole burst arrives within one turn, and a write ends only in the next one, as with TLS. */
const BUSY = withTurnsOf(2);
const PAIR: ScenarioOptions = { ...BUSY, nodes: 2 };
const OUTPUT_SHARE_BYTES = 15 * 1024 * 1024;
const READERS = 150;
const QUIET_MS = 100;

function withTurnsOf(turnMs: number): ScenarioOptions {
  return {
    ...SINGLE,
    prepare: (world) => {
      world.node('n1').turnMs = turnMs;
    },
  };
}

function burstOf(messages: number, bytes: number): string[] {
  return Array.from({ length: messages }, (_, at) => `${at}`.padEnd(bytes, '.'));
}

/** These are too small for the readers to share one copy. */
const SMALL_MESSAGES = burstOf(100, 1900);

/** Counts the messages of a burst that have arrived in their order. */
class Tally {
  count = 0;

  readonly add = ({ payload }: { readonly payload: string | Buffer }): void => {
    assert.equal(Number.parseInt(payload.toString()), this.count++);
  };
}

/** Connects the readers to the first node. */
function subscribeAll(stage: Stage, subjectOf: (at: number) => string, queueOf?: (at: number) => string): Tally[] {
  return Array.from({ length: READERS }, (_, at) => {
    const tally = new Tally();
    const reader = stage.client('reader', { node: stage.world.node('n1'), stays: true });
    reader.subscribe(subjectOf(at), tally.add, queueOf?.(at));
    return tally;
  });
}

async function expectWhole(stage: Stage, tallies: readonly Tally[], sender: Client, burst: readonly string[]) {
  await stage.world.sleep(QUIET_MS);
  for (const payload of burst) sender.publish('in', payload);
  const incomplete = (): number => tallies.filter(({ count }) => count < burst.length).length;
  await stage.world.within(
    2000,
    () => `${incomplete()} readers get the rest`,
    () => incomplete() === 0,
  );
}

/** Connects readers to the first node that read nothing. `flood` makes them use up its share for output. */
async function frozenReaders(stage: Stage): Promise<{ readonly flood: () => void }> {
  const options = { node: stage.world.node('n1'), stays: true };
  const readers = Array.from({ length: READERS }, () => stage.client('frozen', options));
  // A member of a queue group gets copies of its own. On shared pages, the flood would fit.
  for (const [at, reader] of readers.entries()) reader.subscribe('flood', () => undefined, `group${at}`);
  const sender = stage.client('sender', options);
  await stage.world.sleep(QUIET_MS);
  for (const reader of readers) reader.stopReading();
  return {
    flood: () => {
      for (const payload of burstOf(220, 1900)) sender.publish('flood', payload);
    },
  };
}

function farSender(stage: Stage): Client {
  return stage.client('sender', { node: stage.world.node('n2'), stays: true });
}

scenario('a burst from another node reaches all subscribers and queue groups', PAIR, async (stage) => {
  const tallies = subscribeAll(
    stage,
    () => 'in',
    (at) => (at % 2 === 0 ? '' : `group${at}`),
  );
  await expectWhole(stage, tallies, farSender(stage), SMALL_MESSAGES);
});

scenario('a burst from another node reaches all MQTT devices', { ...PAIR, ...THIRD_TIER, mqtt: '' }, async (stage) => {
  const { world } = stage;
  const tallies = Array.from({ length: READERS }, () => new Tally());
  const devices = tallies.map((tally, at) => {
    const options = { version: 4, node: world.node('n1'), filters: [{ topic: 'in', qos: 0 }] } as const;
    return new Device(world, `d${at}`, { ...options, receive: tally.add });
  });
  await stage.eventually('the devices have subscribed', () => devices.every(({ isSubscribed }) => isSubscribed));
  await expectWhole(stage, tallies, farSender(stage), SMALL_MESSAGES);
});

scenario(
  'a burst of QoS 2 from many devices reaches all subscribers',
  { ...BUSY, ...THIRD_TIER, mqtt: '' },
  async (stage) => {
    const { world } = stage;
    let received = 0;
    for (let at = 0; at < READERS; at++) stage.client('reader', { stays: true }).subscribe('in', () => received++);
    const devices = Array.from({ length: 60 }, (_, at) => new Device(world, `d${at}`, { version: 4 }));
    await stage.eventually('the devices are connected', () => devices.every(({ isConnected }) => isConnected));
    // The stream then answers many at once.
    world.node('n1').volume.syncMs = 20;
    const burst = burstOf(6, 1900);
    for (const device of devices) for (const payload of burst) device.publish('in', payload, 2, () => undefined);
    await world.within(2000, 'all messages arrive', () => received === READERS * devices.length * burst.length);
  },
);

scenario('a burst over a leaf link reaches all subscribers', { ...BUSY, ...HUB }, async (stage) => {
  const tallies = subscribeAll(stage, () => 'in');
  const sender = stage.client('sender', { node: startEdge(stage.world, 'west'), stays: true });
  await createStream(stage, 'OTHER');
  await stage.eventually('the link is up', async () => (await sender.request('OTHER'))?.status === 0);
  await expectWhole(stage, tallies, sender, SMALL_MESSAGES);
});

scenario('a burst that a stream republishes reaches all subscribers', SINGLE, async (stage) => {
  await createStream(stage, 'S', { subjects: ['in'], republish: { src: 'in', dest: 'out' } });
  const tallies = subscribeAll(stage, () => 'out');
  await expectWhole(stage, tallies, stage.operator.admin, SMALL_MESSAGES);
});

scenario(
  "a new leader's republished copies don't overtake those that wait on the old one",
  { ...BUSY, nodes: 3 },
  async (stage) => {
    const { world, operator } = stage;
    const leader = world.node('n1');
    const config = { subjects: ['in'], num_replicas: 3, republish: { src: 'in', dest: 'out' } };
    await createStream(stage, 'S', config);
    await api(operator.admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: leader.name } });
    subscribeAll(stage, () => 'out');
    const tally = new Tally();
    const client = farSender(stage);
    client.subscribe('out', tally.add);
    // Without room for output, each turn passes only one copy.
    (await frozenReaders(stage)).flood();
    await world.sleep(QUIET_MS);

    const burst = burstOf(50, 1900);
    const last = burst.pop()!;
    await Promise.all(burst.map((payload) => client.request('in', payload)));
    assert.ok(tally.count < burst.length, 'copies are waiting');
    await api(client, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: 'n2' } });
    // Copies that have left the queue still need a few turns to cross the link.
    await world.sleep(20);
    await client.request('in', last);
    await world.within(2000, 'all copies arrive', () => tally.count > burst.length);
  },
);

// At one copy per turn, the burst takes longer than a stopping server would otherwise keep its clients.
scenario('a server that stops first republishes the rest of a burst', withTurnsOf(15), async (stage) => {
  const { world, operator } = stage;
  await createStream(stage, 'S', { subjects: ['in'], republish: { src: 'in', dest: 'out' } });
  const tallies = subscribeAll(stage, () => 'out');
  (await frozenReaders(stage)).flood();
  await world.sleep(QUIET_MS);
  await Promise.all(SMALL_MESSAGES.map((payload) => operator.admin.request('in', payload)));
  world.node('n1').beginStop('stop');
  await world.within(5000, 'all copies arrive', () => tallies.every(({ count }) => count === SMALL_MESSAGES.length));
});

scenario(
  'a stopping server that has waited too long republishes the rest at once',
  { ...withTurnsOf(300), ...THIRD_TIER },
  async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'S', { subjects: ['in'], republish: { src: 'in', dest: 'out' } });
    // Members of queue groups get copies of their own. On shared pages the burst would fit, and no copy would wait.
    const tallies = subscribeAll(
      stage,
      () => 'out',
      (at) => `group${at}`,
    );
    await world.sleep(2000);
    const burst = burstOf(800, 1900);
    await Promise.all(burst.map((payload) => operator.admin.request('in', payload)));
    world.node('n1').beginStop('stop');
    await world.sleep(LAST_COPIES_MS - QUIET_MS);
    assert.ok(world.node('n1').heldMemory()['republishes']! > 0, 'copies still wait');
    // That may close the other readers.
    await world.within(17_000, 'a reader has all copies', () => tallies.some(({ count }) => count === burst.length));
  },
);

// At the usual share of each turn, writing the pages would take three times as long as closed connections linger.
scenario(
  "a stopping server with long turns writes the rest of a burst's pages to all readers",
  { ...withTurnsOf(300), ...THIRD_TIER },
  async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'S', { subjects: ['in'], republish: { src: 'in', dest: 'out' } });
    const tallies = subscribeAll(stage, () => 'out');
    await world.sleep(2000);
    const burst = burstOf(800, 1900);
    await Promise.all(burst.map((payload) => operator.admin.request('in', payload)));
    assert.equal(world.node('n1').heldMemory()['republishes'], 0, 'all copies are on pages');
    world.node('n1').beginStop('stop');
    await world.within(20_000, 'all copies arrive', () => tallies.every(({ count }) => count === burst.length));
  },
);

for (const { kind, config, options } of [
  { kind: 'without acks', config: { ack_policy: 'none' }, options: SINGLE },
  { kind: 'with acks', config: {}, options: { ...SINGLE, ...THIRD_TIER } },
  { kind: 'with limited attempts', config: { max_deliver: 5 }, options: { ...SINGLE, ...THIRD_TIER } },
]) {
  scenario(`a burst reaches the readers of many consumers ${kind}`, options, async (stage) => {
    await createStream(stage, 'S', { subjects: ['in'] });
    const tallies = subscribeAll(stage, (at) => `out.${at}`);
    await Promise.all(
      tallies.map((_, at) => stage.addConsumer(`S.C${at}`, { ...config, deliver_subject: `out.${at}` })),
    );
    await expectWhole(stage, tallies, stage.operator.admin, burstOf(12, 17_000));
  });

  scenario(`a burst reaches the many readers of one consumer ${kind}`, options, async (stage) => {
    await createStream(stage, 'S', { subjects: ['in'] });
    const tallies = subscribeAll(stage, () => 'out');
    await stage.addConsumer('S.C', { ...config, deliver_subject: 'out' });
    await expectWhole(stage, tallies, stage.operator.admin, SMALL_MESSAGES);
  });
}

scenario(
  'a fetch without acks gets its recorded batch although frozen readers use up the memory',
  SINGLE,
  async (stage) => {
    const { world, operator } = stage;
    const node = world.node('n1');
    await createStream(stage, 'S');
    for (const payload of burstOf(5, 10)) await operator.admin.request('S', payload);
    await stage.addConsumer('S.C', { ack_policy: 'none' });
    const worker = stage.client('worker', { stays: true });
    const { flood } = await frozenReaders(stage);

    // The flood arrives while the batch is being recorded.
    node.volume.syncMs = 300;
    let received = 0;
    const fetched = fetch(world, worker, { consumer: 'S.C', batch: 5, expiresMs: 0, received: () => received++ });
    await world.sleep(10);
    flood();
    await world.within(1000, 'the batch arrives', () => received === 5);
    assert.ok(node.heldMemory()['output']! > OUTPUT_SHARE_BYTES, 'the share is still used up');
    await fetched;
  },
);

scenario(
  'while the deliveries of a push consumer wait for memory, its heartbeats name none of them',
  SINGLE,
  async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'S');
    await operator.admin.request('S', 'x');
    await stage.addConsumer('S.C', { ack_policy: 'none', deliver_subject: 'out', idle_heartbeat: 100 * NS_PER_MS });
    const reader = stage.client('reader', { stays: true });
    const { flood } = await frozenReaders(stage);

    world.node('n1').volume.syncMs = 300;
    const named: (string | undefined)[] = [];
    let hasArrived = false;
    reader.subscribe('out', (message) => {
      if (message.status === 0) hasArrived = true;
      else if (!hasArrived) named.push(headerOf(message, 'Nats-Last-Consumer'));
    });
    await world.sleep(10);
    flood();
    await stage.eventually('the message arrives', () => hasArrived);
    assert.deepEqual(new Set(named), new Set(['0']));
  },
);
