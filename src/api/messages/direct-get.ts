/** Handles both forms of DIRECT.GET: translates requests for the reads in kv/, and their results to raw messages. */
import { decodeRequest, strings } from '../../base/api/api-decoder.ts';
import { isSupportedLevel } from '../../base/api/api-level.ts';
import { headerValue } from '../../base/headers/header-block.ts';
import { directGet, statusReply } from '../../kv/index.ts';
import type { DirectGetRequest } from '../../kv/index.ts';
import { isEmptyBody } from '../call.ts';
import type { Answer, Call, Endpoint } from '../call.ts';
import { GET_FIELDS, selectorOf } from './get-request.ts';

const REQUEST = { rootType: 'JSApiMsgGetRequest', fields: GET_FIELDS } as const;

const EMPTY_REQUEST = statusReply('408 Empty Request');
const MALFORMED_REQUEST = statusReply('408 Malformed Request');
const BAD_REQUEST = statusReply('408 Bad Request');
const LEVEL_REQUIRED = statusReply('412 Required Api Level');
/** Answers are raw messages, which have no type. */
const NO_TYPE = '';

export const DIRECT_GET: Endpoint = {
  subject: 'DIRECT.GET.*',
  responseType: NO_TYPE,
  answeredBy: 'anyReplica',
  onlyReads: true,
  handle: (call) => answer(call, undefined),
};

export const DIRECT_GET_LAST: Endpoint = {
  subject: 'DIRECT.GET.*.>',
  responseType: NO_TYPE,
  answeredBy: 'anyReplica',
  onlyReads: true,
  handle: (call) => answer(call, call.args[1]),
};

/** `lastBySubject`: subject from the call's own subject. The body must then select nothing. */
async function answer(call: Call, lastBySubject: string | undefined): Promise<Answer> {
  const stream = call.backend.replicas.directGetReplica(call.account, call.args[0]!);
  if (stream === undefined) return { kind: 'raw', response: { kind: 'noResponders' } };
  const level = headerValue(call.request.headers, 'Nats-Required-Api-Level');
  if (level !== undefined && !isSupportedLevel(level)) return raw([LEVEL_REQUIRED]);
  const { body } = call.request;
  if (lastBySubject === undefined && isEmptyBody(body)) return raw([EMPTY_REQUEST]);
  const request = body.length === 0 ? NOTHING : decode(body);
  if (request === undefined) return raw([MALFORMED_REQUEST]);
  const node = { runtime: call.backend.runtime, budget: call.backend.memory.budget };
  if (lastBySubject === undefined) return raw(await directGet(stream, request, node));
  if (selectsAnything(request)) return raw([BAD_REQUEST]);
  return raw(await directGet(stream, { ...request, lastBySubject }, node));
}

function raw(runs: readonly Buffer[]): Answer {
  return { kind: 'raw', response: { kind: 'messages', runs } };
}

const NOTHING: DirectGetRequest = {
  seq: 0,
  lastBySubject: '',
  nextBySubject: '',
  startTimeUs: undefined,
  batch: 0,
  maxBytes: 0,
  multiLast: [],
  upToSeq: 0,
  upToTimeUs: undefined,
  noHeaders: false,
};

/** Unlike the rest of the API, this call ignores unknown fields. */
function decode(body: Buffer): DirectGetRequest | undefined {
  const decoded = decodeRequest(body, REQUEST, false);
  if (!decoded.ok) return undefined;
  const json = decoded.value;
  return {
    ...selectorOf(json),
    batch: json.batch ?? 0,
    maxBytes: json.max_bytes ?? 0,
    multiLast: strings(json.multi_last),
    upToSeq: json.up_to_seq ?? 0,
    upToTimeUs: json.up_to_time,
    noHeaders: json.no_hdr ?? false,
  };
}

function selectsAnything(request: DirectGetRequest): boolean {
  return (
    request.seq > 0 ||
    request.lastBySubject !== '' ||
    request.nextBySubject !== '' ||
    request.startTimeUs !== undefined ||
    request.batch > 0 ||
    request.multiLast.length > 0
  );
}
