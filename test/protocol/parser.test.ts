import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import { type Message, type OperationHandler, type ParseFailure, ClientParser } from '../../src/protocol/index.ts';

const SETTINGS = { maxPayload: 1000, headersAllowed: true, connectRequired: false };
const MAX_CONTROL_LINE = 200;

/** Records every operation, and checks that `sameSubject` is correct. */
class Recorder implements OperationHandler {
  readonly operations: string[] = [];
  /** Called after each operation, while the parser is still processing the chunk. */
  onNoted: () => void = () => undefined;
  #subject = '';

  onPublish(message: Message, sameSubject: boolean): void {
    const { buffer } = message;
    const part = (start: number, end: number): string => buffer.toString('latin1', start, end);
    const subject = part(message.subjectStart, message.subjectEnd);
    if (sameSubject) assert.equal(subject, this.#subject);
    this.#subject = subject;
    const reply = part(message.replyStart, message.replyEnd);
    const headers = part(message.headersStart, message.headersEnd);
    this.#note(`PUB ${subject}|${reply}|${headers}|${part(message.payloadStart, message.payloadEnd)}`);
  }

  onSubscribe(subject: string, queue: string | undefined, sid: string): void {
    this.#note(`SUB ${subject}|${queue ?? '-'}|${sid}`);
  }

  onUnsubscribe(sid: string, max: number): void {
    this.#note(`UNSUB ${sid}|${max}`);
  }

  onPing(): void {
    this.#note('PING');
  }

  onPong(): void {
    this.#note('PONG');
  }

  onConnect(json: Buffer): boolean {
    this.#note(`CONNECT ${json.toString('latin1')}`);
    return true;
  }

  onFailure(failure: ParseFailure): void {
    this.#note(`FAILED ${failure}`);
  }

  #note(operation: string): void {
    this.operations.push(operation);
    this.onNoted();
  }
}

/** Parses `input`, split at the given offsets. Each chunk is a copy, which is overwritten after it was parsed. */
function parse(input: Buffer, cuts: readonly number[] = []): string[] {
  const recorder = new Recorder();
  const parser = new ClientParser(recorder, { maxControlLine: MAX_CONTROL_LINE, settings: SETTINGS });
  const ends = [...cuts].sort((a, b) => a - b);
  let start = 0;
  for (const end of [...ends, input.length]) {
    const chunk = Buffer.from(input.subarray(start, end));
    parser.feed(chunk);
    chunk.fill(0);
    start = end;
  }
  return recorder.operations;
}

const SESSION = Buffer.from(
  'CONNECT {"verbose":false}\r\nPING\r\nsub foo.> 7\r\nSUB\tbar  grp\t8 \r\npub foo.a 2\r\nhi\r\nPUB foo.a 2\r\nho\r\n' +
    'PUB foo.a inbox.1 3\r\nabc\r\nPUB foo.a inbox.2 3\r\nabd\r\nHPUB foo.a 12 14\r\nNATS/1.0\r\n\r\nhi\r\n' +
    'HPUB foo.b r 12 12\nNATS/1.0\r\n\r\n\r\nPONG\r\nUNSUB 7 5\r\nUNSUB 8\nPUB foo.a 0\r\n\r\nPUB foo.a 10\r\n\r\nPING\r\n\r\n\r\n' +
    'PUB foo.ab 1\r\nx\r\nPUB foo.a 1\r\ny\r\nPUB foo.abc 1\r\nz\r\n+OK\r\nINFO {}\r\nPING\r\n',
  'latin1',
);

test('a session split in two at any byte gives the same result', () => {
  const whole = parse(SESSION);
  assert.equal(whole.length, 19);
  for (let cut = 0; cut <= SESSION.length; cut++) assert.deepEqual(parse(SESSION, [cut]), whole, `cut at ${cut}`);
});

test('a session that arrives byte by byte gives the same result', () => {
  const everywhere = Array.from(SESSION.keys());
  assert.deepEqual(parse(SESSION, everywhere), parse(SESSION));
});

