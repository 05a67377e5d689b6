/**
 * Routes everything that only a stream's leader can do to that leader: publishes, acks, pull requests and API calls.
 * This file alone decides what happens to them while a stream has no leader, and when a leader fails.
 *
 * A task goes to the leader at once if this node knows one and can reach it: by a call if this node leads the stream,
 * otherwise in a frame. Without a leader it waits for the next one. All waiting tasks of a node share one limit of
 * time, of bytes and of number. A task beyond a limit is refused; it has certainly had no effect. Acks have no limit of
 * time while there is ample room, because a lost ack makes a finished job run again.
 *
 * A leader that loses power or its network neither answers nor closes its link. Once another node leads, the tasks that
 * were sent to a silent leader count as unanswered, and a late answer is ignored.
 *
 * Tasks that must take effect in the order in which they arrived share a lane:
 *
 *     Task                            Lane                     If the leader fails before it has answered
 *     publishes of one turn           one for the stream       repeated if all have a message id, or all are MQTT
 *                                                              messages of QoS 1 or 2; otherwise no answer,
 *                                                              because they may be stored
 *     ack                             one for its consumers    repeated
 *     pull request                    the same                 repeated with what is left (consume/pull-carrier.ts)
 *     reading or idempotent API call  its own                  repeated
 *     any other API call              its own                  not repeated; the client gets no answer, or hears
 *                                                              that JetStream is unavailable
 */
import type { NodeId } from '../base/brand.ts';
import { renewedIfEmpty } from '../base/collections/collections.ts';
import { Fifo } from '../base/collections/fifo.ts';
import type { Runtime } from '../base/runtime.ts';
import { LEADER_WAIT_MS, SICK_NODE_ANSWER_MS } from '../base/time-limits.ts';
import type { ClusterNode } from '../cluster/index.ts';
import type { GroupId } from '../raft/index.ts';
import { REFUSED_RETRY_MS, REPLACED_TIMEOUT_MS, REPLACED_WATCH_MS } from './time-limits.ts';

const MAX_WAITING_BYTES = 64 * 1024 * 1024;
const MAX_WAITING_SHARE_OF_MEMORY = 1 / 8;
const MAX_WAITING_TASKS = 50_000;
/** Tasks may stay beyond their deadline until this share of the limits is used. The rest is for elections. */
const OUTAGE_SHARE = 1 / 4;
const CROWDED_SHARE = 1 / 2;

/**
 * `refused`: the task has certainly had no effect, so it waits for the next leader. `unknown`: the leader failed, or
 * lost contact, before it answered.
 */
export type TaskResult = 'done' | 'refused' | 'unknown';

export abstract class LeaderTask {
  /** Set by the lane: when the task is refused if it still waits. */
  deadlineMs = 0;
  /** Set by the lane: the task's position in the order. */
  ordinal = 0;
  /** Set by the lane: how often the task was sent without a result. The task must ignore a late answer to these. */
  attempt = 0;
  /** True if the task still waits after its deadline, as long as there is ample room. */
  outlastsOutage = false;

  /** Memory that the task needs while it waits. */
  abstract readonly bytes: number;
  /** Whether the task may be carried out twice. */
  abstract readonly mayRepeat: boolean;

  /** True if the task may be repeated only because its sender allows it. That calls `leaveIfReplaced` by itself. */
  get isHurriedBySender(): boolean {
    return false;
  }

  /** This node leads the stream. Calls `lane.settle` exactly once, possibly before it returns. */
  abstract runHere(lane: Lane): void;
  /**
   * Sends the task to a remote leader. Calls `lane.settle` once unless `attempt` changes, possibly before it returns.
   */
  abstract sendTo(leader: NodeId, lane: Lane): void;
  /** The task has had no effect, and is not tried again. */
  abstract refuse(): void;
  /** The task may have had an effect, and must not be repeated. */
  abstract lose(): void;
}

export type RoutedCluster = Pick<ClusterNode, 'node' | 'leaders' | 'isResponsive'>;

export class LeaderRoute {
  /** See `NodeFitness.isLate`. */
  readonly isLate: (node: NodeId) => boolean;
  /** See `NodeFitness.isSick`. */
  readonly isSick: (node: NodeId) => boolean;
  readonly #cluster: RoutedCluster;
  readonly #runtime: Runtime;
  readonly #awaited: ((group: GroupId) => void) | undefined;
  /** Lanes in which tasks wait, by the group whose leader they need. */
  readonly #lanes = new Map<GroupId, Set<Lane>>();
  /** Lanes that wait for an answer from another node. */
  #asking = new Set<Lane>();
  #isWatching = false;
  readonly #maxWaitingBytes: number;
  #waitingBytes = 0;
  #waitingTasks = 0;
  #retryScheduled = false;

