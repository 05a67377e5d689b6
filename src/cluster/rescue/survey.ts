/**
 * Collects the facts from which a rescue is planned: the state of this node's replicas, and the nodes to which the
 * catalogue assigns each stream.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { isFailedRead } from '../../base/errors.ts';
import type { GroupId, LogEnd, RaftHost, Standing } from '../../raft/index.ts';
import { type CatalogueState, holdersOf } from '../catalogue/catalogue-state.ts';
import type { MetaJoiner } from '../meta/meta-joiner.ts';
import type { CatalogueSurvey, GroupEnd, LogMatch, NodeSurvey } from './step-messages.ts';

export interface Survey extends NodeSurvey {
  /** For each group, whether this node's log has the last entry of another node's. Missing: that is not known. */
  readonly hasEndOf?: ReadonlyMap<GroupId, ReadonlyMap<NodeId, boolean>>;
  /** The groups in which this node is a `Diagnosis.challenger` with later promises than the other history's. */
  readonly outweighsIn?: ReadonlySet<GroupId> | undefined;
}

export type Surveys = ReadonlyMap<NodeId, Survey>;

/** Answers the questions of a survey on this node. */
export class Surveyor {
  readonly #host: RaftHost;
  /** Covers closed groups. Reading thousands of logs may take longer than one survey waits. */
  readonly #standings = new Map<GroupId, Promise<Standing>>();

  constructor(host: RaftHost) {
    this.#host = host;
  }

  async survey(joiner: MetaJoiner, asked: { leadsMeta: boolean; readsClosed: boolean }): Promise<NodeSurvey> {
    const host = this.#host;
    if (asked.readsClosed) await Promise.all(Array.from(host.groups(), ({ id }) => host.care(id)!.readAgain()));
    const stored: Record<GroupId, Standing> = {};
    for (const group of asked.readsClosed ? await host.storedGroups() : []) {
      const standing = await this.#standingOfClosed(group);
      if (standing !== undefined) stored[group] = standing;
    }
    this.#standings.clear();
    const closed = Object.fromEntries((await host.storedGroups()).map((group) => [group, true as const]));
    const open = Object.fromEntries(Array.from(host.groups(), ({ id }) => [id, host.care(id)!.standing()]));
    const named = [...groupsOf(open), ...groupsOf(closed)].map((group) => [group, host.nameOf(group)] as const);
    const names = Object.fromEntries(named.filter(([, name]) => name !== undefined));
    const { isMember, identity, firstGroup } = joiner;
    const facts = { isMember, wasRescued: identity.hasChanged, expectsLoss: host.expectsLoss, firstGroup };
    return { ...facts, leadsMeta: asked.leadsMeta, open, closed, stored, names };
  }

  /** Call it for an entry before the end of this node's log. */
  async match({ group, end }: GroupEnd): Promise<LogMatch> {
    const care = this.#host.care(group);
    const entry = care
      ? care.entryAt(end.index)
      : await this.#host.stored.entryAt(group, end.index).catch(nothingUnlessUnread);
    if (entry === undefined) return 'unknown';
    return isSameEnd(entry, end) ? 'has' : 'differs';
  }

  /** Undefined for a memory group, and for one that was deleted meanwhile. */
  async #standingOfClosed(group: GroupId): Promise<Standing | undefined> {
    const { stored } = this.#host;
    if (stored.describe(group)?.storage !== 'file') return undefined;
    if (!this.#standings.has(group)) this.#standings.set(group, stored.standing(group));
    const standing = this.#standings.get(group)!;
    standing.catch(() => this.#standings.delete(group));
    return standing.catch(nothingUnlessUnread);
  }
}

/** A replica that the disk has not returned may be the best one, so the survey must fail rather than leave it out. */
function nothingUnlessUnread(error: unknown): undefined {
  if (isFailedRead(error)) throw error;
  reportIfBug(error);
}

export function isSameEnd(a: LogEnd, b: LogEnd): boolean {
  return a.index === b.index && a.term === b.term && (a.checksum ?? b.checksum) === (b.checksum ?? a.checksum);
}

export function groupsOf(table: NodeSurvey['open' | 'closed']): GroupId[] {
  return Object.keys(table).map(Number) as GroupId[];
}

/** The standing of an open replica, or of a closed one if the survey has read it. */
export function standingOf({ open, stored }: NodeSurvey, group: GroupId): Standing | undefined {
  return open[group] ?? stored[group];
}

export function surveyCatalogue(catalogue: CatalogueState): CatalogueSurvey {
  const streams = catalogue.accounts().flatMap((account) => catalogue.streams(account));
  return {
    nodes: catalogue.nodes(),
    removed: catalogue.removedNodes(),
    nextGroup: catalogue.nextGroup,
    streams: streams.map((assignment) => {
      const { account, name, group, groupName, storage, members, generation } = assignment;
      return { account, name, group, groupName, storage, members, generation, holders: holdersOf(assignment) };
    }),
  };
}
