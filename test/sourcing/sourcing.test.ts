import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../src/base/logger.ts';
import { StreamSourcing } from '../../src/sourcing/index.ts';
import type { Seq } from '../../src/base/brand.ts';
import type { StreamConfig, StreamSource } from '../../src/stream/index.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { plainSource } from '../harness/stream-config.ts';
import { inPause } from '../stream/entry-pauses.ts';
import { openFixture, readAll, type Fixture, THREE, type FixtureOptions } from '../stream/stream-fixture.ts';
import { Random } from '../sim/random.ts';
import { FakeUpstream } from './fake-upstream.ts';

const ORIGIN = plainSource('UP');

const FAR_ORIGIN: StreamSource = { ...ORIGIN, external: { api: '$JS.hub.API', deliver: '' } };

interface Taking extends Fixture {
  readonly upstream: FakeUpstream;
  readonly sourcing: StreamSourcing;
  /** Lets `ms` pass, and commits and delivers everything that results. */
  readonly pass: (ms: number) => Promise<void>;
}

async function take(config: Partial<StreamConfig>, options?: FixtureOptions): Promise<Taking> {
  const fixture = await openFixture(config, options);
  const upstream = new FakeUpstream();
  const { stream, runtime, group } = fixture;
  const sourcing = new StreamSourcing({ stream, port: upstream, runtime, logger: silentLogger, domain: '' });
  sourcing.statusChanged(stream.status);
  const pass = async (ms: number): Promise<void> => {
    for (let left = ms; left >= 0; left -= 10) {
      runtime.advance(Math.min(10, left));
      await settled();
      upstream.answer();
      await group.run();
      await settled();
    }
  };
  return { ...fixture, upstream, sourcing, pass };
}

/** Resolves after all pending promise callbacks. */
function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

const mirroring = (config: Partial<StreamConfig> = {}): Promise<Taking> =>
  take({ mirror: ORIGIN, subjects: [], ...config });
const sourcing = (config: Partial<StreamConfig> = {}): Promise<Taking> =>
  take({ sources: [ORIGIN], subjects: [], ...config });

function numbered(count: number, from = 1): { subject: string; payload: string }[] {
  return Array.from({ length: count }, (_, i) => ({ subject: 'up.x', payload: String(from + i) }));
}

const payloads = (taking: Taking): string[] =>
  readAll(taking.stream).map((shown) => shown.slice(shown.lastIndexOf(' ') + 1));

test('a mirror requests messages as the reference server does, and stores them with their original sequences', async () => {
  const taking = await mirroring();
  const { upstream, stream, pass } = taking;
  upstream.messages = [...numbered(2), undefined, ...numbered(1, 4)];
  await pass(20);
  upstream.deliver(10);
  await pass(20);
  assert.equal(upstream.requests[0]?.subject, '$JS.API.CONSUMER.CREATE.UP');
  assert.match(upstream.requests[0].headers.toString(), /Nats-Required-Api-Level: 4\r\n/);
  assert.deepEqual(payloads(taking), ['1', '2', '4']);
  assert.equal(stream.isLive(3 as Seq), false);
  assert.equal(stream.state().lastSeq, 4);
});

test('a mirror counts as caught up when it lacks fewer than ten messages, while its origin is reachable', async () => {
  const { upstream, pass, sourcing: mirrored } = await mirroring();
  upstream.messages = numbered(20);
  assert.equal(mirrored.mirrorProgress(), 'unknown');
  await pass(20);
  assert.equal(mirrored.mirrorProgress(), 'behind');
  upstream.deliver(9);
  assert.equal(mirrored.mirrorProgress(), 'behind');
  upstream.deliver(1);
  assert.equal(mirrored.mirrorProgress(), 'caughtUp');
  upstream.changeLeader();
  assert.equal(mirrored.mirrorProgress(), 'unknown');
  mirrored.close();
  assert.equal(mirrored.mirrorProgress(), 'unknown');
});

test('a copy warns if a queue does not answer the deletion of its former consumer', async () => {
  const { stream, runtime } = await openFixture({ mirror: FAR_ORIGIN, subjects: [] });
  const upstream = Object.assign(new FakeUpstream(), { ackPolicy: 'flow_control' });
  const warnings: unknown[] = [];
  const logger = { ...silentLogger, warn: (_: object, event: string) => warnings.push(event) };
  new StreamSourcing({ stream, port: upstream, runtime, logger, domain: '' }).statusChanged(stream.status);
  runtime.advance(500);
  upstream.answer();
  assert.match(upstream.requests.at(-1)!.subject, /CONSUMER\.DELETE\.UP\.JS_MIRROR_/);
  upstream.timeOut();
  assert.deepEqual(warnings, ['origin.consumerMayRemain']);
});

