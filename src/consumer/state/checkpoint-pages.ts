/**
 * Supplies the consumers' part of a checkpoint: it tracks which pages changed, and freezes the state that the
 * checkpoint writes. A page is encoded when it is written, or just before its consumer changes while the checkpoint is
 * still being written. Consumers that track very many messages are encoded first and in slices, while the stream applies
 * no entry.
 */
import type { Sliced } from '../../base/concurrency/slices.ts';
import type { PageSink } from '../../raft/index.ts';
import type { SeqList } from '../../stream/index.ts';
import { NO_LIST } from '../delivery/start-position.ts';
import { LIST_PAGE_SEQS, encodeConsumer, encodeInSlices, encodeList } from './consumer-page.ts';
import type { RedriveRecord } from './redrive-record.ts';
import type { ReplicatedConsumer } from './replicated-state.ts';

const PAGE = { globals: 0, consumer: 1, list: 2, redrives: 3 } as const;
const ID_BYTES = 4;
/** Encoding a consumer with more tracked messages takes over a millisecond. */
const MANY_TRACKED = 8192;

export const GLOBALS_KEY = Buffer.from([PAGE.globals]);
/** This page exists only after a redrive. */
const REDRIVES_KEY = Buffer.from([PAGE.redrives]);

export function consumerKey(id: number): Buffer {
  const key = Buffer.alloc(1 + ID_BYTES);
  key[0] = PAGE.consumer;
  key.writeUInt32BE(id, 1);
  return key;
}

function listKey(id: number, chunk: number): Buffer {
  const key = Buffer.alloc(1 + 2 * ID_BYTES);
  key[0] = PAGE.list;
  key.writeUInt32BE(id, 1);
  key.writeUInt32BE(chunk, 1 + ID_BYTES);
  return key;
}

/** The content of a page, which its key names. */
export type PageKey =
  | { readonly kind: 'globals' | 'redrives' }
  | { readonly kind: 'consumer'; readonly id: number }
  | { readonly kind: 'list'; readonly id: number; readonly chunk: number };

export function parsePageKey(key: Buffer): PageKey {
  if (key[0] === PAGE.globals) return { kind: 'globals' };
  if (key[0] === PAGE.redrives) return { kind: 'redrives' };
  const id = key.readUInt32BE(1);
  if (key[0] === PAGE.consumer) return { kind: 'consumer', id };
  return { kind: 'list', id, chunk: key.readUInt32BE(1 + ID_BYTES) };
}

/** One page to write; `value` undefined deletes it. */
type PendingPage = { readonly key: Buffer; readonly value: Buffer | undefined };

export class CheckpointPages {
  readonly #encodeGlobals: () => Buffer;
  /** The record of redrives, if it has changed since the last checkpoint began, and if that one has it. */
  #redrives: RedriveRecord | undefined;
  #frozenRedrives: RedriveRecord | undefined;
  #changed = new Set<ReplicatedConsumer>();
  /** Consumers whose initial list was never part of a checkpoint. */
  #newLists = new Set<ReplicatedConsumer>();
  #deleted: Buffer[] = [];
  #frozen: { changed: Set<ReplicatedConsumer>; newLists: Set<ReplicatedConsumer>; deleted: Buffer[] } | undefined;
  /** Consumers of the frozen state whose pages are not encoded yet. */
  readonly #toEncode = new Set<ReplicatedConsumer>();
  #encoded: PendingPage[] = [];
  /** Encodes the large consumers of the frozen state. */
  #encodingLarge: Sliced<void> | undefined;
  /** New lists of the frozen state, each with the number of its next page. A list never changes. */
  #lists: { readonly id: number; readonly list: SeqList; chunk: number }[] = [];

  constructor(encodeGlobals: () => Buffer) {
    this.#encodeGlobals = encodeGlobals;
  }

