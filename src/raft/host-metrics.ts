/** The measurements that a Raft host reports. A metrics exporter implements this interface. */

export interface HostMetrics {
  /** One disk batch was written. `seconds` includes its fsync. */
  wrote(seconds: number, bytes: number): void;
  /** Time from a proposal on this node to its commit. Sampled: at most one at a time per group. */
  committed(seconds: number): void;
  electionStarted(): void;
  leaderChanged(): void;
  snapshotSent(bytes: number): void;
  snapshotReceived(bytes: number): void;
  /** The scrubber has read this many bytes. */
  scrubbed(bytes: number): void;
  /** This many records, checkpoints or files were found damaged. */
  damageFound(count: number): void;
  recordRepaired(count?: number): void;
  digestMismatch(): void;
}

const nothing = (): void => undefined;

export const NO_METRICS: HostMetrics = {
  wrote: nothing,
  committed: nothing,
  electionStarted: nothing,
  leaderChanged: nothing,
  snapshotSent: nothing,
  snapshotReceived: nothing,
  scrubbed: nothing,
  damageFound: nothing,
  recordRepaired: nothing,
  digestMismatch: nothing,
};
