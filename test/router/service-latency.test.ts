/** The latency of exported services, on two nodes without sockets and on a clock that the test moves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { type AccountImport, type Subscriber, SubjectRouter, TurnEnd } from '../../src/router/index.ts';
import { Message } from '../../src/protocol/index.ts';
import type { Publisher } from '../../src/router/types.ts';
import { load } from '../config/fixture.ts';
import { ABSENT, assertContains } from '../conformance/scenario.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const HOP_MS = 3;
const MS = 1e6;

class Client implements Subscriber, Publisher {
  readonly connectionId = 1;
  readonly echo = true;
  readonly wantsNoResponders = true;
  readonly pendingBytes = 0;
  readonly received: { readonly subject: string; readonly reply: string; readonly payload: string }[] = [];
  readonly account: string;
  readonly description: Publisher['description'];
  readonly unsubscribe: () => void;
  readonly #router: SubjectRouter;

  constructor(router: SubjectRouter, account: string, subject: string, roundTripMs = 0) {
    this.#router = router;
    this.account = account;
    this.description = { name: `on ${subject}`, user: '', host: '', lang: '', version: '', roundTripMs };
    this.unsubscribe = router.account(account).add(this, { subject });
  }

  pause(): void {}
  resume(): void {}

  deliver(_subscription: unknown, message: Message): boolean {
    this.received.push({
      subject: message.subjectBuffer.toString('latin1', message.subjectStart, message.subjectEnd),
      reply: message.replyBuffer.toString('latin1', message.replyStart, message.replyEnd),
      payload: message.buffer.toString('utf8', message.payloadStart, message.payloadEnd),
    });
    return true;
  }

  publish(subject: string, reply = '', headers = ''): void {
    const block = Buffer.from(headers === '' ? '' : `NATS/1.0\r\n${headers}\r\n\r\n`);
    const message = new Message();
    message.setSubject(Buffer.from(subject), 0, subject.length);
    message.setReply(Buffer.from(reply), 0, reply.length);
    message.setBody(block, 0, block.length, block.length);
    const gate = this.#router.gate(this.#router.account(this.account), { isSystemAccount: true }, { publisher: this });
    gate.publish(gate.admit(message, false)!, message);
  }
}

/** Account B imports the service `help` from A. The requestor and the reader of the results are on the first node. */
function start(latency = 'results', share = false) {
  const { accounts } = load(`accounts {
    A { exports: [{ service: help, threshold: "1s", latency: ${latency} }] }
    B { imports: [{ service: { account: A, subject: help }, share: ${share} }] }
  }`).options.security;
  const imported: AccountImport = accounts.find(({ name }) => name === 'B')!.imports[0]!;
  const runtime = new ManualRuntime();
  const turnEnd = new TurnEnd(runtime);
  const inFlight: (() => void)[] = [];
  const routers: SubjectRouter[] = [0, 1].map((at) => {
    const self = `n${at}` as NodeId;
    const send = (_node: NodeId, frame: Buffer): boolean =>
      inFlight.push(() => {
        routers[1 - at]!.remoteMessages(self, frame);
      }) > 0;
    return new SubjectRouter({
      runtime,
      turnEnd,
      traffic: { send, pendingTraffic: () => 0 },
      announce: (interest) => {
        routers[1 - at]!.remoteInterest(self, interest);
      },
      names: () => ({ server: self, cluster: 'C' }),
    });
  });
  const removals = routers.map((router) => router.addImport('B', imported));
  const reader = new Client(routers[0]!, 'A', 'results');
  const settle = (): void => {
    turnEnd.flush();
    while (inFlight.length > 0) {
      runtime.advance(HOP_MS);
      inFlight.shift()!();
      turnEnd.flush();
    }
  };
  const results = (): unknown[] => {
    settle();
    return reader.received.splice(0).map(({ payload }) => JSON.parse(payload) as unknown);
  };
  return { runtime, routers, removals, settle, results, requestor: new Client(routers[0]!, 'B', 'inbox', 2) };
}

