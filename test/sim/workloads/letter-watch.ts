/**
 * Checks that a failed job leaves its queue only after its dead letter is stored. It looks at the moment at which a
 * replica removes the job, because a client would only notice if the letter were then lost as well.
 */
import type { Seq } from '../../../src/base/brand.ts';
import type { Replica } from '../inspector.ts';
import type { Stage } from '../stage.ts';
import { markOf, type Published } from './publish-history.ts';

/** See `markOf`. */
const MARK = /<\w+-\d+>/g;

export class LetterWatch {
  readonly #stage: Stage;
  /** The marks in the committed entries of the target. It may still have refused their letters. */
  readonly #offered = new Set<string>();
  /** The jobs that no worker will ack, until they have left the queue. */
  readonly #failing = new Set<Published>();
  readonly #left = new Set<Published>();
  #storedLetters = 0;

  /** Call it before the streams are created. */
  constructor(stage: Stage, streams: { readonly queue: string; readonly target: string }) {
    this.#stage = stage;
    stage.inspector.watch(streams.queue, () => ({ applied: this.#queueChanged.bind(this) }));
    stage.inspector.watch(streams.target, () => ({
      committed: ({ record }) => {
        for (const [mark] of Buffer.from(record).toString('latin1').matchAll(MARK)) this.#offered.add(mark);
      },
      applied: ({ instance }) => {
        this.#storedLetters = Math.max(this.#storedLetters, instance.state().messages);
      },
    }));
  }

  /** A worker has got the job, and all its attempts will fail. */
  willFail(job: Published): void {
    if (!this.#left.has(job)) this.#failing.add(job);
  }

  #queueChanged({ instance }: Replica): void {
    for (const job of this.#failing) {
      const seq = job.seq as Seq;
      if (seq > instance.state().lastSeq || instance.isLive(seq)) continue;
      this.#failing.delete(job);
      this.#left.add(job);
      const isStored = this.#offered.has(markOf(job.id)) && this.#left.size <= this.#storedLetters;
      this.#stage.history.check(isStored, () => `${job.id} has left its queue before its dead letter was stored`);
      this.#stage.history.count('jobs that left after their letter');
    }
  }
}
