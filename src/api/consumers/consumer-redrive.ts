/**
 * Handles CONSUMER.REDRIVE, a call that the reference server lacks: it sends dead letters back to the consumer's
 * stream. One call works for about half a second, and its answer says where the next one resumes. It is handled on the
 * caller's node, because only that node knows the caller's permissions.
 */
import { choice, flag, list, struct, text, time, uint64, type Decoded } from '../../base/api/api-decoder.ts';
import {
  CONSUMER_NOT_FOUND,
  INSUFFICIENT_RESOURCES,
  JETSTREAM_UNAVAILABLE,
  redriveNotPermitted,
  redriveRefused,
  STREAM_NOT_FOUND,
  type ApiError,
} from '../../base/api/api-errors.ts';
import { isLiteralSubject, isSubjectSubset, isValidSubject, subjectsCollide } from '../../base/matching/subjects.ts';
import { redrive, type RedriveOrder, type RedriveReport } from '../../consumer/index.ts';
import type { StreamConfig } from '../../stream/index.ts';
import { decodeOptionalBody, failure, success, type Answer, type Call, type Endpoint } from '../call.ts';
import { assignedConfig } from '../streams/stream-info-json.ts';

const REQUEST = {
  rootType: 'ConsumerRedriveRequest',
  fields: {
    from: text,
    to: text,
    subject: text,
    sequences: list(uint64),
    reason: choice(
      { max_deliver: 'max_deliver', term: 'term', expired: 'expired' } as const,
      (raw) => `unknown reason: ${raw}`,
    ),
    since: time,
    count: uint64,
    dry_run: flag,
    resume: struct('RedriveRange', { stream: text, seq: uint64, up_to: uint64 }),
  },
} as const;
type Request = Decoded<(typeof REQUEST)['fields']>;

const MAX_SEQUENCES = 1000;
/** A page of dead letters exists in several copies on its way. */
const CALL_BYTES = 8 * 1024 * 1024;

export const CONSUMER_REDRIVE: Endpoint = {
  subject: 'CONSUMER.REDRIVE.*.*',
  responseType: 'consumer_redrive_response',
  answeredBy: 'callersNode',
  handle,
};

async function handle(call: Call): Promise<Answer> {
  const body = decodeOptionalBody(call, REQUEST);
  if (!body.ok) return failure(body.error);
  const { backend, account } = call;
  const source = configOf(call, call.args[0]!);
  if (source === undefined) return failure(STREAM_NOT_FOUND);
  const flaw = flawOf(source, body.value);
  if (flaw !== undefined) return failure(redriveRefused(flaw));
  const holders = await holdersOf(call, body.value);
  if (!Array.isArray(holders)) return failure(holders);
  const refusal = holders.map((holder) => holderRefusal(call, holder, body.value)).find(Boolean);
  if (refusal !== undefined) return failure(refusal);
  const order = orderOf(call, source, holders, body.value);
  const report = await backend.memory.lend(CALL_BYTES, () => redrive(order, backend.redrives.streamsOf(account)));
  if (report === undefined) return failure(INSUFFICIENT_RESOURCES);
  return report.isInterrupted && report.redriven + report.skipped === 0
    ? failure(JETSTREAM_UNAVAILABLE)
    : success(reportJson(report));
}

function configOf({ backend, account }: Call, name: string): StreamConfig | undefined {
  const assignment = backend.catalogue.stream(account, name);
  return assignment && assignedConfig(assignment);
}

function flawOf(source: StreamConfig, { subject, to, sequences = [] }: Request): string | undefined {
  if (source.mirror !== undefined) return `${source.name} is a mirror, which stores only the messages of its origin`;
  if (subject !== undefined && !isValidSubject(subject)) return 'subject is not a valid subject filter';
  if (to !== undefined && !hasSubject(source, to)) return `${source.name} does not have the subject ${to}`;
  return sequences.length > MAX_SEQUENCES ? `sequences may name at most ${MAX_SEQUENCES} jobs` : undefined;
}

