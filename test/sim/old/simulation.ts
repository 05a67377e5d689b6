/** Owns one simulated run of a whole cluster: from the plan to the final checks. */
import type { NodeId, Seq } from '../../../src/base/brand.ts';
import type { StoredMessage, StreamInstance } from '../../../src/stream/index.ts';
import { AccountNetwork } from './account-network.ts';
import { PromiseChecker, type ShownMessage } from '../models/checkers.ts';
import { findErased } from '../models/erasure-checker.ts';
import { EventLog } from './event-log.ts';
import { FaultInjector } from './fault-injector.ts';
import { SimulatedNetwork } from '../../storage/simulated-network.ts';
import { Operator } from './operator.ts';
import { drawPlanOf, type Plan, type PlanKind } from './plan.ts';
import { Random } from '../random.ts';
import { ReplicaReaders } from './replica-readers.ts';
import { ScarceTime } from './scarce-time.ts';
import { SimulatedNode, type Interference, type NodeSurroundings } from './simulated-node.ts';
import type { Origin } from '../models/taken-messages.ts';
import { VirtualTime } from '../virtual-time.ts';
import { Workload } from './workload.ts';

/** Duration of each kind of run. It is longer if faults of one stream affect others. */
const DURATIONS_MS: Readonly<Record<PlanKind, number>> = {
  plain: 3000,
  moving: 3000,
  taking: 6000,
  takingMoving: 6000,
  drifting: 3000,
  timing: 3000,
  starved: 6000,
  blackouts: 4000,
  survivors: 4000,
  reading: 3000,
  jobs: 3000,
  replays: 3000,
};
const START_LIMIT_MS = 10_000;
/** Time limit for the recovery after all faults are repaired, in virtual time. */
const SETTLE_LIMIT_MS = 60_000;
/** Time limit for the last clients. After three attempts without an answer, a client waits for half a minute. */
const SERVED_LIMIT_MS = 120_000;
const FIRST_STRIKE_MS = 500;
const LEASE_CHECK_MS = 10;
/** Pause between checks of whether the recovery is complete. A check costs more than most events. */
const SETTLE_CHECK_MS = 5;
const DRAIN_INTERVAL_MS = 20;
const REVIVE_INTERVAL_MS = 100;
/** Idle groups must hibernate within this time. */
const SILENCE_MS = 2000;
/** Share of runs that end with the loss of a node's disk. */
const EMPTIED_PART = 0.3;

export interface SimulationOptions {
  readonly seed: number;
  readonly durationMs?: number;
  readonly interference?: Interference;
  readonly kind?: PlanKind;
  /** Changes the plan of the seed. */
  readonly change?: (plan: Plan) => Plan;
}

export interface SimulationResult {
  readonly violations: readonly string[];
  /** Hash of all events. Two identical runs have the same. */
  readonly digest: string;
  readonly recent: readonly string[];
  readonly acknowledgements: number;
  /** Highest term of any stream before the repair of all faults. 1: no leader was replaced. */
  readonly latestTerm: number;
  /** Linearizable reads that followers have answered. */
  readonly followerReads: number;
}

export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  const simulation = new Simulation(options);
  await simulation.run();
  return simulation.result;
}

class Simulation {
  readonly #time = new VirtualTime();
  readonly #log = new EventLog(() => this.#time.nowMs);
  readonly #random: Random;
  readonly #plan: Plan;
  readonly #nodes: SimulatedNode[] = [];
  readonly #workloads: Workload[];
  readonly #faults: FaultInjector;
  readonly #operator: Operator | undefined;
  readonly #readers: ReplicaReaders | undefined;
  #latestTerm = 0;
  #isFaulty = true;
  #isDraining = true;
  #isQuietening = true;

