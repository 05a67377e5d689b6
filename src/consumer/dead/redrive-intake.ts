/**
 * Stores redriven jobs on the leader of their stream, each only once (state/redrive-record.ts), and only if it fits.
 */
import {
  encodeMessage,
  transformOf,
  type Capacity,
  type StreamInstance,
  type SubmissionOutcome,
} from '../../stream/index.ts';
import { NamedLocks } from '../../base/concurrency/named-locks.ts';
import type { ConsumerSet } from '../types.ts';
import { refusalIn } from './submission-results.ts';

const NO_CONSUMER = 'the stream keeps only messages that a consumer wants, and none wants this one';

interface Job {
  readonly id: string;
  readonly subject: string;
  readonly headers: Buffer;
  readonly payload: Buffer;
}

interface Target {
  readonly stream: StreamInstance;
  readonly consumers: ConsumerSet;
}

export class RedriveIntake {
  /** Two redrives of the same dead letter must not both find that its job is missing. */
  readonly #locks = new NamedLocks();

  /**
   * Resolves with a problem for each job, empty if it is stored. Undefined: ask the stream's leader again.
   * `isPublish`: the stream's subject transform applies. @throws {UnavailableError}
   */
  store(target: Target, jobs: readonly Job[], isPublish: boolean): Promise<string[] | undefined> {
    const { account, config } = target.stream;
    return this.#locks.run(`${account} ${config.name}`, () => storeMissing(target, jobs, isPublish));
  }
}

async function storeMissing(
  { stream, consumers }: Target,
  jobs: readonly Job[],
  isPublish: boolean,
): Promise<string[] | undefined> {
  const { term, ready } = stream.status;
  if (!ready) return undefined;
  await consumers.announceRedrive(jobs.map(({ id }) => id));
  if (stream.status.term !== term) return undefined;
  const isTransformed = isPublish && stream.config.subjectTransform !== undefined;
  // A job that is dropped would still use up its message id for the duplicate window.
  const isWanted = ({ subject }: Job): boolean =>
    stream.config.retention !== 'interest' ||
    isTransformed ||
    consumers.registry.needs(Buffer.from(subject), 0, Buffer.byteLength(subject));
  const missing = jobs.filter((job) => consumers.registry.redrives.stateOf(job.id) !== 'stored' && isWanted(job));
  const excess = await stream.query((index) => excessOf(stream, index.freeCapacity(), missing, isPublish));
  if (stream.status.term !== term) return undefined;
  const fitting = missing.filter((job) => !excess.has(job));
  const outcome = fitting.length === 0 ? undefined : await submit(stream, fitting, isPublish);
  if (outcome !== undefined && outcome.kind !== 'applied') return undefined;
  const exceptions = new Map(outcome?.exceptions.map((each) => [fitting[each.ordinal], each]));
  return jobs.map((job) => {
    const state = consumers.registry.redrives.stateOf(job.id);
    const exception = exceptions.get(job);
    if (state === 'stored') return '';
    if (state === 'dropped' || exception === undefined) return excess.get(job) ?? NO_CONSUMER;
    return refusalIn(exception) ?? '';
  });
}

/** Returns the jobs for which the stream has no room, each with the limit that it exceeds. */
function excessOf(
  stream: StreamInstance,
  capacity: Capacity,
  jobs: readonly Job[],
  isPublish: boolean,
): Map<Job, string> {
  const transform = isPublish ? transformOf(stream.config.subjectTransform, () => stream.runtime.random()) : undefined;
  const excess = new Map<Job, string>();
  for (const job of jobs) {
    const given = Buffer.from(job.subject);
    const length = transform?.apply(given, 0, given.length) ?? -1;
    const limit = capacity.take({ ...job, subject: length < 0 ? given : transform!.output.subarray(0, length) });
    if (limit !== undefined) excess.set(job, limit);
  }
  return excess;
}

function submit(stream: StreamInstance, jobs: readonly Job[], isPublish: boolean): Promise<SubmissionOutcome> {
  const messages = Buffer.concat(jobs.map((job) => encodeMessage({ ...job, subject: Buffer.from(job.subject) })));
  return new Promise((settle) => {
    stream.submit({ messages, count: jobs.length, isSourced: !isPublish, settle });
  });
}
