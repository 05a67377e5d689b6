/**
 * Makes rare events common, as FoundationDB's `BUGGIFY` does. Each event is something that a caller must handle, and
 * that real faults cause only once in thousands of runs. A seed switches on a few of them while its storms last.
 *
 * They include refusals and lost answers of every kind, failed handovers, late syncs and frames, and stalls or deaths
 * in the middle of a change or of a client's request. After a stall, half of the processes run all overdue timers
 * before they read, as Node.js does.
 */
import assert from 'node:assert/strict';
import { UnavailableError, type UnavailableReason } from '../../../src/base/errors.ts';
import { ELECTION_TIMEOUT_MS, HEARTBEAT_MS } from '../../../src/base/time-limits.ts';
import { Calls } from '../../../src/cluster/calls.ts';
import { RELEASE_WAIT_MS } from '../../../src/mqtt/time-limits.ts';
import { Rounds } from '../../../src/raft/core/rounds.ts';
import { Host } from '../../../src/raft/host/host.ts';
import type { GroupHandle, RaftTransport } from '../../../src/raft/index.ts';
import type { StreamInstance } from '../../../src/stream/index.ts';
import type { StoreGate } from '../../../src/stream/publish/store-gate.ts';
import type { Trouble } from '../excuses.ts';
import { isolate } from '../faults.ts';
import { faulty, type Faulty, sound } from '../faulty.ts';
import type { Process } from '../machine/process.ts';
import { privateOf } from '../probed.ts';
import type { Random } from '../random.ts';
import type { ServerNode } from '../server-node.ts';
import type { World } from '../world.ts';

/** The chance of each event, at each occasion for it. */
const CHANCES = {
  /** A full leader refuses a write while it looks for another one, and then stays. */
  moving: 0.05,
  /** A stream's leader has too much to do, and refuses a write or an operation. */
  overloaded: 0.04,
  /** A call to another node is refused, or loses its answer. */
  failedCall: 0.08,
  /** A leader can't confirm a read, or gives up a change of members. */
  failedRequest: 0.15,
  /** The word that hands leadership over is lost. */
  failedHandover: 0.6,
  /** A leader hands over just after it has proposed an entry. */
  suddenHandover: 0.01,
  /** A leader has no lease, and must ask its followers. */
  noLease: 0.9,
  /** A sync is done, and the process hears of it much later. */
  lateSync: 0.02,
  /** A read, or another call that needs no sync, takes long. */
  slowCall: 0.03,
  /** The process stands still while it waits for a majority to confirm a read or to store an entry. */
  stallInRead: 0.06,
  stallInWrite: 0.004,
  /** It stands still just after it has read from a client, who may go on at another node. */
  stallAtInput: 0.01,
  /** It stands still inside an MQTT publish of QoS 2, for longer than another node waits for the session. */
  stallInHandshake: 0.1,
  /** The process is killed between a proposal and its answer, and starts again at once. */
  deathInWrite: 0.003,
  /** A node dies while it opens or deletes a replica. */
  deathInMove: 0.4,
  /** Right after a node has logged something new, so in the middle of a change, it stalls or its disk does. */
  stallAtNews: 0.15,
  slowDiskAtNews: 0.3,
  /** A frame of replies is so late that the group has changed meanwhile. */
  lateFrame: 0.03,
} as const;
/** An event that has just happened happens again at the next occasion with this chance. A second attempt must cope too. */
const AGAIN = 0.4;
/** A process that has only just woken up from a short stall stalls again with this chance. */
const AGAIN_IN_TROUBLE = 0.9;

export type RareEvent = keyof typeof CHANCES;
export const RARE_EVENTS = Object.keys(CHANCES) as RareEvent[];

/** The events that are less than a failure. */
const TROUBLES: Partial<Record<RareEvent, Trouble>> = { lateSync: 'stall', slowCall: 'stall', slowDiskAtNews: 'stall' };

const REFUSALS: readonly UnavailableReason[] = ['refused', 'overloaded', 'unreachable'];
const LOST_ANSWERS: readonly UnavailableReason[] = ['linkLost', 'timeout', 'failed'];
const GIVEN_UP: readonly UnavailableReason[] = ['notLeader', 'leadershipLost', 'replaced', 'closed'];
/** Shorter than a lease, about as long as an election, and longer than most time limits. */
const DELAYS_MS = [10, 80, 160, 400, 900, 1500];
/** The first bytes of PUBLISH, of the same with DUP, and of PUBREL. */
const QOS2_PACKETS = [0x34, 0x3c, 0x62];
const SLOW_CALL_MS = 30;
const LINKS_AHEAD_MS = 2 * ELECTION_TIMEOUT_MS;
/** An event in the log is news if the node has not logged it for this long. */
const NEWS_MS = 2000;

export class RareEvents {
  isOn = false;
  /** Kills a node and starts it again, unless a fault is handling it. */
  restart: (node: ServerNode) => void = () => undefined;
  readonly #world: World;
  readonly #random: Random;
  readonly #events: ReadonlySet<RareEvent>;
  /** The events that have happened at their last occasion. */
  readonly #latest = new Set<RareEvent>();
  /** One node at a time stalls at an input. With several, nothing would happen that it could miss. */
  #stalledUntilMs = 0;

