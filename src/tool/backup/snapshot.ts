/**
 * Receives a stream's snapshot for a backup. The server sends it in chunks and waits for acknowledgements, which are
 * sent after a chunk was processed.
 */
import type { StreamState } from '@nats-io/jetstream';
import type { Msg, Subscription } from '@nats-io/transport-node';
import { CONTENT_HEADER, type CutDocument } from '../../archive/index.ts';
import type { ApiClient } from '../connection/index.ts';
import { ToolError } from '../failure.ts';
import { BACKUP_SILENCE_MS } from '../time-limits.ts';
import type { StreamDocument } from '../streams/stream-config.ts';

const CHUNK_BYTES = 128 * 1024;
const WINDOW_BYTES = 8 * 1024 * 1024;
const END_OF_DATA = 204;

export interface Snapshot {
  readonly config: StreamDocument;
  readonly state: StreamState;
}

export interface Cut extends CutDocument<StreamDocument, StreamState> {
  /** For an increment: the sequences that were live (base/bytes/sequence-runs.ts). */
  readonly live: Buffer;
}

export interface Transfer {
  readonly snapshot: Snapshot;
  /** The archive. Leaving the loop over it ends the transfer. */
  readonly chunks: AsyncGenerator<Uint8Array>;
  /** Call it after the last chunk. Undefined: the server has sent none. */
  readonly cut: () => Cut | undefined;
}

export interface BackupRequest {
  readonly consumers: boolean;
  /** Whether the server verifies all messages first. */
  readonly check?: boolean;
  /** First sequence to send. Only Millrace knows this option. */
  readonly startSeq?: number;
  /** Asks for the cut, or for an increment after an earlier one. Millrace knows this from version 0.3 on. */
  readonly cut?: { readonly with_cut: true } | { readonly after: object } | undefined;
  /** Limit for unacknowledged data. */
  readonly windowBytes?: number;
}

/** Starts the transfer. */
export async function openSnapshot(
  api: ApiClient,
  stream: string,
  { consumers, check = false, startSeq = 0, cut, windowBytes = WINDOW_BYTES }: BackupRequest,
): Promise<Transfer> {
  const { createInbox } = await import('@nats-io/transport-node');
  const inbox = createInbox(api.inboxPrefix);
  const subscription = api.connection.subscribe(inbox);
  try {
    const snapshot = await api.request<Snapshot>(`STREAM.SNAPSHOT.${stream}`, {
      deliver_subject: inbox,
      no_consumers: !consumers,
      chunk_size: CHUNK_BYTES,
      window_size: windowBytes,
      ...(check && { jsck: true }),
      ...(startSeq > 0 && { start_seq: startSeq }),
      ...cut,
    });
    const extras: Extras = { cut: [], live: [] };
    return { snapshot, chunks: chunksOf(subscription, extras), cut: () => cutOf(extras) };
  } catch (error) {
    subscription.unsubscribe();
    throw error;
  }
}

/** The chunks that follow the archive, by their content. */
type Extras = Readonly<Record<'cut' | 'live', Uint8Array[]>>;

function cutOf({ cut, live }: Extras): Cut | undefined {
  if (cut.length === 0) return undefined;
  return { ...(JSON.parse(Buffer.concat(cut).toString()) as Omit<Cut, 'live'>), live: Buffer.concat(live) };
}

/** @throws {ToolError} if the snapshot ended early */
async function* chunksOf(subscription: Subscription, extras: Extras): AsyncGenerator<Uint8Array> {
  // The stream's leader may fail while the server that has this connection keeps running.
  const watchSilence = (): NodeJS.Timeout =>
    setTimeout(() => {
      subscription.unsubscribe();
    }, BACKUP_SILENCE_MS);
  let silence = watchSilence();
  try {
    for await (const chunk of subscription) {
      clearTimeout(silence);
      if (chunk.data.length === 0) {
        checkEnd(chunk);
        return;
      }
      const content = chunk.headers?.get(CONTENT_HEADER);
      if (content === 'cut' || content === 'live') extras[content].push(chunk.data);
      else yield chunk.data;
      chunk.respond();
      silence = watchSilence();
    }
  } finally {
    clearTimeout(silence);
    subscription.unsubscribe();
  }
  throw new ToolError('the server fell silent, or the connection closed, before the end of the snapshot');
}

/** Checks the last message of a snapshot. Without a status, or with 204, it is complete. */
function checkEnd({ headers }: Msg): void {
  if (headers === undefined || headers.code === 0 || headers.code === END_OF_DATA) return;
  throw new ToolError(`the server ended the snapshot early: ${headers.description} (${headers.code})`);
}
