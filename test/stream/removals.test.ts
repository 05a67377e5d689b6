/** Tests that a full stream, account or server accepts a message that leaves the stream no larger, and no other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ACCOUNT_RESOURCES_EXCEEDED } from '../../src/base/api/api-errors.ts';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { LEVEL_OF } from '../../src/stream/apply-level.ts';
import { SequencedBatchWriter, type StoreGate, type StreamConfig, type Submission } from '../../src/stream/index.ts';
import { markSourced } from '../../src/stream/messages/message-format.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { plainSource } from '../harness/stream-config.ts';
import { StreamModel } from '../sim/models/stream-model.ts';
import { Random } from '../sim/random.ts';
import {
  encodeHeaders,
  encodeMessages,
  openFixture,
  readAll,
  START_US,
  type Fixture,
  type Publish,
} from './stream-fixture.ts';

const [STORED, STREAM_FULL, ACCOUNT_FULL, WRONG_SEQUENCE] = [0, 10077, 10002, 10071];
const BUCKET: Partial<StreamConfig> = { discard: 'new', allowRollupHdrs: true, allowAtomic: true, allowBatched: true };

const put = (subject: string, bytes = 200): Publish => ({ subject, payload: 'x'.repeat(bytes) });
const rollUp = (subject: string, what = 'sub', bytes = 0): Publish => ({
  ...put(subject, bytes),
  headers: { 'Nats-Rollup': what },
});
const withHeaders = (message: Publish, more: object): Publish => ({
  ...message,
  headers: { ...message.headers, ...more },
});

function atomic(...messages: Publish[]): Publish[] {
  return messages.map((message, at) => {
    const commit = at === messages.length - 1 && { 'Nats-Batch-Commit': '1' };
    return withHeaders(message, { 'Nats-Batch-Id': 'b', 'Nats-Batch-Sequence': `${at + 1}`, ...commit });
  });
}

/** A stream with a follower, in an account whose limit the test sets. */
class Bucket {
  fixture!: Fixture;
  accountBytes = Infinity;
  heldBytes = 0;
  refusesRemovals = false;

  static async open(config: Partial<StreamConfig>, content: readonly Publish[], level?: number): Promise<Bucket> {
    const bucket = new Bucket();
    bucket.fixture = await openFixture(
      { ...BUCKET, ...config },
      { gate: bucket.#gate(), stampedRules: level, members: 2 },
    );
    if (content.length > 0) await bucket.send(...content);
    return bucket;
  }

  get bytes(): number {
    return this.fixture.stream.state().bytes;
  }

  get subjects(): string[] {
    return readAll(this.fixture.stream).map((message) => message.split(' ')[1]!);
  }

  /** Sets the subjects that consumers need, on both replicas. */
  needs(interest: (subject: string) => boolean): void {
    for (const { consumerMachine } of [this.fixture, ...this.fixture.followers]) consumerMachine.interest = interest;
  }

  /** Sets a limit to the stream's present size, less `below`. Returns the error code of that limit. */
  async limit(limit: 'maxBytes' | 'maxMsgs' | 'account', below = 0): Promise<number> {
    const { stream, group } = this.fixture;
    if (limit === 'account') {
      this.accountBytes = this.bytes - below;
      return ACCOUNT_FULL;
    }
    const size = limit === 'maxBytes' ? this.bytes : stream.state().messages;
    const config = { ...stream.config, [limit]: size - below };
    await Promise.all([stream.execute({ op: 'configure', config, revision: stream.configRevision + 1 }), group.run()]);
    return STREAM_FULL;
  }

  /** Returns the error code of each message. */
  send(...messages: Publish[]): Promise<number[]> {
    return this.submit({ messages: encodeMessages(messages), count: messages.length });
  }

  async submit(submission: Omit<Submission, 'settle'>): Promise<number[]> {
    const { stream, group, machine, followers } = this.fixture;
    const codes = new Array<number>(submission.count).fill(STORED);
    const original = Buffer.from(submission.messages);
    let isSettled = false;
    stream.submit({
      ...submission,
      settle(outcome) {
        assert.ok(outcome.kind === 'applied');
        isSettled = true;
        for (const { ordinal, reply = '' } of outcome.exceptions)
          codes[ordinal] ||= Number(/"err_code":(\d+)/.exec(reply)?.[1] ?? STORED);
      },
    });
    await group.run();
    assert.ok(isSettled);
    assert.deepEqual(submission.messages, original, 'the sender may repeat the submission at another leader');
    assert.equal(followers[0]!.machine.digest(), machine.digest());
    return codes;
  }

  #gate(): StoreGate {
    return {
      isShortOfMemory: () => false,
      holds: (bytes) => void (this.heldBytes = bytes),
      shortage: (bytes) => {
        const [availableBytes, { refusesRemovals }] = [this.accountBytes - this.heldBytes, this];
        const error = ACCOUNT_RESOURCES_EXCEEDED;
        return bytes > 0 && bytes > availableBytes
          ? { kind: 'refused', error, availableBytes, refusesRemovals }
          : undefined;
      },
    };
  }
}

