/** Tests how the tool notices that a restore was interrupted. A client stands in for the server that receives it. */
import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { connect, type Msg, type Subscription } from '@nats-io/transport-node';
import type { ApiClient } from '../../src/tool/connection/index.ts';
import { InterruptedRestore, sendArchive } from '../../src/tool/restore/send-archive.ts';
import { withServers } from '../harness/server-process.ts';

const UNAVAILABLE = JSON.stringify({ error: { code: 503, err_code: 10008, description: 'unavailable' } });

const RECEIVERS: Record<string, (message: Msg, subscription: Subscription) => void> = {
  'answers that it is unavailable': (message) => message.respond(UNAVAILABLE),
  'fails before its last answer': (_, subscription) => {
    subscription.unsubscribe();
  },
};

test('a restore counts as interrupted if its receiver is unavailable, or fails before its last answer', () =>
  withServers({ nodes: 1 }, async ({ first }) => {
    const connection = await connect({ servers: first.url });
    const api = { isOurs: true, connection, request: (_: string, begun: object) => Promise.resolve(begun) };
    try {
      for (const [at, receive] of Object.values(RECEIVERS).entries()) {
        const subscription = connection.subscribe(`chunks.${at}`, {
          callback: (_, message) => {
            receive(message, subscription);
          },
        });
        const noChunks = Readable.from([]);
        const sending = sendArchive(api as unknown as ApiClient, 'S', { deliver_subject: `chunks.${at}` }, noChunks);
        await assert.rejects(sending, InterruptedRestore);
      }
    } finally {
      await connection.close();
    }
  }));
