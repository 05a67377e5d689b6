/**
 * Renames a standalone server that ran without a name, so that it can become a node of a cluster. Its groups and its
 * catalogue still list it as `UNNAMED_NODE`. That node is this one, so each group may continue alone under the new
 * name, and the catalogue treats it as a move of each stream. Every step is derived from what is stored, and is
 * repeated after a crash.
 */
import { pause, type Runtime } from '../base/runtime.ts';
import { SHORT_POLL_MS } from '../base/time-limits.ts';
import { META_GROUP, type GroupId, type GroupStatus, type RaftHost } from '../raft/index.ts';
import type { MetaMember } from './meta/meta-member.ts';
import { type StreamAssignment, UNNAMED_NODE } from './types.ts';

export interface RenamingOptions {
  readonly host: RaftHost;
  readonly meta: MetaMember;
  readonly runtime: Runtime;
  /** See `ClusterNode.catalogueIsCurrent`. */
  readonly catalogueIsCurrent: () => Promise<void>;
}

export class Renaming {
  readonly #options: RenamingOptions;

  constructor(options: RenamingOptions) {
    this.#options = options;
  }

  /** Renames the node in the meta group and in the catalogue. Call it before any other node can join. */
  async renameInCatalogue(): Promise<void> {
    const { host, meta, runtime } = this.#options;
    const { catalogue, writer } = meta;
    // The members, and the streams, may be in the part of the log that the disk has not returned yet.
    while (this.#isReadingAlone()) await pause(runtime, SHORT_POLL_MS);
    const { voters, learners } = meta.status!;
    const hasOthers = [...voters, ...learners].some((node) => node !== host.node && node !== UNNAMED_NODE);
    const isUnread = host.care(META_GROUP)?.standing().unread !== undefined;
    if (hasOthers || isUnread || catalogue.wasRemoved(UNNAMED_NODE)) return;
    if (!voters.includes(host.node)) host.care(META_GROUP)?.continueAlone();
    while (meta.status?.ready !== true) await pause(runtime, SHORT_POLL_MS);
    await writer.changeNode('admit', host.node);
    const streams = catalogue.accounts().flatMap((account) => catalogue.streams(account));
    await Promise.all(streams.map((stream) => this.#move(stream)));
    await writer.changeNode('remove', UNNAMED_NODE);
  }

  #isReadingAlone(): boolean {
    const standing = this.#options.host.care(META_GROUP)?.standing();
    return standing?.unread?.isLasting === false && standing.voterSets.flat().length === 1;
  }

  /** Call it with every status of a stream's group. */
  async renameIn(group: GroupId, status: GroupStatus): Promise<void> {
    if (!hasOnlyOldName(status)) return;
    const { host, meta, catalogueIsCurrent } = this.#options;
    await catalogueIsCurrent();
    const assignment = meta.catalogue.streamOfGroup(group);
    const current = host.group(group)?.status;
    if (assignment?.firstLeader !== UNNAMED_NODE || current === undefined || !hasOnlyOldName(current)) return;
    // A group has no voters if the single server stopped before it had stored it, but also if this node joins it again.
    if (current.voters.length > 0 || assignment.generation === 1) host.care(group)?.continueAlone();
  }

  /** The move is settled at once: a group would wait for ever to hear from a holder with the old name. */
  async #move({ account, name, config, members, revision: expectedRevision }: StreamAssignment): Promise<void> {
    const { host, meta } = this.#options;
    if (members.includes(UNNAMED_NODE)) {
      await meta.writer.change({ kind: 'updateStream', account, name, config, members: [host.node], expectedRevision });
    }
    const { reconfiguration, generation } = meta.catalogue.stream(account, name)!;
    if (reconfiguration?.holders.includes(UNNAMED_NODE) !== true) return;
    await meta.writer.change({ kind: 'settleStream', account, name, generation });
  }
}

function hasOnlyOldName({ voters, learners }: GroupStatus): boolean {
  return learners.length === 0 && voters.every((node) => node === UNNAMED_NODE);
}