test('after a missing delivery, a mirror creates a new consumer that starts after its last stored message', async () => {
  const { upstream, pass, ...taking } = await mirroring();
  upstream.messages = numbered(5);
  await pass(20);
  upstream.deliver(2);
  upstream.deliver(1, () => true);
  upstream.deliver(1);
  await pass(3000);
  assert.equal((upstream.requests[1]!.json['config'] as { opt_start_seq?: number }).opt_start_seq, 3);
  upstream.deliver(10);
  await pass(20);
  assert.deepEqual(payloads({ upstream, pass, ...taking }), ['1', '2', '3', '4', '5']);
});

test('a mirror also creates a new consumer if a heartbeat reveals a loss, or if the origin falls silent', async () => {
  const { upstream, pass } = await mirroring();
  upstream.messages = numbered(1);
  await pass(20);
  upstream.deliver(1, () => true);
  upstream.beat();
  await pass(3000);
  assert.equal(upstream.requests.length, 2);
  await pass(13_000);
  assert.equal(upstream.requests.length, 3);
});

test('if its origin is replaced by another stream of the same name, a mirror that opts in starts again once that has messages', async () => {
  const taking = await mirroring({ followsNewOrigin: true });
  const { upstream, stream, pass, consumerMachine } = taking;
  upstream.messages = numbered(5);
  await pass(20);
  upstream.deliver(10);
  await pass(20);
  const identity = await stream.identity();
  upstream.identity = 'ANOTHER';
  upstream.messages = [];
  upstream.changeLeader();
  await pass(3000);
  assert.deepEqual(payloads(taking), ['1', '2', '3', '4', '5'], 'nothing is there to take its place');
  upstream.messages = numbered(7, 101);
  upstream.deliver(10);
  await pass(20);
  assert.deepEqual(payloads(taking), ['101', '102', '103', '104', '105', '106', '107']);
  assert.equal(stream.state().lastSeq, 7);
  assert.ok(consumerMachine.events.includes('again'));
  assert.notEqual(await stream.identity(), identity, 'streams that copy from the mirror start again, too');
  upstream.messages = numbered(9, 101);
  upstream.changeLeader();
  await pass(3000);
  upstream.deliver(10);
  await pass(20);
  assert.equal(stream.state().lastSeq, 9);
});

for (const storage of ['file', 'memory'] as const) {
  test(`a mirror asks an origin that knows only identities for its storage, and follows only memory: ${storage}`, async () => {
    const taking = await mirroring();
    const { upstream, pass, sourcing: mirrored } = taking;
    upstream.messages = numbered(2);
    await pass(20);
    upstream.deliver(10);
    await pass(20);
    Object.assign(upstream, { identity: 'ANOTHER', storage, messages: numbered(3, 101) });
    upstream.changeLeader();
    await pass(3000);
    upstream.deliver(10);
    await pass(20);
    const isStopped = storage === 'file';
    assert.deepEqual(payloads(taking), isStopped ? ['1', '2'] : ['101', '102', '103']);
    assert.equal(mirrored.info()[0]?.isStopped, isStopped);
    assert.equal(upstream.requests.at(-1)?.subject.includes('CONSUMER.DELETE.UP'), isStopped);
  });
}

test('a mirror takes nothing from a consumer that was created again on another stream behind its back', async () => {
  const taking = await mirroring({ mirror: FAR_ORIGIN });
  const { upstream, pass } = taking;
  upstream.messages = numbered(2);
  await pass(20);
  upstream.deliver(10);
  await pass(20);
  Object.assign(upstream, { identity: 'ANOTHER', messages: numbered(3, 101) });
  upstream.rewindConsumer();
  upstream.deliver(10);
  await pass(3000);
  assert.deepEqual(payloads(taking), ['1', '2']);
  assert.equal(taking.sourcing.info()[0]?.isStopped, true);
});

test('a flow control request is answered only when all earlier messages are stored', async () => {
  const { upstream, pass, runtime, group } = await mirroring();
  upstream.messages = numbered(3);
  await pass(20);
  upstream.deliver(3);
  upstream.askForFlow(upstream.flowSubject);
  runtime.advance(10);
  await settled();
  assert.deepEqual(upstream.published, []);
  await group.run();
  await settled();
  assert.deepEqual(upstream.published, [
    [upstream.flowSubject, 'NATS/1.0\r\nNats-Last-Consumer: 3\r\nNats-Last-Stream: 3\r\n\r\n'],
  ]);
});

