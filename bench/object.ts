/**
 * `npm run bench -- object`: an object of 100 kB in chunks of 9 bytes, stored on one node by both generations of the
 * official JavaScript client. The later one awaits each chunk. With PEER=/path/to/nats-server, that takes turns with
 * Millrace.
 */
import { Objm } from '@nats-io/obj';
import { connect } from '@nats-io/transport-node';
import { connect as connectEarlier } from 'nats';
import { MILLRACE, startServers, type Servers } from '../test/harness/server-process.ts';
import { alternate } from './contest.ts';

const RUNS = Number(process.env['RUNS'] ?? 3);
const PEER = process.env['PEER'];
const CONTENT = new Uint8Array(100_000);
const OBJECT = { name: 'object', options: { max_chunk_size: 9 } };

async function putWithEarlierClient({ urls }: Servers): Promise<void> {
  const connection = await connectEarlier({ servers: urls });
  await (await connection.jetstream().views.os('earlier')).putBlob(OBJECT, CONTENT);
  await connection.close();
}

async function putWithLaterClient({ urls }: Servers): Promise<void> {
  const connection = await connect({ servers: urls });
  await (await new Objm(connection).create('later')).putBlob(OBJECT, CONTENT);
  await connection.close();
}

const started: Servers[] = [];
try {
  for (const binary of PEER === undefined ? [MILLRACE] : [MILLRACE, PEER]) {
    started.push(await startServers({ nodes: 1, binary }));
  }
  for (const [client, put] of Object.entries({ '2.x': putWithEarlierClient, '3.x': putWithLaterClient })) {
    const [ours = 0, peer] = await alternate(started, RUNS, async (servers) => {
      const startMs = performance.now();
      await put(servers);
      return performance.now() - startMs;
    });
    const beside = peer === undefined ? '' : `, peer ${peer.toFixed(0)} ms (${(peer / ours).toFixed(2)}x)`;
    console.log(`client ${client}: ${ours.toFixed(0)} ms${beside}`);
  }
} finally {
  for (const servers of started) await servers.stop('SIGKILL');
}
