/**
 * Takes one step of the launcher's `advanceTime` on this node: moves the time of day, waits for the work that has become
 * due, and reports when the next is. The launcher (launcher/clock.ts) leads all nodes from deadline to deadline.
 */
import type { NodeId } from '../../base/brand.ts';
import { settleAll } from '../../base/caught-bugs.ts';
import type { TimeQuestion, TimeReport } from '../../base/launch-protocol.ts';
import { majorityOf } from '../../base/majority.ts';
import { elapsedMs, pause, type SkippingRuntime, type Timer } from '../../base/runtime.ts';
import { nextSlice } from '../../base/concurrency/slices.ts';
import { NODE_ANSWER_MS } from '../../base/time-limits.ts';
import type { StreamAssignment } from '../../cluster/index.ts';
import type { ConsumerTerm } from '../../consumer/index.ts';
import type { Broker } from '../../mqtt/index.ts';
import type { RunningNode } from '../assembly/planned-stop.ts';
import { DUE_WORK_POLL_MS, EXPIRY_LEAD_MS, HELD_CORRECTION_MS } from '../time-limits.ts';
import { WorkerWait } from './worker-wait.ts';

export class TimeSkipper {
  readonly #runtime: SkippingRuntime;
  readonly #node: RunningNode | undefined;
  readonly #broker: Broker | undefined;
  readonly #workers: WorkerWait;
  /** Deliveries until the last report. */
  #deliveries = 0;
  /** When the first report for the present time was made. See `elapsedMs`. */
  #firstReportMs = 0;
  /** How much of the held time the clients were given back. */
  #correctedMs = 0;
  #nextCorrection: Timer | undefined;

  constructor(runtime: SkippingRuntime, node: RunningNode | undefined, broker: Broker | undefined) {
    this.#runtime = runtime;
    this.#node = node;
    this.#broker = broker;
    const terms = (): ConsumerTerm[] => (node === undefined ? [] : termsOf(node));
    this.#workers = new WorkerWait(runtime, () => new Map(terms().flatMap((term) => term.workloads())));
  }