test("a stream that was too full for a source's messages continues with the first refused one", async () => {
  const taking = await sourcing({ discard: 'new', maxMsgs: 2 });
  const { upstream, pass, stream } = taking;
  upstream.messages = numbered(4);
  await pass(20);
  upstream.deliver(4);
  await pass(20);
  assert.deepEqual(payloads(taking), ['1', '2']);
  const freed = stream.execute({ op: 'purge', filter: undefined, seq: undefined, keep: undefined });
  await pass(3000);
  await freed;
  upstream.deliver(4);
  await pass(20);
  assert.deepEqual(payloads(taking), ['3', '4']);
});

test('if a source is deleted and created again, all its new messages are stored', async () => {
  const taking = await sourcing();
  const { upstream, pass } = taking;
  upstream.messages = numbered(3);
  await pass(20);
  upstream.deliver(3);
  await pass(20);
  upstream.identity = 'ANOTHER';
  upstream.messages = numbered(2, 10);
  upstream.changeLeader();
  await pass(3000);
  upstream.deliver(3);
  await pass(20);
  assert.deepEqual(payloads(taking), ['1', '2', '3', '10', '11']);
});

test('an older server gets a request without the options that it does not support', async () => {
  const { upstream, pass, sourcing: ways } = await mirroring();
  upstream.refusal = { code: 412, err_code: 10185, description: 'JetStream minimum api level required' };
  await pass(20);
  assert.equal(ways.info()[0]?.error?.errCode, 10185);
  upstream.refusal = undefined;
  await pass(15_000);
  const [, second] = upstream.requests;
  assert.equal((second!.json['config'] as { sourcing?: boolean }).sourcing, undefined);
  assert.match(second?.subject ?? '', /^\$JS\.API\.CONSUMER\.CREATE\.UP\.JS_MIRROR_.{8}-.{8}$/);
  assert.equal(second?.headers.length, 0);
});

test('after a change of leaders and back, messages from a source are not stored twice', async () => {
  const taking = await take({ sources: [ORIGIN], subjects: [] }, THREE);
  const { upstream, pass, group, sourcing: ways, stream } = taking;
  upstream.messages = numbered(6);
  await pass(20);
  upstream.deliver(3);
  await pass(20);
  upstream.deliver(2);
  await group.depose();
  ways.statusChanged(stream.status);
  await pass(20);
  await group.reelect();
  ways.statusChanged(stream.status);
  await pass(3000);
  upstream.deliver(10);
  await pass(20);
  assert.deepEqual(payloads(taking), ['1', '2', '3', '4', '5', '6']);
});

for (const kind of ['mirror', 'source'] as const) {
  test(`with any messages lost on the way, a ${kind} stores every message once and in order`, async () => {
    for (const seed of seedsUpTo(40)) {
      const random = new Random(seed);
      const taking = kind === 'mirror' ? await mirroring() : await sourcing();
      const { upstream, pass } = taking;
      for (let round = 0; round < 12; round++) {
        upstream.messages.push(...numbered(random.integer(0, 4), upstream.messages.length + 1));
        upstream.deliver(random.integer(0, 5), () => random.chance(0.15));
        if (random.chance(0.3)) upstream.beat();
        if (random.chance(0.15)) upstream.changeLeader();
        await pass(random.chance(0.5) ? 10 : 400);
      }
      for (let round = 0; round < 12 && payloads(taking).length < upstream.messages.length; round++) {
        upstream.beat();
        await pass(3000);
        upstream.deliver(100);
        await pass(20);
      }
      assert.deepEqual(
        payloads(taking),
        upstream.messages.map((message) => message?.payload),
        `seed ${seed}`,
      );
    }
  });
}

test('a mirror reports that its link is down, and asks again within a moment of its return, however long that takes', async () => {
  const { upstream, runtime, pass, sourcing: mirrored } = await mirroring({ mirror: FAR_ORIGIN });
  await pass(20);
  upstream.setLinked(false);
  assert.match(mirrored.info()[0]!.error!.description, /nothing receives \$JS\.hub\.API\.CONSUMER\.CREATE\.UP/);
  for (let attempt = 0; attempt < 20; attempt++) {
    upstream.timeOut();
    runtime.advance(10_000);
  }
  upstream.setLinked(true);
  await pass(200);
  assert.deepEqual([mirrored.mirrorProgress(), mirrored.info()[0]!.error], ['caughtUp', undefined]);
});

