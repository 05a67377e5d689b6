/**
 * Tests leaf links between server processes. With the reference server's executable in PEER, it is also tested on each
 * side.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { AckPolicy, jetstream, jetstreamManager, type JetStreamManager } from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { headers, type NatsConnection, type Subscription } from '@nats-io/transport-node';
import { waitFor } from '../harness/wait-for.ts';
import { interested, LinkedProcesses, PEER, type Sides } from './linked-processes.ts';

const TIMEOUT = { timeout: 30_000 };
const PAIRS: readonly (readonly [string, Sides])[] = [
  ['two servers of ours', {}],
  ...(PEER === undefined
    ? []
    : ([
        ['a hub of ours and the reference server', { leaf: PEER }],
        ['the reference server as the hub of ours', { hub: PEER, compression: 's2_best' }],
      ] as const)),
];

/** Collects the content of all messages from now on. */
function collect(subscription: Subscription): string[] {
  const received: string[] = [];
  void (async () => {
    for await (const message of subscription) received.push(message.string());
  })();
  return received;
}

for (const [who, sides] of PAIRS) {
  describe(`a leaf link between ${who}`, () => {
    let linked: LinkedProcesses;
    let hub: NatsConnection;
    let leaf: NatsConnection;

    before(async () => {
      linked = await LinkedProcesses.start(sides);
      [hub, leaf] = await Promise.all([linked.connect('hub'), linked.connect('leaf')]);
    });

    after(() => linked.stop());

    test('both sides report their steps of a trace', async () => {
      for (const [here, there, atHere, atThere, name] of [
        [hub, leaf, linked.hub, linked.leaf, 'down'],
        [leaf, hub, linked.leaf, linked.hub, 'up'],
      ] as const) {
        const [delivered, traces] = [
          collect(there.subscribe(`traced.${name}`)),
          collect(here.subscribe(`traces.${name}`)),
        ];
        await Promise.all([interested(atHere, `traced.${name}`), interested(atThere, `traces.${name}`)]);
        const asking = headers();
        asking.set('Nats-Trace-Dest', `traces.${name}`);
        asking.set('Nats-Trace-Only', 'true');
        here.publish(`traced.${name}`, 'only', { headers: asking });
        here.publish(`traced.${name}`, 'plain');
        await waitFor('two traces and a message', () => traces.length === 2 && delivered.length > 0);
        assert.deepEqual(delivered, ['plain']);
      }
    });

    test('carries messages, requests and headers both ways', async () => {
      for (const [here, there, side] of [
        [hub, leaf, linked.hub],
        [leaf, hub, linked.leaf],
      ] as const) {
        const name = side.first.name;
        const received = collect(there.subscribe(`plain.${name}`));
        there.subscribe(`echo.${name}`, {
          queue: 'workers',
          callback: (_error, message) => {
            message.respond(`${message.string()} ${message.headers?.get('h') ?? ''}`);
          },
        });
        await interested(side, `plain.${name}`);
        await interested(side, `echo.${name}`);
        const sent = headers();
        sent.set('h', 'v');
        const answer = await here.request(`echo.${name}`, 'hello', { ...TIMEOUT, headers: sent });
        assert.equal(answer.string(), 'hello v');
        for (let i = 0; i < 100; i++) here.publish(`plain.${name}`, String(i));
        await waitFor('all messages', () => received.length >= 100);
        assert.deepEqual(
          received,
          Array.from({ length: 100 }, (_, i) => String(i)),
        );
        await assert.rejects(here.request('nobody.there', '', TIMEOUT), /no responders/i);
      }
    });

    test('gives access to the streams of the other side by its domain', async () => {
      for (const [connection, domain] of [
        [leaf, 'hub'],
        [hub, 'leaf'],
      ] as const) {
        const options = { domain, ...TIMEOUT };
        const manager = await jetstreamManager(connection, options);
        const name = `AT_${domain}`;
        await manager.streams.add({ name, subjects: [`${name}.>`] });
        const js = jetstream(connection, options);
        await js.publish(`${name}.a`, 'one');
        await js.publish(`${name}.b@c`, 'two');
        await manager.consumers.add(name, { durable_name: 'pull', ack_policy: AckPolicy.Explicit });
        const consumer = await js.consumers.get(name, 'pull');
        const messages = await consumer.fetch({ max_messages: 2, expires: 20_000 });
        const seen: string[] = [];
        for await (const message of messages) {
          seen.push(`${message.subject} ${message.string()} ${message.seq}`);
          assert.equal(await message.ackAck(TIMEOUT), true);
        }
        assert.deepEqual(seen, [`${name}.a one 1`, `${name}.b@c two 2`]);
        const info = await manager.consumers.info(name, 'pull');
        assert.deepEqual([info.num_ack_pending, info.ack_floor.stream_seq], [0, 2]);
      }
    });

    test('lets streams mirror and source streams of the other side', async () => {
      for (const [connection, other, domain] of [
        [leaf, hub, 'hub'],
        [hub, leaf, 'leaf'],
      ] as const) {
        const origin = `ORIGIN_${domain}`;
        const away: JetStreamManager = await jetstreamManager(other, TIMEOUT);
        await away.streams.add({ name: origin, subjects: [`${origin}.>`] });
        const js = jetstream(other, TIMEOUT);
        for (let i = 0; i < 50; i++) await js.publish(`${origin}.${i}`, String(i));
        const manager = await jetstreamManager(connection, TIMEOUT);
        const external = { api: `$JS.${domain}.API`, deliver: '' };
        await manager.streams.add({ name: `M_${domain}`, mirror: { name: origin, external } });
        await manager.streams.add({ name: `S_${domain}`, sources: [{ name: origin, external }] });
        for (const copy of [`M_${domain}`, `S_${domain}`]) {
          await waitFor(
            `${copy} having everything`,
            async () => (await manager.streams.info(copy)).state.messages === 50,
          );
        }
        await js.publish(`${origin}.last`, 'last');
        await waitFor('the mirror following', async () => {
          return (await manager.streams.info(`M_${domain}`)).state.last_seq === 51;
        });
        const last = await manager.streams.getMessage(`M_${domain}`, { seq: 51 });
        assert.deepEqual([last?.subject, last?.string()], [`${origin}.last`, 'last']);
      }
    });

    test('lets a bucket mirror a bucket of the other side', async () => {
      const origin = await new Kvm(jetstream(hub, TIMEOUT)).create('settings');
      await origin.put('a', '1');
      const copy = await new Kvm(jetstream(leaf, TIMEOUT)).create('copy', {
        mirror: { name: 'settings', external: { api: '$JS.hub.API', deliver: '' } },
      });
      await waitFor('the copy having the value', async () => (await copy.get('a'))?.string() === '1');
      await copy.put('b', '2');
      assert.equal((await origin.get('b'))?.string(), '2');
      await waitFor('the copy having its own', async () => (await copy.get('b'))?.string() === '2');
    });

    test('is opened again after either side was killed; messages arrive in order and only once', async () => {
      const plain = collect(leaf.subscribe('traffic'));
      const members = [
        collect(leaf.subscribe('traffic', { queue: 'q' })),
        collect(leaf.subscribe('traffic', { queue: 'q' })),
      ];
      await interested(linked.hub, 'traffic');
      let sent = 0;
      const timer = setInterval(() => {
        for (let i = 0; i < 20; i++) hub.publish('traffic', String(sent++));
      }, 5);
      try {
        for (const side of [linked.leaf, linked.hub]) {
          await waitFor('traffic', () => plain.length > 0 && Number(plain.at(-1)) > sent - 1000);
          await side.first.kill('SIGKILL');
          side.first.start();
          await side.first.ready();
          await linked.ready();
          const from = sent;
          await waitFor('traffic after the restart', () => Number(plain.at(-1)) > from);
        }
      } finally {
        clearInterval(timer);
      }
      await hub.flush();
      hub.publish('traffic', 'end');
      await waitFor(
        'the last message',
        () => plain.at(-1) === 'end' && members.some((member) => member.at(-1) === 'end'),
      );
      const numbers = plain.slice(0, -1).map(Number);
      assert.ok(
        numbers.every((number, i) => i === 0 || number > numbers[i - 1]!),
        'out of order, or twice',
      );
      const shared = members.flat();
      assert.equal(new Set(shared).size, shared.length, 'a message was served twice');
    });
  });
}
