/**
 * An entry may take several turns. Between them, a stream must show its figures from before the entry,
 * and no part of the server may search the half-changed index.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Sliced } from '../../../src/base/concurrency/slices.ts';
import type { StreamReplica } from '../../../src/stream/stream-replica.ts';
import type { Stream } from '../../../src/stream/stream.ts';
import type { History } from '../history.ts';

const SEARCHES = {
  stream: ['lastSeqOf', 'lastSeqPerSubject', 'allLastSeqs', 'subjectIdOf', 'lineage', 'freeCapacity'],
  store: ['nextLive', 'liveAt', 'lastLive', 'seqAtTime'],
  positions: ['lastOfSubject'],
  counts: ['atOnce'],
};

export class WholeEntries {
  readonly #stream: Stream;
  readonly #history: History;
  #replica: StreamReplica | undefined;
  /** The stream showed this state before the replica began the unfinished entry. */
  #before: object | undefined;
  #isInSlice = false;

  constructor(stream: Stream, history: History) {
    this.#stream = stream;
    this.#history = history;
  }

  watch(): void {
    const stream = this.#stream;
    const apply = stream.apply.bind(stream);
    this.#forbid(stream, SEARCHES.stream);
    stream.apply = (entries) => {
      const { replica } = stream as unknown as { replica: StreamReplica };
      if (replica !== this.#replica) this.#watchReplica(replica);
      const work = this.#slice(() => apply(entries));
      return work && this.#laterSlices(work);
    };
  }

  #watchReplica(replica: StreamReplica): void {
    const [apply, close, { store }] = [replica.apply.bind(replica), replica.close.bind(replica), replica.state];
    this.#replica = replica;
    this.#forbid(store, SEARCHES.store);
    this.#forbid(store.positions, SEARCHES.positions);
    this.#forbid(store.counts, SEARCHES.counts);
    replica.apply = (entry, isOwn) => {
      const before = this.#shown();
      const applied = apply(entry, isOwn);
      if (applied.done) return applied;
      this.#before = before;
      return { done: false, rest: this.#untilFinished(applied.rest) };
    };
    replica.close = () => {
      this.#before = undefined;
      close();
    };
  }

  *#untilFinished(rest: Sliced<unknown>): Sliced<unknown> {
    const result = yield* rest;
    this.#before = undefined;
    return result;
  }

  *#laterSlices(work: Sliced<void>): Sliced<void> {
    while (this.#slice(() => work.next()).done !== true) yield;
  }

  #slice<T>(run: () => T): T {
    this.#isInSlice = true;
    const result = run();
    this.#isInSlice = false;
    if (this.#before !== undefined) this.#look();
    return result;
  }

  #shown(): object {
    const stream = this.#stream;
    return { ...stream.state(), revision: stream.configRevision, index: stream.appliedIndex };
  }

  #look(): void {
    const [stream, shown] = [this.#stream, this.#shown()];
    const { firstSeq } = stream.state();
    this.#history.check(
      isDeepStrictEqual(shown, this.#before),
      () => `${stream.config.name} shows part of an entry: ${JSON.stringify([this.#before, shown])}`,
    );
    this.#history.check(
      stream.index === undefined && stream.countFrom(undefined, firstSeq) === undefined,
      () => `${stream.config.name} can be read in the middle of an entry`,
    );
    this.#history.count('unfinished entries looked at');
  }

  #forbid(target: object, names: readonly string[]): void {
    const methods = target as Record<string, (...values: unknown[]) => unknown>;
    for (const name of names) {
      const method = methods[name]!.bind(target);
      const problem = (): string => new Error(`${name} was called in the middle of an entry`).stack!;
      methods[name] = (...values) => {
        this.#history.check(this.#before === undefined || this.#isInSlice, problem);
        return method(...values);
      };
    }
  }
}