  async setTime({ skippedMs, peers, isFirst, isHeld, workers: question }: TimeQuestion): Promise<TimeReport> {
    const [runtime, node] = [this.#runtime, this.#node];
    const isAhead = skippedMs > runtime.skippedMs || (runtime.isHeld && !isHeld);
    runtime.isHeld = isHeld;
    runtime.skippedMs = skippedMs;
    if (node === undefined)
      return { dueInMs: undefined, awaited: undefined, isQuiet: true, workers: 'idle', heldMs: 0 };
    this.#keepClientsTime(node);
    for (const { instance, consumers } of isAhead ? [...node.service.streams.all()] : []) {
      instance.timeSkipped();
      consumers.timeSkipped();
    }
    if (!node.cluster.clustered) await node.cluster.catalogueIsCurrent();
    const willInMs = (await this.#broker?.catchUp()) ?? Infinity;
    const report = await this.#finishDueWork(node, { peers: peers as readonly NodeId[], isFirst });
    const workers = question === undefined ? 'idle' : await this.#workers.run(question, isHeld);
    // An echo follows this node's deliveries and forwarded acks on their link, so they have arrived when it returns.
    const echoes = peers.map((peer) => node.cluster.calls.call(peer as NodeId, 'echo', {}, NODE_ANSWER_MS));
    await settleAll(echoes);
    const dueInMs = Math.min(report.dueInMs ?? Infinity, willInMs);
    return {
      awaited: report.awaited,
      dueInMs: dueInMs === Infinity ? undefined : dueInMs,
      isQuiet: report.isQuiet && workers === 'idle',
      workers,
      heldMs: runtime.presentHoldMs,
    };
  }

  /** Pull requests and heartbeats follow the consumers' clock, so they must be brought forward while that is held. */
  #keepClientsTime(node: RunningNode): void {
    this.#nextCorrection?.cancel();
    const ms = Math.floor(this.#runtime.heldMs()) - this.#correctedMs;
    this.#correctedMs += ms;
    for (const { consumers } of ms > 0 ? node.service.streams.all() : []) consumers.timeHeld(ms);
    if (!this.#runtime.isHeld) return;
    this.#nextCorrection = this.#runtime.after(HELD_CORRECTION_MS, () => {
      this.#keepClientsTime(node);
    });
  }

  async #finishDueWork(
    node: RunningNode,
    step: { peers: readonly NodeId[]; isFirst: boolean },
  ): Promise<Omit<TimeReport, 'workers' | 'heldMs'>> {
    const runtime = this.#runtime;
    const untilMs = runtime.monotonicMs() + NODE_ANSWER_MS;
    // Lets the node read what its clients sent before the launcher asked.
    await nextSlice(runtime);
    for (;;) {
      const terms = termsOf(node);
      await Promise.all(terms.flatMap((term) => term.settled('deliveries') ?? []));
      await Promise.all(terms.flatMap((term) => term.settled('removals') ?? []));
      const nowMs = elapsedMs(runtime);
      if (step.isFirst) this.#firstReportMs = nowMs;
      const deliveries = terms.reduce((sum, term) => sum + term.deliveries, 0);
      const isQuiet = deliveries === this.#deliveries;
      // Under steady traffic some deliveries always await their ack. Stopping for them would make a jump endless.
      const { inMs, name } = nextDue(node, step.peers, isQuiet ? 0 : nowMs - this.#firstReportMs);
      if (inMs > 0 || runtime.monotonicMs() >= untilMs) {
        this.#deliveries = deliveries;
        return { dueInMs: inMs === Infinity ? undefined : inMs, awaited: inMs > 0 ? undefined : name, isQuiet };
      }
      await pause(runtime, DUE_WORK_POLL_MS);
    }
  }
}

function termsOf({ service }: RunningNode): ConsumerTerm[] {
  return [...service.streams.all()].flatMap(({ consumers }) => consumers.term ?? []);
}

/** The earliest deadline among this node's streams. Those that can't have a leader on this side of a cut stand still. */
function nextDue(node: RunningNode, peers: readonly NodeId[], freshMs: number): { inMs: number; name?: string } {
  const { catalogue, node: self } = node.cluster;
  const reachable = [self, ...peers];
  let next: { inMs: number; name?: string } = { inMs: Infinity };
  for (const stream of catalogue.accounts().flatMap((account) => catalogue.streams(account))) {
    const present = stream.members.filter((member) => reachable.includes(member));
    if (!present.includes(self) || present.length < majorityOf(stream.members.length)) continue;
    const inMs = dueInMs(node, stream, { peers, freshMs });
    if (inMs < next.inMs) next = { inMs, name: stream.name };
  }
  return next;
}

/** 0 while the stream is being opened, or elects a leader. */
function dueInMs(
  { service }: RunningNode,
  { group }: StreamAssignment,
  { peers, freshMs }: { readonly peers: readonly NodeId[]; readonly freshMs: number },
): number {
  const local = service.streams.get(group);
  if (local === undefined) return 0;
  const { due, status, config } = local.instance;
  const { term } = local.consumers;
  if (due === undefined || term === undefined) return peers.some((peer) => peer === status.leader) ? Infinity : 0;
  const otherMs = Math.min(due.scheduleInMs, term.dueInMs(freshMs));
  const isExpirySeen = due.expiryInMs === 0 || config.subjectDeleteMarkerTtlMs > 0 || term.actsOnExpiry;
  // A plain expiry leaves no trace of its moment. It only has to come before the stream's next other deadline.
  return Math.min(otherMs, isExpirySeen ? due.expiryInMs : Math.max(due.expiryInMs, otherMs - EXPIRY_LEAD_MS));
}
