/**
 * Configuration in a key-value bucket: services read it when they start, and are notified of every change.
 *
 *     node examples/kv-configuration.ts
 */
import { jetstream } from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { connect } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { retry } from './lib/retry.ts';

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
const bucket = await retry(() => new Kvm(jetstream(connection)).create('configuration', { history: 5 }));
await retry(() => bucket.put('shop.currency', 'EUR'));
await retry(() => bucket.put('shop.discount', '0'));

// The watch first delivers the current values, then each change.
const changes = await retry(() => bucket.watch({ key: 'shop.>' }));
const watching = (async () => {
  for await (const { key, operation, value } of changes) {
    console.log(`${key} is ${operation === 'PUT' ? new TextDecoder().decode(value) : 'gone'}`);
    if (operation === 'DEL') break;
  }
})();

// Two clients change the same value. The second one gets an error instead of overwriting the first change.
const seen = await retry(() => bucket.get('shop.discount'));
for (const discount of ['10', '20']) {
  try {
    await retry(() => bucket.update('shop.discount', discount, seen!.revision));
  } catch {
    console.log('somebody else has changed the discount meanwhile');
  }
}

await retry(() => bucket.delete('shop.currency'));

await watching;
await connection.close();
