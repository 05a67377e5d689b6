/**
 * Adds advice to the error of a failed command. The API's error texts are those of the reference server, and rarely say
 * which name, limit or key is wrong. An adviser finds that out, with further requests if necessary.
 */
import type { Context } from '../context.ts';
import {
  AdvisedError,
  apiCode,
  ApiRefusal,
  CONSUMER_NOT_FOUND,
  describe,
  JETSTREAM_UNAVAILABLE,
  NO_ANSWER,
  STREAM_NOT_FOUND,
  UnansweredPublish,
} from '../failure.ts';
import { harmlessLine } from '../output/index.ts';
import type { Adviser, Failure } from './adviser.ts';
import { invalidField } from './config-fields.ts';
import { exactCause, lateStream, noLeader } from './leaders.ts';
import { consumerExists, streamExists, unknownConsumer, unknownStream } from './names.ts';
import { needsCluster, overlappingSubjects, tooFewServers } from './placement.ts';
import { aboveMaxMessageSize, aboveMaxPayload, featureIsOff } from './publishing.ts';

/** Advisers by the `err_code` of the API. */
const ADVISERS = new Map<number | undefined, Adviser>([
  [10005, tooFewServers],
  [JETSTREAM_UNAVAILABLE, noLeader],
  [CONSUMER_NOT_FOUND, unknownConsumer],
  [10025, invalidField],
  [10054, aboveMaxMessageSize],
  [10058, streamExists],
  [STREAM_NOT_FOUND, unknownStream],
  [10065, overlappingSubjects],
  [10074, needsCluster],
  [10148, consumerExists],
  [10166, featureIsOff('a TTL for single messages', '--allow-msg-ttl')],
  [10174, featureIsOff('atomic batches', '--allow-atomic')],
  [10188, featureIsOff('scheduled messages', '--allow-schedules')],
]);

/** The client library refuses a large message itself, without a code. */
const ABOVE_MAX_PAYLOAD = 'max_payload size exceeded';
const SHARED_INBOX_REFUSED = 'Permissions Violation for Subscription to "_INBOX.';

/** Returns `error` with advice, or unchanged if there is none. `input` has the command's arguments and options. */
export async function withAdvice(error: unknown, input: Failure['input'], context: Context): Promise<unknown> {
  if (error instanceof UnansweredPublish) return exactCause(error, context);
  const text = describe(error);
  const adviser = adviserFor(error, text);
  if (adviser === undefined) return error;
  context.ignoreComplaints();
  try {
    const advice = await adviser({ text, input, config: configOf(error) }, context);
    return advice === undefined ? error : new AdvisedError(error, harmlessLine(advice));
  } catch {
    // The adviser's own request failed, for example without a permission. The user needs the original error.
    return error;
  }
}

function adviserFor(error: unknown, text: string): Adviser | undefined {
  if (text.includes(ABOVE_MAX_PAYLOAD)) return aboveMaxPayload;
  if (text.includes(SHARED_INBOX_REFUSED)) return () => 'A user with a role needs --inbox-prefix _INBOX_USER.';
  return text === NO_ANSWER && !(error instanceof AdvisedError) ? lateStream : ADVISERS.get(apiCode(error));
}

/** A request for a stream is its configuration. A request for a consumer has it in `config`. */
function configOf(error: unknown): Failure['config'] {
  const request = error instanceof ApiRefusal ? error.request : undefined;
  if (typeof request !== 'object' || request === null) return {};
  return { ...('config' in request && typeof request.config === 'object' ? request.config : request) };
}