  constructor({ seed, interference = {}, kind = 'plain', change, ...options }: SimulationOptions) {
    const { durationMs = DURATIONS_MS[kind] } = options;
    this.#random = new Random(seed * 7919);
    const random = this.#random;
    const drawn = drawPlanOf(kind, random.fork(), durationMs);
    this.#plan = change?.(drawn) ?? drawn;
    const { nodes, streams, checkpoints, faults, diskPace, isMoving, clockDrift, hasDailyJobs } = this.#plan;
    const time = this.#time;
    const log = this.#log;
    const network = new SimulatedNetwork(time, random.fork());
    const account = new AccountNetwork(network, this.#nodes);
    const promises = new PromiseChecker(log.complain);
    const origin = (name: string): Origin => this.#workloads.find(({ spec }) => spec.config.name === name)!.reference;
    const fastestClock = 1 + clockDrift;
    const workloads = new Map(
      streams.map((spec) => [
        spec,
        new Workload(spec, {
          time,
          random: random.fork(),
          log,
          nodes: this.#nodes,
          origin,
          fastestClock,
          hasDailyJobs,
          jobs: this.#plan.jobs,
          hasReplays: this.#plan.hasReplays === true,
        }),
      ]),
    );
    this.#workloads = [...workloads.values()];
    const isForgetful = (node: NodeId): boolean => this.#faults.isForgetful(node);
    const parts = { nodes: this.#nodes, streams, log, isForgetful };
    this.#operator = isMoving ? new Operator({ ...parts, random: random.fork() }) : undefined;
    const operator = this.#operator;
    for (const id of nodes) {
      this.#nodes.push(
        this.#node(id, {
          time,
          network,
          account,
          random: random.fork(),
          log,
          diskPace,
          promises,
          voters: nodes,
          streams,
          checkpoints,
          interference,
          ...(operator && {
            catalogue: {
              partOf: (node: NodeId) => this.#nodes.find(({ id }) => id === node)?.catalogue,
              rehome: operator.rehome,
            },
          }),
          watch: (node, spec) => workloads.get(spec)!.watch(node),
          inbox: (node, spec) => workloads.get(spec)!.inbox(node),
          linkChanged: (node, up) => {
            for (const other of this.#nodes) if (other.id !== node) other.host?.linkChanged(node, up);
          },
        }),
      );
    }
    this.#readers =
      this.#plan.hasReplicaReads === true
        ? new ReplicaReaders({ ...parts, streams: this.#workloads, network, random: random.fork(), interference })
        : undefined;
    this.#faults = new FaultInjector({
      nodes: this.#nodes,
      network,
      random: random.fork(),
      log,
      // A separate generator, so that the events of other runs stay the same.
      scarceTime: new ScarceTime(time, new Random(seed * 31 + 7)),
      faults,
      diskPace,
      streams: streams.length,
      hasMemory: streams.some(({ config }) => config.storage === 'memory'),
      lastApplied: ({ spec }) => workloads.get(spec)!.logChecker.lastApplied,
      memoryLost: () => {
        for (const workload of this.#workloads) workload.memoryLost();
      },
      majorityLost: (survivors) => {
        for (const workload of this.#workloads) workload.majorityLost(survivors);
      },
      ...(operator && { mayLose: (node: SimulatedNode) => operator.mayLose(node) }),
    });
  }

  #node(id: NodeId, surroundings: NodeSurroundings): SimulatedNode {
    const { clockDrift } = this.#plan;
    // Without clock drift, use no random number, so that the events of other runs stay the same.
    const rate = clockDrift === 0 ? 1 : 1 + clockDrift * this.#random.pick([-1, 0, 1]);
    const node = new SimulatedNode(id, surroundings, rate);
    node.setWallOffset(-1000 * this.#plan.clocksBehindMs);
    return node;
  }

  get result(): SimulationResult {
    return {
      violations: this.#log.violations,
      digest: this.#log.digest,
      recent: this.#log.recent,
      latestTerm: this.#latestTerm,
      followerReads: this.#readers?.followerReads ?? 0,
      acknowledgements: this.#workloads.reduce((sum, { publishes }) => sum + publishes.acknowledgements, 0),
    };
  }

  async run(): Promise<void> {
    this.#time.schedule(0, () => {
      for (const node of this.#nodes) node.start();
    });
    if (!(await this.#until('all streams have leaders', () => this.#isReady, START_LIMIT_MS))) return;
    for (const workload of this.#workloads) this.#keepActing(workload);
    if (this.#readers !== undefined) this.#keepActing(this.#readers);
    this.#keepCheckingLeases();
    if (this.#operator !== undefined) this.#keepMoving(this.#operator);
    this.#time.schedule(FIRST_STRIKE_MS, () => {
      this.#keepStriking();
    });
    await this.#time.runUntil(() => this.#failed || this.#time.nowMs > this.#plan.durationMs, this.#plan.durationMs);
    this.#isFaulty = false;
    for (const { streams } of this.#nodes) {
      for (const { handle } of streams.values()) this.#latestTerm = Math.max(this.#latestTerm, handle.status.term);
    }
    if (this.#failed) return;
    this.#log.note('everything heals');
    this.#faults.heal();
    await this.#settle();
  }

  get #failed(): boolean {
    return this.#log.violations.length > 0;
  }

  get #isReady(): boolean {
    return this.#operator?.create() !== false && this.#allLed;
  }

  get #allLed(): boolean {
    return this.#workloads.every((workload) => workload.open().some(({ handle }) => handle.status.ready));
  }

  #keepActing(clients: Pick<Workload, 'act'>): void {
    if (!this.#isFaulty) return;
    clients.act();
    this.#time.schedule(this.#random.integer(1, 20), () => {
      this.#keepActing(clients);
    });
  }

