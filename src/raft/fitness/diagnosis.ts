/**
 * Decides whether this node is sick, from its own measurements and those of its peers. A symptom alone proves nothing:
 * all nodes may share it, or the node may only be busy. It counts if *better peers* have far less of it.
 */
import type { NodeId } from '../../base/brand.ts';
import { DISK_PAUSE_MS, DISK_STALL_MS } from '../../base/time-limits.ts';
import { STARVED_MS } from '../time-limits.ts';
import type { MachineReadings } from './machine-meter.ts';
import type { Ailment, LateBeats, Vitals } from './vitals.ts';

/** No group can do without this node unless two others are well. */
export const MIN_BETTER_PEERS = 2;
/** A better peer has at most this part of a symptom. */
const FAR_LESS = 1 / 4;
/** For sums and means, which are also lower on a machine that is just as slow but has less to do. */
const FAR_LESS_ON_AVERAGE = 1 / 8;
/** Now and then a write takes a dozen requests in a row. If all disks are slow, that is no stall. */
const MEAN_TO_STALL = 1 / 32;
const SLOW_DISK_SHARE = 0.6;
/** A disk is busy if it moves at least this much, and twice as much as the one with which it is compared. */
const BUSY_DISK_KIB_PER_SECOND = 4096;
/** A process that uses this part of a core is late with its writes and beats through its own work. */
const BUSY_PROCESSOR_SHARE = 0.5;
/** A process that is late, and still uses less than this part of a core, is being denied the processor. */
const STARVED_PROCESSOR_SHARE = 0.12;
/**
 * Fewer late ticks are a pause, such as that of a virtual machine that is moved. So a node counts as starved only after
 * four or five pauses, and meanwhile its late heartbeats lengthen its followers' election timeout. If it wakes and
 * sends entries to one follower only, that one refuses the other's candidacy, which costs up to two more timeouts.
 */
const STARVED_TICK_SHARE = 0.5;
/** A process under a quota that it uses up in each period is late for half of the time at least. */
const STARVED_TIME_SHARE = 0.35;
/** A starved node reads its peers' vitals a pause late. They still count if it had half of its delays before them. */
const OVERDUE_SHARE = 1 / 2;
/** Number of late beats for each peer from which the links count as bad. */
const LATE_BEATS_PER_PEER = 2;
/** If all links lose a few packets, each has good moments by chance. So the past of a better peer's link counts too. */
const EARLIER_WEIGHT = 1 / 4;

export interface Examination {
  readonly self: NodeId;
  readonly machine: MachineReadings;
  /** `DISK_STALL_MS`, or the operator's shorter patience. */
  readonly stallMs: number;
  /** False while a single pause may explain the disk's readings. */
  readonly isSlownessLasting: boolean;
  readonly lateBeats: readonly LateBeats[];
  readonly unheard: readonly NodeId[];
  /** The latest vitals of the peers that this node hears. */
  readonly peers: ReadonlyMap<NodeId, Vitals>;
  /** For how long a peer's next vitals have been overdue. */
  readonly overdueMs: (node: NodeId) => number;
}

export interface Diagnosis {
  readonly ailment: Ailment;
  /** The peers that don't have the ailment. Empty for a stalled disk if no majority is better off. */
  readonly betterPeers: readonly NodeId[];
  /** See `Vitals.cutFrom`. */
  readonly cutFrom?: readonly NodeId[];
}

/** Returns the gravest ailment that the node shows at this moment. */
export function diagnose(examination: Examination): Diagnosis | undefined {
  return (
    stalledDisk(examination) ??
    starvation(examination) ??
    slowDisk(examination) ??
    lateLinks(examination) ??
    cutLink(examination)
  );
}

function stalledDisk(examination: Examination): Diagnosis | undefined {
  const { diskWaitMs } = examination.machine;
  if (diskWaitMs < examination.stallMs) return undefined;
  // An operator must hear of a stall even if no other node can help.
  const shared = diskWaitMs < DISK_STALL_MS ? undefined : ({ ailment: 'diskStalled', betterPeers: [] } as const);
  return pausedDisk(examination) ?? shared;
}

/** Returns the diagnosis to come if this node's disk has paused, unlike those of its peers. */
export function pausedDisk({ machine, peers }: Pick<Examination, 'machine' | 'peers'>): Diagnosis | undefined {
  const { diskWaitMs } = machine;
  if (diskWaitMs < DISK_PAUSE_MS) return undefined;
  const isBetter = (peer: Vitals): boolean =>
    peer.diskPeakMs <= diskWaitMs * FAR_LESS &&
    peer.diskMeanMs <= diskWaitMs * MEAN_TO_STALL &&
    !isDiskBusier(machine, peer);
  return unlessShared('diskStalled', peers, isBetter);
}

