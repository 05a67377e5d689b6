/** Decodes the request fields that STREAM.MSG.GET and DIRECT.GET have in common, which select the message. */
import { flag, int, list, subjectText, time, uint64, type Decoded } from '../../base/api/api-decoder.ts';
import type { MessageSelector } from '../../kv/index.ts';

export const GET_FIELDS = {
  seq: uint64,
  last_by_subj: subjectText,
  next_by_subj: subjectText,
  batch: int,
  max_bytes: int,
  start_time: time,
  multi_last: list(subjectText),
  up_to_seq: uint64,
  up_to_time: time,
  no_hdr: flag,
} as const;

export function selectorOf(json: Decoded<typeof GET_FIELDS>): MessageSelector {
  return {
    seq: json.seq ?? 0,
    lastBySubject: json.last_by_subj ?? '',
    nextBySubject: json.next_by_subj ?? '',
    startTimeUs: json.start_time,
  };
}
