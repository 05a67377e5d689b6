/** Lists the stream replicas that are open on this node. stream-opener.ts changes it, all others read it. */
import type { NodeId, TimestampUs } from '../base/brand.ts';
import type { Runtime } from '../base/runtime.ts';
import { type Catalogue, type ClusterNode, type StreamAssignment } from '../cluster/index.ts';
import type { ConsumerSet } from '../consumer/index.ts';
import type { GroupId, GroupStatus } from '../raft/index.ts';
import type { StreamInstance } from '../stream/index.ts';
import { StreamSourcing } from '../sourcing/index.ts';

export interface LocalStream {
  readonly assignment: StreamAssignment;
  readonly instance: StreamInstance;
  readonly consumers: ConsumerSet;
  readonly sourcing: StreamSourcing;
  /** Since when this node has known the current leader. */
  readonly leaderSinceUs: TimestampUs | undefined;
}

export class LocalStreams {
  readonly #cluster: ClusterNode;
  readonly #catalogue: Catalogue;
  readonly #runtime: Runtime;
  readonly #open = new Map<GroupId, LocalStream>();
  /** Called when the status or configuration of their group has changed. */
  readonly #watchers = new Map<GroupId, Set<() => void>>();
  /** Replicas that joined, restarted or lost data, and are not up to date yet. They must not answer for the stream. */
  readonly #unreadable = new Set<GroupId>();
  readonly #leaders = new Map<GroupId, NodeId | undefined>();
  #listed: ((group: GroupId) => void) | undefined;

  constructor(cluster: ClusterNode, runtime: Runtime) {
    this.#cluster = cluster;
    this.#catalogue = cluster.catalogue;
    this.#runtime = runtime;
  }

  /** Sets the one listener that is called after a replica was added or removed. */
  onListed(listener: (group: GroupId) => void): void {
    this.#listed = listener;
  }

  get(group: GroupId): LocalStream | undefined {
    return this.#open.get(group);
  }

  /** False while the replica is behind, and for a follower whose disk has paused, which is about to fall behind. */
  isReadable(group: GroupId): boolean {
    if (this.#unreadable.has(group)) return false;
    const { node } = this.#cluster;
    return !this.avoidsDisk || (this.#leaders.get(group) ?? node) === node;
  }

  /** See `NodeFitness.avoidsDisk`. */
  get avoidsDisk(): boolean {
    return this.#cluster.host.fitness.avoidsDisk;
  }

  find(account: string, name: string): LocalStream | undefined {
    const assignment = this.#catalogue.stream(account, name);
    return assignment && this.#open.get(assignment.group);
  }

  all(): Iterable<LocalStream> {
    return this.#open.values();
  }

  /**
   * Resolves when this node leads the stream, is ready and has applied configuration `revision`. Resolves with
   * undefined after `timeoutMs`.
   */
  whenReady(group: GroupId, revision: number, timeoutMs: number): Promise<LocalStream | undefined> {
    const ready = (): LocalStream | undefined => {
      const local = this.#open.get(group);
      return local !== undefined && local.instance.status.ready && local.instance.configRevision >= revision
        ? local
        : undefined;
    };
    const now = ready();
    if (now !== undefined) return Promise.resolve(now);
    return new Promise((resolve) => {
      const watchers = this.#watchers.getOrInsert(group, new Set());
      const finish = (local: LocalStream | undefined): void => {
        watchers.delete(look);
        if (watchers.size === 0) this.#watchers.delete(group);
        timer.cancel();
        resolve(local);
      };
      const look = (): void => {
        const local = ready();
        if (local !== undefined) finish(local);
      };
      const timer = this.#runtime.after(timeoutMs, () => {
        finish(undefined);
      });
      watchers.add(look);
    });
  }

  /** Lists a replica that was just opened. It is not readable until its status says so. */
  add(local: LocalStream): void {
    this.#unreadable.add(local.assignment.group);
    this.#open.set(local.assignment.group, local);
    this.#listed?.(local.assignment.group);
  }

  /** The stream was deleted. Its group may still report statuses until it is closed. */
  unlist(group: GroupId): void {
    this.#open.delete(group);
    this.#listed?.(group);
  }

  /** The group was closed on this node. */
  forget(group: GroupId): void {
    this.unlist(group);
    this.#unreadable.delete(group);
    this.#leaders.delete(group);
  }

  noteAssignment(assignment: StreamAssignment): void {
    const local = this.#open.get(assignment.group);
    if (local !== undefined) this.#open.set(assignment.group, { ...local, assignment });
  }

  noteStatus(group: GroupId, { leader, current }: GroupStatus): void {
    if (current) this.#unreadable.delete(group);
    else this.#unreadable.add(group);
    const local = this.#open.get(group);
    if (local === undefined || this.#leaders.get(group) === leader) return;
    this.#leaders.set(group, leader);
    const leaderSinceUs = leader === undefined ? undefined : this.#runtime.wallUs();
    this.#open.set(group, { ...local, leaderSinceUs });
  }

  /** Lets the callers of `whenReady` check the group again. */
  wake(group: GroupId): void {
    const watchers = this.#watchers.get(group);
    if (watchers !== undefined) for (const look of [...watchers]) look();
  }
}
