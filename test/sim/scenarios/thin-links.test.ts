/** Tests that a node keeps little in the queue of a thin link, however much a client on another node asks for. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { streamInfo, tryApi } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

const MIB = 2 ** 20;
const STORED_MIB = 10;

scenario('a backup with a large window waits for the link to the node of its receiver', { nodes: 3 }, async (stage) => {
  const { world, operator } = stage;
  await createStream(stage, 'LARGE', { num_replicas: 1 });
  const holder = world.node((await streamInfo(operator.admin, 'LARGE'))!.cluster!.leader!);
  const other = world.nodes.find((node) => node !== holder)!;
  const writer = stage.client('writer', { node: holder });
  const noise = createHash('shake128', { outputLength: MIB / 2 })
    .digest()
    .toString('latin1');
  for (let count = 0; count < 2 * STORED_MIB; count++) await writer.request('LARGE', noise);
  const path = world.network.path(holder.host, other.host);
  path.bytesPerMs = 125;

  const receiver = stage.client('receiver', { node: other });
  let bytes = 0;
  receiver.subscribe('chunks', ({ payload }) => (bytes += payload.length));
  const request = { deliver_subject: 'chunks', window_size: 32 * MIB };
  assert.equal((await tryApi(receiver, 'STREAM.SNAPSHOT.LARGE', request)).kind, 'done');
  await world.sleep(1000);
  // Without acks the backup doesn't continue, so only the chunks that were queued arrive.
  path.bytesPerMs = Infinity;
  await world.sleep(1000);
  assert.ok(bytes > MIB && bytes < (STORED_MIB * MIB) / 2, `${bytes} bytes have arrived`);
});
