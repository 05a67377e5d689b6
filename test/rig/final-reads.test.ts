/** Tests that the final read of the durability run survives what an ordered consumer would. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { ClientRead } from './loads/final-reads.ts';
import type { Reply } from './raw-client.ts';

const MESSAGES = 10;

function reply(fields: Partial<Reply>): Reply {
  return { headers: '', payload: '', bytes: Buffer.alloc(0), subject: 'S', replyTo: '', ...fields };
}

/** Each of its consumers repeats a delivery after four messages, as after a change of leader. */
function restlessServer() {
  let next = 0;
  const answer = (subject: string, body: string): Reply[] => {
    if (subject.includes('CREATE')) {
      next = (JSON.parse(body) as { config: { opt_start_seq: number } }).config.opt_start_seq;
      return [reply({ payload: '{"name":"C"}' })];
    }
    const first = next;
    const deliveries = [1, 2, 3, 4, 4].filter((delivery) => first + delivery - 1 <= MESSAGES);
    next += 4;
    const messages = deliveries.map((delivery) => {
      const seq = first + delivery - 1;
      return reply({ payload: `${seq}`, replyTo: `$JS.ACK.S.C.1.${seq}.${delivery}.0.0` });
    });
    return [...messages, reply({ headers: 'NATS/1.0 404' })];
  };
  return { request: (subject: string, body: string | Buffer = '') => Promise.resolve(answer(subject, String(body))) };
}

test('a read that meets a repeated delivery says so, and continues after its last message', async () => {
  const [read, server] = [new ClientRead({ stream: 'S', idOf: Number }), restlessServer()];
  await assert.rejects(read.readWith(server), /delivery 4 came in place of 5/);
  await assert.rejects(read.readWith(server), /delivery 4 came in place of 5/);
  await read.readWith(server);
  assert.deepEqual(read.seqs, [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
});
