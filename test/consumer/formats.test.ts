import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteReader, ByteWriter } from '../../src/base/bytes/byte-cursors.ts';
import { trieOf } from '../../src/base/matching/subject-trie.ts';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import { AckPending } from '../../src/consumer/acks/ack-pending.ts';
import { decimalBytes, writeDecimal } from '../../src/base/bytes/byte-writing.ts';
import { AckEpoch } from '../../src/consumer/acks/ack-epoch.ts';
import { AckReplyWriter, parseAckTokens } from '../../src/consumer/acks/ack-subject.ts';
import { FilterIndex } from '../../src/base/matching/filter-index.ts';
import { parseDurationNs } from '../../src/base/time/go-duration.ts';
import { ProgressLog, replaySteps } from '../../src/consumer/state/progress-log.ts';
import { SubjectMatcher, subjectsCollide } from '../../src/base/matching/subjects.ts';

const seq = fc.oneof(fc.nat(), fc.nat({ max: 999_999_999_999_999 }));

test('writeDecimal writes the same digits as String(), and decimalBytes counts them', async () => {
  const nearPowerOfTen = fc.tuple(fc.nat(15), fc.nat(1)).map(([power, less]) => 10 ** power - less);
  await fc.assert(
    fc.property(fc.oneof(fc.maxSafeNat(), nearPowerOfTen), (value) => {
      const buffer = Buffer.alloc(20);
      const end = writeDecimal(buffer, 1, value);
      assert.equal(buffer.toString('latin1', 1, end), String(value));
      assert.equal(decimalBytes(value), end - 1);
    }),
  );
});

const NO_TOKENS = { attempts: 0, seq: 0, consumerSeq: 0, timeUs: 0, epochZeros: 0, copyZeros: 0 };

test('an ack subject is parsed back to the values it was written from, with or without extra tokens at its end', async () => {
  const writer = new AckReplyWriter('$JS.ACK.S.', 'C');
  await fc.assert(
    fc.property(
      fc.nat(),
      seq,
      seq,
      fc.nat(),
      fc.constantFrom('', '.x.y'),
      (attempts, streamSeq, consumerSeq, us, more) => {
        const text = writer.text(writer.write(attempts, streamSeq, consumerSeq, us, 7)) + more;
        assert.equal(writer.measure(attempts, streamSeq, consumerSeq, us, 7), text.length - more.length);
        const tokens = { ...NO_TOKENS };
        const start = '$JS.ACK.S.C.'.length;
        assert.equal(parseAckTokens(Buffer.from(text), start, text.length, more !== '', tokens), 'ack');
        assert.deepEqual(tokens, { ...NO_TOKENS, attempts, seq: streamSeq, consumerSeq, timeUs: us });
      },
    ),
  );
});

test('reply subjects written one after another from a shared buffer are as correct as separately written ones', async () => {
  const writer = new AckReplyWriter('$JS.ACK.S.', 'C');
  const step = fc.constantFrom(-1, 0, 0, 1, 1, 1, 1, 7, -90);
  await fc.assert(
    fc.property(fc.nat(1200), fc.array(fc.tuple(step, step, step), { maxLength: 150 }), (from, steps) => {
      let [seq, consumerSeq, pending] = [from + 100, from, 2 * from];
      for (const [bySeq, byConsumerSeq, byPending] of steps) {
        seq = Math.max(1, seq + bySeq);
        consumerSeq = Math.max(1, consumerSeq + byConsumerSeq);
        pending = Math.max(0, pending - byPending);
        const text = writer.text(writer.write(1, seq, consumerSeq, 1000 + (seq >> 3), pending));
        assert.equal(text, `$JS.ACK.S.C.1.${seq}.${consumerSeq}.${1000 + (seq >> 3)}000.${pending}`);
      }
    }),
  );
});

test('leading zeros that come and go between messages are written, measured and parsed alike', async () => {
  const ackEpoch = new AckEpoch(
    { account: 'A', createdUs: 1010, beganAsMirror: false },
    { epoch: 3, earlierEpochsThrough: 20 },
  );
  const writer = new AckReplyWriter('$JS.ACK._.hash.S.', 'C', ackEpoch, '._');
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 30 })), (seqs) => {
      for (const seq of seqs) {
        const timeUs = 1000 + seq;
        const [epochZeros, copyZeros] = [ackEpoch.epochZeros(seq, timeUs), ackEpoch.copyZeros(timeUs)];
        const numbers = `${'0'.repeat(epochZeros)}1.${'0'.repeat(copyZeros)}${seq}.5.${timeUs}000.0._`;
        const text = writer.text(writer.write(1, seq, 5, timeUs, 0));
        assert.equal(text, `$JS.ACK._.hash.S.C.${numbers}`);
        assert.equal(writer.measure(1, seq, 5, timeUs, 0), text.length);
        const tokens = { ...NO_TOKENS };
        parseAckTokens(Buffer.from(numbers), 0, numbers.length, true, tokens);
        assert.deepEqual(tokens, { attempts: 1, seq, consumerSeq: 5, timeUs, epochZeros, copyZeros });
      }
    }),
  );
});