test('receivers that come and go cause at most one request a second, and none while deliveries arrive', async () => {
  const { upstream, runtime, pass } = await mirroring({ mirror: FAR_ORIGIN });
  const churn = (): void => {
    for (let i = 0; i < 100; i++) {
      runtime.advance(50);
      upstream.beat();
      upstream.setLinked(true);
    }
  };
  churn();
  assert.equal(upstream.requests.length, 5);
  await pass(1_300);
  churn();
  assert.equal(upstream.requests.length, 6);
});

test('a source waits longer with each attempt that brings nothing, so that a large message passes a slow link', async () => {
  const { upstream, runtime, pass, ...taking } = await sourcing({ sources: [FAR_ORIGIN] });
  upstream.messages = numbered(1);
  await pass(20);
  runtime.advance(10_300);
  await pass(20);
  runtime.advance(15_000);
  upstream.deliver(1);
  await pass(20);
  assert.deepEqual(
    upstream.requests.map(({ timeoutMs }) => timeoutMs),
    [10_000, 20_000],
  );
  assert.deepEqual(payloads({ upstream, runtime, pass, ...taking }), ['1']);
});

test('a source reports answers to flow control that have no effect, until messages arrive again', async () => {
  const { upstream, runtime, pass, sourcing: sourced } = await sourcing({ sources: [FAR_ORIGIN] });
  const errorAfter = async (ms: number): Promise<string | undefined> => {
    runtime.advance(ms);
    upstream.beat(upstream.flowSubject);
    await pass(0);
    return sourced.info()[0]!.error?.description;
  };
  upstream.messages = numbered(1);
  await pass(20);
  upstream.askForFlow(upstream.flowSubject);
  await pass(0);
  assert.equal(await errorAfter(2_000), undefined);
  assert.equal(await errorAfter(1_000), 'answers to flow control do not reach the origin: import or allow $JS.FC.>');
  upstream.carriesAnswers = true;
  await errorAfter(1_000);
  upstream.deliver(1);
  assert.equal(sourced.info()[0]!.error, undefined);
  assert.match((await errorAfter(1_000))!, /^answers to flow control are sent, but/);
});

for (const [form, isAnswered] of [
  ['$JS.FC.hub.ACCOUNT.UP.NAME_ending.1', true],
  ['_GR_.one.two.$JS.FC.UP.NAME.1', true],
  ['_R_.table.token', true],
  ['_GR_.one.two.orders', false],
  ['$JS.FC.OTHER.NAME.1', false],
  ['$JS.FC.UP.worker.1', false],
  ['$JS.ACK.UP.NAME.1', false],
  ['$JS.FC.UP.NAME.>', false],
] as const) {
  test(`a flow control request on ${form} is ${isAnswered ? 'answered' : 'reported as an error'}`, async () => {
    const { upstream, pass, sourcing: sourced } = await sourcing({ sources: [FAR_ORIGIN] });
    await pass(20);
    upstream.askForFlow(form.replace('NAME', upstream.flowSubject.split('.')[3]!));
    await pass(0);
    assert.equal(upstream.published.length, Number(isAnswered));
    assert.equal(sourced.info()[0]!.error === undefined, isAnswered);
  });
}

test("a source stores no message of another account that lies outside the source's filter", async () => {
  const taking = await sourcing({ sources: [{ ...FAR_ORIGIN, filterSubject: 'wanted.*' }] });
  taking.upstream.messages = ['wanted.1', 'other'].map((subject) => ({ subject, payload: subject }));
  await taking.pass(20);
  taking.upstream.deliver(2);
  await taking.pass(20);
  assert.deepEqual(payloads(taking), ['wanted.1']);
  assert.match(taking.sourcing.info()[0]!.error!.description, /matches no filter/);
});

async function purge({ stream, pass }: Taking): Promise<void> {
  await Promise.all([stream.execute({ op: 'purge', filter: undefined, seq: undefined, keep: undefined }), pass(0)]);
  await pass(0);
}

