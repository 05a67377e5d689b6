/** Replays a stream through the ordered consumer of the official JavaScript client, with its default settings. */
import { jetstream } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import type { Measurement } from './load-generator.ts';

export async function readInOrder(port: number, stream: string, count: number): Promise<Measurement> {
  const connection = await connect({ servers: `127.0.0.1:${port}` });
  const startMs = performance.now();
  const consumer = await jetstream(connection).consumers.get(stream);
  let received = 0;
  for await (const { seq } of await consumer.consume()) {
    if (seq !== ++received) throw new Error(`message ${seq} came in place of ${received}`);
    if (received === count) break;
  }
  const rate = (count / (performance.now() - startMs)) * 1000;
  await connection.close();
  return { rate, p50_us: 0, p99_us: 0 };
}
