/** Turns a seed into the steps of a rollout. The seed decides what happens and where, but not the exact timing. */
import type { Random } from '../sim/random.ts';

export const NODES = ['n1', 'n2', 'n3'] as const;
export type NodeName = (typeof NODES)[number];

export type Operation =
  /** The leaders of all streams step down. */
  | { readonly kind: 'stepDown' }
  /** SIGUSR2 drains the node first. */
  | { readonly kind: 'restart'; readonly node: NodeName; readonly signal: 'SIGTERM' | 'SIGUSR2' };

/** A consumer that keeps its state. Its worker acks the slow jobs after the operation. */
export interface SteadyQueuePlan {
  readonly kind: 'steady';
  readonly worker: NodeName;
  readonly jobs: number;
  /** The worker still has this many of the jobs when the operation begins. */
  readonly slowJobs: number;
  /** Published during the operation. */
  readonly laterJobs: number;
}

/** A consumer that begins a second epoch just before the operation, and must then deliver all its jobs again. */
export interface RenewedQueuePlan extends Omit<SteadyQueuePlan, 'kind'> {
  readonly kind: 'reset' | 'recreate';
  readonly ackPolicy: 'explicit' | 'all';
  /** The answer of the first worker to its slow jobs, and its time relative to the operation. */
  readonly lateAnswer: 'ack' | 'term' | 'nak' | 'working';
  readonly lateAnswerAt: 'before' | 'during' | 'after';
  /** The worker of the second epoch, and when it begins to pull. */
  readonly successor: NodeName;
  readonly successorAt: 'before' | 'after';
}

export type QueuePlan = SteadyQueuePlan | RenewedQueuePlan;

/** Calls that read stored data to its end. */
export const CALLS = ['keys', 'watch', 'history', 'object', 'replay'] as const;
export type Call = (typeof CALLS)[number];

export interface Step {
  readonly operation: Operation;
  /** The calls that are under way when the operation begins. */
  readonly calls: readonly { readonly call: Call; readonly node: NodeName }[];
  readonly queues: readonly QueuePlan[];
  /** How many events and settings are written, from the start of the operation on. */
  readonly writes: number;
}

const STEP_DOWNS = 2;

/** Restarts each node once, in a random order, with step-downs in between. */
export function planRollout(random: Random): Step[] {
  const operations: Operation[] = [
    ...NODES.map((node): Operation => ({ kind: 'restart', node, signal: random.chance(0.25) ? 'SIGUSR2' : 'SIGTERM' })),
    ...Array.from({ length: STEP_DOWNS }, (): Operation => ({ kind: 'stepDown' })),
  ];
  return random.shuffled(operations).map((operation) => planStep(random, operation));
}

export function stops(operation: Operation, node: string): boolean {
  return operation.kind === 'restart' && operation.node === node;
}

export function describeOperation(operation: Operation): string {
  return operation.kind === 'stepDown' ? 'step-down' : `restart of ${operation.node} by ${operation.signal}`;
}

function planStep(random: Random, operation: Operation): Step {
  const staying = NODES.filter((node) => !stops(operation, node));
  const calls = [
    ...CALLS.filter((call) => call !== 'keys').map((call) => ({ call, node: random.pick(NODES) })),
    ...NODES.map((node) => ({ call: 'keys' as const, node })),
  ];
  const queues = [
    ...NODES.map((worker): QueuePlan => ({ kind: 'steady', worker, ...planJobs(random) })),
    ...staying.flatMap((worker) =>
      (['before', 'after'] as const).map((successorAt) =>
        planRenewal(random, { worker, successor: random.pick(staying), successorAt }),
      ),
    ),
  ];
  return { operation, calls, queues, writes: random.integer(1, 30) };
}

function planJobs(random: Random): Pick<QueuePlan, 'jobs' | 'slowJobs' | 'laterJobs'> {
  return { jobs: random.integer(12, 30), slowJobs: random.integer(1, 10), laterJobs: random.below(10) };
}

function planRenewal(
  random: Random,
  workers: Pick<RenewedQueuePlan, 'worker' | 'successor' | 'successorAt'>,
): RenewedQueuePlan {
  return {
    kind: random.pick(['reset', 'recreate'] as const),
    ...workers,
    ...planJobs(random),
    // An early successor gives jobs back, and under `all` its next ack would finish those too.
    ackPolicy: workers.successorAt === 'after' && random.chance(0.3) ? 'all' : 'explicit',
    lateAnswer: random.pick(['ack', 'ack', 'ack', 'term', 'nak', 'working'] as const),
    lateAnswerAt: random.pick(['before', 'during', 'after', 'after'] as const),
  };
}
