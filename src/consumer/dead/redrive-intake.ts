/** Owns storing redriven jobs on the leader of their stream, each once (state/redrive-record.ts). */
import { encodeMessage, type StreamInstance, type SubmissionOutcome } from '../../stream/index.ts';
import { TurnsByName } from '../turns-by-name.ts';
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
  readonly #turns = new TurnsByName();

  /**
   * Resolves with a problem for each job, empty if it is stored. Undefined: ask the stream's leader again.
   * `isPublish`: the stream's subject transform applies. @throws {UnavailableError}
   */
  store(target: Target, jobs: readonly Job[], isPublish: boolean): Promise<string[] | undefined> {
    const { account, config } = target.stream;
    return this.#turns.take(`${account} ${config.name}`, () => storeMissing(target, jobs, isPublish));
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
    consumers.needs(Buffer.from(subject), 0, Buffer.byteLength(subject));
  const missing = jobs.filter((job) => consumers.redriveState(job.id) !== 'stored' && isWanted(job));
  const outcome = missing.length === 0 ? undefined : await submit(stream, missing, isPublish);
  if (outcome !== undefined && outcome.kind !== 'applied') return undefined;
  const exceptions = new Map(outcome?.exceptions.map((each) => [missing[each.ordinal], each]));
  return jobs.map((job) => {
    const state = consumers.redriveState(job.id);
    const exception = exceptions.get(job);
    if (state === 'stored') return '';
    if (state === 'dropped' || exception === undefined) return NO_CONSUMER;
    return refusalIn(exception) ?? '';
  });
}

function submit(stream: StreamInstance, jobs: readonly Job[], isPublish: boolean): Promise<SubmissionOutcome> {
  const messages = Buffer.concat(jobs.map((job) => encodeMessage({ ...job, subject: Buffer.from(job.subject) })));
  return new Promise((settle) => {
    stream.submit({ messages, count: jobs.length, isSourced: !isPublish, settle });
  });
}