/** Valid and invalid pieces of sessions, in any order. */
const piece = fc.oneof(
  fc.constantFrom(
    'PING\r\n',
    'PONG\r\n',
    'SUB a 1\r\n',
    'PUB a 1\r\nx\r\n',
    'PUB a b 2\r\nxy\r\n',
    'UNSUB 1\r\n',
    'CONNECT {}\r\n',
  ),
  fc.constantFrom(
    'PUB',
    ' ',
    '\t',
    '\r',
    '\n',
    '\r\n',
    'H',
    '1',
    '999',
    '1000000000',
    '-',
    'foo.bar',
    '*',
    '>',
    '+OK',
    '-ERR',
    'INFO ',
  ),
  fc.constantFrom(
    'HPUB a 3 5\r\nabcde\r\n',
    'HPUB a r 0 0\r\n\r\n',
    'PUB a 1001\r\n',
    'a'.repeat(150),
    ' '.repeat(90),
    'pInGx\n',
  ),
  fc.string({ unit: 'binary-ascii', maxLength: 6 }),
);
const mutated = fc.array(piece, { maxLength: 12 }).map((pieces) => Buffer.from(pieces.join(''), 'latin1'));

test('damaged sessions give the same result however they are split, and nothing is parsed after a failure', async () => {
  await fc.assert(
    fc.property(mutated, fc.array(fc.nat(200), { maxLength: 6 }), (input, cuts) => {
      const whole = parse(input);
      const within = cuts.map((cut) => Math.min(cut, input.length));
      assert.deepEqual(parse(input, within), whole);
      const failures = whole.filter((operation) => operation.startsWith('FAILED'));
      assert.ok(failures.length <= 1 && (failures.length === 0 || whole.at(-1) === failures[0]));
    }),
    { numRuns: sampleCount(20_000) },
  );
});

test('random bytes never throw', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
      parse(Buffer.from(bytes));
    }),
    { numRuns: sampleCount(20_000) },
  );
});

test('pausing at any point loses and changes nothing', () => {
  const whole = parse(SESSION);
  for (let pauseAfter = 1; pauseAfter < whole.length; pauseAfter++) {
    const recorder = new Recorder();
    const parser = new ClientParser(recorder, { maxControlLine: MAX_CONTROL_LINE, settings: SETTINGS });
    recorder.onNoted = () => {
      if (recorder.operations.length === pauseAfter) parser.pause();
    };
    parser.feed(SESSION.subarray(0, 100));
    parser.feed(SESSION.subarray(100));
    assert.deepEqual(recorder.operations, whole.slice(0, pauseAfter), `pausing after ${pauseAfter}`);
    parser.resume();
    assert.deepEqual(recorder.operations, whole);
  }
});

test('no memory is allocated for a payload that was only announced', () => {
  const settings = { ...SETTINGS, maxPayload: 900_000_000 };
  const parser = new ClientParser(new Recorder(), { maxControlLine: MAX_CONTROL_LINE, settings });
  const before = process.memoryUsage().arrayBuffers;
  parser.feed(Buffer.from('PUB a 899999999\r\n'));
  for (let i = 0; i < 100; i++) parser.feed(Buffer.from('x'.repeat(100)));
  assert.ok(process.memoryUsage().arrayBuffers - before < 1_000_000);
});

test('a payload in many small chunks is assembled in linear time', () => {
  const recorder = new Recorder();
  const parser = new ClientParser(recorder, {
    maxControlLine: MAX_CONTROL_LINE,
    settings: { ...SETTINGS, maxPayload: 8_000_000 },
  });
  parser.feed(Buffer.from('PUB a 4000000\r\n'));
  const chunk = Buffer.alloc(400, 'x');
  for (let i = 0; i < 10_000; i++) parser.feed(chunk);
  parser.feed(Buffer.from('\r\nPING\r\n'));
  assert.equal(recorder.operations[0]?.length, 'PUB a|||'.length + 4_000_000);
  assert.equal(recorder.operations[1], 'PING');
});

test('a repeated control line is checked again after the rules have changed', () => {
  const recorder = new Recorder();
  const parser = new ClientParser(recorder, { maxControlLine: MAX_CONTROL_LINE, settings: SETTINGS });
  const publish = Buffer.from('HPUB a 2 4\r\nabcd\r\n');
  parser.feed(publish);
  parser.setSettings({ ...SETTINGS, headersAllowed: false });
  parser.feed(publish);
  assert.deepEqual(recorder.operations, ['PUB a||ab|cd', 'FAILED malformed']);
});

test('if CONNECT is required, any other first byte is refused', () => {
  for (const input of ['PING\r\n', 'p', 'INFO {}\r\n']) {
    const recorder = new Recorder();
    const settings = { ...SETTINGS, connectRequired: true };
    new ClientParser(recorder, { maxControlLine: MAX_CONTROL_LINE, settings }).feed(Buffer.from(input));
    assert.deepEqual(recorder.operations, ['FAILED connectRequired']);
  }
});
