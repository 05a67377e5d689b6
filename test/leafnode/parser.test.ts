import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { readInfo } from '../../src/leafnode/far-server.ts';
import { LinkParser, type LinkOperations } from '../../src/leafnode/link-parser.ts';

/** Parses the chunks, and returns the operations as text. */
function operationsIn(
  chunks: readonly string[],
  bounds = { maxMessage: 1000, maxPayload: 100, maxControlLine: 200 },
): string[] {
  const seen: string[] = [];
  const operations: LinkOperations = {
    onMessage: (message, groups) => {
      const part = (start: number, end: number): string => message.buffer.toString('latin1', start, end);
      const { subjectStart, subjectEnd, replyStart, replyEnd, headersStart, headersEnd, payloadEnd } = message;
      const reply = part(replyStart, replyEnd);
      const head = `${part(subjectStart, subjectEnd)} <${reply}> [${groups.join()}]`;
      seen.push(`${head} ${part(headersStart, headersEnd)}|${part(headersEnd, payloadEnd)}`);
    },
    onInterest: (subject, queue, weight) => seen.push(`+${subject} ${queue ?? ''} ${weight}`),
    onInterestGone: (subject, queue) => seen.push(`-${subject} ${queue ?? ''}`),
    onInfo: (json) => seen.push(`info ${json.toString()}`),
    onConnect: (json) => seen.push(`connect ${json.toString()}`),
    onError: (text) => seen.push(`error ${text}`),
    onOversized: (subject, bytes) => seen.push(`oversized ${subject} ${bytes}`),
    onPing: () => seen.push('ping'),
    onPong: () => seen.push('pong'),
    onFailure: (failure) => seen.push(`failure ${failure}`),
  };
  const parser = new LinkParser(operations, bounds);
  for (const chunk of chunks) parser.feed(Buffer.from(chunk, 'latin1'));
  return seen;
}

const SESSION = [
  'INFO {"a":1}\r\n',
  'connect  {"b":2} \r\n',
  'LS+ l.a\r\nLS+ l.q G 2\r\nls- l.a\r\nLS- l.q G\r\n',
  'LMSG l.a 2\r\nhi\r\nLMSG l.a 2\r\nho\r\nLMSG l.a rep.ly 2\r\nhi\r\n',
  'LMSG l.q | G H 2\r\nhi\r\nLMSG l.q + rep.ly G 2\r\nhi\r\nLMSG l.q + rep.ly G 2\r\nha\r\n',
  'HMSG l.a rr 12 14\r\nNATS/1.0\r\n\r\nhi\r\nHMSG l.q + rr G H 12 14\r\nNATS/1.0\r\n\r\nhi\r\n',
  "LMSG e 0\r\n\r\nPING\r\nPONG\r\n-ERR 'Some Thing'\r\n+OK\r\n",
].join('');

const OPERATIONS = [
  'info {"a":1}',
  'connect {"b":2} ',
  '+l.a  1',
  '+l.q G 2',
  '-l.a ',
  '-l.q G',
  'l.a <> [] |hi',
  'l.a <> [] |ho',
  'l.a <rep.ly> [] |hi',
  'l.q <> [G,H] |hi',
  'l.q <rep.ly> [G] |hi',
  'l.q <rep.ly> [G] |ha',
  'l.a <rr> [] NATS/1.0\r\n\r\n|hi',
  'l.q <rr> [G,H] NATS/1.0\r\n\r\n|hi',
  'e <> [] |',
  'ping',
  'pong',
  'error Some Thing',
];

test('every operation of a link is parsed in all of its forms', () => {
  assert.deepEqual(operationsIn([SESSION]), OPERATIONS);
});

test('a message may name any number of queue groups', () => {
  const groups = Array.from({ length: 40 }, (_, i) => `G${i}`);
  assert.deepEqual(operationsIn([`LMSG a + r ${groups.join(' ')} 2\r\nhi\r\n`]), [`a <r> [${groups.join()}] |hi`]);
});

test('the result does not depend on where the bytes are split', async () => {
  const cuts = fc.array(fc.nat(SESSION.length), { maxLength: 30 });
  await fc.assert(
    fc.property(cuts, (places) => {
      const sorted = [0, ...places.sort((a, b) => a - b), SESSION.length];
      const chunks = sorted.slice(1).map((end, i) => SESSION.slice(sorted[i], end));
      assert.deepEqual(operationsIn(chunks), OPERATIONS);
    }),
  );
});

test('a message after a longer one on another subject is not mistaken for a repetition', () => {
  const seen: boolean[] = [];
  const ignore = (): void => undefined;
  const operations: LinkOperations = {
    onMessage: (_message, _groups, sameSubject) => seen.push(sameSubject),
    onInterest: ignore,
    onInterestGone: ignore,
    onInfo: ignore,
    onConnect: ignore,
    onError: ignore,
    onOversized: ignore,
    onPing: ignore,
    onPong: ignore,
    onFailure: ignore,
  };
  const parser = new LinkParser(operations, { maxMessage: 1000, maxPayload: 100, maxControlLine: 200 });
  for (const chunk of ['LMSG a 2\r\nhi\r\nLMSG b 2\r\n', 'hi\r\nLMSG b 3\r\nhi!\r\n', 'LMSG ba 2\r\nhi\r\n']) {
    parser.feed(Buffer.from(chunk));
  }
  assert.deepEqual(seen, [false, false, true, false]);
});

test('an invalid or too large operation ends the link', () => {
  const failures: [string, string][] = [
    ['SUB a 1\r\n', 'unknownOperation'],
    ['LS+ a b\r\n', 'malformed'],
    ['LS+\r\n', 'malformed'],
    ['LMSG a b c d 2\r\nhi\r\n', 'malformed'],
    ['LMSG a x\r\n', 'malformed'],
    ['LMSG 2\r\n', 'malformed'],
    ['LMSG a 2\r\nhi!\r\n', 'malformed'],
    ['HMSG a 9 2\r\nhi\r\n', 'malformed'],
    ['LMSG a 101\r\n', 'payloadTooLarge'],
    [`LS+ ${'a'.repeat(300)}`, 'controlLineTooLong'],
  ];
  for (const [input, failure] of failures) assert.deepEqual(operationsIn([input]), [`failure ${failure}`], input);
  assert.deepEqual(operationsIn(['nonsense\r\nPING\r\n']), ['failure unknownOperation']);
});

test('an oversized message is skipped wherever its bytes are split, and the link continues', () => {
  const bounds = { maxMessage: 4, maxPayload: Infinity, maxControlLine: 100 };
  const input = 'LMSG a 1\r\nx\r\nLMSG big 6\r\nPING\r\n\r\nLMSG big 6\r\n123456\r\nLMSG a 1\r\ny\r\n';
  for (let at = 0; at < input.length; at++) {
    assert.deepEqual(operationsIn([input.slice(0, at), input.slice(at)], bounds), [
      'a <> [] |x',
      'oversized big 6',
      'oversized big 6',
      'a <> [] |y',
    ]);
  }
});

test('the INFO of a hub that advertises no address is told apart from that of a port for clients', () => {
  assert.equal(readInfo({ client_id: 5, info_on_connect: true }).isForLeafs, true);
  assert.equal(readInfo({ client_id: 5, client_ip: '127.0.0.1' }).isForLeafs, false);
});