  /** `awaited` is called repeatedly while tasks wait for a group without a leader. */
  constructor(
    cluster: RoutedCluster,
    runtime: Runtime,
    {
      awaited,
      isLate = () => false,
      isSick = () => false,
      memoryLimitBytes = Infinity,
    }: {
      readonly awaited?: (group: GroupId) => void;
      readonly isLate?: LeaderRoute['isLate'];
      readonly isSick?: LeaderRoute['isSick'];
      readonly memoryLimitBytes?: number;
    } = {},
  ) {
    this.#awaited = awaited;
    this.isLate = isLate;
    this.isSick = isSick;
    this.#maxWaitingBytes = Math.min(MAX_WAITING_BYTES, memoryLimitBytes * MAX_WAITING_SHARE_OF_MEMORY);
    this.#cluster = cluster;
    this.#runtime = runtime;
    cluster.leaders.onChange((group) => {
      this.leaderChanged(group);
    });
  }

  get node(): NodeId {
    return this.#cluster.node;
  }

  /** True if the backlog of tasks is so large that clients should send less. */
  get isCrowded(): boolean {
    return this.#usesMoreThan(CROWDED_SHARE);
  }

  /** For lanes: true if the task may go on waiting, although its deadline has passed. */
  keepsOverdue(task: LeaderTask): boolean {
    return task.outlastsOutage && !this.#usesMoreThan(OUTAGE_SHARE);
  }

