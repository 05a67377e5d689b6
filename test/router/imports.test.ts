/** Imports between accounts, tested with only the router. The test acts as the other nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import type { NodeId } from '../../src/base/brand.ts';
import { type Message, subjectMatches } from '../../src/protocol/index.ts';
import type { Publication, Publisher } from '../../src/router/types.ts';
import { ReplyTable } from '../../src/router/imports/reply-table.ts';
import {
  type AccountImport,
  type Subscriber,
  SubjectMappings,
  SubjectRouter,
  Subscription,
  TurnEnd,
} from '../../src/router/index.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { runOfOne } from './run-of-one.ts';

const OTHER = 'other' as NodeId;

/** A connection that records the messages it receives. */
class Inbox implements Subscriber {
  readonly connectionId: number;
  readonly echo = true;
  readonly wantsNoResponders = true;
  pendingBytes = 0;
  readonly received: { readonly subject: string; readonly reply: string; readonly body: string }[] = [];

  constructor(connectionId: number) {
    this.connectionId = connectionId;
  }

  deliver(_subscription: Subscription, message: Message): boolean {
    this.received.push({
      subject: message.subjectBuffer.toString('latin1', message.subjectStart, message.subjectEnd),
      reply: message.replyBuffer.toString('latin1', message.replyStart, message.replyEnd),
      body: message.buffer.toString('latin1', message.headersStart, message.payloadEnd),
    });
    return true;
  }
}

interface Node {
  readonly router: SubjectRouter;
  readonly runtime: ManualRuntime;
  readonly announced: Set<string>;
  readonly sent: { readonly node: NodeId; readonly frame: Buffer }[];
  endTurn(): void;
}

function startNode(...imports: readonly (AccountImport & { readonly importer: string })[]): Node {
  const runtime = new ManualRuntime();
  const turnEnd = new TurnEnd(runtime);
  const announced = new Set<string>();
  const sent: { node: NodeId; frame: Buffer }[] = [];
  const router = new SubjectRouter({
    runtime,
    turnEnd,
    traffic: { send: (node, frame) => sent.push({ node, frame }) > 0, pendingTraffic: () => 0 },
    announce: ({ account, subject, queue, members }) => {
      const key = `${account} ${subject} ${queue ?? '-'}`;
      if (members > 0) announced.add(key);
      else announced.delete(key);
    },
  });
  for (const { importer, ...imported } of imports) router.addImport(importer, imported);
  return {
    router,
    runtime,
    announced,
    sent,
    endTurn: () => {
      turnEnd.flush();
    },
  };
}

function subscribe({ router }: Node, account: string, inbox: Inbox, subject: string, queue?: string): Subscription {
  const subscription = new Subscription(inbox, { subject, queue, sid: subject });
  router.account(account).subscribe(subscription);
  return subscription;
}

const MAPPED = {
  importer: 'B',
  kind: 'stream',
  account: 'A',
  subject: 'map.*.*',
  local: 'm.*.*',
  localMapping: 'm.$2.$1',
  remoteMapping: 'map.$2.$1',
} as const;

const HELP = {
  importer: 'B',
  kind: 'service',
  account: 'A',
  subject: 'help',
  local: 'a.help',
  localMapping: 'a.help',
  remoteMapping: 'help',
  share: false,
  response: { type: 'singleton', timeoutMs: 1000 },
} as const;

const text = (payload: string): Buffer => Buffer.from(payload);

test('other nodes learn of interest in an imported subject as interest in the exporting account, and of its end', () => {
  const node = startNode(MAPPED);
  const inbox = new Inbox(1);
  const subscriptions = [subscribe(node, 'B', inbox, 'm.2.*'), subscribe(node, 'B', inbox, 'm.>', 'q')];
  node.endTurn();
  assert.deepEqual([...node.announced].sort(), ['A map.*.* q', 'A map.*.2 -', 'B m.2.* -', 'B m.> q']);
  for (const subscription of subscriptions) node.router.account('B').unsubscribe(subscription);
  node.endTurn();
  assert.deepEqual([...node.announced], []);
});

test('imported messages are delivered exactly to subscriptions that match their local subjects', async () => {
  const token = fc.constantFrom('m', '1', '2', '*');
  const filter = fc
    .tuple(fc.array(token, { minLength: 1, maxLength: 4 }), fc.boolean())
    .map(([tokens, rest]) => [...tokens, ...(rest ? ['>'] : [])].join('.'));
  const digit = fc.constantFrom('1', '2');
  await fc.assert(
    fc.property(fc.array(filter, { maxLength: 6 }), digit, digit, (filters, first, second) => {
      const node = startNode(MAPPED);
      const inbox = new Inbox(1);
      for (const each of filters) subscribe(node, 'B', inbox, each);
      node.router.publish('A', { subject: `map.${first}.${second}`, payload: text('x') });
      const local = `m.${second}.${first}`;
      const expected = filters.filter((each) => subjectMatches(each, local)).map(() => local);
      assert.deepEqual(
        inbox.received.map(({ subject }) => subject),
        expected,
      );
    }),
  );
});