test('parsing any bytes as an ack subject never throws', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      parseAckTokens(Buffer.from(bytes), 0, bytes.length, bytes.length % 2 === 0, { ...NO_TOKENS });
    }),
  );
});

test('an ack subject needs the right number of tokens, and valid numbers in the tokens that are used', () => {
  const form = (text: string, open = false): string =>
    parseAckTokens(Buffer.from(text), 0, text.length, open, { ...NO_TOKENS });
  assert.equal(form('1.2.3.x.y'), 'ack');
  assert.equal(form('1.2.3.4.5.6', true), 'ack');
  assert.equal(form(`1.${Number.MAX_SAFE_INTEGER}.3.4.5`), 'ack');
  for (const text of ['1.x.3.4.5', '1.-2.3.4.5', '1.9999999999999999.3.4.5', '*.2.3.4.5']) {
    assert.equal(form(text), 'unreadable', text);
  }
  for (const text of ['', '1', '1.2.3', '1.2.3.4', '1.2.3.4.5.6', '1..3.4.5', '1.2.3.4.', '1.2.3..5', '.2.3.4.5']) {
    assert.equal(form(text), 'foreign', text);
  }
  assert.equal(form('1.2.3.4', true), 'foreign');
});

test('a signed number has the bytes of twice its value, or of one less if it is negative', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: -(2 ** 51), max: 2 ** 51 }), (value) => {
      const [signed, doubled] = [new ByteWriter(), new ByteWriter()];
      signed.signed(value);
      doubled.varint(value < 0 ? -value * 2 - 1 : value * 2);
      assert.deepEqual(signed.copy(), doubled.copy());
    }),
  );
});

test('numbers and texts in the compact encoding are decoded as they were written', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.maxSafeNat(), fc.maxSafeInteger(), fc.string())), (values) => {
      const writer = new ByteWriter();
      for (const [number, signed, text] of values) {
        writer.varint(number);
        writer.signed(signed);
        writer.sizedText(text);
      }
      const reader = ByteReader.strict(writer.copy());
      for (const value of values) assert.deepEqual([reader.varint(), reader.signed(), reader.sizedText()], value);
      assert.ok(reader.isAtEnd);
    }),
  );
});

test('recorded consumer steps replay in order, and steps on neighbouring messages share one range', () => {
  const log = new ProgressLog();
  for (let at = 10; at < 510; at++) log.deliver(at, 1000);
  for (let at = 10; at < 509; at++) log.finish(at);
  log.redeliver(9, 1001);
  log.touch(509, 900);
  log.finishThrough(77, 600);
  log.wait('inbox');
  log.unwait('inbox');
  log.raiseFloor(78, 602);
  log.exhaust(3);
  const writer = new ByteWriter();
  log.takeInto(writer);
  assert.ok(writer.length < 50);
  assert.ok(log.empty);
  const seen: unknown[] = [];
  const note =
    (kind: string) =>
    (...values: unknown[]): void => {
      seen.push([kind, ...values]);
    };
  replaySteps(ByteReader.strict(ByteReader.strict(writer.finish()).sizedBytes()), {
    deliver: note('deliver'),
    redeliver: note('redeliver'),
    resend: note('resend'),
    deliveringNodes: note('deliveringNodes'),
    redirect: note('redirect'),
    correctDrops: note('correctDrops'),
    scheduleReplay: note('scheduleReplay'),
    takeBack: note('takeBack'),
    raiseFloor: note('raiseFloor'),
    finish: note('finish'),
    finishThrough: note('finishThrough'),
    exhaust: note('exhaust'),
    touch: note('touch'),
    wait: note('wait'),
    unwait: note('unwait'),
    pin: note('pin'),
    markDead: note('markDead'),
    endDead: note('endDead'),
    delay: note('delay'),
    defer: note('defer'),
    skip: note('skip'),
    clearMessage: note('clearMessage'),
    revokeCleared: note('revokeCleared'),
    assign: note('assign'),
    reserve: note('reserve'),
    skipReserved: note('skipReserved'),
    handOut: note('handOut'),
    giveBack: note('giveBack'),
    explain: note('explain'),
  });
  assert.deepEqual(seen, [
    ['deliver', 10, 500, 1000],
    ['finish', 10, 499],
    ['redeliver', 9, 1, 1001],
    ['touch', 509, 900],
    ['finishThrough', 77, 600],
    ['wait', 'inbox'],
    ['unwait', 'inbox'],
    ['raiseFloor', 78, 602],
    ['exhaust', 3],
  ]);
});

