/**
 * Answers direct gets, which read from the local replica of a stream: single messages, batches, and the last messages
 * of many subjects.
 */
import type { MemoryBudget } from '../base/memory/memory-budget.ts';
import type { Runtime } from '../base/runtime.ts';
import type { Seq, TimestampUs } from '../base/brand.ts';
import { UnavailableError } from '../base/errors.ts';
import { replyRun } from '../base/api/reply-run.ts';
import { nextSlice } from '../base/concurrency/slices.ts';
import {
  emptyStoredMessage,
  requestedFilter,
  type StoredMessage,
  type StreamCursor,
  type StreamIndex,
  type StreamReader,
  type SubjectFilter,
} from '../stream/index.ts';
import { endOfBatchReply, ReplyWriter, statusReply } from './direct-reply.ts';
import { lookUpMessage, lowerBound, readMessage } from './message-lookup.ts';
import type { MessageSelector } from './message-lookup.ts';

/** Maximum number of subjects that one multi-last request may name. */
const MAX_SUBJECTS = 1024;
const MAX_RESPONSE_BYTES = 16 * 1024 * 1024;
/** A node with little memory makes responses so small that it can prepare this many at once. */
const RESPONSES_AT_ONCE = 4;
/** Messages that are read before other work can run. */
const MESSAGES_PER_SLICE = 1024;

/** A request as the client sent it. Missing fields are 0, empty or undefined. */
export interface DirectGetRequest extends MessageSelector {
  readonly batch: number;
  readonly maxBytes: number;
  readonly multiLast: readonly string[];
  readonly upToSeq: number;
  readonly upToTimeUs: TimestampUs | undefined;
  readonly noHeaders: boolean;
}

const NO_HEADERS = Buffer.alloc(0);
const IGNORE = (): void => undefined;

export const NOT_FOUND = statusReply('404 Message Not Found');
const NO_RESULTS = statusReply('404 No Results');
/** Also ends a batch, in place of its usual end. */
const UNREADABLE = statusReply('500 Message Unreadable');
const EMPTY_REQUEST = statusReply('408 Empty Request');
const BAD_REQUEST = statusReply('408 Bad Request');
const TOO_MANY_RESULTS = statusReply('413 Too Many Results');

/**
 * Largest response. It then ends early and reports how many messages are left, as with `max_bytes`. Differs from the
 * reference server, whose limit is 64 MiB, because responses to many clients share this node's memory.
 */
export function maxBatchBytes(budget: MemoryBudget): number {
  return Math.min(MAX_RESPONSE_BYTES, Math.floor(budget.shares.answers.fullBytes / RESPONSES_AT_ONCE));
}

/** Answers a request from this replica. The result is never empty: errors are returned as a status. */
export async function directGet(
  stream: StreamReader,
  request: DirectGetRequest,
  { runtime, budget }: { readonly runtime: Runtime; readonly budget: MemoryBudget },
): Promise<Buffer[]> {
  const refusal = refusalOf(request);
  if (refusal !== undefined) return [refusal];
  const response = new Response(stream.config.name, request, maxBatchBytes(budget));
  if (request.multiLast.length > 0) return getMultiLast(stream, request, response, runtime);
  if (request.batch > 0) return getBatch(stream, request, response, runtime);
  const found = await lookUpMessage(stream, request);
  switch (found.kind) {
    case 'found':
      return [singleReply(stream, found.message, request.noHeaders)];
    case 'notFound':
      return [NOT_FOUND];
    case 'unavailable':
    case 'lost':
      return [UNREADABLE];
  }
}

function singleReply(stream: StreamReader, message: StoredMessage, noHeaders: boolean): Buffer {
  const { buffer, payloadStart, end } = message;
  if (noHeaders) return replyRun(NO_HEADERS, buffer.subarray(payloadStart, end));
  const writer = new ReplyWriter(stream.config.name);
  writer.overwrite(message);
  return writer.buffer.subarray(0, writer.end);
}

function refusalOf(request: DirectGetRequest): Buffer | undefined {
  const seq = request.seq > 0;
  const last = request.lastBySubject !== '';
  const next = request.nextBySubject !== '';
  const time = request.startTimeUs !== undefined;
  const multi = request.multiLast.length > 0;
  if (!seq && !last && !next && !time && !multi) return EMPTY_REQUEST;
  const contradiction =
    (seq && (last || time)) ||
    (last && (time || next || multi || request.batch > 0)) ||
    (next && multi) ||
    (request.upToSeq > 0 && request.upToTimeUs !== undefined);
  return contradiction ? BAD_REQUEST : undefined;
}