test('a request through an import has a temporary reply subject, to which any node of the cluster can answer', () => {
  const node = startNode(HELP);
  const [asker, responder] = [new Inbox(1), new Inbox(2)];
  subscribe(node, 'B', asker, 'inbox.>');
  subscribe(node, 'A', responder, 'help');
  assert.equal(node.router.publish('B', { subject: 'a.help', reply: 'inbox.1', payload: text('?') }), true);
  const [request] = responder.received;
  assert.equal(request?.body, 'NATS/1.0\r\nNats-Request-Info: {"acc":"B"}\r\n\r\n?');
  node.endTurn();
  const wildcard = request.reply.replace(/\w+$/, '>');
  assert.ok(node.announced.has(`A ${wildcard} -`), [...node.announced].join());

  // A subscriber on another node answers.
  const far = startNode();
  far.router.remoteInterest('near' as NodeId, { account: 'A', subject: wildcard, queue: undefined, members: 1 });
  assert.equal(far.router.publish('A', { subject: request.reply, payload: text('!') }), true);
  far.endTurn();
  node.router.remoteMessages(OTHER, far.sent[0]!.frame);
  node.router.remoteMessages(OTHER, far.sent[0]!.frame);
  assert.deepEqual(asker.received, [{ subject: 'inbox.1', reply: '', body: '!' }]);
});

test('a stream gets a message through an import with the headers that its publisher sent, or with none', () => {
  const { router } = startNode(HELP);
  const captured: string[] = [];
  router.addCapture('A', ['help'], {
    capture: ({ buffer, headersStart, payloadEnd }) =>
      captured.push(buffer.toString('latin1', headersStart, payloadEnd)) > 0,
  });
  const own = 'NATS/1.0\r\nOwn: 1\r\n\r\n';
  router.publish('B', { subject: 'a.help', payload: text('x') });
  router.publish('B', { subject: 'a.help', headers: text(own), payload: text('y') });
  assert.deepEqual(captured, ['x', `${own}y`]);
});

test('a repeated, late or unrequested answer has no receiver', () => {
  const node = startNode(HELP);
  const [asker, responder] = [new Inbox(1), new Inbox(2)];
  subscribe(node, 'B', asker, 'inbox');
  subscribe(node, 'A', responder, 'help');
  const ask = (): string => {
    node.router.publish('B', { subject: 'a.help', reply: 'inbox', payload: text('?') });
    return responder.received.at(-1)!.reply;
  };
  const answer = (subject: string): boolean => node.router.publish('A', { subject, payload: text('!') });
  const [answered, late] = [ask(), ask()];
  assert.deepEqual([answer(answered), answer(answered)], [true, false]);
  node.runtime.advance(HELP.response.timeoutMs);
  assert.equal(answer(late), false);
  assert.equal(answer(late.replace(/\w+$/, 'unknown')), false);
  assert.equal(asker.received.length, 1);
});

test('a request through an import without a responder is refused', () => {
  const node = startNode(HELP);
  assert.equal(node.router.publish('B', { subject: 'a.help', reply: 'inbox', payload: text('?') }), false);
});

test('a client that learns late that there is no responder gets the original subjects of its request', () => {
  const node = startNode(HELP);
  const asker = new Inbox(7);
  node.router.attach(asker);
  subscribe(node, 'B', asker, 'inbox');
  const taken: { readonly publisher: Publisher; readonly reply: string }[] = [];
  node.router.addService('A', 'help', {
    handle: ({ buffer, replyStart, replyEnd }: Publication, publisher) => {
      taken.push({ publisher, reply: buffer.toString('latin1', replyStart, replyEnd) });
      return true;
    },
  });
  const whole = Buffer.from('a.helpinbox');
  const ends = { headersStart: 11, headersEnd: 11, payloadStart: 11, payloadEnd: 11 };
  const description = { name: '', user: '', host: '', lang: '', version: '' };
  const publisher = { connectionId: 7, account: 'B', pause: () => undefined, resume: () => undefined, description };
  const publication = { buffer: whole, subjectStart: 0, subjectEnd: 6, replyStart: 6, replyEnd: 11, ...ends };
  assert.equal(node.router.forward(publication, publisher), true);
  const [{ publisher: imported, reply }] = taken as [(typeof taken)[number]];
  assert.deepEqual([imported.account, imported.connectionId], ['A', 7]);
  node.router.noResponders(imported, 'help', reply);
  node.router.noResponders(imported, 'help', reply);
  assert.deepEqual(asker.received, [
    { subject: 'inbox', reply: '', body: 'NATS/1.0 503\r\nNats-Subject: a.help\r\n\r\n' },
  ]);
});