test('the set of messages that await acks agrees with a plain map after any additions, removals and redeliveries', async () => {
  const step = fc.oneof(
    fc.record({ kind: fc.constant('add' as const), gap: fc.integer({ min: 1, max: 5 }) }),
    fc.record({ kind: fc.constantFrom('remove' as const, 'redeliver' as const), at: fc.nat({ max: 60 }) }),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 300 }), (steps) => {
      const pending = new AckPending();
      const model = new Map<number, number>();
      let last = 0;
      for (const one of steps) {
        if (one.kind === 'add') {
          last += one.gap;
          pending.add(last, last * 2, 0);
          model.set(last, 1);
          continue;
        }
        const at = pending.find(one.at);
        assert.equal(at >= 0, model.has(one.at));
        if (at < 0) continue;
        if (one.kind === 'remove') {
          pending.removeAt(at);
          model.delete(one.at);
        } else {
          pending.redeliverAt(at, 5);
          model.set(one.at, model.get(one.at)! + 1);
        }
      }
      const lowest = Math.min(...model.keys());
      assert.equal(pending.size, model.size);
      assert.equal(pending.lowest, model.size === 0 ? 0 : lowest);
      assert.equal(pending.lowestFirstDelivery, model.size === 0 ? 0 : lowest * 2);
      assert.equal(pending.redelivered, [...model.values()].filter((attempts) => attempts > 1).length);
      for (const [known, attempts] of model) assert.equal(pending.clone().attempts(known), attempts);
    }),
  );
});

test('the filter index finds exactly the entries whose filter matches a subject', async () => {
  const token = fc.constantFrom('a', 'b', 'é');
  const wild = fc.oneof(token, fc.constant('*'));
  const filter = fc
    .tuple(fc.array(wild, { minLength: 1, maxLength: 3 }), fc.boolean())
    .map(([tokens, open]) => [...tokens, ...(open ? ['>'] : [])].join('.'));
  await fc.assert(
    fc.property(
      fc.array(filter, { maxLength: 8 }),
      fc.array(token, { minLength: 1, maxLength: 4 }),
      fc.nat({ max: 8 }),
      (filters, tokens, removed) => {
        const index = new FilterIndex<number>();
        filters.forEach((one, at) => {
          index.add(one, at);
        });
        const subject = Buffer.from(tokens.join('.'));
        index.match(subject, 0, subject.length);
        if (removed < filters.length) index.remove(filters[removed]!, removed);
        const expected = filters
          .map((one, at) => (at !== removed && new SubjectMatcher([one]).matches(subject, 0, subject.length) ? at : -1))
          .filter((at) => at >= 0);
        assert.deepEqual([...index.match(subject, 0, subject.length)].sort(), expected);
      },
    ),
  );
});

test('the filter index finds exactly the entries whose filter collides with another one', async () => {
  const filter = fc
    .tuple(fc.array(fc.constantFrom('a', 'é', '*'), { maxLength: 3 }), fc.constantFrom('a', 'b', '*', '>'))
    .map(([tokens, last]) => [...tokens, last].join('.'));
  await fc.assert(
    fc.property(fc.array(filter, { maxLength: 8 }), filter, (filters, asked) => {
      const index = new FilterIndex<number>();
      for (const [at, one] of filters.entries()) index.add(one, at);
      assert.deepEqual(
        filters.map((_, at) => index.someColliding(asked, (value) => value === at)),
        filters.map((one) => subjectsCollide(one, asked)),
      );
    }),
    { numRuns: sampleCount(500) },
  );
});

test('durations are parsed in the form in which clients write them, such as 1.5s or 2m30s', () => {
  assert.deepEqual(['500ms', '1.5s', '2m30s', '0', '1h', '10', '', 'x', '5 s', '-1s', '1us'].map(parseDurationNs), [
    5e8,
    1.5e9,
    150e9,
    0,
    3600e9,
    undefined,
    undefined,
    undefined,
    undefined,
    -1e9,
    1000,
  ]);
});

test('a filter with thousands of tokens is found and removed without exhausting the stack', () => {
  const filter = `k${'.a'.repeat(20_000)}`;
  const subject = Buffer.from(filter);
  const index = new FilterIndex<string>();
  index.add(filter, 'deep');
  assert.deepEqual(index.match(subject, 0, subject.length), ['deep']);
  index.remove(filter, 'deep');
  assert.ok(index.empty);
  assert.ok(trieOf([filter]).matches(filter));
});