/** Collects the messages of one response within its limits. */
class Response {
  /** Matching messages that remain after the last one added. */
  numPending = 0;
  lastSeq = 0;
  messages = 0;
  readonly #runs: Buffer[] = [];
  readonly #writer: ReplyWriter;
  readonly #noHeaders: boolean;
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  readonly #maxMemoryBytes: number;
  /** Size as the client counts it: subject, headers and payload in stored form. */
  #bytes = 0;
  /** Size of the buffers that are full. */
  #memoryBytes = 0;

  constructor(stream: string, request: DirectGetRequest, maxMemoryBytes: number) {
    this.#maxMemoryBytes = maxMemoryBytes;
    this.#writer = new ReplyWriter(stream);
    this.#noHeaders = request.noHeaders && request.multiLast.length === 0;
    this.#maxMessages = request.batch > 0 ? request.batch : Number.MAX_SAFE_INTEGER;
    this.#maxBytes = request.maxBytes > 0 ? request.maxBytes : Number.MAX_SAFE_INTEGER;
  }

  get isFull(): boolean {
    return (
      this.messages >= this.#maxMessages || this.#bytes >= this.#maxBytes || this.#memoryBytes >= this.#maxMemoryBytes
    );
  }

  add(message: StoredMessage, numPending: number): void {
    const writer = this.#writer;
    if (!writer.hasCapacityFor(message)) {
      this.#takeRun();
      writer.renew(message);
    }
    this.numPending = numPending;
    if (this.#noHeaders) writer.addPayload(message);
    else writer.add(message, this);
    this.lastSeq = message.seq;
    this.messages++;
    this.#bytes += message.end - message.subjectStart;
  }

  /** Returns the complete response, with `last` after the messages. */
  end(last: Buffer): Buffer[] {
    this.#takeRun();
    this.#runs.push(last);
    return this.#runs;
  }

  #takeRun(): void {
    const { buffer, end } = this.#writer;
    if (end === 0) return;
    this.#runs.push(buffer.subarray(0, end));
    this.#memoryBytes += buffer.length;
  }
}

async function getBatch(
  stream: StreamReader,
  request: DirectGetRequest,
  response: Response,
  runtime: Runtime,
): Promise<Buffer[]> {
  const filter = request.nextBySubject === '' ? undefined : requestedFilter([request.nextBySubject]);
  await stream.prepareFilter(filter);
  const position = await stream.query((index) => lowerBound(index, request));
  let pending = stream.countFrom(filter, position);
  for (; pending === undefined; pending = stream.countFrom(filter, position))
    await stream.prepareCount(filter, position);
  using reading = new Reading(stream, { position, filter }, runtime);
  while (!response.isFull) {
    const step = reading.step();
    if (step === 'end') break;
    if (step === 'unreadable') return response.end(UNREADABLE);
    if (step === 'later') {
      await reading.again();
      continue;
    }
    pending = Math.max(pending - 1, 0);
    response.add(reading.view, pending);
  }
  if (response.messages === 0) return [NOT_FOUND];
  return response.end(endOfBatchReply({ numPending: pending, lastSeq: response.lastSeq }));
}

async function getMultiLast(
  stream: StreamReader,
  request: DirectGetRequest,
  response: Response,
  runtime: Runtime,
): Promise<Buffer[]> {
  const filter = requestedFilter(request.multiLast);
  await stream.prepareFilter(filter);
  return stream.query(async (index) => {
    const upToSeq = upperBound(index, request);
    const found =
      upToSeq >= index.state().lastSeq
        ? index.lastSeqPerSubject(filter, MAX_SUBJECTS)
        : await lastSeqsUpTo(stream, filter, upToSeq, runtime);
    if (found.length > MAX_SUBJECTS) return [TOO_MANY_RESULTS];
    const kept = found.filter((seq) => stream.index?.isBeingPurged(seq as Seq) !== true);
    if (kept.length === 0) return [NO_RESULTS];
    return readListed(
      stream,
      kept.filter((seq) => seq >= request.seq),
      response,
      upToSeq,
    );
  });
}