  /** Call before `consumer` changes. */
  willChange(consumer: ReplicatedConsumer): void {
    if (this.#toEncode.delete(consumer)) this.#encoded.push(pageOf(consumer));
    this.#changed.add(consumer);
  }

  created(consumer: ReplicatedConsumer): void {
    this.#changed.add(consumer);
    if (consumer.initial.first !== 0) this.#newLists.add(consumer);
  }

  deleted(consumer: ReplicatedConsumer): void {
    this.willChange(consumer);
    this.#changed.delete(consumer);
    this.#deleted.push(consumerKey(consumer.id));
    this.#deleteList(consumer);
  }

  redrivesChanged(record: RedriveRecord): void {
    this.#redrives = record;
  }

  /** Frees the initial list of a consumer that has no more use for it. */
  dropList(consumer: ReplicatedConsumer): void {
    this.willChange(consumer);
    this.#deleteList(consumer);
    consumer.initial = NO_LIST;
  }

  begin(): void {
    this.#frozen = { changed: this.#changed, newLists: this.#newLists, deleted: this.#deleted };
    this.#changed = new Set();
    this.#newLists = new Set();
    this.#deleted = [];
    this.#toEncode.clear();
    const large: ReplicatedConsumer[] = [];
    for (const consumer of this.#frozen.changed) {
      // Only a changed consumer has an open count. Its next drop opens another, and marks it as changed again.
      consumer.openCount?.close();
      if (consumer.pending.size + consumer.exhausted.size > MANY_TRACKED) large.push(consumer);
      else this.#toEncode.add(consumer);
    }
    this.#encodingLarge = large.length > 0 ? this.#encodeLarge(large) : undefined;
    this.#encoded = [{ key: GLOBALS_KEY, value: this.#encodeGlobals() }];
    if (this.#redrives !== undefined) this.#encoded.push({ key: REDRIVES_KEY, value: this.#redrives.encode() });
    this.#frozenRedrives = this.#redrives;
    this.#redrives = undefined;
    for (const key of this.#frozen.deleted) this.#encoded.push({ key, value: undefined });
    this.#lists = Array.from(this.#frozen.newLists, ({ id, initial }) => ({ id, list: initial, chunk: 0 }));
  }

  /** See `ReplicatedConsumers.pages`. */
  preserveSome(): boolean {
    if (this.#encodingLarge?.next().done === true) this.#encodingLarge = undefined;
    return this.#encodingLarge === undefined;
  }

  /** Writes up to about `maxBytes`. Returns true when all pages are written. */
  write(sink: PageSink, maxBytes: number): boolean {
    if (!this.preserveSome()) return false;
    let bytes = 0;
    while (bytes < maxBytes) {
      const list = this.#lists.at(-1)?.list;
      if (list?.isReady === false) {
        list.advance();
        return false;
      }
      // A sequence of a list is often one byte, but takes as long to encode as many.
      if (list !== undefined) bytes += LIST_PAGE_SEQS * Float64Array.BYTES_PER_ELEMENT;
      const page = this.#nextPage();
      if (page === undefined) return true;
      if (page.value === undefined) sink.delete(page.key);
      else sink.put(page.key, page.value);
      bytes += page.key.length + (page.value?.length ?? 0);
    }
    return false;
  }

  end(durable: boolean): void {
    const frozen = this.#frozen;
    this.#frozen = undefined;
    this.#encodingLarge = undefined;
    this.#toEncode.clear();
    this.#encoded = [];
    this.#lists = [];
    if (durable || frozen === undefined) return;
    this.#redrives ??= this.#frozenRedrives;
    const gone = new Set(this.#deleted.map((key) => key.toString('hex')));
    for (const consumer of frozen.changed) {
      if (!gone.has(consumerKey(consumer.id).toString('hex'))) this.#changed.add(consumer);
    }
    for (const consumer of frozen.newLists) {
      if (this.#changed.has(consumer) && consumer.initial !== NO_LIST) this.#newLists.add(consumer);
    }
    this.#deleted = [...frozen.deleted, ...this.#deleted];
  }

  /** All consumers were replaced by those of a checkpoint, so earlier changes no longer matter. */
  restored(): void {
    this.#redrives = undefined;
    this.#frozen = undefined;
    this.#encodingLarge = undefined;
    this.#changed = new Set();
    this.#newLists = new Set();
    this.#deleted = [];
    this.#toEncode.clear();
    this.#encoded = [];
    this.#lists = [];
  }

  *#encodeLarge(consumers: readonly ReplicatedConsumer[]): Sliced<void> {
    for (const consumer of consumers) {
      while (!consumer.initial.isReady) {
        consumer.initial.advance();
        yield;
      }
      const value = yield* encodeInSlices(consumer);
      this.#encoded.push({ key: consumerKey(consumer.id), value });
      yield;
    }
  }

  /** Lists come first, because the page of a consumer needs the length of its list. */
  #nextPage(): PendingPage | undefined {
    const page = this.#nextListPage() ?? this.#encoded.pop();
    if (page !== undefined) return page;
    for (const consumer of this.#toEncode) {
      this.#toEncode.delete(consumer);
      return pageOf(consumer);
    }
    return undefined;
  }

  #nextListPage(): PendingPage | undefined {
    const writing = this.#lists.at(-1);
    if (writing === undefined) return undefined;
    const { seqs } = writing.list;
    const chunk = writing.chunk++;
    if (writing.chunk * LIST_PAGE_SEQS >= seqs.length) this.#lists.pop();
    return { key: listKey(writing.id, chunk), value: encodeList(seqs, chunk * LIST_PAGE_SEQS) };
  }

  #deleteList(consumer: ReplicatedConsumer): void {
    this.#newLists.delete(consumer);
    // No page of a list is written before it is ready.
    const length = consumer.initial.isReady ? consumer.initial.seqs.length : 0;
    for (let chunk = 0; chunk * LIST_PAGE_SEQS < length; chunk++) this.#deleted.push(listKey(consumer.id, chunk));
  }
}

function pageOf(consumer: ReplicatedConsumer): PendingPage {
  return { key: consumerKey(consumer.id), value: encodeConsumer(consumer) };
}
