/**
 * Has the stream keep its counts by filter ready at the position of each consumer. Every replica does that, so a new leader
 * need not count the pending messages again.
 */
import type { KeptCount, StreamReader, SubjectFilter } from '../stream/index.ts';
import type { Registration } from './registration.ts';

/** Most consumers without a durable name read a few messages and go, so theirs are kept only after this many. */
const LASTING_DELIVERIES = 1024;

export class PositionMarks {
  readonly #stream: Pick<StreamReader, 'keepCount'>;
  readonly #marks = new Map<Registration, { readonly filter: SubjectFilter; readonly count: KeptCount }>();

  constructor(stream: Pick<StreamReader, 'keepCount'>) {
    this.#stream = stream;
  }

  /** Call it after the consumer's position or filter may have changed. */
  follow(registration: Registration): void {
    const { filter, replicated } = registration;
    const { config, deliveredConsumerSeq, deliveredStreamSeq, initial } = replicated;
    let mark = this.#marks.get(registration);
    if (mark !== undefined && mark.filter !== filter) {
      this.forget(registration);
      mark = undefined;
    }
    if (filter === undefined || !initial.isReady) return;
    if (mark === undefined) {
      if (config.durableName === '' && deliveredConsumerSeq < LASTING_DELIVERIES) return;
      this.#marks.set(registration, (mark = { filter, count: this.#stream.keepCount(filter) }));
    }
    // The messages of an initial list are counted from that list.
    mark.count.follow(Math.max(deliveredStreamSeq, initial.seqs.at(-1) ?? 0) + 1);
  }

  forget(registration: Registration): void {
    this.#marks.get(registration)?.count.close();
    this.#marks.delete(registration);
  }

  clear(): void {
    for (const registration of this.#marks.keys()) this.forget(registration);
  }
}
