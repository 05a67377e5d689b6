/**
 * Reads and writes the content of stream archives: consumers with their positions, then messages. This file is loaded
 * only if an archive is not transferred unchanged.
 */
import type { StreamState } from '@nats-io/jetstream';
import {
  ArchiveError,
  ArchiveReader,
  ArchiveWriter,
  FileStoreWriter,
  S2Decoder,
  S2Encoder,
  type ArchivedMessage,
} from '../../archive/index.ts';
import { HeaderCursor } from '../../base/headers/header-cursor.ts';
import { ToolError } from '../failure.ts';

/** Largest message that servers accept. */
const MAX_MESSAGE_BYTES = 64 * 1024 * 1024;
/** Size of a compressed block. */
const BLOCK_BYTES = 128 * 1024;

export interface BackupConsumer {
  readonly name: string;
  readonly json: object;
}

/** The state of a consumer in an archive (api/consumers/archived-consumer.ts). */
export interface ArchivedProgress {
  readonly delivered: { readonly consumer_seq: number; readonly stream_seq: number };
  readonly ack_floor?: { readonly consumer_seq: number; readonly stream_seq: number };
  /** `Timestamp` is not 0 if the worker has given the message back. */
  readonly pending?: Readonly<Record<string, { readonly Sequence: number; readonly Timestamp: number }>>;
  readonly redelivered?: Readonly<Record<string, number>>;
  readonly _millrace?: {
    readonly highest_delivered?: number;
    readonly delayed?: readonly number[];
    readonly passed_over?: readonly number[];
    readonly dead?: readonly { readonly stream_seq: number; readonly reason: string }[];
  };
  readonly _millrace_exhausted?: Readonly<Record<string, number>>;
}

/** The sequence before the first message that a consumer in an archive has no ack for. */
export function doneThrough(json: object): number {
  const {
    delivered,
    pending,
    _millrace: jobs,
    _millrace_exhausted: exhausted,
  } = (json as { readonly state: ArchivedProgress }).state;
  const open = [
    ...Object.keys({ ...pending, ...exhausted }).map(Number),
    ...(jobs?.passed_over ?? []),
    ...(jobs?.dead ?? []).map(({ stream_seq: seq }) => seq),
  ];
  return open.reduce((least, seq) => Math.min(least, seq - 1), delivered.stream_seq);
}

/** The entries of an archive that come before its messages. */
export interface ArchiveHead {
  readonly consumers: BackupConsumer[];
  /** Lets mirrors and sources continue after a restore. Only Millrace writes it. */
  lineage?: object | undefined;
  /** The duplicate window, as far as the messages don't have it. Only Millrace writes it, since version 0.12. */
  ids?: string | undefined;
}

export type Messages = AsyncIterable<readonly ArchivedMessage[]>;

/**
 * Yields the messages of an archive. `name` is used in errors. `head` is complete before the first message.
 * @throws {ToolError} if the archive is damaged or incomplete
 */
export async function* archivedMessages(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
  head: ArchiveHead = { consumers: [] },
): AsyncGenerator<readonly ArchivedMessage[]> {
  let found: ArchivedMessage[] = [];
  const reader = new ArchiveReader(
    {
      state: (json) => {
        const state = JSON.parse(json.toString()) as ArchiveHead & { readonly message_ids?: string };
        [head.lineage, head.ids] = [state.lineage, state.message_ids];
      },
      consumer: (consumer, json) => {
        head.consumers.push({ name: consumer, json: JSON.parse(json.toString()) as object });
      },
      message: (message) => found.push(message),
    },
    MAX_MESSAGE_BYTES,
  );
  const decoder = new S2Decoder();
  try {
    for await (const chunk of chunks) {
      decoder.decode(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length), (data) => {
        reader.read(data);
      });
      if (found.length === 0) continue;
      yield found;
      found = [];
    }
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    throw new ToolError(`${name}: ${error.message}`, { cause: error });
  }
  if (!reader.complete || !decoder.atBoundary) throw new ToolError(`${name} is not complete`);
}

export interface ArchiveContent {
  readonly state: StreamState;
  readonly lineage?: object | undefined;
  readonly ids?: string | undefined;
  readonly consumers: readonly BackupConsumer[];
  readonly messages: Messages;
}

/** Yields an archive in the form that servers restore. */
export async function* encodeArchive({
  state,
  lineage,
  ids,
  consumers,
  messages,
}: ArchiveContent): AsyncGenerator<Buffer> {
  const [encoder, writer] = [new S2Encoder(), new ArchiveWriter()];
  writer.state({ ...state, consumer_count: consumers.length, lineage, message_ids: ids });
  for (const { name, json } of consumers) writer.consumer(name, json);
  for await (const some of messages) {
    for (const message of some) {
      write(writer, message);
      if (writer.bytes >= BLOCK_BYTES) yield* blocks(encoder, writer.take());
    }
  }
  writer.end();
  yield* blocks(encoder, writer.take());
}

/** Yields an archive for `nats-server` before 2.15. Each consumer continues at its first unacknowledged message. */
export async function* encodeFileStore(
  config: { readonly name?: string },
  content: ArchiveContent,
): AsyncGenerator<Buffer> {
  const [encoder, writer] = [new S2Encoder(), new FileStoreWriter(config.name!, new Date().toISOString())];
  yield* blocks(encoder, writer.begin(config));
  for (const { name, json } of content.consumers) {
    const { config: own, state } = json as { readonly config: object; readonly state: ArchivedProgress };
    const position = { consumerSeq: state.delivered.consumer_seq, streamSeq: doneThrough(json) };
    yield* blocks(encoder, writer.consumer({ name, config: own, ...position }));
  }
  for await (const some of content.messages)
    for (const message of some) yield* blocks(encoder, writer.message(message));
  yield* blocks(encoder, writer.end(content.state.last_seq));
}

export function isUnreadable(error: unknown): boolean {
  return error instanceof ToolError && error.cause instanceof ArchiveError && error.cause.message.includes('version');
}

/** Splits the data, as a message can be larger than a block. */
async function* blocks(encoder: S2Encoder, data: Buffer): AsyncGenerator<Buffer> {
  for (let at = 0; at < data.length; at += BLOCK_BYTES) yield await encoder.encode(data.subarray(at, at + BLOCK_BYTES));
}

function write(writer: ArchiveWriter, { seq, timestampUs, subject, headers, payload }: ArchivedMessage): void {
  const headersStart = subject.length;
  const payloadStart = headersStart + headers.length;
  const buffer = Buffer.concat([subject, headers, payload]);
  writer.message({ seq, timestampUs, buffer, subjectStart: 0, headersStart, payloadStart, end: buffer.length });
}

const SOURCE_HEADER = 'Nats-Stream-Source';
/** Matches the header's value up to the subject, and after it the identity of the source stream. */
const IDENTIFIED = /^((?:[^ ]+ ){4}[^ ]+) [^ ]+$/;

/**
 * Removes the identity of the source stream. A server compares it before it continues with the next sequence. A
 * restored source has a new identity, so its messages would all be copied again.
 */
export function withoutOrigin(message: ArchivedMessage): ArchivedMessage {
  const { headers } = message;
  const source = new HeaderCursor().open(headers);
  if (!source.find(SOURCE_HEADER)) return message;
  const { valueStart, valueEnd } = source;
  const kept = headers.toString('latin1', valueStart, valueEnd).replace(IDENTIFIED, '$1');
  return {
    ...message,
    headers: Buffer.concat([headers.subarray(0, valueStart + kept.length), headers.subarray(valueEnd)]),
  };
}