  #usesMoreThan(share: number): boolean {
    return this.#waitingBytes > share * this.#maxWaitingBytes || this.#waitingTasks > share * MAX_WAITING_TASKS;
  }

  /** Returns the group's leader if this node knows one and can reach it. */
  leaderOf(group: GroupId): NodeId | undefined {
    const leader = this.#cluster.leaders.leaderOf(group);
    return leader !== undefined && this.isResponsive(leader) ? leader : undefined;
  }

  isResponsive(node: NodeId): boolean {
    return this.#cluster.isResponsive(node);
  }

  /**
   * Opens a lane to the group's leader. Some tasks need more than a leader, or can go to other nodes as well: for them,
   * `findLeader` returns the node, or undefined while they have to wait.
   */
  openLane(group: GroupId, findLeader: () => NodeId | undefined = () => this.leaderOf(group)): Lane {
    return new Lane(this, { group, findLeader });
  }

  /** Call this when the group has a new leader, or when this node, as leader, becomes ready to serve. */
  leaderChanged(group: GroupId): void {
    const lanes = this.#lanes.get(group);
    if (lanes !== undefined) this.#review(group, lanes);
  }

  nowMs(): number {
    return this.#runtime.monotonicMs();
  }

  /** For lanes: returns false if there is no room for another waiting task. */
  hasCapacityFor(task: LeaderTask): boolean {
    return this.#waitingBytes + task.bytes <= this.#maxWaitingBytes && this.#waitingTasks < MAX_WAITING_TASKS;
  }

  /** For lanes: a task begins to wait. */
  waitingBegan(task: LeaderTask, lane: Lane): void {
    this.#waitingBytes += task.bytes;
    this.#waitingTasks++;
    this.#lanes.getOrInsert(lane.group, new Set()).add(lane);
    this.#scheduleRetry();
  }

  /** For lanes: a task no longer waits. */
  waitingEnded(task: LeaderTask): void {
    this.#waitingBytes -= task.bytes;
    this.#waitingTasks--;
  }

  /** For lanes: the lane waits for answers from another node. */
  askingBegan(lane: Lane): void {
    this.#asking.add(lane);
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#runtime.after(REPLACED_WATCH_MS, this.#watch);
  }

  askingEnded(lane: Lane): void {
    this.#asking.delete(lane);
    this.#asking = renewedIfEmpty(this.#asking);
  }

  readonly #watch = (): void => {
    for (const lane of [...this.#asking]) lane.leaveIfReplaced();
    this.#isWatching = this.#asking.size > 0;
    if (this.#isWatching) this.#runtime.after(REPLACED_WATCH_MS, this.#watch);
  };

  #review(group: GroupId, lanes: Set<Lane>): void {
    const hasLeader = this.leaderOf(group) !== undefined;
    for (const lane of [...lanes]) {
      lane.retry(hasLeader);
      if (lane.isEmpty) lanes.delete(lane);
    }
    if (lanes.size === 0) this.#lanes.delete(group);
  }

  #scheduleRetry(): void {
    if (this.#retryScheduled) return;
    this.#retryScheduled = true;
    const timer = this.#runtime.after(REFUSED_RETRY_MS, () => {
      this.#retryScheduled = false;
      for (const [group, lanes] of [...this.#lanes]) this.#review(group, lanes);
      for (const group of this.#lanes.keys()) if (this.leaderOf(group) === undefined) this.#awaited?.(group);
      if (this.#lanes.size > 0) this.#scheduleRetry();
    });
    // Acks may wait for a leader that never comes.
    timer.unref?.();
  }
}

/**
 * A queue of tasks for the leader of one group. The lane starts them in the order in which they arrived. After a
 * refusal, or when there is a new leader, it starts no further task until all tasks under way were answered or given
 * up. Then it repeats refused tasks before it starts later ones.
 */
export class Lane {
  readonly group: GroupId;
  readonly #route: LeaderRoute;
  readonly #findLeader: () => NodeId | undefined;
  /** Waiting tasks, ordered by `ordinal`. */
  readonly #waiting = new Fifo<LeaderTask>();
  /** Earlier tasks that wait beyond their deadline. Undefined until there is one. */
  #overdue: Fifo<LeaderTask> | undefined;
  #lastOrdinal = 0;
  /** Tasks that were started and not settled, in that order. */
  readonly #underWay: LeaderTask[] = [];
  /** The leader of the tasks under way. */
  #sentTo: NodeId | undefined;
  /** Undefined unless another node has to answer. `leader`: that node led the group when it was asked. */
  #asks: 'leader' | 'replica' | undefined;
  /** Since when the node of the tasks under way is replaced and has answered none. */
  #replacedAtMs: number | undefined;
  /** True after a refusal, until there is a new leader or the old one had some time. */
  #isHeld = false;
  /** True if a refused task waits. */
  #hasRefused = false;
  #isStarting = false;
  #isClosed = false;

  constructor(route: LeaderRoute, options: { readonly group: GroupId; readonly findLeader: () => NodeId | undefined }) {
    this.#route = route;
    this.group = options.group;
    this.#findLeader = options.findLeader;
  }

  /** This node. */
  get node(): NodeId {
    return this.#route.node;
  }

  /** True if only one task is under way. For a task that starts: the leader has answered all others. */
  get hasOneUnderWay(): boolean {
    return this.#underWay.length === 1;
  }

  /** True if no task waits. */
  get isEmpty(): boolean {
    return (this.#overdue?.first ?? this.#waiting.first) === undefined;
  }

  /** `maxWaitMs`: how long the task may wait for a leader. */
  send(task: LeaderTask, maxWaitMs = LEADER_WAIT_MS): void {
    this.#admit(task, maxWaitMs);
    const leader = this.isEmpty ? this.#nextLeader() : undefined;
    if (leader !== undefined) this.#start(task, leader);
    else if (!this.#isClosed && this.#route.hasCapacityFor(task)) this.#wait(task);
    else task.refuse();
  }

  /** For tasks: reports the result. */
  settle(task: LeaderTask, result: TaskResult): void {
    const underWay = this.#underWay;
    if (underWay[0] === task) underWay.shift();
    else underWay.splice(underWay.indexOf(task), 1);
    this.#replacedAtMs = undefined;
    if (underWay.length === 0 && this.#asks !== undefined) {
      this.#asks = undefined;
      this.#route.askingEnded(this);
    }
    if (result === 'refused') this.#takeBack(task);
    else if (result === 'unknown') this.#failed(task);
    if (underWay.length === 0 && !this.isEmpty) this.#startWaiting();
  }

  /**
   * Gives up the tasks under way if another node has taken the place of the one that does not answer them.
   * `holdsUpWork`: other work waits for them, in this lane or at a sender.
   */
  leaveIfReplaced(holdsUpWork = !this.isEmpty): void {
    if (this.#asks === undefined || !this.#isReplaced(this.#sentTo!, holdsUpWork)) return;
    for (const task of [...this.#underWay]) this.settle(task, 'unknown');
  }

  #isReplaced(node: NodeId, holdsUpWork: boolean): boolean {
    const isResponsive = this.#route.isResponsive(node);
    if (isResponsive && this.#asks === 'replica') return false;
    if ((this.#findLeader() ?? node) === node) {
      this.#replacedAtMs = undefined;
      return false;
    }
    if (!isResponsive) return true;
    const nowMs = this.#route.nowMs();
    // A sick node may never answer, so its time runs even before another task waits.
    if (this.#route.isSick(node)) this.#replacedAtMs ??= nowMs;
    // After a handover, the former leader's answer is worth waiting for, unless that holds up other work.
    const first = this.#underWay[0]!;
    const mayRepeatAll = this.#underWay.every((task) => task.mayRepeat);
    const awaitsRepetition = mayRepeatAll || (first.mayRepeat && !first.isHurriedBySender);
    if (!holdsUpWork && !awaitsRepetition) return false;
    const isHurried = mayRepeatAll && this.#route.isLate(node);
    return nowMs - (this.#replacedAtMs ??= nowMs) >= (isHurried ? SICK_NODE_ANSWER_MS : REPLACED_TIMEOUT_MS);
  }

  /** The link over which the task was sent has broken. Only for tasks that were settled when they were sent. */
  linkBroke(task: LeaderTask): void {
    this.#admit(task, LEADER_WAIT_MS);
    this.#failed(task);
  }

  /** Starts the tasks that can start now, and refuses tasks that have waited too long. */
  retry(hasLeader: boolean): void {
    if (hasLeader) this.leaveIfReplaced();
    // Thousands of lanes may wait for the same leader, so they don't look for it in vain.
    if (hasLeader || this.#isHeld) {
      this.#isHeld = false;
      this.#startWaiting();
    }
    const nowMs = this.#route.nowMs();
    while ((this.#waiting.first?.deadlineMs ?? Infinity) <= nowMs) {
      const task = this.#waiting.shift()!;
      this.#route.waitingEnded(task);
      if (this.#route.keepsOverdue(task)) this.#wait(task, true);
      else task.refuse();
    }
  }

  /** Refuses all waiting tasks, and later tasks that would have to wait. */
  close(): void {
    this.#isClosed = true;
    while (!this.isEmpty) this.#takeFirst().refuse();
  }

  #admit(task: LeaderTask, maxWaitMs: number): void {
    task.deadlineMs = this.#route.nowMs() + maxWaitMs;
    task.ordinal = ++this.#lastOrdinal;
  }

  #nextLeader(): NodeId | undefined {
    if (this.#isHeld || this.#isClosed) return undefined;
    const leader = this.#findLeader();
    if (leader === undefined || !this.#route.isResponsive(leader)) return undefined;
    // Tasks sent to a new leader could overtake the tasks in flight to the previous one.
    return this.#underWay.length === 0 || leader === this.#sentTo ? leader : undefined;
  }

  #start(task: LeaderTask, leader: NodeId): void {
    this.#sentTo = leader;
    this.#underWay.push(task);
    if (leader === this.#route.node) {
      task.runHere(this);
      return;
    }
    task.sendTo(leader, this);
    if (this.#underWay.length === 0 || this.#asks !== undefined) return;
    this.#asks = this.#route.leaderOf(this.group) === leader ? 'leader' : 'replica';
    this.#route.askingBegan(this);
  }

  #startWaiting(): void {
    if (this.#isStarting || (this.#hasRefused && this.#underWay.length > 0)) return;
    this.#hasRefused = false;
    this.#isStarting = true;
    while (!this.isEmpty) {
      const leader = this.#nextLeader();
      if (leader === undefined) break;
      this.#start(this.#takeFirst(), leader);
    }
    this.#isStarting = false;
  }

  #failed(task: LeaderTask): void {
    task.attempt++;
    if (task.mayRepeat) this.#takeBack(task);
    else task.lose();
  }

  #takeBack(task: LeaderTask): void {
    const isOverdue = task.deadlineMs <= this.#route.nowMs();
    if (this.#isClosed || (isOverdue && !this.#route.keepsOverdue(task))) {
      task.refuse();
      return;
    }
    this.#isHeld = true;
    this.#hasRefused = true;
    this.#wait(task, isOverdue);
  }

  #wait(task: LeaderTask, isOverdue = false): void {
    const queue = isOverdue ? (this.#overdue ??= new Fifo()) : this.#waiting;
    const { last } = queue;
    if (last === undefined || last.ordinal < task.ordinal) queue.push(task);
    else queue.insert(task, ({ ordinal }) => ordinal > task.ordinal);
    this.#route.waitingBegan(task, this);
  }

  #takeFirst(): LeaderTask {
    const task = this.#overdue?.shift() ?? this.#waiting.shift()!;
    this.#route.waitingEnded(task);
    return task;
  }
}