for (const limit of ['maxBytes', 'maxMsgs', 'account'] as const) {
  for (const below of [0, 2]) {
    test(`${below === 0 ? 'at' : 'above'} the limit ${limit}, a rollup is stored and evicts nothing else`, async () => {
      for (const [removal, left] of [
        [rollUp('k.a'), ['k.b', 'other', 'k.a']],
        [rollUp('k.*', 'sub', 150), ['other', 'k.*']],
        [rollUp('new', 'all', 400), ['new']],
      ] as const) {
        const content = [put('k.a', 1), put('k.b', 100), put('k.a', 1), put('other'), put('k.a', 1)];
        const bucket = await Bucket.open({ maxMsgsPerSubject: 5 }, content);
        const full = await bucket.limit(limit, below);
        assert.deepEqual(await bucket.send(put('k.c', 1), rollUp('k.c'), rollUp('none.*')), [full, full, full]);
        assert.deepEqual(await bucket.send(removal), [STORED]);
        assert.deepEqual(bucket.subjects, left);
      }
    });
  }

  test(`at the limit ${limit}, an atomic batch is stored if it leaves the stream no larger as a whole`, async () => {
    const bucket = await Bucket.open({}, [put('a', 400), put('a', 400), put('b')]);
    const full = await bucket.limit(limit);
    assert.deepEqual(await bucket.send(...atomic(put('c'), rollUp('a'), put('d', 400))), [STORED, STORED, full]);
    const expecting = withHeaders(put('c'), { 'Nats-Expected-Last-Subject-Sequence': '9' });
    assert.deepEqual(await bucket.send(...atomic(rollUp('a'), expecting)), [STORED, WRONG_SEQUENCE]);
    assert.deepEqual(bucket.subjects, ['a', 'a', 'b']);
    assert.deepEqual(await bucket.send(...atomic(put('c'), rollUp('a'))), [STORED, STORED]);
    assert.deepEqual(bucket.subjects, ['b', 'c', 'a']);
  });

  test(`at the limit ${limit}, removals among other messages are stored in their order, also in a fast batch`, async () => {
    for (const isFast of [false, true]) {
      const bucket = await Bucket.open({}, [put('a'), put('b')]);
      const full = await bucket.limit(limit);
      const messages = [put('c', 900), rollUp('b'), put('d', 900), rollUp('a')];
      const replies = messages.map((_, at) => ({ ordinal: at, reply: `_I.f.9.ok.${at + 1}.${Math.min(at, 1)}.$FI` }));
      const submission = { messages: encodeMessages(messages), count: 4, batchReplies: isFast ? replies : undefined };
      assert.deepEqual(await bucket.submit(submission), [full, STORED, full, STORED]);
      assert.deepEqual(bucket.subjects, ['b', 'a']);
    }
  });

  test(`at the limit ${limit}, a source's removals are stored up to its first refused message`, async () => {
    const bucket = await Bucket.open({ sources: [plainSource('O')] }, [put('a'), put('b'), put('c', 1)]);
    await bucket.limit(limit);
    const parts = [rollUp('a'), rollUp('new', 'sub', 900), rollUp('b')].map((message, at) => {
      const part = encodeMessages([withHeaders(message, { 'Nats-Stream-Source': `O ${at + 1} > > x` })]);
      markSourced(part, 0);
      return part;
    });
    await bucket.submit({ messages: Buffer.concat(parts), count: 3, isSourced: true });
    assert.deepEqual(bucket.subjects, ['b', 'c', 'a']);
  });

  test(`at the limit ${limit}, a mirror stores removals up to its first refused message`, async () => {
    const bucket = await Bucket.open({ mirror: plainSource('O'), subjects: [] }, []);
    const { stream, group } = bucket.fixture;
    const copy = async (firstSeq: number, ...messages: Publish[]): Promise<Seq> => {
      const writer = new SequencedBatchWriter();
      for (const [at, { subject, headers, payload }] of messages.entries()) {
        const [name, block, body] = [subject, encodeHeaders(headers), payload!].map((text) => Buffer.from(text));
        writer.add((firstSeq + at) as Seq, START_US as TimestampUs, {
          subject: name!,
          headers: block!,
          payload: body!,
        });
      }
      return (await Promise.all([stream.storeSequenced(writer.take()), group.run()]))[0];
    };
    await copy(1, put('a'), put('b'));
    await bucket.limit(limit);
    assert.equal(await copy(3, rollUp('a'), put('c', 900), rollUp('b')), 3);
    assert.deepEqual(bucket.subjects, ['b', 'a']);
  });
}

