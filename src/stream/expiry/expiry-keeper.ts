/**
 * Expires messages on a timer of the stream's leader, by `max_age` or by their own time to live. The leader proposes
 * the removal, and replicas remove the messages when they apply it. If the stream uses delete markers, the last message
 * of a subject is replaced by one.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import { goDurationText } from '../../base/time/go-duration.ts';
import { US_PER_MS } from '../../base/time/units.ts';
import { encodeMessage, MessageHeaders } from '../messages/message-headers.ts';
import { MAX_EXPIRY_INTERVAL_MS, MIN_EXPIRY_INTERVAL_MS } from '../time-limits.ts';
import { ExpiredMessageFinder } from './expired-messages.ts';
import type { MessageCopy, MessageReader } from '../records/message-reader.ts';
import type { ProducedMessage } from '../entries/produced-batch.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import type { StreamClock } from '../stream-clock.ts';
import type { UpkeepContext } from '../leader/upkeep-context.ts';
import { WallTimer } from '../wall-timer.ts';

const NO_PAYLOAD = Buffer.alloc(0);

export class ExpiryKeeper {
  readonly #state: ReplicatedState;
  readonly #diskGate: UpkeepContext['diskGate'];
  readonly #gate: UpkeepContext['entryGate'];
  readonly #clock: StreamClock;
  readonly #reader: MessageReader;
  readonly #execute: UpkeepContext['execute'];
  readonly #produce: UpkeepContext['produce'];
  readonly #guard: UpkeepContext['expiryGuard'];
  readonly #finder: ExpiredMessageFinder;
  readonly #timer: WallTimer;
  #isBusy = false;
  #isOver = false;
  /** Settles when the messages are gone that had expired when `reschedule` was called. Undefined: there are none. */
  overdue: Promise<void> | undefined;
  #endOverdue: (() => void) | undefined;

  constructor(options: UpkeepContext) {
    this.#state = options.state;
    this.#diskGate = options.diskGate;
    this.#gate = options.entryGate;
    this.#clock = options.clock;
    this.#reader = options.reader;
    this.#execute = options.execute;
    this.#produce = options.produce;
    this.#guard = options.expiryGuard;
    this.#finder = new ExpiredMessageFinder(options.state, options.clock);
    this.#timer = new WallTimer(
      options.runtime,
      { minMs: MIN_EXPIRY_INTERVAL_MS, maxMs: MAX_EXPIRY_INTERVAL_MS },
      this.#due,
    );
  }

  readonly #due = (): void => {
    if (this.#isBusy || this.#isOver) return;
    if (!this.#gate.turnsAway(this.#due) && !this.#diskGate.turnsAway(this.#due)) void this.#expire();
  };

  /** Sets the timer. Call it when entries were applied. */
  schedule(): void {
    if (this.#isBusy || this.#isOver || this.#gate.isClosed) return;
    const { nextUs } = this.#finder;
    if (nextUs !== Infinity) this.#timer.set(nextUs, this.#clock.nowUs());
  }

  /**
   * Call it when the leader is ready, and when the limits changed. Messages may have expired long ago, while the server
   * was down or the stream was a backup, and those go at once.
   */
  readonly reschedule = (): void => {
    if (this.#gate.turnsAway(this.reschedule)) return;
    this.#timer.cancel();
    if (this.#isOver || this.#finder.nextUs > this.#clock.nowUs()) {
      this.#caughtUp();
      this.schedule();
      return;
    }
    this.overdue ??= new Promise((resolve) => (this.#endOverdue = resolve));
    if (!this.#isBusy) this.#timer.setAtOnce();
  };

  /** Time until the next message expires. 0 while expired ones are being removed. */
  get dueInMs(): number {
    if (this.#isBusy || this.overdue !== undefined || this.#gate.isClosed) return 0;
    return Math.max(1, (this.#finder.nextUs - this.#clock.nowUs()) / US_PER_MS);
  }

  #caughtUp(): void {
    this.#endOverdue?.();
    this.overdue = this.#endOverdue = undefined;
  }

  /** The term is over. The next leader must find the messages whose removal is not committed. */
  end(): void {
    this.#isOver = true;
    this.#caughtUp();
    this.#timer.cancel();
    this.#state.expiries.putBack();
  }

  async #expire(): Promise<void> {
    this.#isBusy = true;
    const { below, seqs, isPartial } = this.#finder.find(this.#guard());
    let isDone = false;
    try {
      // Any entry brings the time and its steps into the log, where other replicas and later processes find them.
      if (below > 0 || this.#clock.needsEntry) await this.#execute({ op: 'expire', below });
      if (seqs.length > 0) await this.#gate.pass(() => this.#remove(seqs));
      isDone = true;
    } catch (error) {
      // The term is over, or too many operations wait. The next leader, or the next check, expires the messages.
      reportIfBug(error);
    }
    if (this.#isOver) return;
    this.#isBusy = false;
    this.#state.expiries.putBack();
    if (isDone && isPartial) {
      this.#timer.setAtOnce();
      return;
    }
    this.#caughtUp();
    this.schedule();
  }

  async #remove(seqs: readonly number[]): Promise<void> {
    const markerTtlMs = this.#state.config.subjectDeleteMarkerTtlMs;
    const lasts = markerTtlMs > 0 ? this.#lastOfSubjects(seqs) : new Set<number>();
    const plain: number[] = [];
    const markers: ProducedMessage[] = [];
    for (const seq of seqs) {
      const subject = lasts.has(seq) ? await this.#subjectToMark(seq) : undefined;
      if (subject === undefined) plain.push(seq);
      else markers.push({ message: deleteMarker(subject, markerTtlMs), basis: seq, dueUs: 0 });
    }
    // The other messages go first: a marker may only replace the last message of its subject.
    const removed = plain.length > 0 ? this.#execute({ op: 'expireMessages', runs: runsOf(plain) }) : undefined;
    const produced = markers.length > 0 ? this.#produce(markers) : undefined;
    await Promise.all([removed, produced]);
  }

  /**
   * Undefined if the message is gone, or is a marker itself. One that can't be read gets a marker: a second one does no
   * harm, but a watcher that gets none keeps the value.
   */
  async #subjectToMark(seq: number): Promise<Buffer | undefined> {
    const message = await this.#reader.read(seq);
    if (typeof message === 'object') return isDeleteMarker(message) ? undefined : message.subject;
    const { store } = this.#state;
    const id = store.subjectOf(seq);
    return id < 0 ? undefined : Buffer.from(store.subjects.bytesOf(id));
  }

  /** Returns those messages whose removal would leave their subject empty. */
  #lastOfSubjects(seqs: readonly number[]): Set<number> {
    const { store } = this.#state;
    const expiring = new Map<number, number>();
    const lasts = new Set<number>();
    for (const seq of seqs) {
      const id = store.subjectOf(seq);
      if (id < 0) continue;
      const count = (expiring.get(id) ?? 0) + 1;
      expiring.set(id, count);
      if (count === store.subjects.countOf(id)) lasts.add(seq);
    }
    return lasts;
  }
}

/** Converts ascending sequences to `first, last` of each run without gaps. */
function runsOf(seqs: readonly number[]): number[] {
  const runs: number[] = [];
  for (const seq of seqs) {
    if (runs.at(-1) === seq - 1) runs[runs.length - 1] = seq;
    else runs.push(seq, seq);
  }
  return runs;
}

/** Creates the marker that tells readers that the last message of a subject has expired, in stored form. */
function deleteMarker(subject: Buffer, ttlMs: number): Buffer {
  const headers = new MessageHeaders();
  headers.add('Nats-Marker-Reason', 'MaxAge');
  headers.add('Nats-TTL', goDurationText(Math.floor(ttlMs / 1000) * 1000));
  headers.add('Nats-Rollup', 'sub');
  return encodeMessage({ subject, headers: headers.encode(), payload: NO_PAYLOAD });
}

/** True for a delete marker or the purge marker of a key-value key: their subject already counts as deleted. */
function isDeleteMarker({ headers }: MessageCopy): boolean {
  const parsed = MessageHeaders.parse(headers);
  return (parsed.get('Nats-Marker-Reason') ?? '') !== '' || parsed.get('KV-Operation') === 'PURGE';
}
