/** The classes of the errors that users of the tool see, and a one-line text for each error of the client library. */

/** The command line is wrong: exit code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** The command failed: exit code 1. `message` is one line for the user. */
export class ToolError extends Error {
  override readonly name = 'ToolError';
}

/** An error answer of the JetStream API. `code` is its `err_code`, which is stable; texts may change. */
export class ApiRefusal extends ToolError {
  readonly code: number;
  /** Body of the refused request, if it had one. */
  readonly request: unknown;

  constructor(description: string, code: number, request?: unknown) {
    super(`${description} (${code})`);
    this.code = code;
    this.request = request;
  }
}

/** No stream has answered a publish. Either none stores the subject, or it has no leader (advice/leaders.ts). */
export class UnansweredPublish extends ToolError {
  readonly subject: string;

  constructor(subject: string, cause: unknown) {
    super(`no stream answers on ${subject}: either its stream has no leader, or none stores it`, { cause });
    this.subject = subject;
  }
}

/** A failure together with a second line, which names the wrong value and a remedy. */
export class AdvisedError extends ToolError {
  readonly advice: string;

  constructor(cause: unknown, advice: string) {
    super(describe(cause), { cause });
    this.advice = advice;
  }
}

export const JETSTREAM_UNAVAILABLE = 10008;
export const CONSUMER_NOT_FOUND = 10014;
export const STREAM_NOT_FOUND = 10059;
export const MESSAGE_NOT_FOUND = 10037;
/** The answer to a restore whose name is taken. */
export const NAME_IN_USE = 10130;
/** The answer of a server that doesn't know a field of the request. */
export const INVALID_JSON = 10025;

/** Returns the `err_code` of an API error, thrown by this program or by the client library; otherwise undefined. */
export function apiCode(error: unknown): number | undefined {
  if (error instanceof ApiRefusal) return error.code;
  if (!(error instanceof Error) || !API_ERROR_NAMES.has(error.name)) return undefined;
  return (error as Error & { readonly code: number }).code;
}

const API_ERROR_NAMES = new Set(['JetStreamApiError', 'StreamNotFoundError', 'ConsumerNotFoundError']);

/** Also finds the error as the cause of another one, as the client library wraps it in some calls. */
export function isNoResponders(error: unknown): boolean {
  return unansweredSubject(error) !== undefined;
}

/** Returns the subject for which the server has reported no responders. Undefined for any other error. */
function unansweredSubject(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  if (error.name !== 'NoResponders') return unansweredSubject(error.cause);
  return (error as Error & { readonly subject?: string }).subject ?? '';
}

export function isForbidden(error: unknown): boolean {
  return error instanceof Error && (error.name === 'PermissionViolationError' || isForbidden(error.cause));
}

/** For the `catch` of a call on a file. Undefined: the file doesn't exist. @throws any other error, which leaves that open */
export function ignoreAbsence(error: unknown): undefined {
  if (!['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  return undefined;
}

export function isVolumeFull(error: unknown): boolean {
  return error instanceof Error && ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
}

export const NO_ANSWER = 'no answer in time; --timeout gives it longer';
const UNTRUSTED = 'its certificate is not trusted; --tls-ca names an authority to trust';

const CAUSES: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for other names',
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: 'it requires a client certificate; --tls-cert and --tls-key name one',
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not answer with TLS',
  ECONNRESET: 'the connection was closed',
  ECONNREFUSED: 'connection refused',
  ENOTFOUND: 'host not found',
  ENOENT: 'no such file',
  EACCES: 'permission denied',
  EISDIR: 'is a directory',
};

/** Describes an error in one line. Library errors are recognised by name, so the library need not be loaded for it. */
export function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error instanceof ToolError) return error.message;
  const code = apiCode(error);
  if (code !== undefined) return `${error.message} (${code})`;
  switch (error.name) {
    case 'TimeoutError':
      return NO_ANSWER;
    case 'NoResponders':
      return silentStream(error) ?? 'no client answers on this subject';
    case 'RequestError':
      return error.cause instanceof Error ? describe(error.cause) : error.message;
    case 'InvalidCharacterError':
      return 'the client library can only store names with Latin letters';
    case 'JetStreamNotEnabled':
      return silentStream(error) ?? 'JetStream is not enabled on this server';
    case 'AuthorizationError':
    case 'UserAuthenticationExpiredError':
      return `the server refuses these credentials (${error.message})`;
    default:
      return systemFailure(error) ?? firstLine(error.message);
  }
}

/** The subjects on which only one stream answers: its direct gets and pulls, and the keys and objects of a bucket. */
const OF_STREAM = /\.(?:DIRECT\.GET|CONSUMER\.MSG\.NEXT)\.([^.]+)/;
const OF_BUCKET = /(?:^|\.)\$(?:KV|O)\.([^.]+)/;

const GET_NEEDS_MAJORITY = 'a get needs a majority of the replicas, because one alone may have an old value';

/** Without a leader, a stream reports no responders, which the client library takes for a server without JetStream. */
function silentStream(error: Error): string | undefined {
  const subject = unansweredSubject(error) ?? '';
  const [bucket, stream] = [OF_BUCKET.exec(subject)?.[1], OF_STREAM.exec(subject)?.[1]];
  const silent = bucket === undefined ? stream && `stream ${stream}` : `bucket ${bucket}`;
  const why = subject.includes('.DIRECT.GET.') ? `: ${GET_NEEDS_MAJORITY}` : '';
  return silent && `${silent} has no leader, or does not exist${why}`;
}

function systemFailure(error: Error): string | undefined {
  const { code, path } = error as NodeJS.ErrnoException;
  const words = CAUSES[code ?? ''];
  if (words === undefined) return undefined;
  return path === undefined ? words : `${path}: ${words}`;
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0]!;
}
