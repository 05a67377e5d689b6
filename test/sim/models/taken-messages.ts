/**
 * Checks the messages that a mirror or source has copied against the committed logs of the origins: each message is
 * unchanged, in order and copied once, and no existing message is left out.
 */
import type { StreamConfig, StreamSource } from '../../../src/stream/index.ts';
import type { Complain, ShownMessage } from './checkers.ts';
import { mappedSubject, matchesPattern } from './subject-patterns.ts';

type Shown = Omit<ShownMessage, 'seq'>;

/** An origin, according to its log. */
export interface Origin {
  /** All messages that were ever stored, by sequence. */
  readonly stored: ReadonlyMap<number, Shown>;
  /** Returns whether the message still exists. */
  isLive(seq: number): boolean;
  liveAfter(seq: number): readonly number[];
}

const SOURCE_HEADER = 'Nats-Stream-Source: ';
const LEFT_OUT = ['Nats-Expected-', 'Nats-Batch-'];
/**
 * Most log entries with messages of a source after its removal: the batch that is being stored when the leader applies
 * the removal, and the next one.
 */
const MAX_LATE_ENTRIES = 2;

export class TakenMessages {
  readonly #config: () => StreamConfig;
  readonly #origin: (name: string) => Origin;
  readonly #complain: Complain;
  /** Last copied sequence of each source. */
  readonly #positions = new Map<string, number>();
  /** Current and former sources. */
  readonly #known = new Map<string, StreamSource>();
  /** Entries with messages of removed sources, since the removal. */
  readonly #late = new Map<string, Set<number>>();
  #entry = 0;
  /** The sources of which the present entry had a message refused. */
  readonly #held = new Set<string>();
  /** True if the log has entries from before starts were decided. Only then may a source pass over older messages. */
  startsHaveMoved = false;

  constructor(options: {
    readonly config: () => StreamConfig;
    readonly origin: (name: string) => Origin;
    readonly complain: Complain;
  }) {
    this.#config = options.config;
    this.#origin = options.origin;
    this.#complain = options.complain;
    this.configured();
  }

  /** The stream has a new configuration. */
  configured(): void {
    for (const source of this.#config().sources) {
      const index = indexOf(source);
      this.#known.set(index, source);
      this.#late.delete(index);
    }
  }

  /** The messages that follow are in the next entry of the log. */
  beginEntry(): void {
    this.#entry++;
    this.#held.clear();
  }

  /** A mirror with the last sequence `last` has stored this message at `seq`. */
  mirrored(seq: number, last: number, shown: Shown): void {
    const { mirror, subjectTransform } = this.#config();
    const original = this.#origin(mirror!.name).stored.get(seq);
    if (original === undefined) {
      this.#complain(`it mirrors ${seq}, which ${mirror!.name} never had`);
      return;
    }
    const subject = mappedSubject(original.subject, mirror!.subjectTransforms);
    const expected = {
      timestampUs: original.timestampUs,
      subject: subjectTransform === undefined ? subject : mappedSubject(subject, [subjectTransform]),
      headers: keptHeaders(original.headers, LEFT_OUT, []),
      payload: original.payload,
    };
    if (!isSame(expected, shown)) this.#complain(`it mirrors ${seq} otherwise: ${JSON.stringify(shown)}`);
    this.#checkPassedOver(mirror!, last, seq);
  }

  /** A mirror with the last sequence `last` has skipped the messages up to `seq`. */
  passedOver(last: number, seq: number): void {
    this.#checkPassedOver(this.#config().mirror!, last, seq + 1);
  }

