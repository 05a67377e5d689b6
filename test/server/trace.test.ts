/** Log lines about clients. They are the same as those of the reference server for the same input. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { redactedConnect } from '../../src/server/trace/traced-operations.ts';
import type { ProtocolLog } from '../../src/logging/protocol-log.ts';
import { printable, quotedBytes } from '../../src/logging/printable.ts';
import { startServer, TestClient, type TestServer } from './harness.ts';

class Lines implements ProtocolLog {
  debugging = true;
  tracing = true;
  verbose = false;
  headersOnly = false;
  maxMessageBytes = 0;
  readonly lines: string[] = [];

  debug(line: string): void {
    this.lines.push(`[DBG] ${line}`);
  }

  trace(line: string): void {
    this.lines.push(`[TRC] ${line}`);
  }

  refusal(level: string, _cause: unknown, _event: string, fields: () => object): void {
    this.lines.push(`[${level === 'warn' ? 'WRN' : 'ERR'}] ${(fields() as { msg: string }).msg}`);
  }

  /** Returns the lines without the client's address. */
  take(): string[] {
    return this.lines.splice(0).map((line) => line.replace('127.0.0.1:50000 - cid:1', 'C'));
  }
}

function logged(settings: Partial<Lines> = {}): { readonly log: Lines; readonly server: TestServer } {
  const log = Object.assign(new Lines(), settings);
  return { log, server: startServer({ protocolLog: log }) };
}

const CONNECT =
  'CONNECT {"verbose":false,"pedantic":false,"user":"derek","pass":"s3cr3t","name":"app","lang":"raw",' +
  '"version":"1","headers":true,"protocol":1}';

test('a client that connects, subscribes and publishes is logged operation by operation, without its password', async () => {
  const { log, server } = logged();
  const client = new TestClient(server);
  await client.roundTrip(`${CONNECT}\r\n`);
  await client.roundTrip(
    'SUB foo 1\r\nSUB bar q 2\r\nPUB foo 5\r\nhello\r\nHPUB foo r 17 19\r\nNATS/1.0\r\nA:b\r\n\r\nhi\r\n',
  );
  await client.roundTrip('UNSUB 2 5\r\nUNSUB 1\r\n');
  client.transport.end();
  await client.expectClosed();
  const who = '[TRC] C - "v1:raw:app" - "$G/user:derek" -';
  const ping = [`${who} <<- [PING]`, `${who} ->> [PONG]`];
  assert.deepEqual(log.take(), [
    '[DBG] C - Client connection created',
    `[TRC] C - <<- [${CONNECT.replace('s3cr3t', '[REDACTED]')}]`,
    ...ping,
    `${who} <<- [SUB foo 1]`,
    `${who} <<- [SUB bar q 2]`,
    `${who} <<- [PUB foo 5]`,
    `${who} <<- MSG_PAYLOAD: ["hello"]`,
    `${who} ->> [MSG foo 1 5]`,
    `${who} ->> MSG_PAYLOAD: ["hello"]`,
    `${who} <<- [HPUB foo r 17 19]`,
    String.raw`${who} <<- MSG_PAYLOAD: ["NATS/1.0\r\nA:b\r\n\r\nhi"]`,
    `${who} ->> [HMSG foo 1 r 17 19]`,
    String.raw`${who} ->> MSG_PAYLOAD: ["NATS/1.0\r\nA:b\r\n\r\nhi"]`,
    ...ping,
    `${who} <<- [UNSUB 2 5]`,
    `${who} <<- [UNSUB 1]`,
    `${who} <-> [DELSUB 1]`,
    ...ping,
    '[DBG] C - "v1:raw:app" - "$G/user:derek" - Client connection closed: Client Closed',
    `${who} <-> [DELSUB 2]`,
  ]);
});

test('the log shows when a subscription reaches its maximum, and also refusals and answers', async () => {
  const { log, server } = logged();
  const client = await TestClient.connected(server, 'CONNECT {"pedantic":true}\r\n');
  log.take();
  await client.roundTrip('SUB a 1\r\nUNSUB 1 1\r\nPUB a 1\r\nx\r\nPUB a.* 0\r\n\r\n');
  assert.deepEqual(
    log.take().map((line) => line.replace(' C -', '')),
    [
      '[TRC] <<- [SUB a 1]',
      '[TRC] ->> [OK]',
      '[TRC] <<- [UNSUB 1 1]',
      '[TRC] ->> [OK]',
      '[TRC] <<- [PUB a 1]',
      '[TRC] <<- MSG_PAYLOAD: ["x"]',
      '[TRC] ->> [OK]',
      "[DBG] Auto-unsubscribe limit of 1 reached for sid '1'",
      '[TRC] ->> [MSG a 1 1]',
      '[TRC] ->> MSG_PAYLOAD: ["x"]',
      '[TRC] <-> [DELSUB 1]',
      '[TRC] <<- [PUB a.* 0]',
      '[TRC] ->> [-ERR Invalid Publish Subject]',
      '[TRC] ->> [OK]',
      '[TRC] <<- [PING]',
      '[TRC] ->> [PONG]',
    ],
  );
});

