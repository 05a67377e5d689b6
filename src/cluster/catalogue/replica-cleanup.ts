/**
 * Finds out on the meta leader which nodes have removed their copies of deleted streams, so that the catalogue may
 * forget those deletions. It asks again for as long as a copy may be left.
 */
import type { NodeId } from '../../base/brand.ts';
import { settleAll } from '../../base/caught-bugs.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { NODE_ANSWER_MS } from '../../base/time-limits.ts';
import type { RaftHost } from '../../raft/index.ts';
import type { Calls } from '../calls.ts';
import type { MetaMember } from '../meta/meta-member.ts';
import { REPLICA_CLEANUP_MS } from '../time-limits.ts';
import type { LingeringStream } from './catalogue-state.ts';

/** Most streams that one node is asked about at a time. */
const MAX_ASKED = 4096;

interface ReplicaCleanupOptions {
  readonly runtime: Runtime;
  readonly calls: Calls;
  readonly host: RaftHost;
  readonly meta: MetaMember;
}

export class ReplicaCleanup {
  readonly #options: ReplicaCleanupOptions;
  /** Stays set while the nodes are being asked. */
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: ReplicaCleanupOptions) {
    this.#options = options;
    const { calls, host, meta } = options;
    calls.serve('keptGroups', ({ index, groups }) => {
      // A node that is behind may yet create its copy.
      const isBehind = (meta.status?.lastApplied ?? 0) < index;
      return { groups: groups.filter((group) => isBehind || host.isStored(group) || host.group(group) !== undefined) };
    });
  }

  /** Call it after a deletion, and when the status of the meta group has changed. */
  review(): void {
    if (this.#isStopped || this.#options.meta.status?.role !== 'leader') return;
    this.#timer ??= this.#options.runtime.after(REPLICA_CLEANUP_MS, () => void this.#survey());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #survey(): Promise<void> {
    const { catalogue } = this.#options.meta;
    const streams = catalogue.lingeringStreams();
    const heldBy = (node: NodeId) => streams.filter(({ holders }) => holders.includes(node)).slice(0, MAX_ASKED);
    const nodes = [...new Set(streams.flatMap(({ holders }) => holders))];
    await settleAll(nodes.map((node) => this.#ask(node, heldBy(node))));
    this.#timer = undefined;
    if (catalogue.lingeringStreams().length > 0) this.review();
  }

  /** @throws {UnavailableError} */
  async #ask(node: NodeId, streams: readonly LingeringStream[]): Promise<void> {
    const { calls, meta } = this.#options;
    const question = { index: meta.leading().status.lastApplied, groups: streams.map(({ group }) => group) };
    const kept = new Set((await calls.call(node, 'keptGroups', question, NODE_ANSWER_MS)).groups);
    const groupNames = streams.filter(({ group }) => !kept.has(group)).map(({ groupName }) => groupName);
    if (groupNames.length > 0) await meta.writer.noteRemoved({ node, groupNames });
  }
}
