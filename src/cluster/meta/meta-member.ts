/**
 * This node's replica of the meta group, the Raft group that keeps the catalogue of streams. It gives access to the
 * group and the catalogue, and reports their changes.
 */
import type { NodeId } from '../../base/brand.ts';
import { damageFrom, UnavailableError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { META_GROUP } from '../../raft/index.ts';
import type { GroupCare, GroupHandle, GroupId, GroupOptions, GroupStatus, RaftHost } from '../../raft/index.ts';
import { CatalogueMachine } from '../catalogue/catalogue-machine.ts';
import { salvageCatalogue } from '../catalogue/catalogue-salvage.ts';
import { CatalogueState } from '../catalogue/catalogue-state.ts';
import { CatalogueWriter, type CatalogueWriterOptions } from '../catalogue/catalogue-writer.ts';
import { labelOldStreams } from '../former/unlabelled-streams.ts';

export const META_GROUP_NAME = '_meta_';

interface Members {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

interface MetaMemberOptions extends Omit<CatalogueWriterOptions, 'state'> {
  /** The newest apply level that this version knows. */
  readonly newestLevel: number;
}

export class MetaMember {
  readonly catalogue = new CatalogueState();
  readonly writer: CatalogueWriter;
  /** The groups that a version before 0.4 has written last, until they are current (former/inherited-replicas.ts). */
  readonly inherited = new Set<GroupId>();
  readonly #host: RaftHost;
  readonly #newestLevel: number;
  #handle: GroupHandle | undefined;
  #machine: CatalogueMachine | undefined;

  constructor(host: RaftHost, options: MetaMemberOptions) {
    this.#newestLevel = options.newestLevel;
    this.#host = host;
    this.writer = new CatalogueWriter({ ...options, state: this.catalogue });
  }

  get node(): NodeId {
    return this.#host.node;
  }

  get status(): GroupStatus | undefined {
    return this.#handle?.status;
  }

  /**
   * Returns the group's handle. @throws {UnavailableError} if the group is not open on this node, or another node leads
   * it.
   */
  leading(): GroupHandle {
    const handle = this.#handle;
    if (handle?.status.role !== 'leader')
      throw new UnavailableError('notLeader', 'this node does not lead the meta group');
    return handle;
  }

  /**
   * Returns the catalogue as it is once this node's whole log is committed. After a crash, the applied one is only as
   * new as its checkpoint. @throws {UnavailableError} if the group is not open
   */
  catalogueAtEnd(): Promise<CatalogueState> {
    const entries = this.#care().unappliedEntries();
    return this.#machine!.preview(entries);
  }

  /** If this node is appointed as the leader, it gives no new stream a lower group id. */
  reserveGroupsBelow(group: GroupId): void {
    if (this.#machine !== undefined) this.#machine.reservedBelow = group;
  }

  /** See `GroupCare.discard`. */
  discard(): Promise<void> {
    this.#machine?.historyEnds();
    return this.#care().discard();
  }

  #care(): GroupCare {
    const care = this.#host.care(META_GROUP);
    if (care === undefined) throw new UnavailableError('closed', `the meta group is not open on ${this.node}`);
    return care;
  }

  /** Deletes the group on this node, and forgets its catalogue. Another meta group may be opened afterwards. */
  async destroy(): Promise<void> {
    this.#handle = undefined;
    await this.#host.destroyGroup(META_GROUP);
    // The next cluster counts its groups from the beginning.
    this.#host.newGroupsBeginAt(META_GROUP);
    this.catalogue.replace(new CatalogueState().content());
  }

  /**
   * Opens the group of a server that has never had peers. No replica can repair it, so damage is salvaged.
   * @throws {StorageError} STORAGE_READ if the disk doesn't return an entry, which the next start may read
   */
  async openAlone(logger: Logger): Promise<void> {
    const host = this.#host;
    const open = (): Promise<void> => this.open({ voters: [host.node], learners: [] });
    const isLost = !host.isStored(META_GROUP) && (await host.storedGroups()).length > 0;
    const damage = isLost ? 'it is missing' : await damageFrom(open(), host.hasCutFiles);
    if (damage === undefined) return;
    // Nothing proves that the result lists every stream, or has its latest configuration.
    await host.noteLoss();
    const added = await salvageCatalogue(host, META_GROUP_NAME);
    const groupsWithoutLabel = (await host.storedGroups()).filter((group) => host.nameOf(group) === undefined);
    logger.error(
      { damage, streamsFromLabels: added.map(({ name }) => name), groupsWithoutLabel },
      'catalogue.salvaged',
    );
    await open();
  }

  /**
   * Opens the group of a member of a cluster. If it was founded alone, a damaged log may not show the later members. It
   * then waits for a leader or a rescue, like any damaged replica.
   */
  async reopen(founders: Members): Promise<void> {
    if ((await damageFrom(this.open(founders), true)) === undefined) return;
    await this.open(founders, { nodes: [this.node], areMembers: false });
  }

  /**
   * Creates the group with this membership, or recovers it with the stored one. The first voter becomes the first
   * leader.
   */
  async open(membership: Members, others?: GroupOptions['others']): Promise<void> {
    const firstLeader = membership.learners.length === 0 ? membership.voters[0] : undefined;
    for (const group of await labelOldStreams(this.#host)) this.inherited.add(group).add(META_GROUP);
    const handle = await this.#host.openGroup({
      id: META_GROUP,
      name: META_GROUP_NAME,
      storage: 'file',
      ...(others && { others }),
      bootstrap: { ...membership, ...(firstLeader === undefined ? {} : { firstLeader }) },
      machine: (group) => {
        this.writer.attach(group);
        this.#machine = new CatalogueMachine(this.catalogue, this.writer, this.#newestLevel);
        return this.#machine;
      },
    });
    this.#handle = handle;
    this.writer.statusChanged(handle.status);
  }
}
