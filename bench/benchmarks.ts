/** The list of benchmarks. Each is a program, whose first lines describe its options. */

export interface Benchmark {
  /** Its file in this folder. */
  readonly file: string;
  /** The words that may follow its name. */
  readonly usage?: string;
  readonly summary: string;
}

/** No name may be part of the name of a case in cases.ts, because other words on the command line choose those. */
export const BENCHMARKS: Readonly<Record<string, Benchmark>> = {
  throughput: {
    file: 'throughput.ts',
    usage: '[CASE…]',
    summary: 'rates and latencies of core messages, streams, direct gets and consumers',
  },
  compare: { file: 'compare.ts', usage: 'COMMIT [CASE…]', summary: 'those cases, here and as they were at a commit' },
  survey: { file: 'survey.ts', usage: '[WORK…]', summary: 'processor time for 76 kinds of ordinary work' },
  growth: {
    file: 'growth.ts',
    usage: '[subjects|streams]',
    summary: 'processor time for one call among few and many subjects, or streams',
  },
  workload: {
    file: 'workload.ts',
    summary: "an application's steady load: latencies, cores, memory, writes and syncs",
  },
  cost: { file: 'cost.ts', usage: '[LOAD…]', summary: 'instructions, allocations and calls for one unit of work' },
  floor: { file: 'floor.ts', usage: '[CASE]', summary: 'awaited publishes, beside a bare server' },
  start: { file: 'start.ts', summary: 'processor time until a server greets its first client' },
  failover: { file: 'failover.ts', usage: '[PART…]', summary: 'what clients notice when their leader changes' },
  history: { file: 'history.ts', summary: 'the same with 120,000,000 messages and 200 consumers; has bounds' },
  'history-single': { file: 'history-single.ts', summary: 'a start, reads and a purge of those messages on one node' },
  healing: { file: 'healing.ts', usage: '[small|large]', summary: 'the time until a returning node has caught up' },
  backup: { file: 'backup.ts', summary: 'the first backup of a stream, and a later one' },
  disk: { file: 'disk.ts', usage: '[PART…]', summary: 'bytes written for each byte of payload, and compression' },
  'warm-up': { file: 'warm-up.ts', usage: '[flood|awaited]', summary: 'how soon a new server reaches its full rate' },
  scale: { file: 'scale.ts', summary: '1,000 replicated streams' },
  consumers: { file: 'consumers.ts', summary: '10,000 consumers on one node' },
  large: { file: 'large.ts', usage: '[purge|subjects]', summary: 'one large stream' },
  memory: { file: 'memory.ts', summary: 'memory with stored messages, and under a publisher that never reads' },
  sizing: { file: 'sizing.ts', summary: 'memory for each subject, id, consumer, stream and connection' },
  age: { file: 'age.ts', summary: 'one small node with 20,000,000 messages; has bounds' },
  stalls: { file: 'stalls.ts', usage: '[keys|crowd]', summary: 'the longest turns of the event loop; has a bound' },
  jobs: { file: 'jobs.ts', summary: 'the cost of order by key' },
  gets: { file: 'gets.ts', summary: 'linearizable gets of a bucket beside plain ones, and the puts beside them' },
  mqtt: { file: 'mqtt.ts', summary: 'MQTT flows and crowds of devices, beside other brokers' },
  'fan-out': {
    file: 'fan-out.ts',
    usage: '[ROW…]',
    summary: "bursts for many readers, and a bystander's longest wait",
  },
  leaf: { file: 'leaf.ts', summary: 'messages through a leaf link' },
  'front-end': { file: 'front-end.ts', summary: 'one layer: connections and the router' },
  'raft-core': { file: 'raft-core.ts', usage: '[SECONDS]', summary: 'one layer: the core of Raft' },
  'stream-apply': { file: 'stream-apply.ts', summary: 'one layer: a replica that applies entries' },
  'pull-consumer': { file: 'consumer.ts', usage: '[MESSAGES [BYTES]]', summary: 'one layer: pulls and acks' },
};
