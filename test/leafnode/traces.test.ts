/** Traces of messages that cross leaf links. */
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { type TestClient, until } from '../server/harness.ts';
import { client, linked, type LinkedServer, reach, startLinked, wanted } from './harness.ts';

const LISTENS = 'port: -1';
const TRACED = 'Nats-Trace-Dest: traces';
const ONLY = `${TRACED}\r\nNats-Trace-Only: true`;

const running: LinkedServer[] = [];
afterEach(() => Promise.all(running.splice(0).map((server) => server.stop())));

function start(name: string, leafNodes: string, more = ''): LinkedServer {
  running.push(startLinked(name, `leafnodes { ${leafNodes} }\n${more}`));
  return running.at(-1)!;
}

function remote(name: string, more = ''): string {
  return `remotes: [{ url: "nats-leaf://${name}", ${more} }]`;
}

function message(verb: string, headers: string): string {
  const block = `NATS/1.0\r\n${headers}\r\n\r\n`;
  return `${verb} ${block.length} ${block.length}\r\n${block}\r\n`;
}

async function subscriber(server: LinkedServer, subject: string, knownAt: LinkedServer): Promise<TestClient> {
  const subscribed = await client(server);
  await subscribed.roundTrip(`SUB ${subject} 1\r\n`);
  await wanted(knownAt, subject);
  return subscribed;
}

/** Returns the steps of each trace as `type kind hop error`, by the name of its server. */
function tracesAt({ received }: TestClient): Record<string, string[]> {
  const traces = (received.match(/^\{"server".*/gm) ?? []).map(
    (line) => JSON.parse(line) as { server: { name: string }; events: Record<string, unknown>[] },
  );
  const describe = ({ type, kind, hop, error }: Record<string, unknown>): string =>
    [type, kind, hop, error].join(' ').trim();
  return Object.fromEntries(traces.map(({ server, events }) => [server.name, events.map(describe)]));
}

test('each server along a chain of links reports its steps, and delivers nothing if only the trace is wanted', async () => {
  const hub = start('hub', LISTENS);
  const middle = start('middle', `${LISTENS}, ${remote('hub')}`);
  const edge = start('edge', remote('middle'));
  await linked(middle, 2);
  const receiver = await subscriber(edge, 'work', hub);
  const tracer = await subscriber(hub, 'traces', edge);
  for (const headers of [ONLY, TRACED]) {
    tracer.received = '';
    tracer.send(message('HPUB work', headers));
    await until('three traces', () => Object.keys(tracesAt(tracer)).length === 3);
    assert.deepEqual(tracesAt(tracer), {
      hub: ['in 0', 'eg 4 1'],
      middle: ['in 4', 'eg 4 1.1'],
      edge: ['in 4', 'eg 0'],
    });
    await receiver.roundTrip();
    assert.equal(receiver.received.includes('HMSG work'), headers === TRACED);
  }
});

test('a server that does not trace gets no message that only asks for its trace', async () => {
  const hub = start('hub', LISTENS);
  const old = reach({ host: 'hub' });
  let received = '';
  old.on('data', (chunk: Buffer) => (received += chunk.toString()));
  old.write('CONNECT {"name":"old","headers":true,"protocol":1}\r\nLS+ work\r\n');
  await wanted(hub, 'work');
  const tracer = await subscriber(hub, 'traces', hub);
  await tracer.roundTrip(`${message('HPUB work', ONLY)}PUB work 4\r\nlast\r\n`);
  await until('the last message', () => received.includes('last'));
  assert.deepEqual(tracesAt(tracer), { hub: ['in 0', 'eg 4  The other server does not trace messages'] });
  assert.doesNotMatch(received, /Nats-Trace/);
});

test('a link causes no trace on a subject that its user may not publish to, nor with a stored message', async () => {
  const users = '[{ user: edge, password: edge, permissions { publish: [work, allowed] } }, { user: guest }]';
  const hub = start('hub', LISTENS, `authorization { users: ${users} }, no_auth_user: guest`);
  const receiver = await subscriber(hub, '>', hub);
  const edge = reach({ host: 'hub' }).resume();
  const hop = 'Nats-Trace-Hop: 1';
  edge.write(
    'CONNECT {"name":"edge","headers":true,"protocol":3,"user":"edge","pass":"edge"}\r\n' +
      message('HMSG work', `${ONLY}\r\n${hop}`) +
      message('HMSG work', `${TRACED}\r\n${hop}`) +
      message('HMSG work $JS.ACK.S.C.1.1.1.1.0', `Nats-Trace-Dest: allowed\r\n${hop}`) +
      message('HMSG work', `Nats-Trace-Dest: allowed\r\n${hop}`),
  );
  await receiver.expect('MSG allowed');
  assert.deepEqual(receiver.received.match(/^H?MSG \S+/gm), ['HMSG work', 'HMSG work', 'HMSG work', 'MSG allowed']);
});

test('the trace of a refused message names the error', async () => {
  const users = '[{ user: guest, permissions { publish: traces } }]';
  const hub = start('hub', LISTENS, `authorization { users: ${users} }, no_auth_user: guest`);
  const tracer = await subscriber(hub, 'traces', hub);
  await tracer.roundTrip(message('HPUB work', TRACED));
  assert.deepEqual(tracesAt(tracer), { hub: ['in 0  Permissions Violation for Publish to "work"'] });
});
