/**
 * A read-only view of this node and its peers, for the parts of a Raft group. To change anything, the parts return an
 * `Action`.
 */
import type { NodeId } from '../../base/brand.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { Semaphore } from '../../base/concurrency/semaphore.ts';
import type { PeerFlows } from './catch-up/peer-flows.ts';
import type { CheckpointPolicy } from './checkpoints/checkpointer.ts';
import type { Fitness } from '../fitness/fitness.ts';
import type { HostMetrics } from '../host-metrics.ts';
import type { Timing } from '../timing.ts';

export interface NodeView {
  readonly node: NodeId;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly timing: Timing;
  readonly metrics: HostMetrics;
  readonly checkpointPolicy: CheckpointPolicy;
  readonly compactionSlots: Semaphore;
  /** Resolves when a group may survey more of its old records. All surveys together leave most time to clients. */
  beforeSurveyStep(): Promise<void>;
  readonly flows: PeerFlows;
  readonly fitness: Pick<Fitness, 'gradeOf' | 'reasonToLeave' | 'readsFail' | 'whyUnfit'>;
  /** Number of groups open on this node. */
  readonly groupCount: number;
  /** One group's part of the memory for applied entries. */
  readonly logMemoryBytes: number;
  /** See `GroupHandle.stallEndedMs`. */
  readonly stallEndedMs: number;

  isAlive(node: NodeId): boolean;
  /** When a frame last arrived from the node, on the monotonic clock; undefined if none has since its link broke. */
  heardAtMs(node: NodeId): number | undefined;
  /**
   * How long `node` may be silent before it is considered failed; without a node, the longest such time of all nodes.
   */
  failureTimeoutMs(node: NodeId | undefined): number;
  /**
   * The tick at which a follower that no longer hears from `leader` campaigns. It has a random fraction, so that nodes
   * don't campaign at the same time.
   */
  drawElectionTick(leader: NodeId | undefined): number;
  /** Bytes that wait on the bulk link to `node`. */
  pendingBulkBytes(node: NodeId): number;
}