for (const limit of ['maxBytes', 'account'] as const) {
  test(`at the limit ${limit}, a marker that is one byte too large is refused, and a purge of its subject makes room`, async () => {
    const markerBytes = encodeHeaders(rollUp('a').headers).length + 4;
    const bucket = await Bucket.open({}, [put('a', markerBytes - 1), put('b', markerBytes)]);
    const full = await bucket.limit(limit);
    assert.deepEqual(await bucket.send(rollUp('a'), rollUp('b')), [full, STORED]);
    const { stream, group } = bucket.fixture;
    await Promise.all([stream.execute({ op: 'purge', filter: 'a', seq: undefined, keep: undefined }), group.run()]);
    assert.deepEqual(await bucket.send(put('c', 1)), [STORED]);
  });

  test(`at the limit ${limit}, a removal is judged by what it finds, not by what was stored when it arrived`, async () => {
    const bucket = await Bucket.open({ maxMsgsPerSubject: 1 }, [put('a', 500), put('b', 500)]);
    const full = await bucket.limit(limit);
    const messages = [rollUp('c', 'all', 900), rollUp('a', 'sub', 400), put('b', 500)];
    assert.deepEqual(await bucket.send(...messages), [STORED, full, full]);
  });
}

test('a subject that refuses new messages accepts a rollup, and what follows it in a batch, but no replacement', async () => {
  const bucket = await Bucket.open({ maxMsgsPerSubject: 2, discardNewPerSubject: true }, [
    put('a', 400),
    put('a', 400),
  ]);
  await bucket.limit('maxBytes');
  assert.deepEqual(await bucket.send(put('a', 1)), [STREAM_FULL]);
  assert.equal((await bucket.send(...atomic(rollUp('a'), put('a', 1), put('a', 1)))).at(-1), STREAM_FULL);
  assert.deepEqual(await bucket.send(...atomic(rollUp('a'), put('a', 1))), [STORED, STORED]);
});

