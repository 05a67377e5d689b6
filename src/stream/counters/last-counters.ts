/**
 * Looks up a counter's current value: the last message of its subject, as far as this replica has applied the log.
 * Recently used values are cached.
 */
import type { Seq } from '../../base/brand.ts';
import { Cache } from '../../base/collections/cache.ts';
import { emptyStoredMessage } from '../records/block-cursor.ts';
import { COUNTER_SOURCES_HEADER, NO_COUNTER, readCounter, type Counter } from './counter-value.ts';
import { MessageDraft } from '../messages/message-draft.ts';
import type { OpenPurges } from '../removal/open-purges.ts';
import type { MessageStore } from '../store/message-store.ts';
import type { StreamReader } from '../types.ts';

const MAX_REMEMBERED = 8192;
/** Values cached beyond the number of counters that exist. */
const EXTRA_VALUES = 64;

/** `wait`, `unavailable`: see `NoMessage`. `broken`: the last message is lost, or not a counter. */
export type LastCounter = Counter | 'wait' | 'unavailable' | 'broken';

export class LastCounters {
  readonly #read: StreamReader['read'];
  readonly #store: MessageStore;
  readonly #purges: OpenPurges;
  readonly #onReady: () => void;
  readonly #view = emptyStoredMessage();
  readonly #draft = new MessageDraft();
  /** By subject. */
  readonly #remembered = new Cache<string, { readonly seq: number; readonly counter: Counter }>(MAX_REMEMBERED);

  constructor(options: {
    readonly read: StreamReader['read'];
    readonly store: MessageStore;
    readonly purges: OpenPurges;
    /** Called when a lookup that returned `wait` can be repeated. */
    readonly onReady: () => void;
  }) {
    this.#read = options.read;
    this.#store = options.store;
    this.#purges = options.purges;
    this.#onReady = options.onReady;
  }

  /** `name`: the text of `subject`. */
  find(subject: Buffer, name: string): LastCounter {
    const store = this.#store;
    const seq = store.positions.lastOfSubject(subject, 0, subject.length);
    // A purge resets a counter with its first step, although only its last may reach the value.
    if (seq === 0 || this.#purges.willRemove(seq, subject)) return NO_COUNTER;
    const known = this.#remembered.get(name);
    if (known?.seq === seq) return known.counter;
    const step = this.#read(seq as Seq, this.#view, this.#onReady);
    if (step === 'wait' || step === 'unavailable') return step;
    if (step !== 'message') return 'broken';
    this.#draft.load(this.#view);
    const counter = readCounter(this.#draft.payload, this.#draft.header(COUNTER_SOURCES_HEADER));
    this.#draft.clear();
    if (counter !== undefined) this.remember(name, seq, counter);
    return counter ?? 'broken';
  }

  /** Caches the value of a counter that was stored at `seq`. */
  remember(name: string, seq: number, counter: Counter): void {
    this.#remembered.limit = Math.min(MAX_REMEMBERED, this.#store.subjects.size + EXTRA_VALUES);
    this.#remembered.set(name, { seq, counter });
  }
}
