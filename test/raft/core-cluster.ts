/**
 * Runs a group of real Raft cores step by step: messages, disk writes, timers and the clock move only when a test asks
 * for it. Raft's safety properties are checked after every step.
 */
import assert from 'node:assert/strict';
import type { NodeId } from '../../src/base/brand.ts';
import type { Effects } from '../../src/raft/core/effects.ts';
import type { CoreOptions, RaftInput } from '../../src/raft/core/input.ts';
import { makeMembership } from '../../src/storage/format/membership.ts';
import type { PeerMessage } from '../../src/raft/messages.ts';
import { allocateRecord, RECORD_HEADER_BYTES } from '../../src/storage/format/record.ts';
import { CoreChecks } from './core-checks.ts';
import { effectLines, messageText } from './event-text.ts';
import { CoreNode, ELECTION_TIMEOUT_MIN_MS, NO_HARD_STATE } from './core-node.ts';

const QUIET_AFTER_ROUNDS = 200;

export interface ClusterOptions {
  readonly nodes: number;
  /** The number of nodes that are voters at first; by default all. */
  readonly voters?: number;
  readonly firstLeader?: string;
  readonly core?: Partial<CoreOptions>;
  /** Called with one line of text per event. */
  readonly onEvent?: (event: string) => void;
}

function recordOf(value: string): Buffer {
  const record = allocateRecord(value.length);
  record.write(value, RECORD_HEADER_BYTES, 'latin1');
  return record;
}

export class CoreCluster {
  readonly nodes = new Map<string, CoreNode>();
  /** Messages sent but not delivered yet. */
  network: PeerMessage[] = [];
  readonly reads: { readonly node: string; readonly context: number; readonly index: number }[] = [];
  readonly abortedReads: number[] = [];
  readonly snapshotsWanted: { readonly from: string; readonly to: string }[] = [];
  readonly membershipOutcomes: string[] = [];
  readonly brokenChains: { readonly node: string; readonly index: number }[] = [];
  /** Nodes whose disk writes complete only when the test calls `write`. */
  readonly slowDisks = new Set<string>();
  #isolated = new Set<string>();
  readonly #checks = new CoreChecks({ trustDisk: true });
  readonly #roles = new Map<string, string>();
  readonly #say: (event: string) => void;
  now = 1000;

  constructor(options: ClusterOptions) {
    this.#say = options.onEvent ?? (() => undefined);
    const ids = Array.from({ length: options.nodes }, (_, at) => `n${at + 1}` as NodeId);
    const membership = makeMembership({ voters: ids.slice(0, options.voters ?? options.nodes) });
    const first = { membership, firstLeader: options.firstLeader as NodeId | undefined };
    for (const id of ids) {
      const node = new CoreNode(id, first, options.core ?? {}, {
        send: (sender, message) => {
          this.#checks.said(sender, message);
          this.#say(`${sender.id} -> ${message.to} ${messageText(message)}`);
          this.network.push(message);
        },
        applied: (applier, entry) => {
          this.#checks.applied(applier, entry);
        },
        stepped: (stepper) => {
          this.#checks.stepped(stepper);
          this.#tellRole(stepper);
        },
        effects: (owner, effects) => {
          this.#collect(owner, effects);
        },
      });
      this.nodes.set(id, node);
    }
  }

  #tellRole(node: CoreNode): void {
    const { role } = node.core;
    if ((this.#roles.get(node.id) ?? role) !== role) this.#say(`${node.id} becomes ${role}`);
    this.#roles.set(node.id, role);
  }

  #collect(owner: CoreNode, effects: Effects): void {
    for (const line of effectLines(owner.id, effects)) this.#say(line);
    for (const { context, index } of effects.reads) this.reads.push({ node: owner.id, context, index });
    this.abortedReads.push(...effects.abortedReads);
    for (const { to } of effects.snapshots) this.snapshotsWanted.push({ from: owner.id, to });
    if (effects.membershipOutcome !== undefined) this.membershipOutcomes.push(effects.membershipOutcome);
    if (effects.brokenChain !== undefined) {
      this.brokenChains.push({ node: owner.id, index: effects.brokenChain.index });
    }
  }

  node(id: string): CoreNode {
    const node = this.nodes.get(id);
    assert.ok(node !== undefined, `no node ${id}`);
    return node;
  }

  core(id: string) {
    return this.node(id).core;
  }

  get leaders(): string[] {
    return [...this.nodes.values()].filter((node) => node.isUp && node.core.role === 'leader').map(({ id }) => id);
  }

  applied(id: string): string[] {
    return this.node(id).applied;
  }

  advance(ms: number): void {
    this.now += ms;
  }

  // --- Single steps ---

  step(id: string, input: RaftInput): void {
    this.node(id).step(input, this.now);
    this.node(id).drain();
  }

  write(id: string): void {
    this.node(id).completeWrite(this.now);
    this.node(id).drain();
  }

