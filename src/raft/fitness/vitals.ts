/** The measurements that each node sends with its beats, so that its peers can compare themselves with it. */
import type { NodeId } from '../../base/brand.ts';

/** The causes for which a node is unfit to lead. On the wire, each has its position in this list, plus one. */
export const AILMENTS = ['diskStalled', 'diskSlow', 'starved', 'linksLate', 'linkCut'] as const;
export type Ailment = (typeof AILMENTS)[number];

/** A node's measurements of its own disk and processor. Times are whole milliseconds. */
export interface MachineVitals {
  /** The longest time for which a request has waited for the disk, in the last second or in the latest sync. */
  readonly diskPeakMs: number;
  /** The mean of that time at the recent beats. */
  readonly diskMeanMs: number;
  readonly diskKibPerSecond: number;
  /** The time by which the ticks of about the last ten seconds were late, together. */
  readonly tickDelayMs: number;
}

export interface LateBeats {
  readonly node: NodeId;
  /** How many of that node's recent beats the network has held up. */
  readonly count: number;
  /** How many beats it held up in about half a minute before those, while both nodes were well. */
  readonly earlier: number;
}

export interface Vitals extends MachineVitals {
  /** The sender's monotonic clock. */
  readonly clockMs: number;
  /** True if the sender has a vote in no group. It may have no disk then, and is no standard for others. */
  readonly lacksVote: boolean;
  /** A write of the sender is overdue. Idle peers write something too, to show whether their disks are any better. */
  readonly wantsDiskProbe: boolean;
  /** The sender's disk has paused, unlike those of its peers. That is no ailment yet, but it could not take over now. */
  readonly isDiskPaused: boolean;
  readonly lateBeats: readonly LateBeats[];
  /** The peers that the sender doesn't hear. */
  readonly unheard: readonly NodeId[];
  /** The peers to which the sender has a flawless link. It lists them only while another node misses a peer. */
  readonly reached: readonly NodeId[];

  /** The sender's present ailment, or the one from which it recovers. */
  readonly ailment?: Ailment | undefined;
  /** True if the sender is well, but has not been for long enough to be given leaderships. */
  readonly isRecovering: boolean;
  /** With `linkCut`: the nodes that the sender can't reach, although other nodes can. */
  readonly cutFrom: readonly NodeId[];
}

/** The part of the vitals in which a node judges itself. */
export type Verdict = Pick<Vitals, 'ailment' | 'isRecovering' | 'cutFrom'>;

export function presentAilment(verdict: Verdict | undefined): Ailment | undefined {
  return verdict?.isRecovering === false ? verdict.ailment : undefined;
}