for (const node of [0, 1]) {
  test(`a result divides the time between service, servers and clients, with the responder on node ${node}`, () => {
    const { runtime, routers, settle, results, requestor } = start('results', node === 1);
    const responder = new Client(routers[node]!, 'A', 'help', 5);
    const observers = routers.map((router) => new Client(router, 'A', '_R_.>'));
    settle();
    requestor.publish('help', 'inbox');
    settle();
    runtime.advance(30);
    const { reply } = responder.received[0]!;
    responder.publish(reply);
    responder.publish(reply);
    const systemMs = node * 2 * HOP_MS;
    const expected = {
      type: 'io.nats.server.metric.v1.service_latency',
      status: 200,
      requestor: { acc: 'B', rtt: 2 * MS, name: node === 1 ? 'on inbox' : ABSENT },
      responder: { acc: 'A', rtt: 5 * MS, name: 'on help', server: `n${node}` },
      start: '1970-01-01T00:00:00.998Z',
      service: 25 * MS,
      system: systemMs * MS,
      total: (32 + systemMs) * MS,
    };
    assertContains(results(), [expected], 'results');
    assert.equal(requestor.received.length, 1);
    for (const { received } of observers)
      assert.deepEqual(
        received.map(({ subject }) => subject),
        [reply, reply],
      );
    runtime.advance(2_000);
    assert.deepEqual(results(), []);
  });
}

test('a request without an answer has one result, whose status says why', () => {
  const { runtime, routers, settle, results, requestor } = start();
  const expect = (status: number): void => {
    assertContains(results(), [{ status, requestor: { acc: 'B' }, responder: ABSENT }], String(status));
  };
  requestor.publish('help', 'inbox');
  expect(503);
  const responder = new Client(routers[1]!, 'A', 'help');
  settle();
  requestor.publish('help');
  expect(400);
  requestor.publish('help', 'inbox');
  runtime.advance(1_100);
  expect(504);
  requestor.publish('help', 'inbox');
  requestor.unsubscribe();
  expect(408);
  responder.publish(responder.received.at(-1)!.reply);
  runtime.advance(2_000);
  assert.deepEqual(results(), []);
});

test('a percentage of the requests is measured', () => {
  const { results, requestor } = start('{ subject: results, sampling: "25%" }');
  for (let i = 0; i < 1_000; i++) requestor.publish('help', 'inbox');
  assert.ok(Math.abs(results().length - 250) < 50);
});

test('with `headers`, the tracing system decides, and the result repeats its headers only', () => {
  const { results, requestor } = start('{ subject: results, sampling: headers }');
  for (const [headers, repeated] of [
    ['uber-trace-id: a:b:c:1\r\nuberctx-x: y', { 'Uber-Trace-Id': ['a:b:c:1'], 'Uberctx-X': ['y'] }],
    ['Uber-Trace-Id: a:b:c:2\r\nB3: 1', undefined],
    ['X-B3-TraceId: a\r\nX-B3-SpanId: b', { 'X-B3-Traceid': ['a'], 'X-B3-Spanid': ['b'] }],
    ['X-B3-TraceId: a\r\nX-B3-Sampled: 0', undefined],
    ['b3: a-b', { B3: ['a-b'] }],
    ['b3: a-b-0-c', undefined],
    ['traceparent: 00-a-b-01\r\ntracestate: s', { Traceparent: ['00-a-b-01'], Tracestate: ['s'] }],
    ['traceparent: 00-a-b-00', undefined],
    ['Other: 1', undefined],
  ] as const) {
    requestor.publish('help', 'inbox', `${headers}\r\nSecret: 1`);
    const measured = results().map((result) => (result as { header: unknown }).header);
    assert.deepEqual(measured, repeated === undefined ? [] : [repeated], headers);
  }
});

test('a removed import leaves no interest behind, and its open requests have no result', () => {
  const { runtime, routers, removals, settle, results, requestor } = start();
  const responder = new Client(routers[0]!, 'A', 'help');
  requestor.publish('help', 'inbox');
  for (const end of [...removals, responder.unsubscribe, requestor.unsubscribe]) end();
  settle();
  runtime.advance(2_000);
  assert.deepEqual(results(), []);
  assert.deepEqual(
    [...routers[0]!.account('A').interests()].map(({ filter }) => filter),
    ['results'],
  );
});