/** Returns the streams that hold the consumer's dead letters, sorted by name. */
async function holdersOf(call: Call, { from, resume }: Request): Promise<StreamConfig[] | ApiError> {
  const { backend, account, args } = call;
  if (from !== undefined) {
    const holder = configOf(call, from);
    return holder === undefined || (resume !== undefined && resume.stream !== from) ? STREAM_NOT_FOUND : [holder];
  }
  const found = await backend.redrives.streamsOf(account).prefixOf(args[0]!, args[1]!);
  if (found === undefined) return JETSTREAM_UNAVAILABLE;
  if (!found.exists) return CONSUMER_NOT_FOUND;
  if (found.prefix === undefined)
    return redriveRefused(`${args[1]!} has no dead letters: name their stream with "from"`);
  const letters = `${found.prefix}.>`;
  const holders = backend.catalogue
    .streams(account)
    .map(assignedConfig)
    .filter(({ subjects }) => subjects.some((each) => subjectsCollide(each, letters)));
  if (holders.length === 0) return redriveRefused(`no stream has the subjects ${letters}`);
  if (resume !== undefined && !holders.some(({ name }) => name === resume.stream)) return STREAM_NOT_FOUND;
  return holders.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** The caller must be allowed to do by hand what the redrive does to the stream of the dead letters. */
function holderRefusal(
  call: Call,
  { name, denyDelete, sealed }: StreamConfig,
  { dry_run: isDryRun = false }: Request,
): ApiError | undefined {
  const calls = (isDryRun ? ['GET'] : ['GET', 'DELETE']).map((verb) => `$JS.API.STREAM.MSG.${verb}.${name}`);
  const denied = calls.find((subject) => !mayPublish(call, subject));
  if (denied !== undefined) return redriveNotPermitted(denied);
  return !isDryRun && (denyDelete || sealed)
    ? redriveRefused(`${name} denies deletes, so each run would send all again`)
    : undefined;
}

function orderOf(call: Call, source: StreamConfig, holders: readonly StreamConfig[], request: Request): RedriveOrder {
  const { subject, reason, since: sinceUs, resume, to } = request;
  const sequences = request.sequences?.map((seq) => seq ?? 0);
  return {
    selection: { stream: source.name, consumer: call.args[1]!, subject, sequences, reason, sinceUs },
    holders: holders.map(({ name }) => name),
    resume: resume && { holder: resume.stream!, seq: Math.max(1, resume.seq ?? 1), upTo: resume.up_to ?? 0 },
    maxCount: request.count ?? Number.MAX_SAFE_INTEGER,
    to,
    isDryRun: request.dry_run ?? false,
    refusalOf: (each) => subjectRefusal(call, source, each, to !== undefined),
  };
}

/**
 * Any publisher to a dead-letter stream can name a subject there, so it must be one that the source could have stored.
 */
function subjectRefusal(call: Call, source: StreamConfig, subject: string, isPublish: boolean): string | undefined {
  const { name, subjects, sources } = source;
  const isTransformed = !isPublish && isLiteralSubject(subject) && isTransformResult(source, subject);
  const isSourced = sources.length > 0 && isLiteralSubject(subject);
  if (!hasSubject(source, subject) && !isTransformed && !isSourced)
    return `${name} does not have the subject ${subject}`;
  // It is unknown on which subject a transformed job was published.
  const isPermitted =
    mayPublish(call, subject) ||
    (isTransformed && subjects.length > 0 && subjects.every((each) => mayPublish(call, each)));
  return isPermitted ? undefined : redriveNotPermitted(subject).description;
}

function hasSubject({ subjects }: StreamConfig, subject: string): boolean {
  return isLiteralSubject(subject) && subjects.some((each) => isSubjectSubset(subject, each));
}

/** True if the subject begins like the destination of the stream's transform, up to its first function or wildcard. */
function isTransformResult({ subjectTransform }: StreamConfig, subject: string): boolean {
  const dest = subjectTransform?.dest ?? '';
  const variableAt = dest.search(/\{\{|\$\d|>/);
  return variableAt < 0 ? subject === dest : subject.startsWith(dest.slice(0, variableAt));
}

function mayPublish({ request }: Call, subject: string): boolean {
  return request.mayPublish?.(subject) === true;
}

function reportJson({ redriven, skipped, problems, resume }: RedriveReport): object {
  return {
    redriven,
    skipped,
    problems: problems.map(({ holder, seq, problem }) => ({ stream: holder, seq, error: problem })),
    resume: resume && { stream: resume.holder, seq: resume.seq, up_to: resume.upTo },
  };
}