  load(id: string): void {
    this.node(id).completeLoad(this.now);
    this.node(id).drain();
  }

  /** Delivers the first undelivered message for which `which` returns true; by default the first of all. */
  deliver(which: (message: PeerMessage) => boolean = () => true): PeerMessage {
    const at = this.network.findIndex(which);
    assert.ok(at >= 0, 'no such message is under way');
    const [message] = this.network.splice(at, 1);
    assert.ok(message !== undefined);
    this.#say(`${message.to} <- ${message.from} ${messageText(message)}`);
    this.step(message.to, { kind: 'peer', message });
    return message;
  }

  drop(which: (message: PeerMessage) => boolean = () => true): void {
    this.network = this.network.filter((message) => !which(message));
  }

  // --- Running until nothing is left to do ---

  isolate(...ids: string[]): void {
    this.#isolated = new Set(ids);
  }

  heal(): void {
    this.#isolated.clear();
  }

  #reaches(message: PeerMessage): boolean {
    if (!this.node(message.to).isUp) return false;
    return this.#isolated.has(message.from) === this.#isolated.has(message.to);
  }

  /**
   * Completes disk writes and reads and delivers messages until none are left. Messages to unreachable nodes are lost.
   */
  run(): void {
    for (let round = 0; round < QUIET_AFTER_ROUNDS; round++) {
      let busy = false;
      for (const node of this.nodes.values()) {
        if (!node.isUp) continue;
        node.drain();
        while (node.loads.length > 0) node.completeLoad(this.now);
        while (node.writes.length > 0 && !this.slowDisks.has(node.id)) {
          busy = true;
          node.completeWrite(this.now);
        }
        node.drain();
      }
      for (const message of this.network.splice(0)) {
        if (!this.#reaches(message)) continue;
        busy = true;
        this.#say(`${message.to} <- ${message.from} ${messageText(message)}`);
        this.step(message.to, { kind: 'peer', message });
      }
      if (!busy) return;
    }
    assert.fail('the group does not come to rest');
  }

  // --- Requests of tests ---

  /**
   * Advances the clock by an election timeout, so that no node still counts on the leader, and fires the election timer
   * of `id`.
   */
  timeout(id: string): void {
    this.advance(ELECTION_TIMEOUT_MIN_MS);
    this.step(id, { kind: 'electionTimeout' });
  }

  elect(id: string): void {
    this.timeout(id);
    this.run();
    assert.equal(this.core(id).role, 'leader', `${id} was not elected`);
  }

  heartbeat(id: string): void {
    this.advance(50);
    this.step(id, { kind: 'heartbeatTimeout' });
    this.run();
  }

  propose(id: string, ...values: string[]): void {
    this.step(id, { kind: 'propose', records: values.map(recordOf) });
  }

  /** Proposes an entry that the leader may hold back from spare members. */
  proposeToHold(id: string, value: string): void {
    this.step(id, { kind: 'propose', records: [recordOf(value)], mayHold: true });
  }

  read(id: string, context: number): void {
    this.#checks.readAsked(context);
    this.step(id, { kind: 'readIndex', context });
  }

  changeMembership(id: string, voters: string[], learners: string[] = []): void {
    const change = { voters: voters as NodeId[], learners: learners as NodeId[] };
    this.step(id, { kind: 'changeMembership', change });
  }

  transfer(id: string, to?: string): void {
    this.step(id, { kind: 'transferLeadership', to: to as NodeId | undefined });
  }

  /** Copies the durable checkpoint of `from` to `to`, as a host does when its core asks for a snapshot transfer. */
  installCheckpoint(from: string, to: string): void {
    const { checkpoint } = this.node(from).disk;
    this.node(to).receiveCheckpoint(from as NodeId, checkpoint, this.now);
    const { index } = checkpoint.point;
    this.step(from, { kind: 'snapshotSent', to: to as NodeId, index, success: true });
    this.run();
  }

  crash(id: string): void {
    this.node(id).crash();
  }

  restart(id: string): void {
    this.node(id).restart(this.now);
    this.node(id).drain();
  }

  /** Restarts `id` without the log entries after index `keepThrough`, and without its term and vote. */
  loseDisk(id: string, keepThrough: number): void {
    const { disk } = this.node(id);
    this.crash(id);
    disk.repairing = true;
    disk.cutTo(keepThrough);
    disk.hardState = { ...NO_HARD_STATE, term: disk.termAt(disk.lastIndex) ?? NO_HARD_STATE.term };
    this.#checks.forgetPromises(id as NodeId);
    this.restart(id);
  }
}

/** A group of `nodes` members with leader n1, and nothing left to do. */
export function ledByFirst(
  nodes = 3,
  options: Partial<ConstructorParameters<typeof CoreCluster>[0]> = {},
): CoreCluster {
  const cluster = new CoreCluster({ nodes, ...options });
  cluster.elect('n1');
  return cluster;
}
