/** Commands about servers, and the way of messages through them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '@nats-io/transport-node';
import { traceText, type TraceReport } from '../../src/tool/system/trace.ts';
import { commandLine } from './command-line.ts';

const ACCOUNTS = `accounts {
  SYS: { users: [{ user: admin, password: secret }] }
  SHOP: { jetstream: enabled, users: [{ user: shop, password: shop }], mappings: { "old.*": "new.$1" } }
}
system_account: SYS
no_auth_user: shop`;
const ADMIN = ['--user', 'admin', '--password', 'secret'];

const millrace = commandLine({ config: ACCOUNTS });

test('trace shows the steps of a message, which is only stored with --deliver', async () => {
  await millrace.output(['stream', 'add', 'NEW', '--subjects', 'new.*']);
  const listener = await millrace.begin(['sub', 'new.*', '--connection-name', 'reader', '--raw']);
  const steps = (text: string): string => text.replaceAll(/(client) [^,\n]+?( on|, subscribed)/g, '$1$2');
  const text = steps(await millrace.output(['trace', 'old.1', 'hello']));
  assert.match(text, /^Server n1\n {2}received from client on old\.1 in account SHOP\n {2}mapped to new\.1\n/);
  assert.ok(text.includes('  stored in stream NEW as new.1\n'), text);
  assert.ok(text.includes('  sent to client, subscribed to new.*\n'), text);
  const messages = async (): Promise<unknown> =>
    ((await millrace.json(['stream', 'state', 'NEW'])) as { readonly messages: number }).messages;
  assert.equal(await messages(), 0);
  await millrace.output(['trace', 'old.1', 'hello', '--deliver']);
  assert.equal(await messages(), 1);
  await listener.saying('hello\n');
  assert.equal((await listener.interrupt()).stdout, 'hello\n');
  await millrace.output(['stream', 'rm', 'NEW', '--force']);
});

test('a trace through several servers is printed as a tree', () => {
  const ts = '2026-01-31T12:00:00Z';
  const via = (hop: string): TraceReport['request'] => ({ header: { 'Nats-Trace-Hop': [hop] } });
  const leaf = { type: 'in', ts, kind: 4, name: 'edge', acc: 'A', subj: 'x' };
  const traces: readonly TraceReport[] = [
    {
      server: { name: 'n3' },
      request: via('2'),
      events: [{ type: 'in', ts, kind: 1, name: 'n1', acc: 'A', subj: 'x' }],
    },
    { server: { name: 'far' }, request: via('1.1'), events: [leaf] },
    {
      server: { name: 'n1' },
      request: {},
      hops: 2,
      events: [
        { type: 'in', ts, kind: 0, cid: 7, acc: 'A', subj: 'x' },
        { type: 'eg', ts, kind: 0, cid: 8, sub: 'x', queue: 'q', error: 'no echo' },
        { type: 'eg', ts, kind: 1, name: 'n2', hop: '1' },
      ],
    },
    { server: { name: 'n2' }, request: via('1'), hops: 1, events: [{ type: 'si', ts, acc: 'B', from: 'x', to: 'y' }] },
  ];
  assert.equal(
    traceText(traces, false),
    `Server n1
  received from client #7 on x in account A
  sent to client #8, subscribed to x in queue group q: no echo
  sent to server n2, hop 1
  Server n2, hop 1
    service import: from x to y in account B
    Server far, hop 1.1
      received from leaf node edge on x in account A
  Server n3, hop 2
    received from server n1 on x in account A
`,
  );
  assert.match(traceText(traces, true), /\n {2}2026-01-31T12:00:00Z received from client #7/);
});

test('subject mappings are tried without a server', async () => {
  const map = (...words: string[]): ReturnType<typeof millrace.run> => millrace.run(['server', 'mappings', ...words]);
  const mapped = await map('orders.*.*', 'shop.{{wildcard(2)}}.$1', 'orders.eu.new', 'other');
  assert.deepEqual(mapped, {
    code: 1,
    stdout: 'orders.eu.new -> shop.new.eu\nother -> no match\n',
    stderr: 'millrace: not all subjects match orders.*.*\n',
  });
  assert.deepEqual((await map('orders.*', 'shop.$2')).code, 2);
  assert.equal((await map('orders.*', 'shop.$1')).stdout, 'The mapping is valid.\n');
});

test('any server is described to a user of the system account', async () => {
  const text = await millrace.output(['server', 'info', 'n1', ...ADMIN]);
  assert.match(text, /^Server n1\n {2}Id: +N[A-Z2-7]{55}\n/);
  assert.match(text, /\nLoad\n {2}Processor: /);
  const unknown = await millrace.run(['server', 'info', 'n7', ...ADMIN]);
  assert.deepEqual([unknown.code, unknown.stderr], [1, 'millrace: no server is called n7; there are n1\n']);
  assert.match(await millrace.output(['server', 'ls', '1', '--sort', 'mem', ...ADMIN]), /^Name +Cluster +Host/);
  const missing = await millrace.run(['server', 'ls', '2', ...ADMIN]);
  assert.deepEqual([missing.code, missing.stderr], [1, 'millrace: only 1 of 2 servers answered\n']);
  assert.match(await millrace.output(['server', 'request', 'variables', ...ADMIN]), /"server_name":"n1"/);
  assert.match(await millrace.output(['account', 'report', 'connections']), /^ *Id +Server +Name/);
});

test('the first output of top and of a report has the rates of a busy server', async () => {
  const connection = await connect({ servers: millrace.url });
  const traffic = setInterval(() => {
    connection.publish('busy');
  }, 10);
  try {
    const [top, report] = await Promise.all([
      millrace.json(['top', '--count', '1', ...ADMIN]),
      millrace.json(['server', 'report', 'cpu', ...ADMIN]),
    ]);
    assert.ok((top as { per_second: { in_msgs: number } }).per_second.in_msgs > 0);
    assert.ok((report as { rates: { in: number } }[])[0]!.rates.in > 0);
  } finally {
    clearInterval(traffic);
    await connection.close();
  }
});