for (const limit of ['maxBytes', 'maxMsgs', 'account'] as const) {
  test(`at the limit ${limit}, an object can be deleted, but not replaced by one whose chunks were refused`, async () => {
    const describe = (info: object): Publish => ({ ...rollUp('$O.files.M.YQ=='), payload: JSON.stringify(info) });
    const intact = describe({ name: 'a', nuid: 'old', size: 200, description: 'longer than the next ones' });
    const bucket = await Bucket.open({}, [put('$O.files.C.old'), intact]);
    const full = await bucket.limit(limit);
    const replacement = describe({ name: 'a', nuid: 'new', size: 200, description: '"deleted":true' });
    assert.deepEqual(await bucket.send(put('$O.files.C.new'), replacement), [full, full]);
    assert.equal((await bucket.send(...atomic(replacement))).at(-1), full);
    assert.deepEqual(await bucket.send(describe({ name: 'a', nuid: 'old', size: 0, deleted: true })), [STORED]);
  });
}

test('in a full account, a value replaces one of its size under the subject that a transform gives it', async () => {
  const config = { discard: 'old', maxMsgsPerSubject: 1, subjectTransform: { src: 'in.*', dest: 'k.$1' } } as const;
  const bucket = await Bucket.open(config, [put('in.a'), put('in.b')]);
  await bucket.limit('account');
  assert.deepEqual(await bucket.send(put('in.b', 201), put('in.a')), [ACCOUNT_FULL, STORED]);
  assert.deepEqual(bucket.subjects, ['k.b', 'k.a']);
});

test('in a full account, possible removals in flight take no room, and other messages do not reach the log', async () => {
  const bucket = await Bucket.open({ maxMsgsPerSubject: 1 }, [put('a')]);
  const { group, submit } = bucket.fixture;
  await bucket.limit('account');
  const entries = group.entries.size;
  assert.deepEqual(await bucket.send(put('b')), [ACCOUNT_FULL]);
  assert.equal(group.entries.size, entries);
  submit([put('a', 5000)]);
  assert.equal(bucket.heldBytes, bucket.bytes);
});

test('in a full account, a message of a batch that no consumer needs gets a sequence, and a needed one is refused', async () => {
  const bucket = await Bucket.open({ retention: 'interest' }, [put('wanted')]);
  bucket.needs((subject) => subject === 'wanted');
  await bucket.limit('account');
  const messages = [put('other'), put('wanted'), put('other')];
  const batchReplies = messages.map((_, at) => ({ ordinal: at, reply: `_I.f.9.ok.${at + 1}.${Math.min(at, 1)}.$FI` }));
  const fast = { messages: encodeMessages(messages), count: messages.length, batchReplies };
  assert.deepEqual(await bucket.submit(fast), [STORED, ACCOUNT_FULL, STORED]);
  assert.equal((await bucket.send(...atomic(...messages))).at(-1), ACCOUNT_FULL);
  assert.deepEqual(await bucket.send(...atomic(put('other'), put('other'))), [STORED, STORED]);
  assert.deepEqual([bucket.fixture.stream.state().lastSeq, bucket.subjects], [5, ['wanted']]);
  assert.deepEqual(await bucket.send(put('other')), [ACCOUNT_FULL], 'the leader does not propose a single one');
});

test('a batch is refused if the account has become full before a commit that is not stored', async () => {
  const bucket = await Bucket.open({}, [put('a')]);
  const [first, commit] = atomic(put('b'), put('b', 0));
  await bucket.send(first!);
  await bucket.limit('account');
  assert.deepEqual(await bucket.send(withHeaders(commit!, { 'Nats-Batch-Commit': 'eob' })), [ACCOUNT_FULL]);
  assert.deepEqual(bucket.subjects, ['a']);
});