test('interest in a temporary reply subject is that in the original one', () => {
  const node = startNode(HELP);
  const [asker, responder] = [new Inbox(1), new Inbox(2)];
  const inbox = subscribe(node, 'B', asker, 'inbox');
  subscribe(node, 'A', responder, 'help');
  node.router.publish('B', { subject: 'a.help', reply: 'inbox', payload: text('?') });
  let changes = 0;
  const route = node.router.openRoute('A', responder.received[0]!.reply, () => changes++);
  asker.pendingBytes = 5;
  assert.deepEqual([route.interested, route.pendingBytes()], [true, 5]);
  node.endTurn();
  const before = changes;
  node.router.account('B').unsubscribe(inbox);
  node.endTurn();
  assert.deepEqual([route.interested, changes], [false, before + 1]);
  route.close();
});

test('an answer that is delivered to several receivers is the same for all of them', () => {
  const node = startNode(HELP);
  const [responder, before, behind] = [new Inbox(1), new Inbox(2), new Inbox(3)];
  subscribe(node, 'A', responder, 'help');
  // The receiver of the answer publishes another message, which uses the same memory.
  node.router.addService('B', 'inbox', {
    handle: () => node.router.publishReply('B', text('elsewhere'), 0, 9, text('something else'), 14),
  });
  subscribe(node, 'B', new Inbox(4), 'elsewhere');
  node.router.publish('B', { subject: 'a.help', reply: 'inbox', payload: text('?') });
  const { reply } = responder.received[0]!;
  subscribe(node, 'A', before, '>');
  subscribe(node, 'A', behind, reply);
  const bytes = text(reply);
  assert.equal(node.router.publishReply('A', bytes, 0, bytes.length, text('the answer'), 10), true);
  for (const { received } of [before, behind]) {
    assert.deepEqual(received, [{ subject: reply, reply: '', body: 'the answer' }]);
  }
});

test('the number of open replies is limited, and so is their time', () => {
  const runtime = new ManualRuntime();
  const table = new ReplyTable(runtime, { type: 'stream', timeoutMs: 1000 });
  const reply = text('inbox');
  const first = table.open(reply, text('subject'));
  const second = table.open(reply, text('subject'));
  while (table.size < 100_000) table.open(reply, text('subject'));
  table.open(reply, text('subject'));
  assert.equal(table.size, 100_000);
  assert.equal(table.find(first.token), undefined);
  runtime.advance(999);
  table.answered(table.find(second.token)!, false);
  runtime.advance(2);
  assert.equal(table.find(second.token)?.reply.toString(), 'inbox');
  runtime.advance(30_000);
  assert.equal(table.size, 0);
});

test('an empty answer ends a chunked response, but not a stream of answers', () => {
  const isOpenAfterEmpty = (['singleton', 'chunked', 'stream'] as const).map((type) => {
    const table = new ReplyTable(new ManualRuntime(), { type, timeoutMs: 1000 });
    const opened = table.open(text('inbox'), text('subject'));
    table.answered(opened, true);
    return table.find(opened.token) !== undefined;
  });
  assert.deepEqual(isOpenAfterEmpty, [false, false, true]);
});

test('a full table drops the replies whose latest answer was empty, before older ones that still wait', () => {
  const table = new ReplyTable(new ManualRuntime(), { type: 'stream', timeoutMs: 1000 });
  const open = () => table.open(text('inbox'), text('subject'));
  const [waiting, continued, ended] = [open(), open(), open()];
  table.answered(continued, true);
  table.answered(ended, true);
  table.answered(continued, false);
  while (table.size < 100_000) open();
  open();
  assert.deepEqual(
    [waiting, continued, ended].map(({ token }) => table.find(token) !== undefined),
    [true, true, false],
  );
});

test('a table full of ended responses makes room for many requests at once, and keeps the latest', () => {
  const table = new ReplyTable(new ManualRuntime(), { type: 'stream', timeoutMs: 1000 });
  const open = () => table.open(text('inbox'), text('subject'));
  while (table.size < 99_999) table.answered(open(), true);
  const latest = open();
  table.answered(latest, true);
  open();
  assert.deepEqual([table.size, table.find(latest.token)], [95_001, latest]);
});

test('a request that mappings lead back to its import ends there, without a responder', () => {
  const back = {
    ...HELP,
    importer: 'A',
    account: 'B',
    subject: 'again',
    local: 'b',
    localMapping: 'b',
    remoteMapping: 'again',
  };
  const { router } = startNode(HELP, back);
  const mapping = (source: string, subject: string): SubjectMappings =>
    new SubjectMappings([{ source, destinations: [{ subject, percent: 100 }] }], () => 0);
  router.account('A').mappings = mapping('help', 'b');
  router.account('B').mappings = mapping('again', 'a.help');
  assert.equal(router.publish('B', { subject: 'a.help', reply: 'inbox', payload: text('?') }), false);
});

