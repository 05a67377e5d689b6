/** Prometheus metrics that the server measures while it runs: the API, disk, Raft and the event loop. */
import { type Family, perServer, type Scrape } from './family.ts';

/** These are observed as they happen, and not read at the scrape. */
export const LATENCIES = {
  fsync: {
    name: 'millrace_fsync_duration_seconds',
    help: 'Duration of durable writes; one write serves all groups that are ready.',
  },
  commit: { name: 'millrace_commit_duration_seconds', help: 'Time from the proposal of an entry to its commit.' },
} as const;

export const RUNTIME_FAMILIES: readonly Family[] = [
  ...perServer({
    millrace_api_requests_total: ['JetStream API requests.', ({ sources }) => sources.apiCalls().total],
    millrace_api_errors_total: [
      'JetStream API requests answered with an error.',
      ({ sources }) => sources.apiCalls().errors,
    ],
    millrace_linearizable_gets_total: [
      "Direct gets that waited at a replica on this server for the leader's confirmation or for an entry; refused ones got 503.",
      'outcome',
      linearizableGets,
    ],
    millrace_read_index_requests_total: [
      'Questions to the leader of a stream; one serves all linearizable gets that wait.',
      ({ sources }) => sources.linearizableGets().questions,
    ],
    millrace_raft_leader_changes_total: [
      'Changes of leaders that this server has seen.',
      ({ metrics }) => metrics.counts.leaderChanges,
    ],
    millrace_raft_elections_total: [
      'Elections that this server has started.',
      ({ metrics }) => metrics.counts.elections,
    ],
    millrace_storage_written_bytes_total: [
      'Bytes written to the database.',
      ({ metrics }) => metrics.counts.writtenBytes,
    ],
    millrace_raft_snapshot_sent_bytes_total: [
      'Bytes of checkpoints and blocks sent to replicas.',
      ({ metrics }) => metrics.counts.snapshotSentBytes,
    ],
    millrace_raft_snapshot_received_bytes_total: [
      'Bytes of checkpoints and blocks received from replicas.',
      ({ metrics }) => metrics.counts.snapshotReceivedBytes,
    ],
    millrace_storage_scrubbed_bytes_total: [
      'Bytes read in search of damage.',
      ({ metrics }) => metrics.counts.scrubbedBytes,
    ],
    millrace_storage_damage_found_total: [
      'Records, checkpoints and files of the index that were found damaged.',
      ({ metrics }) => metrics.counts.foundDamage,
    ],
    millrace_storage_repaired_records_total: [
      'Damaged records, checkpoints and files of the index that were restored.',
      ({ metrics }) => metrics.counts.repairedRecords,
    ],
    millrace_raft_digest_mismatches_total: [
      'Replicas that were found to differ from their leader.',
      ({ metrics }) => metrics.counts.digestMismatches,
    ],
  }),
  {
    name: 'millrace_event_loop_lag_seconds',
    help: 'Delays of the event loop since the last scrape; quantile 1 is the longest.',
    // Not a gauge, because only summaries may have this label.
    type: 'summary',
    labels: ['quantile'],
    samples: ({ metrics }) => metrics.takeLoopDelay().map(([quantile, seconds]) => [{ quantile }, seconds]),
  },
];

function linearizableGets({ sources }: Scrape): Readonly<Record<string, number>> {
  const { confirmed, refused } = sources.linearizableGets();
  return { confirmed, refused };
}