test('no removal is proposed if the log has no room, or to a stream of counters', async () => {
  const increment = { subject: 'a', headers: { 'Nats-Incr': '+1' } };
  const counters = { discard: 'old', allowRollupHdrs: false, allowMsgCounter: true, maxMsgsPerSubject: 1 } as const;
  for (const [config, message] of [[{}, rollUp('a')] as const, [counters, increment] as const]) {
    const bucket = await Bucket.open(config, [message]);
    bucket.refusesRemovals = config !== counters;
    await bucket.limit('account');
    const entries = bucket.fixture.group.entries.size;
    assert.deepEqual(await bucket.send(message), [ACCOUNT_FULL]);
    assert.equal(bucket.fixture.group.entries.size, entries);
  }
});

test('a rollup is weighed against more messages than one slice of work holds', async () => {
  for (const subject of ['k.a', 'k.*']) {
    const bucket = await Bucket.open({}, new Array<Publish>(20_000).fill(put('k.a', 0)));
    await bucket.limit('maxBytes');
    assert.deepEqual(await bucket.send(rollUp(subject, 'sub', bucket.bytes)), [STREAM_FULL]);
    assert.deepEqual(await bucket.send(rollUp(subject, 'sub', bucket.bytes - 100)), [STORED]);
  }
});

for (const seed of seedsUpTo(8)) {
  test(`random messages and batches at random limits fare as in the model, and exceed none (seed ${seed})`, async () => {
    const random = new Random(seed);
    const maxMsgsPerSubject = random.pick([-1, 1, 3]);
    const limits = { maxMsgs: random.pick([-1, 6]), maxBytes: random.pick([-1, 1500]), maxMsgsPerSubject };
    const discardNewPerSubject = maxMsgsPerSubject > 0 && random.chance(0.3);
    const bucket = await Bucket.open({ ...limits, discardNewPerSubject }, []);
    const { stream } = bucket.fixture;
    const model = new StreamModel(stream.config);
    for (let step = 0; step < 100; step++) {
      const subjects = Array.from({ length: random.pick([1, 1, 2, 4]) }, () => random.pick(['k.a', 'k.b', 'c', 'k.*']));
      const drawn = subjects.map((subject, at) => {
        const bytes = random.pick([0, 50, 400]);
        const mayRollUp = subjects.indexOf(subject) === at && (at === 0 || subject !== 'k.*');
        if (!mayRollUp || random.chance(0.7)) return put(subject, bytes);
        return rollUp(subject, at === 0 && random.chance(0.2) ? 'all' : 'sub', bytes);
      });
      const messages = drawn.length > 1 ? atomic(...drawn) : drawn;
      const shortage = random.chance(0.4) ? ACCOUNT_FULL : undefined;
      bucket.accountBytes = shortage === undefined ? Infinity : bucket.bytes;
      const marked = messages.map((message) => ({ ...message, shortage }));
      const expected =
        marked.length > 1 ? model.publishAtomic(marked, START_US)[0]! : model.publish(marked[0]!, START_US);
      const isStored = (await bucket.send(...messages)).at(-1) === STORED;
      assert.equal(isStored, expected.kind === 'stored', `step ${step}`);
      assert.equal(bucket.bytes, model.bytes);
      assert.ok(bucket.bytes <= Math.min(bucket.accountBytes, limits.maxBytes > 0 ? limits.maxBytes : Infinity));
      assert.ok(limits.maxMsgs < 0 || stream.state().messages <= limits.maxMsgs);
    }
  });
}

for (const limit of ['maxBytes', 'maxMsgs'] as const) {
  test(`at the limit ${limit}, a removal in an entry below the rule's level is refused`, async () => {
    const bucket = await Bucket.open({}, [put('a')], LEVEL_OF.fullStreamAcceptsRemovals - 1);
    const full = await bucket.limit(limit);
    assert.deepEqual(await bucket.send(rollUp('a')), [full]);
    bucket.fixture.group.stampedRules = undefined;
    assert.deepEqual(await bucket.send(rollUp('a')), [STORED]);
  });
}