  constructor(world: World, random: Random, events: readonly RareEvent[]) {
    this.#world = world;
    this.#random = random;
    // A leader that has its lease waits for no majority.
    this.#events = new Set(events.includes('stallInRead') ? [...events, 'noLease'] : events);
  }

  /** Call it before the nodes start and after their `onLog` is set, and run them with `changes`. */
  attach(): void {
    if (this.#events.size > 0) for (const node of this.#world.nodes) this.#attach(node);
  }

  /** For the classes whose objects no factory creates. */
  get changes(): Faulty[] {
    const real = sound(Calls, 'call');
    const fails = (): boolean => this.#happens('failedCall');
    const error = this.#error.bind(this);
    const failingCalls = faulty(Calls, {
      async call(to, call, question, timeoutMs) {
        const isRemote = to !== privateOf(this, '#self');
        if (isRemote && fails()) throw error(REFUSALS);
        const answer = await real.call(this, to, call, question, timeoutMs);
        if (isRemote && fails()) throw error(LOST_ANSWERS);
        return answer as never;
      },
    });
    const hasLease = sound(Rounds, 'hasLease');
    const isLost = (): boolean => this.#happens('noLease');
    const lostLeases = faulty(Rounds, {
      hasLease(now) {
        return hasLease.call(this, now) && !isLost();
      },
    });
    return [failingCalls, lostLeases];
  }

  #happens(event: RareEvent, leastChance = 0): boolean {
    if (!this.isOn || !this.#events.has(event)) return false;
    const isAgain = this.#latest.delete(event);
    if (!this.#random.chance(Math.max(CHANCES[event], isAgain ? AGAIN : 0, leastChance))) return false;
    this.#latest.add(event);
    this.#world.history.count(`rare ${event}`);
    if (event !== 'noLease') this.#world.excuses.note(TROUBLES[event] ?? 'failure');
    if (event !== 'noLease' && event !== 'slowCall') this.#world.history.note('RARE', event);
    return true;
  }

  #error(reasons: readonly UnavailableReason[]): UnavailableError {
    return new UnavailableError(this.#random.pick(reasons), 'a rare event');
  }

  #delayMs(): number {
    return this.#random.pick(DELAYS_MS) * (0.5 + this.#random.next());
  }

  /** The links may stand still before the process, which then takes its peers for silent, and wakes up to their bytes. */
  #stallWithLinksFirst(node: ServerNode): void {
    const [world, durationMs] = [this.#world, this.#delayMs()];
    this.#stalledUntilMs = world.nowMs + 2 * LINKS_AHEAD_MS + durationMs + HEARTBEAT_MS;
    if (this.#random.chance(0.3)) node.freeze(durationMs);
    else {
      world.clients.after(SLOW_CALL_MS, () => world.clients.after(LINKS_AHEAD_MS, isolate(world, [node])));
      world.clients.after(LINKS_AHEAD_MS, node.freeze.bind(node, LINKS_AHEAD_MS + durationMs));
    }
  }

  /** The links may stand still for longer than the process, which then wakes up to old answers, and not to the news. */
  #stallWithLinksLast(node: ServerNode, durationMs: number): void {
    const world = this.#world;
    node.freeze(durationMs);
    if (this.#random.chance(0.5)) return;
    world.clients.after(SLOW_CALL_MS, () => world.clients.after(durationMs, isolate(world, [node])));
  }

  #attach(node: ServerNode): void {
    const { onLog } = node;
    const loggedMs = new Map<string, number>();
    let newsDelayMs = 0;
    node.onLog = (event, fields) => {
      onLog?.(event, fields);
      const isNews = event.includes('.') && this.#world.nowMs - (loggedMs.get(event) ?? -Infinity) > NEWS_MS;
      loggedMs.set(event, this.#world.nowMs);
      if (!isNews || /^(server|listener|route)/.test(event)) return;
      if (this.#happens('stallAtNews')) node.freeze(this.#delayMs());
      if (this.#happens('slowDiskAtNews')) newsDelayMs = 2 * this.#delayMs();
    };
    node.wrapFactories((inner, process) => ({
      ...inner,
      createRaftHost: (options) => {
        process.wakesWithTimers = this.#events.size > 0 && this.#random.chance(0.5);
        process.onInput = (fromHost, bytes) => {
          if (fromHost !== this.#world.clients.host) return;
          const isHandshake = QOS2_PACKETS.includes(bytes[0]!);
          if (isHandshake && this.#happens('stallInHandshake')) node.freeze(RELEASE_WAIT_MS + this.#delayMs());
          else if (this.#world.nowMs > this.#stalledUntilMs && this.#happens('stallAtInput'))
            this.#stallWithLinksFirst(node);
        };
        node.volume.extraMs = (after) => {
          if (after === 'call') return this.#happens('slowCall') ? SLOW_CALL_MS * this.#random.next() : 0;
          const extraMs = newsDelayMs + (this.#happens('lateSync') ? this.#delayMs() / 4 : 0);
          if (newsDelayMs > 0 && !this.#random.chance(AGAIN)) newsDelayMs = 0;
          return extraMs;
        };
        const host = inner.createRaftHost({ ...options, transport: this.#late(options.transport, process) });
        assert(host instanceof Host);
        const [send, openGroup] = [host.send.bind(host), host.openGroup.bind(host)];
        host.send = (group, message, mayWait) => {
          if (message.kind !== 'timeoutNow' || !this.#happens('failedHandover')) send(group, message, mayWait);
        };
        const destroyGroup = host.destroyGroup.bind(host);
        const mayDie = (): void => {
          if (this.#happens('deathInMove'))
            process.after(SLOW_CALL_MS * this.#random.next() ** 2, this.restart.bind(this, node));
        };
        host.destroyGroup = (id, options) => {
          mayDie();
          return destroyGroup(id, options);
        };
        host.openGroup = async (group) => {
          if (!host.isStored(group.id)) mayDie();
          const handle = await openGroup(group);
          this.#disturbGroup(handle, node, process);
          return handle;
        };
        return host;
      },
      createStream: (options) => {
        const stream = inner.createStream({ ...options, ...(options.gate && { gate: this.#moving(options.gate) }) });
        this.#overload(stream);
        return stream;
      },
    }));
  }

  /** A little later, so that the frames may have left, or a follower's answer may wait in a socket. */
  #shortly(process: Process, task: () => void): void {
    void process.sleep(this.#random.pick([0, 0.5, 1, 8]) * this.#world.network.delayMs).then(task);
  }

  /** A machine that gets into trouble stands still again and again, and longer each time. */
  #mayStall(event: RareEvent, node: ServerNode, process: Process): void {
    const { frozenUntilMs, lastStallMs } = process;
    const isInTrouble = this.#world.nowMs - frozenUntilMs < SLOW_CALL_MS && lastStallMs < DELAYS_MS.at(-1)! / 3;
    if (!this.#happens(event, isInTrouble ? AGAIN_IN_TROUBLE : 0)) return;
    const firstMs = this.#random.chance(0.7) ? HEARTBEAT_MS * (1 + this.#random.next()) : this.#delayMs();
    this.#shortly(process, () => {
      // Many occasions of one moment cause one stall.
      if (process.frozenUntilMs === frozenUntilMs)
        this.#stallWithLinksLast(node, isInTrouble ? 3 * lastStallMs : firstMs);
    });
  }

  #disturbGroup(handle: GroupHandle, node: ServerNode, process: Process): void {
    const [propose, readBarrier] = [handle.propose.bind(handle), handle.readBarrier.bind(handle)];
    const changeMembership = handle.changeMembership.bind(handle);
    const shortly = this.#shortly.bind(this, process);
    handle.propose = (record) => {
      this.#mayStall('stallInWrite', node, process);
      if (this.#happens('deathInWrite')) shortly(this.restart.bind(this, node));
      if (this.#happens('suddenHandover')) shortly(() => void handle.transferLeadership());
      return propose(record);
    };
    handle.readBarrier = async () => {
      this.#mayStall('stallInRead', node, process);
      await readBarrier();
      if (this.#happens('failedRequest')) throw new UnavailableError('notLeader', 'a rare event');
    };
    handle.changeMembership = async (members) => {
      await changeMembership(members);
      if (this.#happens('failedRequest')) throw this.#error(GIVEN_UP);
    };
  }

  #late(transport: RaftTransport, process: Process): RaftTransport {
    return {
      ...transport,
      send: (to, frame, link) => {
        const isReplies = !('kind' in frame) && frame.every(({ message }) => message.kind.endsWith('Reply'));
        if (!isReplies || !this.#happens('lateFrame')) transport.send(to, frame, link);
        // The host reuses its list of messages.
        else process.after(this.#delayMs(), transport.send.bind(transport, to, [...frame], link));
      },
    };
  }

  #moving(gate: StoreGate): StoreGate {
    return {
      shortage: (bytes) => (this.#happens('moving') ? { kind: 'moving' } : gate.shortage(bytes)),
      isShortOfMemory: gate.isShortOfMemory.bind(gate),
      holds: gate.holds.bind(gate),
    };
  }

  #overload(stream: StreamInstance): void {
    const [submit, execute] = [stream.submit.bind(stream), stream.execute.bind(stream)];
    const storeSequenced = stream.storeSequenced.bind(stream);
    const refusal = (): Promise<never> | undefined =>
      this.#happens('overloaded') ? Promise.reject(this.#error(['overloaded'])) : undefined;
    stream.submit = (submission) => {
      if (this.#happens('overloaded')) submission.settle({ kind: 'refused', reason: 'overloaded' });
      else submit(submission);
    };
    stream.execute = (operation) => refusal() ?? execute(operation);
    stream.storeSequenced = (batch) => refusal() ?? storeSequenced(batch);
  }
}
