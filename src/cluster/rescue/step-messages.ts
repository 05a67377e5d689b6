/**
 * The types of the question and the answer of each step of a rescue, as in proto/rescue.proto. steps.ts carries them
 * out.
 */
import type { NodeId } from '../../base/brand.ts';
import type { Appointment, GroupId, LogEnd, Standing } from '../../raft/index.ts';

/** `id` names the rescue, and becomes the cluster's identity. Steps with it need the claim. */
export type Claimed<T = object> = T & { readonly id: string };

export interface StepQuestions {
  /** `readsClosed`: also asks for the standing of groups that are not open, and has cut logs read again. */
  readonly survey: { readonly id?: string | undefined; readonly readsClosed?: boolean };
  readonly catalogue: { readonly id?: string | undefined };
  readonly match: { readonly id?: string | undefined; readonly ends: readonly GroupEnd[] };
  readonly weigh: Weighing;
  readonly outcomes: { readonly groups: readonly GroupId[] };
  readonly claim: Claimed;
  readonly release: Claimed;
  readonly prepare: Claimed<{ readonly survivors: readonly NodeId[]; readonly nextGroup: GroupId }>;
  readonly commit: Claimed;
  readonly fence: Claimed<{ readonly groups: readonly GroupId[] }>;
  /** An orphan is then deleted. Outside a rescue, a node asks this step and the next one only of itself. */
  readonly setAside: GivingUp & { readonly id?: string | undefined; readonly group: GroupId };
  readonly discard: { readonly id?: string | undefined; readonly group: GroupId };
  readonly appoint: Claimed<Appointment & { readonly group: GroupId }>;
  /** This step and the next one are for the meta leader. */
  readonly remove: Claimed<{ readonly node: NodeId }>;
  readonly reassign: Claimed<Reassignment>;
}

/** The other steps have no answer. */
export interface StepAnswers {
  readonly survey: NodeSurvey;
  readonly catalogue: CatalogueSurvey;
  readonly match: { readonly matches: readonly LogMatch[] };
  /** These two steps may take long. Without a weight, the node is still at work, and is to be asked again. */
  readonly weigh: { readonly weight?: Weight | undefined };
  readonly setAside: { readonly weight?: Weight | undefined };
  readonly outcomes: { readonly outcomes: readonly Outcome[] };
}

export interface GroupEnd {
  readonly group: GroupId;
  readonly end: LogEnd;
}

/** Whether a log has an entry. `unknown`: it no longer reaches that far back. */
export type LogMatch = 'has' | 'differs' | 'unknown';

export interface MessagePosition {
  readonly seq: number;
  readonly timestampUs: number;
}

export interface Weighing {
  readonly id?: string | undefined;
  readonly group: GroupId;
  /** Asks for the newest message that is no later than this. */
  readonly untilUs?: number | undefined;
  /** Asks only for the entries after this index, which a defect has cut off from the log. */
  readonly cutAfter?: number | undefined;
  /** Such a message of the history that continues. */
  readonly shared?: MessagePosition | undefined;
}

export interface GivingUp {
  /** True if the whole replica goes. Otherwise it is opened again, to be discarded. */
  readonly isOrphan: boolean;
  /** See `Weighing.cutAfter`. The replica then stays open. */
  readonly cutAfter?: number | undefined;
  /** Only the messages after this one are set aside. */
  readonly shared?: MessagePosition | undefined;
}

/** A node describes the messages of one replica with these figures. */
export interface Weight {
  readonly account: string;
  readonly stream: string;
  readonly messages: number;
  readonly lastTimestampUs: number;
  /** The time of its last message, ack or new durable consumer. */
  readonly promisedUs?: number | undefined;
  /** See `Weighing.untilUs`. */
  readonly newest?: MessagePosition | undefined;
  /** The number of messages after the shared one, and about their size. */
  readonly unshared: number;
  readonly bytes: number;
  /** The space that the node has for setting messages aside. */
  readonly availableBytes: number;
  /** The space that must be freed before there is any room. */
  readonly overdrawnBytes: number;
}

export interface Reassignment {
  readonly group: GroupId;
  readonly members: readonly NodeId[];
  /** Default: the configuration stays as it is. */
  readonly numReplicas?: number;
}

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
  /** The standing of closed file groups, if it was asked for. */
  readonly stored: Readonly<Partial<Record<GroupId, Standing>>>;
  /** The name of each group, open or closed. */
  readonly names: Readonly<Partial<Record<GroupId, string>>>;
}

/** A part of a `StreamAssignment`. */
export interface ListedStream {
  readonly account: string;
  readonly name: string;
  readonly group: GroupId;
  readonly groupName: string;
  readonly storage: 'file' | 'memory';
  readonly members: readonly NodeId[];
  readonly generation: number;
  readonly holders: readonly NodeId[];
}

export interface CatalogueSurvey {
  readonly nodes: readonly NodeId[];
  readonly removed: readonly NodeId[];
  /** No stream of this catalogue has had this number, or a higher one. */
  readonly nextGroup: number;
  readonly streams: readonly ListedStream[];
}

/** The last message that a stream had when it was rescued. Both are 0 if it never had one. */
export interface RescuedEnd {
  readonly lastSeq: number;
  readonly lastTimestampUs: number;
}

/** `waits`: the leader is bringing a majority up to date. */
export interface Outcome {
  readonly state: 'serves' | 'waits' | 'stopped';
  readonly end?: RescuedEnd | undefined;
}
