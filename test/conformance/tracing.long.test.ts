/** Which way messages go, as their senders are told. PEER names the executable of the reference server, to be asked instead. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { listens } from './account-steps.ts';
import { RawClient } from '../rig/raw-client.ts';

const CONFIG = `
accounts {
  A {
    users: [{ user: a, password: a }, { user: few, password: few, permissions: { publish: ["m", "tr"] } }]
    jetstream: enabled, mappings: { "from.*": "to.$1" }, msg_trace: { dest: recorded, sampling: "100%" }
    exports: [{ stream: "pubs.>" }, { service: help }, { stream: open }, { service: "open.help", allow_trace: true }]
  }
  B {
    users: [{ user: b, password: b }]
    imports: [{ stream: { account: A, subject: "pubs.>" }, prefix: fromA }, { service: { account: A, subject: help }, to: "b.help" }
      { stream: { account: A, subject: open }, allow_trace: true }, { service: { account: A, subject: "open.help" } }]
  }
}`;
const DESTINATION = 'Nats-Trace-Dest: tr';
const ONLY = `${DESTINATION}\r\nNats-Trace-Only: true`;

interface Trace {
  readonly server: { readonly name: string };
  readonly request: object;
  readonly hops?: number;
  readonly events: readonly {
    readonly type: string;
    readonly ts: string;
    readonly cid?: number;
    readonly kind?: number;
    readonly name?: string;
    readonly hop?: string;
  }[];
}

let servers: Servers;
let a: RawClient;
let deaf: RawClient;
let few: RawClient;
let b: RawClient;

before(async () => {
  const binary = process.env['PEER'];
  servers = await startServers({ nodes: 1, config: CONFIG, ...(binary !== undefined && { binary }) });
  const enter = (user: string, options: object): Promise<RawClient> =>
    RawClient.connect(`nats://${user}:${user}@127.0.0.1:${servers.nodes[0]!.port}`, options);
  a = await enter('a', { name: 'ay' });
  deaf = await enter('a', { name: 'deaf', echo: false });
  few = await enter('few', {});
  b = await enter('b', { name: 'bee' });
});

after(async () => {
  for (const client of [a, deaf, few, b]) client.close();
  await servers.stop();
});

/** Returns the trace of one message at the node of `client`; `steps` leave out what differs from run to run. */
async function traced(
  client: RawClient,
  subject: string,
  headers: string,
): Promise<Trace & { readonly steps: object[] }> {
  const traces = client.subscribe('tr');
  client.publish(subject, 'hi', { headers });
  const trace = await waitFor('the trace', () =>
    traces.received.map(({ payload }) => JSON.parse(payload) as Trace).find(({ server }) => server.name === 'n1'),
  );
  traces.close();
  const steps = trace.events.map(({ ts, cid, ...step }) => {
    assert.ok(Math.abs(Date.parse(ts) - Date.now()) < 60_000, ts);
    assert.ok(cid === undefined || cid > 0);
    return step;
  });
  return { ...trace, steps };
}

const received = (subj: string): object => ({ type: 'in', kind: 0, name: 'ay', acc: 'A', subj });

test('a trace names the server, the headers and size of the message, and every client that got it', async () => {
  const [plain, member] = [a.subscribe('x.*'), b.subscribe('x.y')];
  const queue = a.subscribe('x.>', 'Q');
  const { server, request, steps } = await traced(a, 'x.y', `${DESTINATION}\r\nfoo: a\r\nfoo: b`);
  assert.equal(server.name, 'n1');
  assert.deepEqual(request, { header: { 'Nats-Trace-Dest': ['tr'], foo: ['a', 'b'] }, msgsize: 51 });
  assert.deepEqual(steps, [
    received('x.y'),
    { type: 'eg', kind: 0, name: 'ay', sub: 'x.*' },
    { type: 'eg', kind: 0, name: 'ay', sub: 'x.>', queue: 'Q' },
  ]);
  assert.deepEqual([plain.received.length, queue.received.length, member.received.length], [1, 1, 0]);
  a.closeSubscriptions();
  b.closeSubscriptions();
});

test('a message that only asks its way is traced, and neither delivered nor stored', async () => {
  await a.request('$JS.API.STREAM.CREATE.S', JSON.stringify({ name: 'S', subjects: ['js.>'], storage: 'memory' }));
  const subscription = a.subscribe('js.1');
  const { steps } = await traced(a, 'js.1', ONLY);
  assert.deepEqual(
    new Set(steps),
    new Set([
      received('js.1'),
      { type: 'js', stream: 'S', subject: 'js.1' },
      { type: 'eg', kind: 0, name: 'ay', sub: 'js.1' },
    ]),
  );
  const [info] = await a.request('$JS.API.STREAM.INFO.S');
  assert.equal((JSON.parse(info!.payload) as { state: { messages: number } }).state.messages, 0);
  assert.deepEqual(subscription.received, []);
  subscription.close();
});

test('a trace shows the subject that a mapping gives the message', async () => {
  const { steps } = await traced(a, 'from.1', DESTINATION);
  assert.deepEqual(steps, [received('from.1'), { type: 'sm', to: 'to.1' }]);
});

