/**
 * Owns receiving a snapshot. The server sends it in chunks and waits for acknowledgements, which are sent after a chunk
 * was processed.
 */
import type { StreamState } from '@nats-io/jetstream';
import type { Msg, Subscription } from '@nats-io/transport-node';
import type { ApiClient } from '../connection/index.ts';
import { ToolError } from '../failure.ts';
import type { StreamDocument } from './stream-config.ts';

const CHUNK_BYTES = 128 * 1024;
const WINDOW_BYTES = 8 * 1024 * 1024;
/** Longest wait for the first chunk. The server itself stops after five seconds without an acknowledgement. */
const SILENCE_MS = 15_000;
const END_OF_DATA = 204;

export interface Snapshot {
  readonly config: StreamDocument;
  readonly state: StreamState;
}

export interface BackupRequest {
  readonly consumers: boolean;
  /** Whether the server verifies all messages first. */
  readonly check?: boolean;
  /** First sequence to send. Only Millrace knows this option. */
  readonly startSeq?: number;
  /** Limit for unacknowledged data. */
  readonly windowBytes?: number;
}

/** Starts the transfer. Leaving the loop over `chunks` ends it. */
export async function openSnapshot(
  api: ApiClient,
  stream: string,
  { consumers, check = false, startSeq = 0, windowBytes = WINDOW_BYTES }: BackupRequest,
): Promise<{ readonly snapshot: Snapshot; readonly chunks: AsyncGenerator<Uint8Array> }> {
  const { createInbox } = await import('@nats-io/transport-node');
  const inbox = createInbox(api.inboxPrefix);
  const subscription = api.connection.subscribe(inbox, { timeout: SILENCE_MS });
  try {
    const snapshot = await api.request<Snapshot>(`STREAM.SNAPSHOT.${stream}`, {
      deliver_subject: inbox,
      no_consumers: !consumers,
      chunk_size: CHUNK_BYTES,
      window_size: windowBytes,
      ...(check && { jsck: true }),
      ...(startSeq > 0 && { start_seq: startSeq }),
    });
    return { snapshot, chunks: chunksOf(subscription) };
  } catch (error) {
    subscription.unsubscribe();
    throw error;
  }
}

/** @throws {ToolError} if the server ended the snapshot early */
async function* chunksOf(subscription: Subscription): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of subscription) {
      if (chunk.data.length === 0) {
        checkEnd(chunk);
        return;
      }
      yield chunk.data;
      chunk.respond();
    }
  } finally {
    subscription.unsubscribe();
  }
  throw new ToolError('the connection closed before the end of the snapshot');
}

/** Checks the last message of a snapshot. Without a status, or with 204, it is complete. */
function checkEnd({ headers }: Msg): void {
  if (headers === undefined || headers.code === 0 || headers.code === END_OF_DATA) return;
  throw new ToolError(`the server ended the snapshot early: ${headers.description} (${headers.code})`);
}
