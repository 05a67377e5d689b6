/** Owns the metrics that the server measures while it runs: disk, Raft and the event loop. */
import type { LatencyHistogram, ServerMetrics } from '../metrics.ts';
import { byWord, single, type Family } from './family.ts';

function histogram(name: string, help: string, source: (metrics: ServerMetrics) => LatencyHistogram): Family {
  return {
    name,
    help,
    type: 'histogram',
    labels: ['le'],
    write: ({ metrics }, samples) => {
      const { bounds, cumulative, sum } = source(metrics).snapshot();
      cumulative.forEach((count, index) => {
        samples.add(samples.labels([['le', String(bounds[index] ?? '+Inf')]]), count, '_bucket');
      });
      samples.add('', sum, '_sum');
      samples.add('', cumulative.at(-1) ?? 0, '_count');
    },
  };
}

const loopLag: Family = {
  name: 'millrace_event_loop_lag_seconds',
  help: 'Delays of the event loop since the last scrape; quantile 1 is the longest.',
  // Not a gauge, because only summaries may have this label.
  type: 'summary',
  labels: ['quantile'],
  write: ({ metrics }, samples) => {
    const { p50, p99, max } = metrics.takeLoopDelay();
    for (const [quantile, value] of [
      ['0.5', p50],
      ['0.99', p99],
      ['1', max],
    ] as const) {
      samples.add(samples.labels([['quantile', quantile]]), value);
    }
  },
};

/** Name, help, and the counter. */
const RAFT_COUNTERS = [
  ['millrace_raft_leader_changes_total', 'Changes of leaders that this server has seen.', 'leaderChanges'],
  ['millrace_raft_elections_total', 'Elections that this server has started.', 'elections'],
  ['millrace_storage_written_bytes_total', 'Bytes written to the database.', 'writtenBytes'],
  ['millrace_raft_snapshot_sent_bytes_total', 'Bytes of checkpoints and blocks sent to replicas.', 'snapshotSentBytes'],
  [
    'millrace_raft_snapshot_received_bytes_total',
    'Bytes of checkpoints and blocks received from replicas.',
    'snapshotReceivedBytes',
  ],
  ['millrace_storage_repaired_records_total', 'Damaged records restored from another node.', 'repairedRecords'],
  [
    'millrace_raft_digest_mismatches_total',
    'Replicas that were found to differ from their leader.',
    'digestMismatches',
  ],
] as const;

export const RUNTIME_FAMILIES: readonly Family[] = [
  single(
    'counter',
    'millrace_api_requests_total',
    'JetStream API requests.',
    ({ sources }) => sources.loads.apiCalls().total,
  ),
  single(
    'counter',
    'millrace_api_errors_total',
    'JetStream API requests answered with an error.',
    ({ sources }) => sources.loads.apiCalls().errors,
  ),
  byWord('counter', 'millrace_linearizable_gets_total', {
    help: "Direct gets that waited at a replica on this server for the leader's confirmation; refused ones got 503.",
    label: 'outcome',
    values: ({ sources }) => {
      const { confirmed, refused } = sources.loads.linearizableGets();
      return { confirmed, refused };
    },
  }),
  single(
    'counter',
    'millrace_read_index_requests_total',
    'Questions to the leader of a stream; one serves all linearizable gets that wait.',
    ({ sources }) => sources.loads.linearizableGets().questions,
  ),
  histogram(
    'millrace_fsync_duration_seconds',
    'Duration of durable writes; one write serves all groups that are ready.',
    ({ fsync }) => fsync,
  ),
  histogram(
    'millrace_commit_duration_seconds',
    'Time from the proposal of an entry to its commit.',
    ({ commit }) => commit,
  ),
  ...RAFT_COUNTERS.map(([name, help, counter]) =>
    single('counter', name, help, ({ metrics }) => metrics.counts[counter]),
  ),
  loopLag,
];