function slowDisk({ machine, peers, isSlownessLasting }: Examination): Diagnosis | undefined {
  if (!isSlownessLasting) return undefined;
  if (machine.slowDiskShare < SLOW_DISK_SHARE || machine.processorShare >= BUSY_PROCESSOR_SHARE) return undefined;
  const limitMs = machine.diskMeanMs * FAR_LESS_ON_AVERAGE;
  return unlessShared('diskSlow', peers, (peer) => peer.diskMeanMs <= limitMs && !isDiskBusier(machine, peer));
}

function isDiskBusier({ diskKibPerSecond }: MachineReadings, peer: Vitals): boolean {
  return diskKibPerSecond >= Math.max(BUSY_DISK_KIB_PER_SECOND, 2 * peer.diskKibPerSecond);
}

function starvation({ machine, peers, overdueMs }: Examination): Diagnosis | undefined {
  const { tickDelayMs, processorShare } = machine;
  if (machine.lateTimeShare < STARVED_TIME_SHARE || processorShare >= STARVED_PROCESSOR_SHARE) return undefined;
  if (machine.lateTickShare < STARVED_TICK_SHARE || tickDelayMs < STARVED_MS) return undefined;
  // A peer that has just begun to starve too is late with the vitals that would show it.
  const isBetter = (peer: Vitals, node: NodeId): boolean =>
    peer.tickDelayMs <= tickDelayMs * FAR_LESS_ON_AVERAGE && overdueMs(node) <= tickDelayMs * OVERDUE_SHARE;
  return unlessShared('starved', peers, isBetter);
}

/** A late beat shows a bad link, but not the end that is to blame. That is the node which such links have in common. */
function lateLinks({ self, machine, lateBeats, peers }: Examination): Diagnosis | undefined {
  if (machine.processorShare >= BUSY_PROCESSOR_SHARE) return undefined;
  let [total, affected] = [0, 0];
  let hasCountedSilence = false;
  for (const [node, peer] of peers) {
    // A peer can't count the beats that are still held up. But if several peers miss this node, that is an outage.
    const heldUp: number = !hasCountedSilence && peer.unheard.includes(self) ? LATE_BEATS_PER_PEER : 0;
    hasCountedSilence ||= heldUp > 0;
    const count = Math.max(countOf(lateBeats, node), countOf(peer.lateBeats, self), heldUp);
    // A beat also leaves late if this process stands still just after it has made it.
    const unexplained = count === 0 ? 0 : Math.max(0, count - machine.lateTicks);
    total += unexplained;
    if (unexplained > 0) affected++;
  }
  if (total < LATE_BEATS_PER_PEER * peers.size || affected < MIN_BETTER_PEERS || affected <= peers.size / 2)
    return undefined;
  const limit = (total / affected) * FAR_LESS;
  const hasGoodLink = (peer: Vitals, node: NodeId): boolean =>
    [...peers].some(([far, farPeer]) => {
      if (far === node || peer.unheard.includes(far) || farPeer.unheard.includes(node)) return false;
      return countOf(peer.lateBeats, far, EARLIER_WEIGHT) + countOf(farPeer.lateBeats, node, EARLIER_WEIGHT) <= limit;
    });
  return unlessShared('linksLate', peers, hasGoodLink);
}

function countOf(lateBeats: readonly LateBeats[], from: NodeId, earlierWeight = 0): number {
  for (const { node, count, earlier } of lateBeats) if (node === from) return count + earlier * earlierWeight;
  return 0;
}

/** One better peer is enough, since this node counts towards its majority. A node that no peer reaches is down. */
function cutLink({ self, unheard, peers }: Examination): Diagnosis | undefined {
  let missed = unheard;
  for (const [node, peer] of peers) if (peer.unheard.includes(self)) missed = [...missed, node];
  if (missed.length === 0) return undefined;
  const linked = [...peers].filter(([node, { lacksVote }]) => !lacksVote && !missed.includes(node));
  const cutFrom = missed.filter((node) => linked.some(([, { reached }]) => reached.includes(node)));
  const betterPeers = linked.filter(([, { reached }]) => cutFrom.some((node) => reached.includes(node)));
  return cutFrom.length === 0
    ? undefined
    : { ailment: 'linkCut', betterPeers: betterPeers.map(([node]) => node), cutFrom };
}

function unlessShared(
  ailment: Ailment,
  peers: Examination['peers'],
  isBetter: (peer: Vitals, node: NodeId) => boolean,
): Diagnosis | undefined {
  const betterPeers = [...peers]
    .filter(([node, peer]) => !peer.lacksVote && isBetter(peer, node))
    .map(([node]) => node);
  return betterPeers.length < MIN_BETTER_PEERS ? undefined : { ailment, betterPeers };
}
