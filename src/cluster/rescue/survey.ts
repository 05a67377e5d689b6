/** Owns the facts from which a rescue is planned: what each node holds, and what the catalogue wants. All are JSON. */
import type { NodeId } from '../../base/brand.ts';
import type { GroupId, RaftHost, Standing } from '../../raft/index.ts';
import { type CatalogueState, holdersOf } from '../catalogue/catalogue-state.ts';
import type { MetaEntry } from '../meta/meta-entry.ts';
import type { StreamAssignment } from '../types.ts';

export interface NodeSurvey {
  /** False for a node whose store is empty: it has not entered the meta group. */
  readonly isMember: boolean;
  readonly leadsMeta: boolean;
  /** True if the node has taken part in a rescue before. */
  readonly wasRescued: boolean;
  /** See `RaftHost.expectsLoss`. */
  readonly expectsLoss: boolean;
  /** Groups with a lower id existed before the node's store did. */
  readonly firstGroup: number;
  readonly open: Readonly<Partial<Record<GroupId, Standing>>>;
  /** Groups that are stored, but not open. After a crash, the node's catalogue may not know them yet. */
  readonly closed: Readonly<Partial<Record<GroupId, true>>>;
}

export type Surveys = ReadonlyMap<NodeId, NodeSurvey>;

export type ListedStream = Pick<
  StreamAssignment,
  'account' | 'name' | 'group' | 'storage' | 'members' | 'generation'
> & {
  readonly holders: readonly NodeId[];
};

export interface CatalogueSurvey {
  readonly nodes: readonly NodeId[];
  readonly removed: readonly NodeId[];
  readonly streams: readonly ListedStream[];
}

export async function surveyNode(host: RaftHost, entry: MetaEntry, leadsMeta: boolean): Promise<NodeSurvey> {
  const closed = Object.fromEntries((await host.storedGroups()).map((group) => [group, true as const]));
  const open = Object.fromEntries(Array.from(host.groups(), ({ id }) => [id, host.care(id)!.standing()]));
  const { isMember, identity, firstGroup } = entry;
  return {
    isMember,
    leadsMeta,
    wasRescued: identity.hasChanged,
    expectsLoss: host.expectsLoss,
    firstGroup,
    open,
    closed,
  };
}

export function groupsOf(table: NodeSurvey['open' | 'closed']): GroupId[] {
  return Object.keys(table).map(Number) as GroupId[];
}

export function surveyCatalogue(catalogue: CatalogueState): CatalogueSurvey {
  const streams = catalogue.accounts().flatMap((account) => catalogue.streams(account));
  return {
    nodes: catalogue.nodes(),
    removed: catalogue.removedNodes(),
    streams: streams.map((assignment) => {
      const { account, name, group, storage, members, generation } = assignment;
      return { account, name, group, storage, members, generation, holders: holdersOf(assignment) };
    }),
  };
}
