/**
 * Runs a group of real Raft cores with random faults: messages are lost, duplicated and delayed, the network is
 * partitioned, nodes crash and lose unfinished writes, disks lose finished ones, and clocks drift. Meanwhile it makes
 * every request that a host can make.
 */
import assert from 'node:assert/strict';
import type { NodeId } from '../../src/base/brand.ts';
import type { CommitRule } from '../../src/raft/core/input.ts';
import { isPair, members } from '../../src/raft/core/membership.ts';
import { makeMembership, type Membership } from '../../src/storage/format/membership.ts';
import { decodeRaft, encodeRaft } from '../../src/cluster/wire/raft-frames.ts';
import type { GroupMessage, PeerMessage } from '../../src/raft/messages.ts';
import { allocateRecord, RECORD_HEADER_BYTES } from '../../src/storage/format/record.ts';
import { CoreChecks } from './core-checks.ts';
import { CoreLeases } from './core-leases.ts';
import { CoreStalls } from './core-stalls.ts';
import { CoreNode, ELECTION_TIMEOUT_MIN_MS, GROUP, NO_HARD_STATE } from './core-node.ts';
import { Random } from '../sim/random.ts';

const TICK_MS = 10;
const HEARTBEAT_MS = 60;
/** Longer than with a real host, so that several proposals fall into it. */
const HOLD_MS = 80;
const FAULTY_TICKS = 700;
/** After this many heartbeats without work a leader hibernates, as with a real host. */
const QUIET_BEATS = 5;
/** A node that starts with an empty disk learns only after this many ticks which groups it belongs to. */
const UNAWARE_TICKS = 150;
/** Far more than a slow recovery takes: a group that needs longer is stuck. */
const HEALING_TICKS = 3000;
/** Each clock's rate differs from real time by at most this fraction. Leases tolerate more. */
const CLOCK_DRIFT = 0.05;

export interface SimulationOptions {
  readonly seed: number;
  /** Each of the following options plants a bug that the checks have to detect. */
  readonly commitRule?: CommitRule;
  readonly forgetVotes?: boolean;
  /** A replica that lost part of its disk votes and acknowledges as if nothing was missing. */
  readonly ignoreLoss?: boolean;
  readonly leaseMs?: number;
  /** A leader keeps trusting what a member acknowledged before its process restarted. */
  readonly trustReborn?: boolean;
  /** Not a bug: members pause for lack of processor time, and wait longer for silent leaders. */
  readonly starved?: boolean;
  /** Not a bug: leaders hold most entries back from spare members. */
  readonly holding?: boolean;
  /** Not a bug: followers ask for read leases. */
  readonly leasing?: boolean;
  /** Not a bug: the group begins with this many voters, and often has the disks of half of them emptied. */
  readonly evenVoters?: 2 | 4;
}

interface Travelling {
  readonly at: number;
  readonly message: PeerMessage;
}

interface Member {
  readonly node: CoreNode;
  readonly rate: number;
  readonly offset: number;
  electionAt: number;
  heartbeatAt: number;
  /** When the timers for held entries fire. A leader of an earlier term may have left one. */
  holdTimeoutAt: number;
  writeDoneAt: number;
  restartAt: number;
  /** Until this time the process is paused: it receives nothing, writes nothing, and its timers do not fire. */
  stalledUntil: number;
  /** How long this member's host lets a leader be silent before an election, in milliseconds. */
  failureTimeoutMs: number;
}

function hasHalf({ voters, outgoing }: Membership, counts: (voter: NodeId) => boolean): boolean {
  return [voters, outgoing].every((nodes) => 2 * nodes.filter(counts).length >= nodes.length);
}

