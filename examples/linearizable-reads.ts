/**
 * Reads that are never stale: a get through any node sees every write that was acknowledged before, to any client.
 *
 *     node examples/linearizable-reads.ts
 */
import { Kvm } from '@nats-io/kv';
import { connect } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { retry } from './lib/retry.ts';

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
// A node of a cluster tells its clients the addresses of all nodes.
const nodes = connection.info?.connect_urls ?? [connection.getServer()];

const stock = await retry(() => new Kvm(connection).create('stock', { replicas: Math.min(nodes.length, 3) }));

let bread = 10;
for (const node of nodes) {
  const other = await connect({ servers: node });
  const replica = await retry(() => new Kvm(other).open('stock', { allow_direct: true }));
  await retry(() => stock.put('bread', String(--bread)));
  // If no leader confirms that the node is up to date, the get fails instead of returning an old value.
  const entry = await retry(() => replica.get('bread'));
  console.log(`wrote ${bread}, and read ${entry?.string()} through ${node}`);
  await other.close();
}
await connection.close();