for (const [kind, open] of [
  ['mirror', mirroring],
  ['source', sourcing],
] as const) {
  for (const [limit, config] of [
    ['one message', { maxMsgs: 1 }],
    ['four messages', { maxMsgs: 4 }],
    ['300 bytes', { maxBytes: 300 }],
  ] as const) {
    test(`a ${kind} for ${limit} continues soon after it was emptied, and confirms only what it has stored`, async () => {
      const taking = await open({ discard: 'new', ...config });
      const { upstream, pass } = taking;
      upstream.messages = numbered(40);
      const taken = [];
      for (let round = 0; round < 4; round++) {
        await pass(110);
        assert.equal(upstream.requests.length, round + 1);
        upstream.deliver(40);
        upstream.askForFlow(upstream.flowSubject);
        await pass(20);
        taken.push(...payloads(taking));
        await purge(taking);
      }
      assert.ok(taken.length >= 4);
      assert.deepEqual(
        taken,
        numbered(taken.length).map((message) => message.payload),
      );
      assert.deepEqual(upstream.published, []);
    });
  }

  test(`a full ${kind} keeps no refused message, and ends its pause only when half of its messages are gone`, async () => {
    const { upstream, pass, stream } = await open({ discard: 'new', maxMsgs: 4 });
    upstream.messages = numbered(40);
    await pass(20);
    upstream.deliver(40);
    await pass(20);
    for (const [keep, requests] of [
      [3, 1],
      [2, 2],
    ]) {
      await Promise.all([stream.execute({ op: 'purge', filter: undefined, seq: undefined, keep }), pass(0)]);
      await pass(700);
      assert.deepEqual([stream.state().messages, upstream.requests.length], [keep, requests]);
    }
  });

  test(`a ${kind} that has stayed full asks again as soon as it has room, and misses what its origin has purged`, async () => {
    const taking = await open({ discard: 'new', maxMsgs: 2 });
    const { upstream, pass } = taking;
    upstream.messages = numbered(5);
    await pass(20);
    upstream.deliver(5);
    await pass(600);
    upstream.messages.fill(undefined, 0, 4);
    await purge(taking);
    await pass(200);
    upstream.deliver(5);
    await pass(20);
    assert.deepEqual(payloads(taking), ['5']);
  });

  for (const [reason, config] of [
    ['stays full', { maxMsgs: 1 }],
    ['refuses a message for its size', { maxMsgs: 100, maxMsgSize: 500 }],
    ['is sealed', { maxMsgs: 100, sealed: true }],
  ] as const) {
    test(`a ${kind} that ${reason} asks its origin only every two seconds, and proposes little meanwhile`, async () => {
      const { upstream, pass, group } = await open({ discard: 'new', ...config });
      upstream.messages = [...numbered(1), { subject: 'up.x', payload: 'x'.repeat(1000) }];
      for (let second = 0; second < 6; second++) {
        upstream.deliver(2);
        await pass(1000);
      }
      assert.ok(upstream.requests.length <= 3, `${upstream.requests.length} requests`);
      assert.ok(upstream.requests.length > 1 && group.entries.size <= 7, `${group.entries.size} entries`);
    });
  }
}

test('a source that is removed while it waits for room stores nothing more', async () => {
  const taking = await sourcing({ discard: 'new', maxMsgs: 2 });
  const { upstream, pass, stream, sourcing: ways } = taking;
  upstream.messages = numbered(4);
  await pass(20);
  upstream.deliver(4);
  await pass(20);
  await Promise.all([
    stream.execute({ op: 'configure', config: { ...stream.config, sources: [] }, revision: 2 }),
    pass(0),
  ]);
  ways.configChanged();
  await pass(20);
  await purge(taking);
  assert.deepEqual(payloads(taking), []);
});

test('an edit that is noticed in the middle of an entry reads no index, and keeps the former consumer', async (t) => {
  const { stream, upstream, sourcing: links, submit, pass } = await take({ sources: [FAR_ORIGIN], subjects: ['own'] });
  upstream.ackPolicy = 'flow_control';
  await pass(20);
  const deletions = (): number => upstream.requests.filter(({ subject }) => subject.includes('.DELETE.')).length;
  const config = { ...stream.config, sources: [{ ...FAR_ORIGIN, filterSubject: 'up.x' }] };
  await Promise.all([stream.execute({ op: 'configure', config, revision: 2 }), pass(0)]);

  const before = deletions();
  const lineage = t.mock.method(stream, 'lineage');
  const inEntry = inPause(stream, 2, () => [links.info()[0]?.source.filterSubject, deletions() - before]);
  submit(Array.from({ length: 4 }, () => ({ subject: 'own' })));
  await pass(20);
  assert.deepEqual(await inEntry, ['up.x', 0]);
  assert.equal(lineage.mock.callCount(), 0);
  assert.ok(deletions() > before, 'the former consumer goes once the new one exists');
});
