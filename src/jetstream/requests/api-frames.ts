/**
 * Owns encoding API requests and answers that nodes exchange.
 *
 * request:  `u32 length | JSON envelope | u32 length | headers | body`
 *
 * response: `u8 kind | …`, followed for `json` by `u32 group | f64 appliedIndex | u32 headers | headers | body` (group
 * 0 means none), and for `messages` by a run of replies.
 */
import { FrameReader, FrameWriter } from '../../base/bytes/frame-fields.ts';
import { holdsReplies } from '../../base/reply-run.ts';
import type { GroupId, LogIndex } from '../../raft/index.ts';
import type { ApiRequest, ApiResponse } from '../../api/index.ts';

const KINDS = ['json', 'messages', 'none', 'noResponders', 'leaderless'] as const;

const NO_HEADERS = Buffer.alloc(0);

/** Context that the answering node needs in addition to the request. */
export interface ApiEnvelope {
  /**
   * The node answers only when it leads this stream group and has applied this revision of the configuration. 0: at
   * once.
   */
  readonly group: number;
  readonly revision: number;
  readonly timeoutMs: number;
}

export function encodeApiRequest(request: ApiRequest, envelope: ApiEnvelope): Buffer {
  const { account, subject, headers, body, forwarded = false, notBefore } = request;
  const json = Buffer.from(JSON.stringify({ ...envelope, account, subject, forwarded, notBefore }));
  const headersLength = new FrameWriter().u32(headers.length).finish();
  return new FrameWriter().u32(json.length).finish([json, headersLength, headers, body]);
}

/**
 * Returns undefined if the frame is not a request. Only authenticated nodes can send one, so its envelope is trusted.
 */
export function decodeApiRequest(frame: Buffer): { request: ApiRequest; envelope: ApiEnvelope } | undefined {
  const reader = new FrameReader(frame);
  const text = reader.text(reader.u32());
  const headers = reader.bytes(reader.u32());
  if (reader.isCut) return undefined;
  const json = JSON.parse(text) as ApiEnvelope & {
    readonly account: string;
    readonly subject: string;
    readonly forwarded: boolean;
    readonly notBefore?: LogIndex;
  };
  const { account, subject, forwarded, notBefore, group, revision, timeoutMs } = json;
  return {
    request: {
      account,
      subject,
      headers,
      body: reader.rest(),
      forwarded,
      ...(notBefore !== undefined && { notBefore }),
    },
    envelope: { group, revision, timeoutMs },
  };
}

export function encodeApiResponse(response: ApiResponse): Buffer {
  const writer = new FrameWriter().u8(KINDS.indexOf(response.kind));
  if (response.kind === 'messages') return writer.finish(response.runs);
  if (response.kind !== 'json') return writer.finish();
  const { headers = NO_HEADERS, body, progress } = response;
  writer.u32(progress?.group ?? 0).f64(progress?.appliedIndex ?? 0);
  return writer.u32(headers.length).finish([headers, body]);
}

/** Returns undefined if the frame is not a response. */
export function decodeApiResponse(frame: Buffer): ApiResponse | undefined {
  const reader = new FrameReader(frame);
  const kind = KINDS[reader.u8()];
  if (kind === undefined) return undefined;
  if (kind === 'json') return readJsonResponse(reader);
  if (kind !== 'messages') return { kind };
  const run = reader.rest();
  return holdsReplies(run) ? { kind, runs: [run] } : undefined;
}

function readJsonResponse(reader: FrameReader): ApiResponse | undefined {
  const group = reader.u32() as GroupId;
  const appliedIndex = reader.f64() as LogIndex;
  const headers = reader.bytes(reader.u32());
  if (reader.isCut) return undefined;
  return {
    kind: 'json',
    body: reader.rest(),
    headers: headers.length === 0 ? undefined : headers,
    progress: group === 0 ? undefined : { group, appliedIndex },
  };
}
