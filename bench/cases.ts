/** The cases of the benchmark `throughput`: publishes and gets, and those of consumer-cases.ts. */
import { type BenchCase, OTHER_NODE } from './bench-case.ts';
import { BUCKET, CONSUMER_CASES } from './consumer-cases.ts';

function publish(size: number, window: number): BenchCase['commands'] {
  return (count) => [['js', 'bench', count, String(size), String(window)]];
}

/** Clients write what they have published as one frame, when their buffer is full or at the end of a turn. */
const FRAME_BYTES = '32768';

function overWebSocket(sizeName: string, size: number, count: number): BenchCase {
  return {
    name: `core publish over WebSocket ${sizeName}`,
    nodes: 1,
    count,
    at: 'webSocket',
    commands: (messages) => [['ws', 'foo', messages, String(size), FRAME_BYTES]],
  };
}

const KEYS = '100000';
const SOME_KEYS = '1000';

const putsOf =
  (keys: string, window = 1000): BenchCase['commands'] =>
  (count) => [['js', 'bench.#', count, '128', String(window), keys]];

const getsOf =
  (keys: string): BenchCase['commands'] =>
  (count) => [
    ['js', 'bench.#', keys, '128', '1000', keys],
    ['req', '$JS.API.DIRECT.GET.BENCH.bench.#', count, '100', '', keys],
  ];

const getBatches: BenchCase['commands'] = (count) => [
  ['js', 'bench', count, '128', '1000'],
  ['batch', 'BENCH', count, '500'],
];

const getLastOfMany: BenchCase['commands'] = (count) => [
  ['js', 'bench.#', KEYS, '128', '1000', KEYS],
  ['multi', 'BENCH', 'bench', count, '500', KEYS],
];

export const CASES: readonly BenchCase[] = [
  { name: 'core publish 16 B', nodes: 1, count: 8_000_000, commands: (count) => [['pub', 'foo', count, '16']] },
  { name: 'core publish 1 KiB', nodes: 1, count: 2_000_000, commands: (count) => [['pub', 'foo', count, '1024']] },
  {
    name: 'core publish, subscribe 16 B',
    nodes: 1,
    count: 3_000_000,
    commands: (count) => [['pubsub', 'foo', count, '16']],
  },
  {
    name: 'core publish, subscribe 1 KiB',
    nodes: 1,
    count: 1_000_000,
    commands: (count) => [['pubsub', 'foo', count, '1024']],
  },
  {
    name: 'core publish 128 B to 10 subscribers',
    nodes: 1,
    count: 500_000,
    commands: (count) => [['pubsub', 'foo', count, '128', '10']],
  },
  {
    name: 'core publish 128 B to 100 subscribers',
    nodes: 1,
    count: 50_000,
    commands: (count) => [['pubsub', 'foo', count, '128', '100']],
  },
  {
    name: 'core publish 128 B to 100, 1 more is stuck',
    nodes: 1,
    count: 50_000,
    commands: (count) => [['pubsub', 'foo', count, '128', '100', '1']],
  },
  {
    name: 'core requests 128 B answered at another node',
    nodes: 3,
    count: 300_000,
    commands: (count) => [['echo', 'foo', count, '128', '100', OTHER_NODE]],
  },
  {
    name: 'core requests 1 KiB answered at another node',
    nodes: 3,
    count: 200_000,
    commands: (count) => [['echo', 'foo', count, '1024', '100', OTHER_NODE]],
  },
  overWebSocket('128 B', 128, 3_000_000),
  overWebSocket('1 KiB', 1024, 1_500_000),
  { name: 'R1 file 128 B, 1000 in flight', nodes: 1, count: 500_000, stream: {}, commands: publish(128, 1000) },
  { name: 'R1 file 1 KiB, 1000 in flight', nodes: 1, count: 200_000, stream: {}, commands: publish(1024, 1000) },
  { name: 'R1 file 128 B, 1 in flight', nodes: 1, count: 10_000, stream: {}, commands: publish(128, 1) },
  { name: 'R1 KV put, 1 key', nodes: 1, count: 300_000, stream: BUCKET, commands: putsOf('1') },
  { name: 'R1 KV put, 256 in flight to 1 key', nodes: 1, count: 300_000, stream: BUCKET, commands: putsOf('1', 256) },
  { name: 'R1 KV put, 100 k keys', nodes: 1, count: 300_000, stream: BUCKET, commands: putsOf(KEYS) },
  { name: 'R1 direct get, 1 k keys', nodes: 1, count: 300_000, stream: BUCKET, commands: getsOf(SOME_KEYS) },
  { name: 'R1 direct get, 100 k keys', nodes: 1, count: 300_000, stream: BUCKET, commands: getsOf(KEYS) },
  {
    name: 'R1 direct get, 500 a batch',
    nodes: 1,
    count: 300_000,
    stream: { allow_direct: true },
    commands: getBatches,
  },
  { name: 'R1 direct get, last of 500 keys', nodes: 1, count: 200_000, stream: BUCKET, commands: getLastOfMany },
  { name: 'R3 file 128 B, 1000 in flight, leader', nodes: 3, count: 300_000, stream: {}, commands: publish(128, 1000) },
  {
    name: 'R3 file 128 B, 1000 in flight, follower',
    nodes: 3,
    count: 300_000,
    stream: {},
    at: 'follower',
    commands: publish(128, 1000),
  },
  {
    name: 'R3 file 1 KiB, 1000 in flight, leader',
    nodes: 3,
    count: 100_000,
    stream: {},
    commands: publish(1024, 1000),
  },
  {
    name: 'R3 file 1 KiB, 1000 in flight, follower',
    nodes: 3,
    count: 100_000,
    stream: {},
    at: 'follower',
    commands: publish(1024, 1000),
  },
  { name: 'R3 file 128 B, 1 in flight', nodes: 3, count: 5_000, stream: {}, commands: publish(128, 1) },
  { name: 'R3 KV put, 1 in flight', nodes: 3, count: 5_000, stream: BUCKET, commands: putsOf('100', 1) },
  {
    name: 'R3 file 128 B, 16 clients, 1 in flight each',
    nodes: 3,
    count: 30_000,
    stream: {},
    commands: (count) => [['each', 'bench', count, '128', '16']],
  },
  ...CONSUMER_CASES,
];