test("a stream stores imported messages, and its answers reach only the publisher's account, by any import", () => {
  const { router } = startNode(MAPPED);
  const unmapped = (subject: string) => ({ subject, local: subject, localMapping: subject, remoteMapping: subject });
  const service = { kind: 'service', share: false, response: { type: 'singleton', timeoutMs: 1000 } } as const;
  router.addImport('A', { kind: 'stream', account: 'B', ...unmapped('replies.>') });
  router.addImport('B', { ...service, account: 'A', ...unmapped('calls.>') });
  router.addImport('B', { ...service, account: 'A', ...unmapped('$JS.API.>') });
  router.addImport('B', { ...service, account: 'C', ...unmapped('relayed.>') });
  router.addImport('C', { ...service, account: 'A', ...unmapped('relayed.a.>') });
  const replies: string[] = [];
  router.addCapture('B', ['m.>'], {
    capture: ({ buffer, replyStart, replyEnd }) => replies.push(buffer.toString('latin1', replyStart, replyEnd)) > 0,
  });
  const answers: string[] = [];
  for (const account of ['A', 'B', 'C']) {
    for (const filter of ['replies.>', 'calls.>', 'relayed.>', '_INBOX.>', '$JS.>']) {
      router.subscribeInPlace(account, filter, {
        pendingBytes: 0,
        receive: ({ subjectBuffer, subjectStart, subjectEnd }) =>
          void answers.push(`${account} ${subjectBuffer.toString('latin1', subjectStart, subjectEnd)}`),
      });
    }
  }
  const named = ['replies.1', 'calls.1', 'relayed.a.1', 'relayed.c.1', '_INBOX.1', '$JS.API.STREAM.PURGE.S'];
  for (const reply of named) router.publish('A', { subject: 'map.1.2', reply, payload: text('x') });
  assert.equal(replies.length, named.length);
  for (const subject of replies.filter(Boolean)) router.publish('B', { subject, payload: text('ack') });
  assert.deepEqual(answers, ['A replies.1', 'A calls.1', 'A relayed.a.1']);
});

test('a consumer that delivers into a stream is slowed down by it, and reaches no service', () => {
  const { router } = startNode();
  router.addService('A', 'api', { handle: () => assert.fail('a stored message is no request') });
  router.addCapture('A', ['archive'], { pendingBytes: 7, capture: () => true });
  const [api, archive] = ['api', 'archive'].map((subject) => router.openRoute('A', subject, () => undefined));
  assert.deepEqual([api!.interested, archive!.exactPlain(), archive!.pendingBytes()], [false, 1, 7]);
  const stored = { buffer: text('ordersx'), subjectStart: 0, headersStart: 6, payloadStart: 6, end: 7 };
  assert.deepEqual(
    [api!, archive!].map((route) => router.deliver(route, runOfOne(stored))),
    [false, true],
  );
});

test('a message of a fast batch keeps its place through an import, and may be answered more than once', () => {
  const node = startNode(HELP);
  const [asker, stream] = [new Inbox(1), new Inbox(2)];
  subscribe(node, 'B', asker, 'inbox.>');
  subscribe(node, 'A', stream, 'help');
  const reply = 'inbox.secret.batch.10.fail.1.0.$FI';
  node.router.publish('B', { subject: 'a.help', reply, payload: text('x') });
  const temporary = stream.received[0]!.reply;
  assert.match(temporary, /^_R_\.\w+\.\w+\.batch\.10\.fail\.1\.0\.\$FI$/);
  for (const payload of ['flow', 'ack']) node.router.publish('A', { subject: temporary, payload: text(payload) });
  assert.deepEqual(
    asker.received.map(({ subject, body }) => `${subject} ${body}`),
    [`${reply} flow`, `${reply} ack`],
  );
});

test('the rest of the messages is lost if a mapping names their subject as a destination, and else keeps it', () => {
  for (const [subject, expected] of [
    ['help', ['help']],
    ['other', ['other', 'help']],
  ] as const) {
    const node = startNode();
    const inbox = new Inbox(1);
    subscribe(node, 'A', inbox, '*');
    const draws = [0.2, 0.4];
    const mapping = { source: 'help', destinations: [{ subject, percent: 30 }] };
    node.router.account('A').mappings = new SubjectMappings([mapping], () => draws.shift()!);
    while (draws.length > 0)
      node.router.publishAsClient('A', { subject: 'help', payload: text('x') }, { isSystemAccount: false });
    assert.deepEqual(
      inbox.received.map((each) => each.subject),
      expected,
    );
  }
});
