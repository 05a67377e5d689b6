/**
 * Reads a stream's messages for a user of the console, forwards or backwards. It uses only `STREAM.MSG.GET`, so it
 * needs no consumer, takes nothing from a work queue, and one permission covers it.
 */
import { JETSTREAM_UNAVAILABLE, MESSAGE_NOT_FOUND } from '../../../base/api/api-errors.ts';
import { isDeletion } from '../../../kv/index.ts';
import { ConsoleError } from '../console-error.ts';
import type { MessagePage, ShownMessage } from '../../../console/shapes.ts';
import type { UserSession } from '../user-session.ts';

/** Longer header blocks and payloads are cut. A multiple of 3, so that the cut falls between groups of base64. */
const MAX_SHOWN_BYTES = 16_386;
/** So many sequences are searched first, because in most streams they fill a page. */
const NEAR_SEQUENCES = 32;
const READ_NEEDS_MAJORITY = 'A read needs a majority of the replicas, because one alone may have an old value.';

/** A message as the API returns it, with headers and payload in base64. */
export interface ApiMessage {
  readonly seq: number;
  readonly subject: string;
  readonly time: string;
  readonly hdrs?: string;
  readonly data?: string;
}

/** Whether the message says that its key was deleted, was purged or has expired. */
export function isDeletionMarker({ hdrs = '' }: ApiMessage): boolean {
  return isDeletion(atob(hdrs).match(/^[^:\r\n]+(?=:)/gm) ?? []);
}

export class StoredMessages {
  readonly #session: UserSession;
  readonly #stream: string;

  constructor(session: UserSession, stream: string) {
    this.#session = session;
    this.#stream = stream;
  }

  /** `query`: the body of the request. Undefined: there is no such message. */
  async get(query: object): Promise<ApiMessage | undefined> {
    try {
      return (await this.#session.ask<{ readonly message: ApiMessage }>(`STREAM.MSG.GET.${this.#stream}`, query))
        .message;
    } catch (error) {
      if (!(error instanceof ConsoleError)) throw error;
      if (error.apiCode === MESSAGE_NOT_FOUND.errCode) return undefined;
      if (error.apiCode !== JETSTREAM_UNAVAILABLE.errCode) throw error;
      throw new ConsoleError(503, `${this.#stream} has no leader. ${READ_NEEDS_MAJORITY}`, error.apiCode);
    }
  }

  /** Yields the messages that match `filter`, from sequence `from` on. */
  async *oldestFirst(filter: string, from: number): AsyncGenerator<ApiMessage> {
    let message = await this.#next(filter, Math.max(1, from));
    for (; message !== undefined; message = await this.#next(filter, message.seq + 1)) yield message;
  }

  /** Yields the messages that match `filter`, from sequence `upTo` downwards. */
  async *newestFirst(filter: string, upTo: number): AsyncGenerator<ApiMessage> {
    const last = await this.get({ last_by_subj: filter });
    if (last === undefined) return;
    if (last.seq <= upTo) yield last;
    const end = Math.min(last.seq, upTo + 1);
    const near = Math.max(1, end - NEAR_SEQUENCES);
    yield* this.#descending(filter, near, end);
    yield* this.#descending(filter, 1, near);
  }

  /**
   * Yields the matching messages in [start, end), newest first. The API only searches forwards, so this finds the first
   * one and halves the rest. Each request finds a new message or ends a branch, however wide the gaps are.
   */
  async *#descending(filter: string, start: number, end: number): AsyncGenerator<ApiMessage> {
    const first = start < end ? await this.#next(filter, start) : undefined;
    if (first === undefined || first.seq >= end) return;
    const middle = Math.floor((first.seq + 1 + end) / 2);
    yield* this.#descending(filter, middle, end);
    yield* this.#descending(filter, first.seq + 1, middle);
    yield first;
  }

  #next(filter: string, seq: number): Promise<ApiMessage | undefined> {
    return this.get({ seq, next_by_subj: filter });
  }
}

export interface PageSettings {
  readonly count: number;
  /** 1 if the messages come oldest first, -1 if newest first. */
  readonly step: 1 | -1;
  readonly show?: (message: ApiMessage) => ShownMessage;
  /** Shows only the messages that pass `test`. The page ends after `maxScanned` messages, even if it is not full. */
  readonly only?: { readonly test: (message: ApiMessage) => boolean | Promise<boolean>; readonly maxScanned: number };
}

export async function pageOf(
  source: AsyncIterable<ApiMessage>,
  { count, step, only, show = shown }: PageSettings,
): Promise<MessagePage> {
  const messages: ShownMessage[] = [];
  let scanned = 0;
  for await (const message of source) {
    if (only === undefined || (await only.test(message))) messages.push(show(message));
    if (messages.length < count && ++scanned !== only?.maxScanned) continue;
    const next = message.seq + step;
    return next > 0 ? { messages, next } : { messages };
  }
  return { messages };
}

export function shown({ seq, subject, time, hdrs = '', data = '' }: ApiMessage): ShownMessage {
  const length = (MAX_SHOWN_BYTES / 3) * 4;
  return {
    seq,
    subject,
    time,
    headers: hdrs.slice(0, length),
    data: data.slice(0, length),
    headerBytes: Buffer.byteLength(hdrs, 'base64'),
    bytes: Buffer.byteLength(data, 'base64'),
  };
}
