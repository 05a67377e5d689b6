/** Waits in real time until workers have answered the deliveries that are out, before the launcher skips more time. */
import type { WorkerQuestion, WorkerReport } from '../../base/launch-protocol.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import type { OpenDelivery, Workload } from '../../consumer/index.ts';
import { DUE_WORK_POLL_MS } from '../time-limits.ts';

/** Each wait in vain shortens the next one to this share, so that all together take three times the first. */
const PATIENCE_LEFT = 2 / 3;
/** The share of the timeout for a pull after an ack that came before the wait. Tests often ack one job and leave the rest. */
const PATIENCE_AFTER_ACK = 1 / 4;

/** Remembers how the workers of one consumer behaved during earlier waits. */
class Workers {
  /** The last attempt that was waited for in vain, and the number of such waits, by the sequence of the message. */
  readonly ignored = new Map<number, { readonly attempt: number; readonly waits: number }>();
  /** Waits in vain for messages that had not been ignored before, since the last ack. */
  silences = 0;
  lastAckUs = 0;
  /** The last ack after which a pull was waited for. */
  followedAckUs = 0;
  /** The stream's last sequence when the present generation began, and the messages waited for since. */
  backlog = { generation: -1, throughSeq: 0, seen: new Set<number>() };

  update({ open, lastAckUs, lastSeq }: Workload, generation: number): void {
    if (lastAckUs !== this.lastAckUs) [this.lastAckUs, this.silences] = [lastAckUs, 0];
    if (generation !== this.backlog.generation) this.backlog = { generation, throughSeq: lastSeq, seen: new Set() };
    // An ignored message may be between two attempts, so only an ack or the end of all deliveries frees these.
    if (open.size === 0 && this.silences === 0) this.ignored.clear();
  }

  /** Returns true the first time that it is called for a message of the backlog. */
  noteBacklog(seq: number): boolean {
    const { throughSeq, seen } = this.backlog;
    return seq <= throughSeq && seen.size < seen.add(seq).size;
  }

  /** The share of the timeout for which the message is waited for. */
  patienceFor(seq: number): number {
    return PATIENCE_LEFT ** Math.max(this.silences, this.ignored.get(seq)?.waits ?? 0);
  }

  giveUp(deliveries: readonly Awaited[], open: Workload['open']): void {
    if (deliveries.some(({ seq }) => !this.ignored.has(seq))) this.silences++;
    for (const { seq, attempt } of deliveries) {
      this.ignored.set(seq, { attempt, waits: (this.ignored.get(seq)?.waits ?? 0) + 1 });
    }
    for (const seq of this.ignored.keys()) if (!open.has(seq)) this.ignored.delete(seq);
  }
}

interface Awaited extends OpenDelivery {
  readonly seq: number;
  readonly patienceMs: number;
}

/** One consumer during one wait. */
interface Watch {
  readonly workers: Workers;
  awaited: readonly Awaited[];
  /** How long the next pull is waited for. A worker that pulls one message at a time has none between two of them. */
  pullPatienceMs: number;
}

export class WorkerWait {
  readonly #runtime: Runtime;
  readonly #workloads: () => ReadonlyMap<object, Workload>;
  readonly #workers = new WeakMap<object, Workers>();

  /** `workloads`: those of all consumers that this node leads, by consumer. */
  constructor(runtime: Runtime, workloads: () => ReadonlyMap<object, Workload>) {
    this.#runtime = runtime;
    this.#workloads = workloads;
  }

  /** Reports the deliveries that are out, and waits for their answers if `isHeld`. Later ones are for the next call. */
  async run(question: WorkerQuestion, isHeld: boolean): Promise<WorkerReport> {
    const watches = this.#watch(question);
    if (watches.size === 0) return 'idle';
    if (!isHeld) return 'busy';
    let isBacklog = false;
    for (const { workers, awaited } of watches.values()) {
      for (const { seq } of awaited) isBacklog = workers.noteBacklog(seq) || isBacklog;
    }
    await this.#awaitAnswers(watches, question.timeoutMs);
    return isBacklog ? 'backlog' : 'busy';
  }

  #watch({ timeoutMs, isFixed, generation }: WorkerQuestion): Map<object, Watch> {
    const watches = new Map<object, Watch>();
    for (const [consumer, workload] of this.#workloads()) {
      const workers = this.#workers.getOrInsertComputed(consumer, () => new Workers());
      workers.update(workload, generation);
      const awaited = [...workload.open].flatMap(([seq, delivery]) => {
        const patienceMs = timeoutMs * (isFixed ? 1 : workers.patienceFor(seq));
        return workers.ignored.get(seq)?.attempt === delivery.attempt ? [] : { ...delivery, seq, patienceMs };
      });
      const { awaitsPull, lastAckUs } = workload;
      const afterAckMs = timeoutMs * (isFixed ? 1 : PATIENCE_AFTER_ACK) - (this.#runtime.wallUs() - lastAckUs) / 1000;
      const pullPatienceMs = awaitsPull && lastAckUs !== workers.followedAckUs ? Math.min(afterAckMs, timeoutMs) : 0;
      if (awaited.length > 0 || pullPatienceMs > 0) watches.set(consumer, { workers, awaited, pullPatienceMs });
    }
    return watches;
  }

  /** Each answer gives the other deliveries their time anew, and so does a worker's word that it is still at work. */
  async #awaitAnswers(watches: Map<object, Watch>, timeoutMs: number): Promise<void> {
    const beganMs = this.#runtime.monotonicMs();
    for (let heardMs = beganMs; watches.size > 0;) {
      await pause(this.#runtime, DUE_WORK_POLL_MS);
      const [nowMs, workloads] = [this.#runtime.monotonicMs(), this.#workloads()];
      for (const [consumer, watch] of watches) {
        if (takeAnswers(watch, workloads.get(consumer))) [heardMs, watch.pullPatienceMs] = [nowMs, timeoutMs];
      }
      // The launcher decides how long workers may keep the clock waiting, so it gets a report now and then.
      if (heardMs - beganMs > timeoutMs) return;
      for (const [consumer, watch] of watches) {
        const workload = workloads.get(consumer);
        const late = watch.awaited.filter(({ patienceMs }) => patienceMs <= nowMs - heardMs);
        if (late.length > 0 && workload !== undefined) watch.workers.giveUp(late, workload.open);
        if (late.length > 0) watch.awaited = watch.awaited.filter(({ patienceMs }) => patienceMs > nowMs - heardMs);
        const willPull = workload?.awaitsPull === true && nowMs - heardMs < watch.pullPatienceMs;
        if (watch.awaited.length > 0 || willPull) continue;
        watch.workers.followedAckUs = workload?.lastAckUs ?? 0;
        watches.delete(consumer);
      }
    }
  }
}

/** Removes the answered deliveries from `watch`. Returns true if a worker was heard from since the last call. */
function takeAnswers(watch: Watch, workload: Workload | undefined): boolean {
  const before = watch.awaited;
  if (before.every(({ seq, dueMs }) => workload?.open.get(seq)?.dueMs === dueMs)) return false;
  watch.awaited = before.flatMap((delivery) => {
    const now = workload?.open.get(delivery.seq);
    return now?.attempt === delivery.attempt ? { ...delivery, ...now } : [];
  });
  watch.workers.silences = 0;
  return true;
}