  /**
   * The log contains a message of a source. Returns false for a duplicate, and from a message that `lacksRoom` on.
   * `firstSeq`: first sequence of the copying stream.
   */
  sourced(shown: Shown, firstSeq: number, lacksRoom: boolean): boolean {
    const value = shown.headers.split('\r\n').find((line) => line.startsWith(SOURCE_HEADER));
    const [origin, at, filters, destinations, subject, identity] = (value ?? '')
      .slice(SOURCE_HEADER.length)
      .split(' ') as [string, string, string, string, string, string];
    const index = `${origin} ${filters} ${destinations}`;
    const seq = Number(at);
    const source = this.#known.get(index);
    if (source === undefined) {
      this.#complain(`it takes ${seq} of ${origin}, which was never its source`);
      return false;
    }
    const original = this.#origin(origin).stored.get(seq);
    if (original === undefined || identity === '') {
      this.#complain(`it takes ${seq} of ${origin}, which never had that`);
      return false;
    }
    this.#checkRemoved(index, seq);
    const own = this.#config().subjectTransform;
    const mapped = mappedSubject(original.subject, source.subjectTransforms);
    const expected = {
      timestampUs: shown.timestampUs,
      subject: own === undefined ? mapped : mappedSubject(mapped, [own]),
      headers: keptHeaders(original.headers, [...LEFT_OUT, SOURCE_HEADER], [value!]),
      payload: original.payload,
    };
    if (subject !== original.subject || !isSame(expected, shown)) {
      this.#complain(`it takes ${seq} of ${origin} otherwise: ${JSON.stringify(shown)}`);
    }
    const position = this.#positions.get(index);
    if (position !== undefined && seq <= position) return false;
    if (lacksRoom) this.#held.add(index);
    if (this.#held.has(index)) return false;
    if (position !== undefined || this.#startsAsConfigured(firstSeq)) this.#checkPassedOver(source, position ?? 0, seq);
    this.#positions.set(index, seq);
    return true;
  }

  /** Returns whether all messages of the origins are copied. `last`: last message of the copying stream. */
  isCaughtUp(last: { readonly seq: number; readonly timestampUs: number; readonly firstSeq: number }): boolean {
    const { mirror, sources } = this.#config();
    if (mirror !== undefined) return this.#wantedAfter(mirror, last.seq).length === 0;
    return sources.every((source) => {
      const position = this.#positions.get(indexOf(source));
      const left = this.#wantedAfter(source, position ?? 0);
      if (position !== undefined || this.#startsAsConfigured(last.firstSeq)) return left.length === 0;
      const { stored } = this.#origin(source.name);
      return left.every((seq) => stored.get(seq)!.timestampUs <= last.timestampUs);
    });
  }

  /** Otherwise a source without a position continues with the messages that are newer than the stream's last one. */
  #startsAsConfigured(firstSeq: number): boolean {
    return firstSeq <= 1 || !this.startsHaveMoved;
  }

  /** Checks that a removed source adds only the messages that were on their way to the log. */
  #checkRemoved(index: string, seq: number): void {
    if (this.#config().sources.some((source) => indexOf(source) === index)) return;
    const entries = this.#late.get(index) ?? new Set();
    this.#late.set(index, entries.add(this.#entry));
    if (entries.size > MAX_LATE_ENTRIES) this.#complain(`it still takes ${seq} of ${index}, a source that was removed`);
  }

  #checkPassedOver(source: StreamSource, last: number, next: number): void {
    const missed = this.#wantedAfter(source, last).filter((seq) => seq < next);
    if (missed.length > 0)
      this.#complain(`it took ${next} of ${source.name} after ${last}, and left out ${missed.join()}`);
  }

  /** Returns the sequences of existing messages after `last` that the source must copy. */
  #wantedAfter(source: StreamSource, last: number): number[] {
    const origin = this.#origin(source.name);
    const filters =
      source.filterSubject === '' ? source.subjectTransforms.map(({ src }) => src) : [source.filterSubject];
    return origin
      .liveAfter(Math.max(last, source.optStartSeq - 1))
      .filter(
        (seq) => filters.length === 0 || filters.some((each) => matchesPattern(each, origin.stored.get(seq)!.subject)),
      );
  }
}

/** Returns the name of the source in the headers of its messages. */
function indexOf({ name, filterSubject, subjectTransforms }: StreamSource): string {
  const filters = subjectTransforms.map(({ src }) => src).join('\f') || filterSubject || '>';
  return `${name} ${filters} ${subjectTransforms.map(({ dest }) => dest || '>').join('\f') || '>'}`;
}

function isSame(a: Shown, b: Shown): boolean {
  return (
    a.timestampUs === b.timestampUs && a.subject === b.subject && a.headers === b.headers && a.payload === b.payload
  );
}

/** Removes header lines that start with one of `prefixes`, and appends `more`. */
function keptHeaders(block: string, prefixes: readonly string[], more: readonly string[]): string {
  const lines = block.split('\r\n').filter((line) => line !== '' && line !== 'NATS/1.0');
  const kept = [...lines.filter((line) => !prefixes.some((prefix) => line.startsWith(prefix))), ...more];
  return kept.length === 0 ? '' : `NATS/1.0\r\n${kept.join('\r\n')}\r\n\r\n`;
}