async function readListed(
  stream: StreamReader,
  seqs: Float64Array,
  response: Response,
  upToSeq: number,
): Promise<Buffer[]> {
  const message = emptyStoredMessage();
  let pending = seqs.length;
  for (const seq of seqs) {
    if (response.isFull) break;
    // Most messages are in memory, and need no promise.
    let step = stream.read(seq as Seq, message, IGNORE);
    if (step === 'wait') step = await readMessage(stream, seq as Seq, message);
    if (step !== 'message') return response.end(step === 'gone' ? NOT_FOUND : UNREADABLE);
    pending--;
    response.add(message, pending);
  }
  return response.end(endOfBatchReply({ numPending: pending, lastSeq: response.lastSeq }, upToSeq));
}

function upperBound(index: StreamIndex, request: DirectGetRequest): number {
  if (request.upToSeq > 0) return request.upToSeq;
  return request.upToTimeUs === undefined ? index.state().lastSeq : index.seqAtTime(request.upToTimeUs) - 1;
}

/** The last sequence of each matching subject at or below `upToSeq`, ascending. Stops when there are too many. */
async function lastSeqsUpTo(
  stream: StreamReader,
  filter: SubjectFilter,
  upToSeq: number,
  runtime: Runtime,
): Promise<Float64Array> {
  const lastBySubject = new Map<string, Seq>();
  using reading = new Reading(stream, { position: 1 as Seq, filter }, runtime);
  for (;;) {
    const step = reading.step();
    if (step === 'later') {
      await reading.again();
      continue;
    }
    const { index } = stream;
    if (index === undefined) throw new UnavailableError('closed', 'the stream was closed');
    if (step === 'end' || reading.seq > upToSeq) break;
    // An unreadable message counts too, so that no older one takes its place.
    lastBySubject.set(index.subjectOf(reading.seq)!.toString('latin1'), reading.seq);
    if (lastBySubject.size > MAX_SUBJECTS) break;
  }
  return Float64Array.from(lastBySubject.values()).sort();
}

/** A cursor that waits for the disk, and regularly lets other work run. */
class Reading {
  /** The message of the last step, whether or not it was readable. */
  seq = 0 as Seq;
  readonly #stream: StreamReader;
  readonly #filter: SubjectFilter | undefined;
  readonly #cursor: StreamCursor;
  readonly #runtime: Runtime;
  #readInSlice = 0;
  /** Resolves when the last step can be repeated. */
  #ready: Promise<void> | undefined;
  #wake: () => void = () => undefined;

  constructor(
    stream: StreamReader,
    range: { readonly position: Seq; readonly filter: SubjectFilter | undefined },
    runtime: Runtime,
  ) {
    this.#stream = stream;
    this.#filter = range.filter;
    this.#runtime = runtime;
    this.#cursor = stream.openCursor({
      ...range,
      onReady: () => {
        this.#wake();
      },
    });
  }

  get view(): StoredMessage {
    return this.#cursor.view;
  }

  /**
   * Reads the next message. `later`: call again after `again()`, which resolves when the message was loaded from disk,
   * or when other work has run.
   */
  step(): 'message' | 'unreadable' | 'end' | 'later' {
    if (++this.#readInSlice >= MESSAGES_PER_SLICE) {
      this.#readInSlice = 0;
      this.#ready = nextSlice(this.#runtime);
      return 'later';
    }
    const cursor = this.#cursor;
    const step = cursor.advance();
    switch (step) {
      case 'message':
        this.seq = cursor.view.seq;
        if (this.#stream.index?.isBeingPurged(this.seq) !== true) return step;
        this.#ready = this.#skipPurged();
        return 'later';
      case 'end':
        return step;
      case 'unavailable':
      case 'lost':
        this.seq = cursor.unreadSeq;
        cursor.seek((this.seq + 1) as Seq);
        return 'unreadable';
      case 'wait':
        // The callback never comes in the same turn, so it is not too late to create the promise.
        this.#ready = new Promise((resolve) => {
          this.#wake = resolve;
        });
        return 'later';
    }
  }

  /** The index finds the next message without reading those that a purge is about to remove. */
  async #skipPurged(): Promise<void> {
    const end = this.#stream.state().lastSeq + 1;
    this.#cursor.seek(((await this.#stream.nextUnpurged(this.#filter, this.seq)) || end) as Seq);
  }

  again(): Promise<void> {
    return this.#ready ?? Promise.resolve();
  }

  [Symbol.dispose](): void {
    this.#cursor.close();
  }
}
