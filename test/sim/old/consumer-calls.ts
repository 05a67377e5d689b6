/** Owns answering the API requests of mirrors and sources, with the product's code for these requests. */
import type { Runtime } from '../../../src/base/runtime.ts';
import { apiError } from '../../../src/base/api-errors.ts';
import { UnavailableError } from '../../../src/base/errors.ts';
import { envelope } from '../../../src/api/answer-envelope.ts';
import { failure, type Answer, type Endpoint, type StreamCall } from '../../../src/api/call.ts';
import {
  CONSUMER_CREATE,
  CONSUMER_CREATE_FILTERED,
  CONSUMER_CREATE_NAMED,
} from '../../../src/api/consumers/consumer-create.ts';
import { CONSUMER_DELETE } from '../../../src/api/consumers/consumer-delete.ts';
import type { UpstreamRequest } from '../../../src/sourcing/index.ts';
import type { OpenStream } from './simulated-node.ts';

/** Error code: the stream has no leader. */
export const UNAVAILABLE = 10008;
const ACCOUNT = 'A';
const NO_HEADERS = Buffer.alloc(0);

export interface ApiAnswer {
  readonly headers: Buffer;
  readonly payload: Buffer;
}

type LeaderEndpoint = Extract<Endpoint, { readonly place: 'streamLeader' }>;

/** `$JS.API.CONSUMER.<CREATE|DELETE>.<stream>…`. */
export async function answerConsumerCall(
  stream: OpenStream,
  runtime: Runtime,
  request: UpstreamRequest,
): Promise<ApiAnswer> {
  const [verb, ...args] = request.subject.split('.').slice(3) as [string, ...string[]];
  const endpoint = endpointOf(verb, args) as LeaderEndpoint;
  const call = callOf(stream, runtime, { request, args: [...args.slice(0, 2), ...rest(args)] });
  const response = envelope(endpoint.responseType, await answerOf(endpoint, call));
  if (response.kind !== 'json') throw new Error(`${request.subject} is answered by ${response.kind}`);
  return { headers: response.headers ?? NO_HEADERS, payload: response.body };
}

async function answerOf(endpoint: LeaderEndpoint, call: StreamCall): Promise<Answer> {
  const unavailable = failure(apiError(503, UNAVAILABLE, 'JetStream system temporarily unavailable'));
  if (!call.stream.status.ready) return unavailable;
  const flaw = endpoint.precheck?.(call);
  if (flaw !== undefined) return failure(flaw);
  try {
    return await endpoint.handle(call);
  } catch (error) {
    if (error instanceof UnavailableError) return unavailable;
    throw error;
  }
}

function endpointOf(verb: string, { length }: readonly string[]): Endpoint {
  if (verb === 'DELETE') return CONSUMER_DELETE;
  if (length === 1) return CONSUMER_CREATE;
  return length === 2 ? CONSUMER_CREATE_NAMED : CONSUMER_CREATE_FILTERED;
}

/** Joins the remaining tokens, as `>` in an API subject stands for one argument. */
function rest(args: readonly string[]): string[] {
  return args.length > 2 ? [args.slice(2).join('.')] : [];
}

/** Creates the context of an API call, with only the parts of a server that these calls use. */
function callOf(
  { instance, consumers, spec }: OpenStream,
  runtime: Runtime,
  { request, args }: { readonly request: UpstreamRequest; readonly args: readonly string[] },
): StreamCall {
  const backend = {
    runtime,
    clustered: false,
    strict: false,
    serverVersion: '',
    serverLimits: {
      maxDuplicateWindowMs: 0,
      maxAckPending: 0,
      maxRequestBatch: 0,
      maxFileBytes: Infinity,
      maxMemoryBytes: Infinity,
    },
    accounts: new Map(),
    memory: { lend: <T>(_bytes: number, task: () => Promise<T>) => task() },
  };
  const call: Pick<StreamCall, 'account' | 'args' | 'stream' | 'consumers' | 'leaderSinceUs'> = {
    account: ACCOUNT,
    args,
    stream: instance,
    consumers,
    leaderSinceUs: undefined,
  };
  const { subject, headers, body } = request;
  return {
    ...call,
    backend,
    request: { account: ACCOUNT, subject, headers, body },
    assignment: { name: spec.config.name, members: [] },
  } as unknown as StreamCall;
}