test('a trace shows which account a message goes to, and not who gets it there', async () => {
  const subscription = b.subscribe('fromA.pubs.>');
  await b.flush();
  const exported = await traced(a, 'pubs.1', DESTINATION);
  assert.deepEqual(exported.steps, [received('pubs.1'), { type: 'se', acc: 'B', to: 'fromA.pubs.1' }]);
  await waitFor('the message', () => subscription.received.length === 1);
  const responder = a.subscribe('help');
  await a.flush();
  const asked = await traced(b, 'b.help', DESTINATION);
  assert.deepEqual(asked.steps, [
    { type: 'in', kind: 0, name: 'bee', acc: 'B', subj: 'b.help' },
    { type: 'si', acc: 'A', from: 'b.help', to: 'help' },
  ]);
  await waitFor('the request', () => responder.received.length === 1);
  a.closeSubscriptions();
  b.closeSubscriptions();
});

test('a trace continues in another account that allows it', async () => {
  const subscription = b.subscribe('open');
  const responder = a.subscribe('open.help');
  await Promise.all([a.flush(), b.flush()]);
  const exported = await traced(a, 'open', DESTINATION);
  assert.deepEqual(exported.steps, [
    received('open'),
    { type: 'se', acc: 'B', to: 'open' },
    { type: 'eg', kind: 0, name: 'bee', acc: 'B', sub: 'open' },
  ]);
  await waitFor('the message', () => subscription.received.length === 1);
  const asked = await traced(b, 'open.help', ONLY);
  assert.deepEqual(asked.steps, [
    { type: 'in', kind: 0, name: 'bee', acc: 'B', subj: 'open.help' },
    { type: 'si', acc: 'A', from: 'open.help', to: 'open.help' },
    { type: 'eg', kind: 0, name: 'ay', acc: 'A', sub: 'open.help' },
  ]);
  assert.deepEqual(responder.received, []);
  a.closeSubscriptions();
  b.closeSubscriptions();
});

test('an account may have messages traced that others record, and no others', async () => {
  const traces = a.subscribe('recorded');
  const parent = (flags: string): string =>
    `TraceParent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-${flags}`;
  for (const flags of ['00', '02', '01']) a.publish('w3c', flags, { headers: parent(flags) });
  await waitFor('the trace', () => traces.received.length > 0);
  const [trace] = traces.received.map(({ payload }) => JSON.parse(payload) as { readonly request: object });
  assert.deepEqual(trace!.request, { header: { TraceParent: [parent('01').slice(13)] }, msgsize: 84 });
  traces.close();
});

test('a trace says why a client does not get its own message', async () => {
  deaf.subscribe('e');
  const { steps } = await traced(deaf, 'e', DESTINATION);
  const error = 'Not delivered because of no echo';
  assert.deepEqual(steps[1], { type: 'eg', kind: 0, name: 'deaf', sub: 'e', error });
  deaf.closeSubscriptions();
});

test('a message is dropped if its sender may not publish where the trace is to go', async () => {
  const all = a.subscribe('m');
  await a.flush();
  few.publish('m', 'refused', { headers: 'Nats-Trace-Dest: elsewhere' });
  few.publish('m', 'allowed', { headers: DESTINATION });
  await waitFor('the second message', () => all.received.length > 0);
  assert.deepEqual(
    all.received.map(({ payload }) => payload),
    ['allowed'],
  );
  all.close();
});

test('a message is delivered without a trace if that is to go to a subject with wildcards, or to none', async () => {
  const [all, traces] = [a.subscribe('w'), a.subscribe('tr.>')];
  for (const destination of ['tr.*', 'tr. x', 'tr..x', 'tr.\nPING', '']) {
    a.publish('w', 'hi', { headers: `Nats-Trace-Dest: ${destination}` });
  }
  await a.flush();
  await waitFor('the messages', () => all.received.length === 5);
  assert.deepEqual(traces.received, []);
  a.closeSubscriptions();
});

test('every node that a message passes tells of it, and clients there do not get one that only asks its way', async () => {
  const binary = process.env['PEER'];
  const cluster = await startServers({ nodes: 2, oneProcess: true, ...(binary !== undefined && { binary }) });
  const [here, there] = await Promise.all(cluster.nodes.map(({ url }) => RawClient.connect(url)));
  try {
    const subscription = there!.subscribe('far', 'Q');
    await listens(subscription, here!, 'far');
    const before = subscription.received.length;
    const traces = here!.subscribe('tr');
    for (const headers of [ONLY, DESTINATION]) {
      here!.publish('far', 'traced', { headers });
      await waitFor('both traces', () => traces.received.length === 2);
      const documents = traces.received.splice(0).map(({ payload }) => JSON.parse(payload) as Trace);
      const [first, next] = documents.sort((one, other) => (one.server.name < other.server.name ? -1 : 1));
      const steps = ({ events }: Trace): object[] => events.map(({ type, kind, name, hop }) => [type, kind, name, hop]);
      assert.deepEqual(
        [first!.hops, steps(first!).slice(1), next!.hops, steps(next!)],
        [
          1,
          [['eg', 1, 'n2', '1']],
          undefined,
          [
            ['in', 1, 'n1', undefined],
            ['eg', 0, undefined, undefined],
          ],
        ],
      );
    }
    await waitFor('the traced message', () => subscription.received.length > before);
    assert.match(subscription.received[before]!.headers, /\r\nNats-Trace-Hop: 1\r\n/);
    here!.publish('far', 'after it');
    await waitFor('the next message', () => subscription.received.length > before + 1);
    assert.equal(subscription.received[before + 1]!.payload, 'after it');
  } finally {
    here!.close();
    there!.close();
    await cluster.stop();
  }
});
