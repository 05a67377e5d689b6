/**
 * Restarts an in-memory group after all members have lost its data, or have dropped it because most had
 * (majority-loss.ts). A member without data reports that as long as it knows no leader. Once it has heard the same from
 * every voter, it counts as a full member again. A voter that still had data would not report a loss. And without a
 * healthy majority nothing can have been committed meanwhile, because any leader's quorum includes a voter that is not
 * repairing. Terms and votes are on disk, and survive.
 *
 * The state machine keeps some pages on disk for this case (persistent pages), which may differ in age between members.
 * A member starts only with the latest ones, and gets them from the member that has them. So pages that a leader had on
 * its own disk before it answered a client are never lost.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { Logger } from '../../../base/logger.ts';
import { NO_ACTIONS, type Action, type Actions } from '../actions.ts';
import type { GroupView } from '../group-view.ts';
import type { NodeView } from '../node-view.ts';
import { type GroupStorage, isLater, type PersistentPoint } from '../../../storage/index.ts';
import type { PersistentNotice } from '../../frames.ts';
import { MajorityLoss } from './majority-loss.ts';

export class MemoryLoss {
  readonly #node: NodeView;
  readonly #storage: GroupStorage;
  readonly #logger: Logger;
  readonly #majority: MajorityLoss;
  /** Members that reported the same loss; undefined if this replica has lost nothing. */
  #empty: Set<NodeId> | undefined;
  /** Positions of the members' persistent pages. */
  readonly #points = new Map<NodeId, PersistentPoint>();
  #begins = false;
  /** True while later pages from another member are being written to disk. */
  #takes = false;

  constructor(node: NodeView, storage: GroupStorage, logger: Logger) {
    this.#node = node;
    this.#storage = storage;
    this.#logger = logger;
    this.#majority = new MajorityLoss(node);
  }

  /** The log and state of a memory group are lost, after a restart or because this replica dropped them. */
  found(): void {
    this.#empty = new Set();
    this.#points.clear();
  }

  /** `from` reports the position of its persistent pages, or sends the pages. */
  persistentAt(from: NodeId, { point, pages }: PersistentNotice, group: GroupView): Actions {
    if (this.#empty === undefined || !group.hasNothing) return NO_ACTIONS;
    this.#points.set(from, point);
    const { persistent } = this.#storage;
    if (isLater(persistent.point, point)) return [{ kind: 'run', actions: this.#sendPages(from) }];
    if (pages.length === 0 || !isLater(point, persistent.point) || !group.core.repairing || this.#begins)
      return NO_ACTIONS;
    const copies = pages.map(([key, value]) => [Buffer.from(key), Buffer.from(value)] as const);
    this.#takes = true;
    return [
      {
        kind: 'write',
        change: (batch) => {
          persistent.put(batch, point, { isWhole: true, pages: copies });
        },
        durable: () => {
          this.#takes = false;
          return NO_ACTIONS;
        },
      },
    ];
  }

  nothingLeftAt(from: NodeId, group: GroupView): Actions {
    this.#majority.reported(from);
    const empty = this.#empty;
    if (empty === undefined || !group.core.repairing || !group.hasNothing || this.#begins) return NO_ACTIONS;
    empty.add(from);
    // A node that is just joining doesn't know the voters, and isn't one.
    if (!group.members.isVoter) return NO_ACTIONS;
    const others = group.members.voterSets.flat().filter((voter) => voter !== this.#node.node);
    // An older report says nothing: a leader may have repaired that voter since.
    if (!others.every((voter) => empty.has(voter) && this.#majority.hasNothing(voter))) return NO_ACTIONS;
    // The report about a voter's persistent pages may still be on its way.
    if (!others.every((voter) => this.#points.has(voter))) return NO_ACTIONS;
    const own = this.#storage.persistent.point;
    return others.some((voter) => isLater(this.#points.get(voter)!, own)) ? NO_ACTIONS : [this.#begin(group)];
  }

  /** Starts the group again, when this replica durably counts as a full member. */
  #begin(group: GroupView): Action {
    this.#begins = true;
    this.#logger.warn({}, 'group.beginsAgainEmpty');
    return {
      kind: 'write',
      change: (batch) => {
        this.#storage.setRepairing(batch, false);
      },
      durable: () => {
        this.#begins = false;
        // The others may have elected a leader meanwhile, which would count on the entries that it has sent here.
        return [group.hasNothing ? { kind: 'restartAfterMemoryLoss' } : this.#stayInRepair(group)];
      },
    };
  }

  #stayInRepair(group: GroupView): Action {
    return {
      kind: 'write',
      change: (batch) => {
        this.#storage.setRepairing(batch, group.core.repairing);
      },
    };
  }

  /** Called with every beat: drops the data if the group can't continue with it, and reports a loss to the others. */
  beat(group: GroupView): Actions {
    if (this.#storage.storage !== 'memory') return NO_ACTIONS;
    const drop = this.#majority.mustDrop(group, this.#empty !== undefined) ? this.drop(group) : NO_ACTIONS;
    if (this.#empty === undefined || !group.hasNothing) return drop;
    return [...drop, ...this.#tell(group)];
  }

  /** Drops the log and state of a memory group, as a restart of this process would. */
  drop(group: GroupView): Actions {
    this.#logger.warn(group.core.lastEntry, 'group.dropsMemory');
    return [{ kind: 'rebuild' }];
  }

  #tell(group: GroupView): Action[] {
    const { group: id, persistent } = this.#storage;
    const others = group.members.all.filter((node) => node !== this.#node.node);
    return others.flatMap((to): Action[] => [
      {
        kind: 'sendFrame',
        to,
        frame: { kind: 'persistentPages', group: id, point: persistent.point, pages: [] },
        link: 'control',
      },
      { kind: 'sendFrame', to, frame: { kind: 'nothingLeft', group: id }, link: 'control' },
    ]);
  }

  /** Sends the persistent pages to `to`. If they get lost, it asks again with its next beat. */
  async *#sendPages(to: NodeId): AsyncGenerator<Action> {
    // While newer pages are being written, those on disk don't match the position known in memory (found by a random
    // simulation run).
    if (this.#takes || this.#node.pendingBulkBytes(to) > 0) return;
    const { group, persistent } = this.#storage;
    const { point } = persistent;
    try {
      const pages = await persistent.read();
      if (persistent.point !== point) return;
      yield { kind: 'sendFrame', to, frame: { kind: 'persistentPages', group, point, pages }, link: 'bulk' };
    } catch (error) {
      yield { kind: 'reportRead', error };
    }
  }
}