export class CoreSimulation {
  readonly #random: Random;
  readonly #options: SimulationOptions;
  readonly #checks: CoreChecks;
  readonly #stalls: CoreStalls | undefined;
  readonly #members = new Map<NodeId, Member>();
  #network: Travelling[] = [];
  #snapshots: { readonly at: number; readonly from: NodeId; readonly to: NodeId }[] = [];
  #cut = new Map<NodeId, number>();
  #oneWay = false;
  #time = 0;
  #reads = 0;
  #proposals = 0;
  #faulty = true;
  /** True once the simulation makes no more requests. */
  #idle = false;
  #quietBeats = 0;
  /** The limit per message: some runs send one entry at a time, others several. */
  readonly #appendBytes: number;
  readonly #firstMembers: Membership;
  /** Every message that left a node, in order; used to compare runs. */
  readonly trace: string[] = [];
  readonly leases: CoreLeases | undefined;
  /** How often a leader was found holding entries back. */
  holds = 0;
  /** The terms whose leader was elected by only half of the voters. */
  readonly survivedTerms = new Set<number>();
  readonly #faults: {
    loss: number;
    delay: number;
    crash: number;
    cut: number;
    isolate: number;
    stall: number;
    slowDisk: number;
    change: number;
    amnesia: number;
  };

  constructor(options: SimulationOptions) {
    this.#options = options;
    const random = (this.#random = new Random(options.seed));
    this.#checks = new CoreChecks({ trustDisk: options.forgetVotes !== true });
    this.#stalls = options.starved === true ? new CoreStalls(options.seed) : undefined;
    // Each run has its own random mix of faults, and leaves some kinds out, because rare bugs may need a fault to be
    // frequent or absent ("swarm testing").
    const some = (rate: number) => (random.chance(0.6) ? rate * random.next() : 0);
    this.#faults = {
      loss: some(0.3),
      delay: some(0.4),
      crash: some(0.02),
      cut: some(0.05),
      isolate: some(0.02),
      stall: some(0.01),
      slowDisk: some(0.3),
      change: some(0.03),
      amnesia: options.evenVoters === undefined ? some(0.004) : 0.01 * random.next(),
    };
    this.#appendBytes = random.pick([1, 100, 200]);
    const ids = ['n1', 'n2', 'n3', 'n4', 'n5'] as NodeId[];
    const voters = ids.slice(
      0,
      options.evenVoters ?? Math.max(this.#fewestVoters, random.pick([1, 2, 3, 3, 3, 4, 5, 5])),
    );
    this.#firstMembers = makeMembership({ voters });
    const first = { membership: this.#firstMembers, firstLeader: random.chance(0.5) ? voters[0] : undefined };
    for (const id of ids) this.#addMember(id, first);
    this.leases = options.leasing === true ? this.#makeLeases() : undefined;
  }

  #makeLeases(): CoreLeases {
    return new CoreLeases(this.#options.seed, {
      nodes: Array.from(this.#members.values(), ({ node }) => node),
      clockOf: ({ id }) => this.#clock(this.#members.get(id)!),
      isRunning: ({ id, isUp }) => isUp && this.#members.get(id)!.stalledUntil <= this.#time,
      connected: (from, to) => this.#connected(from, to),
    });
  }

  /** With fewer than three voters, a disk that loses only a part of its log stops the group until a rescue. */
  get #fewestVoters(): number {
    return this.#faults.amnesia > 0 ? 3 : 1;
  }

  #addMember(id: NodeId, first: ConstructorParameters<typeof CoreNode>[1]): void {
    const random = this.#random;
    const { commitRule, leaseMs } = this.#options;
    const limits = {
      maxAppendBytes: this.#appendBytes,
      maxInflightBytes: 600,
      maxInflightMessages: 4,
      windowBytes: 600,
      catchUpEntries: 4,
      // Nothing is held back from a member that lags because of tight limits.
      ...(this.#options.holding === true && { maxInflightBytes: 6000, maxInflightMessages: 40, windowBytes: 1200 }),
      maxHeldBytes: 600,
    };
    const options = { limits, ...(commitRule && { commitRule }), ...(leaseMs !== undefined && { leaseMs }) };
    const node = new CoreNode(id, first, options, {
      send: (sender, message) => {
        this.#send(sender, message);
      },
      applied: (applier, entry) => {
        this.#checks.applied(applier, entry);
      },
      stepped: (stepper) => {
        this.#checks.stepped(stepper);
        if (stepper.core.restoresMajority) this.survivedTerms.add(stepper.core.currentTerm);
      },
      effects: (owner, effects) => {
        assert.equal(effects.brokenChain, undefined, `${owner.id} sees a broken chain`);
        for (const { context, index } of effects.reads) this.#checks.readAnswered(owner.id, context, index);
        for (const { heldBytes } of owner.core.peers.values()) if (heldBytes > 0) this.holds++;
        for (const { to } of effects.snapshots) {
          this.#snapshots.push({ at: this.#time + random.below(300), from: owner.id, to });
        }
      },
    });
    const rate = 1 + (random.next() * 2 - 1) * CLOCK_DRIFT;
    const member: Member = {
      node,
      rate,
      offset: random.below(100_000),
      electionAt: 0,
      heartbeatAt: 0,
      holdTimeoutAt: 0,
      writeDoneAt: 0,
      restartAt: 0,
      stalledUntil: 0,
      failureTimeoutMs: 0,
    };
    this.#members.set(id, member);
    node.step({ kind: 'wake' }, this.#clock(member));
  }

  #clock(member: Member): number {
    return member.offset + this.#time * member.rate;
  }

  get #running(): Member[] {
    return [...this.#members.values()].filter(({ node, stalledUntil }) => node.isUp && stalledUntil <= this.#time);
  }

  // --- Network ---

  #connected(from: NodeId, to: NodeId): boolean {
    const a = this.#cut.get(from) ?? 0;
    const b = this.#cut.get(to) ?? 0;
    return a === b || (this.#oneWay && a < b);
  }

  #send(sender: CoreNode, message: PeerMessage): void {
    this.#checks.said(sender, message);
    this.trace.push(`${this.#time} ${message.kind} ${message.from} ${message.to} ${message.term}`);
    const random = this.#random;
    if (this.#faulty && random.chance(this.#faults.loss)) return;
    const copies = this.#faulty && random.chance(0.05) ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      const delay = this.#faulty && random.chance(this.#faults.delay) ? random.below(800) : random.below(15);
      this.#network.push({ at: this.#time + delay, message: this.#overTheWire(message) });
    }
  }

  /** Every eighth seed encodes and decodes each message, so that these runs test the codec too. */
  #overTheWire(message: PeerMessage): PeerMessage {
    if (this.#options.seed % 8 !== 0) return message;
    const decoded = decodeRaft(encodeRaft([{ group: GROUP, message }]), message) as readonly GroupMessage[] | string;
    if (typeof decoded === 'string') throw new Error(`frame refused: ${decoded}`);
    return decoded[0]!.message;
  }

  #deliver(): void {
    const isDue = ({ at, message: { to } }: Travelling) =>
      at <= this.#time && this.#members.get(to)!.stalledUntil <= this.#time;
    const due = this.#network.filter(isDue);
    if (due.length === 0) return;
    this.#network = this.#network.filter((travelling) => !isDue(travelling));
    for (const { message } of due) {
      const member = this.#members.get(message.to)!;
      if (!member.node.isUp || !this.#connected(message.from, message.to)) continue;
      member.node.step({ kind: 'peer', message }, this.#clock(member));
    }
  }

  #transferCheckpoints(): void {
    const due = this.#snapshots.filter(({ at }) => at <= this.#time);
    this.#snapshots = this.#snapshots.filter(({ at }) => at > this.#time);
    for (const { from, to } of due) {
      const source = this.#members.get(from)!;
      const target = this.#members.get(to)!;
      if (!source.node.isUp) continue;
      const { checkpoint } = source.node.disk;
      const success = target.node.isUp && this.#connected(from, to) && this.#connected(to, from);
      if (success) target.node.receiveCheckpoint(from, checkpoint, this.#clock(target));
      const { index } = checkpoint.point;
      source.node.step({ kind: 'snapshotSent', to, index, success }, this.#clock(source));
    }
  }

  // --- Timers and disks ---

  #runTimers(member: Member): void {
    const { node } = member;
    const now = this.#clock(member);
    if (node.takeElectionTimerRestart()) {
      const silenceMs = Math.max(ELECTION_TIMEOUT_MIN_MS, member.failureTimeoutMs);
      member.electionAt = now + silenceMs * (1 + this.#random.next());
    }
    if (now >= member.electionAt) {
      member.electionAt = now + ELECTION_TIMEOUT_MIN_MS;
      node.step({ kind: 'electionTimeout' }, now);
    }
    if (now >= member.holdTimeoutAt && node.core.commitIndex < node.core.lastIndex) {
      member.holdTimeoutAt = now + HOLD_MS;
      node.step({ kind: 'holdTimeout' }, now);
    }
    if (now >= member.heartbeatAt) {
      member.heartbeatAt = now + HEARTBEAT_MS;
      if (this.#idle && node.core.role === 'leader') this.#idleBeat(node, now);
      else node.step({ kind: 'heartbeatTimeout', failureTimeoutMs: member.failureTimeoutMs }, now);
    }
  }

  #idleBeat(leader: CoreNode, now: number): void {
    this.#quietBeats = leader.core.canHibernate ? this.#quietBeats + 1 : 0;
    leader.step({ kind: this.#quietBeats >= QUIET_BEATS ? 'hibernate' : 'heartbeatTimeout' }, now);
  }

  #runDisk(member: Member): void {
    const { node } = member;
    const loads = this.#faulty ? this.#random.below(node.loads.length + 1) : node.loads.length;
    for (let done = 0; done < loads; done++) node.completeLoad(this.#clock(member));
    while (node.writes.length > 0 && this.#time >= member.writeDoneAt) {
      const slow = this.#faulty && this.#random.chance(this.#faults.slowDisk);
      member.writeDoneAt = this.#time + this.#random.below(slow ? 400 : 12);
      const before = node.disk.hardState;
      node.completeWrite(this.#clock(member));
      if (this.#options.forgetVotes === true && before !== undefined && node.disk.hardState !== before) {
        node.disk.hardState = { ...node.disk.hardState!, votedFor: undefined };
      }
    }
  }

  // --- Faults ---

  #injectFaults(): void {
    const random = this.#random;
    const { crash, cut, isolate, stall, amnesia } = this.#faults;
    if (this.#stalls !== undefined) {
      const leader = this.#running.find(({ node }) => node.core.role === 'leader');
      this.#stalls.strike(this.#time, [...this.#members.values()], leader);
    }
    if (random.chance(cut)) {
      this.#cut = new Map([...this.#members.keys()].map((id) => [id, random.below(2)]));
      this.#oneWay = random.chance(0.2);
    } else if (random.chance(0.01)) this.#cut = new Map();
    if (random.chance(isolate)) this.#isolateLeader();
    for (const member of this.#members.values()) {
      const { node } = member;
      if (node.isUp && random.chance(crash)) this.#crash(member);
      else if (node.isUp && random.chance(amnesia)) this.#loseDisk(member);
      else if (!node.isUp && this.#time >= member.restartAt) this.#restart(member);
      if (random.chance(stall)) member.stalledUntil = this.#time + random.below(1500);
    }
  }

  #restart(member: Member): void {
    this.#tellOfRebirth(member.node.id);
    member.node.restart(this.#clock(member));
  }

  /**
   * Tells all running members that `node` was restarted. In a real cluster its first heartbeat tells them before any
   * message of its groups arrives.
   */
  #tellOfRebirth(node: NodeId): void {
    const { trustReborn } = this.#options;
    for (const other of this.#running) {
      if (other.node.id === node) continue;
      other.node.step(trustReborn === true ? { kind: 'wake' } : { kind: 'peerRestarted', node }, this.#clock(other));
    }
  }

  #isolateLeader(): void {
    const leader = this.#running.find(({ node }) => node.core.role === 'leader');
    if (leader === undefined) return;
    this.#cut = new Map([[leader.node.id, 1]]);
    this.#oneWay = this.#random.chance(0.3);
  }

  #crash(member: Member): void {
    const { node } = member;
    node.crash(this.#random.below(node.writes.length + 1));
    member.restartAt = this.#time + this.#random.below(this.#random.chance(0.7) ? 100 : 1500);
  }

  /**
   * Removes a part or all of what one node had promised on disk. It does nothing while another node is down or being
   * repaired, because a group can't survive two such losses at once.
   */
  #loseDisk(member: Member): void {
    const { node } = member;
    if (this.#options.evenVoters !== undefined) {
      this.#emptyUpToHalf(member);
      return;
    }
    const others = [...this.#members.values()].filter((other) => other !== member);
    if (others.some(({ node: other }) => other.disk.repairing || !other.isUp)) return;
    if (node.disk.hardState === undefined) return;
    node.crash();
    const { disk } = node;
    disk.repairing = this.#options.ignoreLoss !== true;
    disk.cutTo(disk.checkpoint.point.index + this.#random.below(disk.lastIndex - disk.checkpoint.point.index + 1));
    disk.hardState = { ...NO_HARD_STATE, term: disk.termAt(disk.lastIndex) ?? NO_HARD_STATE.term };
    this.#checks.forgetPromises(node.id);
    member.restartAt = this.#time + this.#random.below(500);
  }

  /** Empties a disk, unless that leaves fewer than half of the latest voters intact. */
  #emptyUpToHalf(member: Member): void {
    const { node } = member;
    const isLeft = (voter: NodeId): boolean => voter !== node.id && this.#isIntact(voter);
    const membership = this.#latestMembership;
    if (membership === undefined || !members(membership).includes(node.id) || !hasHalf(membership, isLeft)) return;
    this.#empty(node, this.#firstMembers);
    member.restartAt = this.#time + this.#random.below(500);
  }

  /** No entry names a group's first members, so a host gives them to a replica that may be repaired from the log. */
  #empty(node: CoreNode, membership?: Membership): void {
    node.crash();
    node.disk.empty(membership);
    this.#checks.forgetPromises(node.id);
  }

  readonly #isIntact = (id: NodeId): boolean => !this.#members.get(id)!.node.disk.repairing;

  /** The membership in the best log of the intact nodes that are up. */
  get #latestMembership(): Membership | undefined {
    const cores = [...this.#members.values()].flatMap(({ node }) =>
      node.isUp && this.#isIntact(node.id) ? node.core : [],
    );
    return cores.sort((a, b) => b.lastEntry.term - a.lastEntry.term || b.lastIndex - a.lastIndex)[0]?.membership;
  }

  /** True if a change of members has left the intact nodes unable to prove that they have every committed entry. */
  get #needsRescue(): boolean {
    if (this.#options.evenVoters === undefined || this.#faults.change === 0) return false;
    const membership = this.#latestMembership!;
    const hasLostTwo = !membership.voters.every(this.#isIntact) && !membership.learners.every(this.#isIntact);
    return !hasHalf(membership, this.#isIntact) || (isPair(membership) && hasLostTwo);
  }

  // --- Requests ---

  #makeRequests(): void {
    const random = this.#random;
    if (this.#running.length === 0) return;
    const leaders = this.#running.filter(({ node }) => node.core.role === 'leader');
    const member = random.pick(leaders.length > 0 ? leaders : this.#running);
    const { node } = member;
    const now = this.#clock(member);
    if (random.chance(0.3)) this.#propose(member);
    if (random.chance(0.2)) this.#read(member, now);
    if (random.chance(0.01)) {
      const to = random.chance(0.5) ? random.pick([...this.#members.keys()]) : undefined;
      node.step(random.chance(0.2) ? { kind: 'resign', to } : { kind: 'transferLeadership', to }, now);
    }
    if (random.chance(this.#faults.change)) this.#changeMembership(member);
    const any = random.pick(this.#running);
    if (random.chance(0.03)) any.node.checkpoint(this.#clock(any));
    if (random.chance(0.02)) node.step({ kind: 'hibernate' }, now);
    if (random.chance(0.02)) any.node.step({ kind: 'wake' }, this.#clock(any));
  }

  #read({ node }: Member, now: number): void {
    const context = ++this.#reads;
    this.#checks.readAsked(context);
    node.step({ kind: 'readIndex', context }, now);
  }

  /** Asks a leader whose pause has just ended for a read, before it can learn that it was replaced. */
  #readFromTheWoken(): void {
    for (const member of this.#running) {
      const hasWoken = member.stalledUntil > this.#time - TICK_MS;
      if (hasWoken && member.node.core.role === 'leader') this.#read(member, this.#clock(member));
    }
  }

  #propose(member: Member): void {
    const records = [];
    for (let count = 1 + this.#random.below(3); count > 0; count--) {
      const body = Buffer.from(`p${++this.#proposals}`, 'latin1');
      const record = allocateRecord(body.length);
      body.copy(record, RECORD_HEADER_BYTES);
      records.push(record);
    }
    const mayHold = this.#options.holding === true && this.#random.chance(0.8);
    member.node.step({ kind: 'propose', records, mayHold }, this.#clock(member));
  }

  #changeMembership(member: Member): void {
    const ids = this.#random.shuffled([...this.#members.keys()]);
    const { evenVoters } = this.#options;
    const count =
      evenVoters === undefined
        ? Math.max(this.#fewestVoters, 1 + this.#random.below(5))
        : this.#random.pick([evenVoters, 2, 3, 4]);
    // Groups mostly grow or shrink, so that the direct step from two voters to three is frequent.
    if (evenVoters !== undefined && this.#random.chance(0.7)) ids.sort();
    const learners = ids.slice(count, count + this.#random.below(2));
    const change = { voters: ids.slice(0, count), learners };
    member.node.step({ kind: 'changeMembership', change }, this.#clock(member));
  }

  // --- Main loop ---

  #tick(): void {
    this.#time += TICK_MS;
    if (this.#faulty) this.#injectFaults();
    // Requests may reach a process after a pause before the messages that it missed.
    if (this.#faulty && this.#random.chance(0.5)) this.#makeRequests();
    if (this.#faulty && this.#stalls !== undefined) this.#readFromTheWoken();
    if (this.#faulty) this.leases?.tick(this.#time);
    this.#deliver();
    this.#transferCheckpoints();
    for (const member of this.#running) {
      this.#runTimers(member);
      this.#runDisk(member);
    }
    if (this.#faulty && this.#random.chance(0.5)) this.#makeRequests();
    for (const { node } of this.#running) node.drain();
    this.leases?.check(this.#checks.highestCommit);
  }

  /**
   * Runs the simulation with faults, and throws at the first violated property. Then it ends all faults and checks that
   * the group comes to rest with equal replicas.
   */
  run(): void {
    for (let tick = 0; tick < FAULTY_TICKS; tick++) {
      this.#tick();
      if (tick % 50 === 0) this.#checks.logsMatch([...this.#members.values()].map(({ node }) => node));
    }
    this.#faulty = false;
    this.#cut = new Map();
    for (const member of this.#members.values()) {
      // A replica that restarts in the middle of its copy no longer counts as emptied. A memory group then drops it.
      if (this.#options.evenVoters !== undefined && member.node.disk.repairing)
        this.#empty(member.node, this.#firstMembers);
      if (!member.node.isUp) this.#restart(member);
      member.stalledUntil = 0;
      member.failureTimeoutMs = 0;
      member.node.step({ kind: 'wake' }, this.#clock(member));
    }
    const leader = this.#settle();
    if (leader === undefined) return;
    if (this.#fewestVoters > 1 && leader.core.membership.voters.length > 2) this.#emptyOneWhileIdle(leader);
  }

  /**
   * Empties the disk of one member while no requests are made, and checks that its replica is repaired all the same.
   */
  #emptyOneWhileIdle(leader: CoreNode): void {
    this.#idle = true;
    const leading = this.#members.get(leader.id)!;
    leader.checkpoint(this.#clock(leading));
    const emptied = this.#members.get(leader.core.membership.voters.find((voter) => voter !== leader.id)!)!;
    const { id } = emptied.node;
    this.#empty(emptied.node);
    this.#tellOfRebirth(id);
    for (let tick = 0; tick < UNAWARE_TICKS; tick++) this.#tick();
    emptied.node.restart(this.#clock(emptied));
    for (let tick = 0; tick < HEALING_TICKS; tick++) {
      this.#tick();
      if (this.#isAtRest(leader)) return;
    }
    assert.fail(`seed ${this.#options.seed}: ${id} was not repaired while idle: ${this.#describe()}`);
  }

  /** Runs until the group is at rest with equal replicas, and returns its leader. Undefined: it rightly has none. */
  #settle(): CoreNode | undefined {
    let proposed = false;
    for (let tick = 0; tick < HEALING_TICKS; tick++) {
      this.#tick();
      const leader = this.#running.find(({ node }) => node.core.ready && node.core.transferTarget === undefined);
      if (leader === undefined) continue;
      if (!proposed) this.#propose(leader);
      proposed = true;
      const { node } = leader;
      if (node.core.canHibernate && this.#isAtRest(node)) return node;
    }
    if (this.#needsRescue) return undefined;
    assert.fail(`seed ${this.#options.seed}: no rest after healing: ${this.#describe()}`);
  }

  #isAtRest(leader: CoreNode): boolean {
    const { voters, learners, outgoing } = leader.core.membership;
    if (outgoing.length > 0) return false;
    for (const id of [...voters, ...learners]) {
      const { node } = this.#members.get(id)!;
      if (node.appliedIndex !== leader.appliedIndex || node.disk.repairing) return false;
      assert.deepEqual(node.applied, leader.applied, `${id} and ${leader.id} applied different things`);
    }
    return true;
  }

  #describe(): string {
    const lines = [...this.#members.values()].map(({ node }) => {
      const { core } = node;
      const position = `term ${core.currentTerm} last ${core.lastIndex} commit ${core.commitIndex}`;
      const { voters, outgoing, learners } = core.membership;
      const membership = `voters ${voters.join()} from ${outgoing.join()} learners ${learners.join()}`;
      return `\n${node.id}: ${core.repairing ? 'repairing' : core.role} ${position} snapshot ${core.snapshotIndex} ${membership}`;
    });
    return lines.join('; ');
  }
}