  #keepCheckingLeases(): void {
    for (const workload of this.#workloads) workload.checkLeases();
    if (this.#isFaulty) {
      this.#time.schedule(LEASE_CHECK_MS, () => {
        this.#keepCheckingLeases();
      });
    }
  }

  #keepMoving(operator: Operator): void {
    if (!this.#isFaulty) return;
    operator.act();
    this.#time.schedule(this.#random.integer(50, 600), () => {
      this.#keepMoving(operator);
    });
  }

  #keepStriking(): void {
    if (!this.#isFaulty) return;
    this.#faults.strike();
    const { min, max } = this.#plan.faultPauseMs;
    this.#time.schedule(this.#random.integer(min, max), () => {
      this.#keepStriking();
    });
  }

  /** After the repair of all faults, the cluster must recover without help, and have the right content. */
  async #settle(): Promise<void> {
    this.#keepReviving();
    if (!(await this.#until('all replicas take part', () => this.#allTakePart, SETTLE_LIMIT_MS))) return;
    if (!(await this.#until('jobs run whose time has come', () => this.#haveJobsRun, SETTLE_LIMIT_MS))) return;
    this.#keepQuietening();
    if (
      !(await this.#until('schedules and purges end, and what is due expires', () => this.#allQuiet, SETTLE_LIMIT_MS))
    )
      return;
    this.#isQuietening = false;
    for (const workload of this.#workloads) workload.publish(1);
    this.#keepDraining();
    if (!(await this.#until('clients are served', () => this.#allServed, SERVED_LIMIT_MS))) return;
    this.#isDraining = false;
    if (!(await this.#until('replicas are equal', () => this.#allEqual, SETTLE_LIMIT_MS))) return;
    if (!(await this.#readEverywhere())) return;
    let isChecked = false;
    this.#checkContents().then(
      () => {
        isChecked = true;
      },
      (error: unknown) => {
        this.#log.complain(`reading failed: ${String(error)}`);
      },
    );
    if (!(await this.#until('everything can be read, and nothing erased is left', () => isChecked, SETTLE_LIMIT_MS)))
      return;
    for (const workload of this.#workloads) workload.checkConsumers();
    for (const workload of this.#workloads) workload.checkClock();
    if (!this.#failed && this.#random.chance(EMPTIED_PART)) await this.#emptyOneWhileIdle();
  }

  async #readEverywhere(): Promise<boolean> {
    const readers = this.#readers;
    if (readers === undefined) return true;
    readers.readEverywhere();
    return this.#until('every replica answers a linearizable read', () => readers.isServed, SETTLE_LIMIT_MS);
  }

  /** Deletes the disk of a node while the cluster is idle. The node must get its replicas back without any publish. */
  async #emptyOneWhileIdle(): Promise<void> {
    // Not possible if the node may have the only copy of some data.
    if (this.#plan.isMoving || this.#workloads.some(({ spec }) => spec.config.storage === 'memory')) return;
    await this.#time.runUntil(() => this.#failed, SILENCE_MS);
    // Choose a node that does not lead all streams. Where the leader remains, there is no election, and the group stays
    // idle.
    const follows = ({ streams }: SimulatedNode): boolean =>
      [...streams.values()].some(({ handle }) => handle.status.role !== 'leader');
    const node = this.#random.pick(this.#nodes.filter(follows));
    node.empty();
    node.start();
    const isWhole = (): boolean =>
      node.streams.size === this.#workloads.length &&
      [...node.streams.values()].every(({ instance }) => instance.status.current);
    if (!(await this.#until('an emptied node has its replicas again', isWhole, SETTLE_LIMIT_MS))) return;
    if (await this.#until('replicas are equal', () => this.#allEqual, SETTLE_LIMIT_MS)) await this.#checkContents();
  }

  get #allTakePart(): boolean {
    if (this.#operator !== undefined) return this.#operator.isConverged && this.#allLed;
    return (
      this.#nodes.every(
        ({ streams }) =>
          streams.size === this.#workloads.length &&
          [...streams.values()].every(({ handle }) => !handle.status.repairing),
      ) && this.#allLed
    );
  }

  get #haveJobsRun(): boolean {
    return this.#workloads.every((workload) => workload.haveJobsRun);
  }

  get #allQuiet(): boolean {
    return this.#workloads.every((workload) => workload.isQuiet);
  }

  get #allServed(): boolean {
    return this.#workloads.every((workload) => workload.isServed);
  }

  get #allEqual(): boolean {
    return this.#workloads.every((workload) =>
      this.#holders(workload).every(
        ({ streams }) =>
          (streams.get(workload.group)?.handle.status.lastApplied ?? 0) >= workload.logChecker.lastApplied,
      ),
    );
  }

  #holders({ spec }: Workload): readonly SimulatedNode[] {
    const members = this.#operator?.assignmentOf(spec)?.members;
    return members === undefined ? this.#nodes : this.#nodes.filter(({ id }) => members.includes(id));
  }

  /** Restarts nodes whose process still ends because of an earlier failed write. */
  #keepReviving(): void {
    this.#faults.revive();
    this.#time.schedule(REVIVE_INTERVAL_MS, () => {
      this.#keepReviving();
    });
  }

  #keepQuietening(): void {
    if (!this.#isQuietening) return;
    for (const workload of this.#workloads) workload.quieten();
    this.#time.schedule(DRAIN_INTERVAL_MS, () => {
      this.#keepQuietening();
    });
  }

  #keepDraining(): void {
    if (!this.#isDraining) return;
    for (const workload of this.#workloads) workload.drain();
    this.#time.schedule(DRAIN_INTERVAL_MS, () => {
      this.#keepDraining();
    });
  }

  async #checkContents(): Promise<void> {
    for (const workload of this.#workloads) {
      for (const node of this.#holders(workload)) await this.#checkReplica(workload, node);
    }
  }

  /**
   * Reads and checks all messages of a replica. Repeats it if the stream has changed, if a record is being repaired,
   * or if the disk still has an erased message.
   */
  async #checkReplica(workload: Workload, node: SimulatedNode): Promise<void> {
    for (;;) {
      const { instance } = node.streams.get(workload.group)!;
      const { lastApplied } = workload.logChecker;
      const isCurrent = this.#allEqual;
      const shown = await this.#readAll(instance);
      if (shown !== undefined && isCurrent && lastApplied === workload.logChecker.lastApplied) {
        workload.checkContent(node.id, shown);
        if ((await findErased(node.disk, workload.group, workload.reference.erased)).length === 0) return;
      }
      await new Promise<void>((resolve) => this.#time.schedule(DRAIN_INTERVAL_MS, resolve));
    }
  }

  /** Returns all messages. Undefined: one could not be read at the moment. */
  async #readAll(instance: StreamInstance): Promise<ShownMessage[] | undefined> {
    let ready: () => void = () => undefined;
    const cursor = instance.openCursor({
      position: 1 as Seq,
      filter: undefined,
      onReady: () => {
        ready();
      },
    });
    const shown: ShownMessage[] = [];
    for (;;) {
      const waiting = new Promise<void>((resolve) => {
        ready = resolve;
      });
      const step = cursor.advance();
      if (step === 'message') shown.push(show(cursor.view));
      else if (step === 'wait') await waiting;
      else {
        cursor.close();
        return step === 'end' ? shown : undefined;
      }
    }
  }

  async #until(what: string, condition: () => boolean, limitMs: number): Promise<boolean> {
    let nextCheckMs = 0;
    const isMet = (): boolean => {
      if (this.#time.nowMs < nextCheckMs) return false;
      if (!this.#isFaulty) nextCheckMs = this.#time.nowMs + SETTLE_CHECK_MS;
      return condition();
    };
    const held = await this.#time.runUntil(() => this.#failed || isMet(), limitMs);
    if (!held) {
      const waiting = this.#workloads.map((workload) => workload.describeWaiting());
      const operator = this.#operator?.describe() ?? '';
      this.#log.complain(`not within ${limitMs} ms: ${what}. ${[...waiting, operator].join('; ')}`);
    }
    return held && !this.#failed;
  }
}

function show({
  seq,
  timestampUs,
  buffer,
  subjectStart,
  headersStart,
  payloadStart,
  end,
}: StoredMessage): ShownMessage {
  return {
    seq,
    timestampUs,
    subject: buffer.toString('utf8', subjectStart, headersStart),
    headers: buffer.toString('utf8', headersStart, payloadStart),
    payload: buffer.toString('utf8', payloadStart, end),
  };
}
