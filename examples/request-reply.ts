/**
 * Requests and replies: callers use a subject instead of an address, and the instances of a service share the requests.
 *
 *     node examples/request-reply.ts
 */
import { connect, RequestError } from '@nats-io/transport-node';
import { startServer } from 'millrace';

const servers = process.env['NATS_URL'] ?? (await startServer()).url;

// Two instances of one service. Each request goes to one member of the queue group.
const instances = await Promise.all(
  ['instance 1', 'instance 2'].map(async (name) => {
    const connection = await connect({ servers, name });
    connection.subscribe('price.*', {
      queue: 'prices',
      callback: (error, request) => {
        if (error !== null) return;
        const article = request.subject.split('.')[1]!;
        request.respond(JSON.stringify({ article, price: article.length * 10 }));
      },
    });
    // After this, the server has the subscription.
    await connection.flush();
    return connection;
  }),
);

const client = await connect({ servers });
for (const article of ['bread', 'cheese']) {
  const answer = await client.request(`price.${article}`, '', { timeout: 5000 });
  console.log(answer.string());
}

// A request without a responder fails at once, not after the timeout.
try {
  await client.request('weather.today', '', { timeout: 5000 });
} catch (error) {
  if (error instanceof RequestError && error.isNoResponders()) console.log('nobody tells the weather');
  else throw error;
}

// Draining answers pending requests before the connection closes.
await Promise.all(instances.map((connection) => connection.drain()));
await client.close();
