/** Tests direct gets of streams with `millrace.reads: linearizable` on real nodes. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect, headers, type Msg, type NatsConnection, type StreamConfig } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const LINEARIZABLE = { allow_direct: true, metadata: { 'millrace.reads': 'linearizable' } };
const NO_RESPONDERS = { code: '503' };

const WITH_HEADER = headers();
WITH_HEADER.set('Trace', '1');

type Get = (connection: NatsConnection, stream: string, seq: number) => Promise<Msg>;

function getBy(body: (subject: string, seq: number) => object): Get {
  return (connection, stream, seq) =>
    connection.request(`$JS.API.DIRECT.GET.${stream}`, JSON.stringify(body(`${stream}.key`, seq)), PATIENT);
}

const getLast: Get = (connection, stream) =>
  connection.request(`$JS.API.DIRECT.GET.${stream}.${stream}.key`, undefined, PATIENT);

/** Every form of a direct get. Each answers first with the message `seq`, which is the last one of the stream. */
const GETS: readonly Get[] = [
  getLast,
  (connection, stream) =>
    connection.request(`$JS.API.DIRECT.GET.${stream}.${stream}.*`, undefined, { ...PATIENT, headers: WITH_HEADER }),
  getBy((_, seq) => ({ seq })),
  getBy((subject) => ({ last_by_subj: subject })),
  getBy((subject, seq) => ({ seq, next_by_subj: subject })),
  getBy((_, seq) => ({ seq, batch: 10 })),
  getBy((subject) => ({ multi_last: [subject] })),
];

describe('linearizable direct gets', () => {
  let servers: Servers;
  const connections = new Map<string, NatsConnection>();

  before(async () => {
    servers = await startServers({ nodes: 3 });
    for (const { name, url } of servers.nodes) {
      connections.set(name, await connect({ servers: url, reconnect: false }));
    }
  });

  after(async () => {
    for (const connection of connections.values()) await connection.close();
    await servers.stop('SIGKILL');
  });

  const first = (): NatsConnection => connections.get(servers.first.name)!;

  /** Creates a stream, and resolves with its leader once every node answers gets of its first message. */
  async function addStream(name: string, config: Partial<StreamConfig>): Promise<string> {
    const jsm = await first().jetstreamManager(PATIENT);
    await waitFor(`${name} being created`, () => jsm.streams.add({ name, subjects: [`${name}.*`], ...config }));
    await write(first(), name, 'first');
    for (const connection of connections.values()) await waitFor('a first answer', () => getLast(connection, name, 1));
    return waitFor('a leader', async () => (await jsm.streams.info(name)).cluster?.leader);
  }

  async function write(connection: NatsConnection, stream: string, value: string): Promise<number> {
    const js = connection.jetstream();
    return (await waitFor('an acknowledgement', () => js.publish(`${stream}.key`, value, { msgID: value }))).seq;
  }

  for (const replicas of [3, 1]) {
    test(`of every form see a write through any other node, with ${replicas} replicas`, async () => {
      const stream = `R${replicas}`;
      await addStream(stream, { ...LINEARIZABLE, num_replicas: replicas });
      for (const [writer, connection] of connections) {
        const seq = await write(connection, stream, writer);
        // An overloaded machine may refuse a get. It must never give another answer.
        const answers = [...connections.values()].flatMap((reader) =>
          GETS.map((get) => waitFor('an answer', () => get(reader, stream, seq))),
        );
        for (const answer of await Promise.all(answers)) assert.equal(answer.string(), writer);
      }
    });
  }

  test('are refused without a leader, also if a mirror has the message; plain gets are still answered', async () => {
    await addStream('PLAIN', { allow_direct: true, num_replicas: 3 });
    await addStream('EDITED', { allow_direct: true, num_replicas: 3 });
    const originNode = await addStream('ORIGIN', LINEARIZABLE);
    const survivor = servers.nodes.find(({ name }) => name !== originNode)!;
    const connection = connections.get(survivor.name)!;
    const jsm = await connection.jetstreamManager(PATIENT);
    await jsm.streams.update('EDITED', LINEARIZABLE);
    await jsm.streams.add({
      name: 'MIRROR',
      mirror: { name: 'ORIGIN' },
      num_replicas: 3,
      allow_direct: true,
      mirror_direct: true,
    });
    // The catalogue is applied in order, so a node that has the mirror also has the edit.
    await waitFor('the copy in the mirror', async () => {
      return (await connection.request('$JS.API.DIRECT.GET.MIRROR.ORIGIN.key')).string() === 'first';
    });

    for (const node of servers.nodes) if (node !== survivor) await node.kill('SIGKILL');
    // The survivor may be a leader whose lease lasts a moment longer.
    await waitFor('the end of the lease', async () => !(await leadsAt(survivor.monitorPort, 'EDITED')));
    await Promise.all([
      ...GETS.map((get) => assert.rejects(get(connection, 'EDITED', 1), NO_RESPONDERS)),
      ...GETS.map((get) => assert.rejects(get(connection, 'ORIGIN', 1), NO_RESPONDERS)),
    ]);
    assert.equal((await getLast(connection, 'PLAIN', 1)).string(), 'first');
  });
});

async function leadsAt(monitorPort: number, stream: string): Promise<boolean> {
  const metrics = await (await fetch(`http://127.0.0.1:${monitorPort}/metrics`)).text();
  return metrics.includes(`millrace_stream_leader{account="$G",stream="${stream}"} 1`);
}