test('the reason for closing a connection is always logged', async () => {
  for (const [input, reason, text] of [
    ['FOO\r\n', 'Protocol Violation', 'Client parser ERROR: unknown operation'],
    ['SUB a\r\n', 'Protocol Violation', 'Client parser ERROR: malformed arguments'],
    ['PUB a 9999999\r\n', 'Maximum Message Payload Exceeded', 'maximum payload exceeded'],
    ["-ERR 'bye'\r\n", 'Parse Error', 'Client Error'],
  ] as const) {
    const { log, server } = logged({ debugging: false, tracing: false });
    const client = new TestClient(server);
    client.send(input);
    await client.expectClosed();
    assert.deepEqual(log.take(), [`[ERR] C - ${text}`]);
    assert.equal([...server.frontEnd.history.all()][0]?.reason, reason);
  }
});

test('a reload starts and stops protocol logging for connected clients', async () => {
  const { log, server } = logged({ debugging: false, tracing: false });
  const client = await TestClient.connected(server);
  assert.deepEqual(log.take(), []);
  log.tracing = true;
  server.frontEnd.protocolLogChanged();
  await client.roundTrip();
  assert.deepEqual(log.take(), ['[TRC] C - "test" - <<- [PING]', '[TRC] C - "test" - ->> [PONG]']);
  log.tracing = false;
  server.frontEnd.protocolLogChanged();
  await client.roundTrip('PUB a 0\r\n\r\n');
  assert.deepEqual(log.take(), []);
});

test('the options limit how much of a message is logged', async () => {
  const { log, server } = logged({ maxMessageBytes: 4 });
  const client = await TestClient.connected(server);
  log.take();
  const bodies = (): string[] => log.take().flatMap((line) => /MSG_PAYLOAD: \[(.*)\]/.exec(line)?.[1] ?? []);
  await client.roundTrip('PUB a 4\r\nabcd\r\nPUB a 5\r\nabcde\r\n');
  assert.deepEqual(bodies(), ['"abcd"', '"abcd..."']);
  Object.assign(log, { maxMessageBytes: 0, headersOnly: true });
  await client.roundTrip('PUB a 4\r\nabcd\r\nHPUB a 17 19\r\nNATS/1.0\r\nA:b\r\n\r\nhi\r\n');
  assert.deepEqual(bodies(), [String.raw`"NATS/1.0\r\nA:b"`]);
});

test('messages of the server itself are only logged on request', () => {
  const { log, server } = logged();
  const publish = (): boolean => server.frontEnd.router.publish('$G', { subject: 'event', payload: Buffer.from('e') });
  publish();
  assert.deepEqual(log.take(), []);
  log.verbose = true;
  publish();
  assert.deepEqual(log.take(), ['[TRC] SYSTEM - <<- [PUB event 1]', '[TRC] SYSTEM - <<- MSG_PAYLOAD: ["e"]']);
});

test('a logged CONNECT contains no secret, however it is written', () => {
  const show = (json: string, userIsSecret = false): string => redactedConnect(Buffer.from(json), userIsSecret);
  assert.equal(
    show(String.raw`{"pass" : "x\"hidden","name":"\"pass\":\"shown"}`),
    String.raw`{"pass" : "[REDACTED]","name":"\"pass\":\"shown"}`,
  );
  assert.equal(
    show(String.raw`{"p\u0061ss":"hidden","AUTH_token":"hidden"}`),
    String.raw`{"p\u0061ss":"[REDACTED]","AUTH_token":"[REDACTED]"}`,
  );
  assert.equal(show('{"sig":"hidden","jwt":"hidden","nkey":"hidden"}').includes('hidden'), false);
  assert.equal(show('{"user":"token"}', true), '{"user":"[REDACTED]"}');
  assert.equal(show('{"pass":"hidden"').includes('hidden'), false);
  assert.equal(show('{"pass":["hidden"]}').includes('hidden'), false);
});

test('binary data from clients is escaped in the log, and can be restored', async () => {
  assert.equal(printable('a\n[INF] b\u001b[2J\u202e é'), String.raw`a\n[INF] b\x1b[2J\u202e é`);
  assert.equal(
    quotedBytes(Buffer.from([0x22, 0x5c, 0, 0x7f, 0xff, 0xc3, 0xa9, 0xe2, 0x82])),
    String.raw`"\"\\\x00\x7f\xffé\xe2\x82"`,
  );
  assert.equal(quotedBytes(Buffer.from('q\u200b\u00a0\ufffd😀')), String.raw`"q\u200b\u00a0` + '\ufffd😀"');
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      const line = quotedBytes(Buffer.from(bytes));
      assert.doesNotMatch(line, /[\p{Cc}\p{Zl}\p{Zp}]/u);
    }),
  );
});
