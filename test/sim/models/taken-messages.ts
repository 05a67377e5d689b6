/**
 * Checks the messages that a mirror or source has copied against the committed logs of the origins: each message is
 * unchanged, in order and copied once, and no existing message is left out. An added source must leave out what removed
 * sources of its origin had copied, and nothing else, and a new `opt_start_seq` moves a source there.
 */
import { LEVEL_OF, type StreamConfig, type StreamSource } from '../../../src/stream/index.ts';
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

/** A present or former source. */
interface Taker {
  source: StreamSource;
  isPresent: boolean;
  /** True if it was removed by the rules of the previous release, which kept only its position. */
  isForgotten: boolean;
  /** A new `opt_start_seq` that it has yet to obey. */
  restartSeq: number | undefined;
  /** The last sequence that it has copied, or from which it was told to continue. */
  position: number | undefined;
  /** The lowest position that it had since its last message, if it was moved after that. */
  movedFrom?: number | undefined;
  /** The sequences that it has copied itself. */
  readonly copied: Set<number>;
  /** What its predecessors had copied, which it must not copy again. */
  readonly forbidden: Set<number>;
  /** Those, and what its predecessors may have left out in their turn. */
  readonly excused: Set<number>;
}

export class TakenMessages {
  readonly #config: () => StreamConfig;
  readonly #origin: (name: string) => Origin;
  readonly #complain: Complain;
  readonly #takers = new Map<string, Taker>();
  /** Entries with messages of removed sources, since the removal. */
  readonly #late = new Map<string, Set<number>>();
  #entry = 0;
  /** The sources of which the present entry had a message refused. */
  readonly #held = new Set<string>();
  /** The apply level of the present entry. */
  level = 0;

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
    const present = new Map(this.#config().sources.map((source) => [indexOf(source), source]));
    const removed = [...this.#takers].filter(([index]) => !present.has(index)).map(([, taker]) => taker);
    const hasHistories = this.level >= LEVEL_OF.sourceHistories;
    for (const taker of removed) {
      if (taker.isPresent) taker.isForgotten = !hasHistories;
      taker.isPresent = false;
    }
    for (const [index, source] of present) {
      const taker = this.#takers.get(index) ?? newTaker(source);
      this.#takers.set(index, taker);
      this.#late.delete(index);
      const { optStartSeq } = source;
      const isOtherStart = taker.isForgotten ? taker.position !== undefined : optStartSeq !== taker.source.optStartSeq;
      if (hasHistories && optStartSeq > 0 && isOtherStart) {
        taker.restartSeq = optStartSeq;
        taker.forbidden.clear();
      } else if (hasHistories && !taker.isPresent) {
        const isPredecessor = (each: Taker): boolean =>
          !each.isForgotten && each.source.name === source.name && [0, each.source.optStartSeq].includes(optStartSeq);
        for (const each of removed.filter(isPredecessor)) succeed(taker, each);
      }
      if (hasHistories && optStartSeq === 0 && taker.source.optStartSeq > 0) {
        const seq = Math.min((taker.movedFrom ?? Infinity) + 1, taker.restartSeq ?? Infinity);
        taker.restartSeq = seq <= (taker.position ?? 0) ? seq : undefined;
      }
      taker.source = source;
      taker.isPresent = true;
      taker.isForgotten = false;
    }
  }

  /** The leader says that it moves a source to this `opt_start_seq` now. */
  restarted(index: string, seq: number): void {
    const taker = this.#takers.get(index);
    if (taker?.restartSeq !== seq) return;
    taker.restartSeq = undefined;
    if (taker.position !== undefined) {
      taker.movedFrom = Math.min(taker.movedFrom ?? taker.position, seq - 1);
      taker.position = seq - 1;
    }
    for (const each of taker.copied) if (each >= seq) taker.copied.delete(each);
    for (const each of taker.excused) if (each >= seq) taker.excused.delete(each);
  }

  /** The leader says that a source has stored or left out each message up to `seq`. */
  marked(index: string, seq: number): void {
    const taker = this.#takers.get(index)!;
    if (seq <= (taker.position ?? 0)) return;
    this.#checkSkipped(taker, seq + 1);
    taker.position = seq;
    taker.movedFrom = undefined;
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
   * The log contains a message of a source. Returns false for a duplicate, for that of a removed source, and from a
   * message that `lacksCapacity` on.
   */
  sourced(shown: Shown, lacksCapacity: boolean): boolean {
    const value = shown.headers.split('\r\n').find((line) => line.startsWith(SOURCE_HEADER));
    const [origin, at, filters, destinations, subject, identity] = (value ?? '')
      .slice(SOURCE_HEADER.length)
      .split(' ') as [string, string, string, string, string, string];
    const index = `${origin} ${filters} ${destinations}`;
    const seq = Number(at);
    const taker = this.#takers.get(index);
    if (taker === undefined) {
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
    const mapped = mappedSubject(original.subject, taker.source.subjectTransforms);
    const expected = {
      timestampUs: shown.timestampUs,
      subject: own === undefined ? mapped : mappedSubject(mapped, [own]),
      headers: keptHeaders(original.headers, [...LEFT_OUT, SOURCE_HEADER], [value!]),
      payload: original.payload,
    };
    if (subject !== original.subject || !isSame(expected, shown)) {
      this.#complain(`it takes ${seq} of ${origin} otherwise: ${JSON.stringify(shown)}`);
    }
    if (seq <= (taker.position ?? 0) || (!taker.isPresent && this.level >= LEVEL_OF.sourceHistories)) return false;
    if (lacksCapacity) this.#held.add(index);
    if (this.#held.has(index)) return false;
    if (taker.forbidden.has(seq))
      this.#complain(`it takes ${seq} of ${index} again, which a removed source has copied`);
    this.#checkSkipped(taker, seq);
    taker.position = seq;
    taker.movedFrom = undefined;
    taker.copied.add(seq);
    return true;
  }

  /** Returns whether all messages of the origins are copied. `lastSeq`: that of the copying stream. */
  isCaughtUp(lastSeq: number): boolean {
    const { mirror } = this.#config();
    if (mirror !== undefined) return this.#wantedAfter(mirror, lastSeq).length === 0;
    const present = [...this.#takers.values()].filter(({ isPresent }) => isPresent);
    return present.every((taker) => taker.restartSeq === undefined && this.#owedBy(taker).length === 0);
  }

  #owedBy({ source, position, excused }: Taker): number[] {
    const start = position === undefined ? source : { ...source, optStartSeq: 0 };
    return this.#wantedAfter(start, position ?? 0).filter((seq) => !excused.has(seq));
  }

  #checkSkipped(taker: Taker, next: number): void {
    const { source, position = 0, restartSeq } = taker;
    // The batches of the former start may still arrive, and the source then moves.
    const missed = restartSeq === undefined ? this.#owedBy(taker).filter((seq) => seq < next) : [];
    if (missed.length > 0)
      this.#complain(`it took ${next} of ${source.name} after ${position}, and left out ${missed.join()}`);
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

function newTaker(source: StreamSource): Taker {
  const sets = { copied: new Set<number>(), forbidden: new Set<number>(), excused: new Set<number>() };
  return { source, isPresent: false, isForgotten: false, restartSeq: undefined, position: undefined, ...sets };
}

/** A predecessor that was told to go back counts only up to there. */
function succeed(taker: Taker, { copied, excused, restartSeq = Infinity }: Taker): void {
  for (const seq of copied) if (seq < restartSeq) taker.forbidden.add(seq);
  for (const seq of [...copied, ...excused]) if (seq < restartSeq) taker.excused.add(seq);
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
