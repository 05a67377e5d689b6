/**
 * Encodes and decodes the publishes that are forwarded to a stream's leader, and their outcomes.
 *
 * submission: `u32 group | u32 id | u32 count | u32 replies | [f64 term] | (u32 ordinal | u32 length | reply)… |
 * messages`. The replies are the reply subjects of fast batches. The term is there if `HAS_TERM` is added to their
 * number.
 *
 * outcome: `u32 group | u32 id | u8 kind | f64 appliedIndex | …`, followed for `applied` by `f64 firstSeq | u32
 * exceptions | (u32 ordinal | u8 flags | u32 length | reply)…` with the flags 1 for stored and 2 for not answered, and
 * for `refused` by `u8 reason`. All numbers are big-endian.
 */
import type { Seq } from '../../base/brand.ts';
import { ByteReader, ByteWriter } from '../../base/bytes/byte-cursors.ts';
import { takeFrame } from '../../base/bytes/spare-buffers.ts';
import type { GroupId, LogIndex } from '../../raft/index.ts';
import type { BatchReply, SubmissionException, SubmissionOutcome } from '../../stream/index.ts';

/**
 * The id of a submission is a number below SUBMISSION_NUMBERS plus LATER_SUBMISSION or FIRST_SUBMISSION. The latter
 * means that the sender has received the answers to all earlier submissions to the stream.
 */
export const SUBMISSION_NUMBERS = 2 ** 30;
export const LATER_SUBMISSION = 2 ** 30;
export const FIRST_SUBMISSION = 2 ** 31;

const SUBMISSION_HEADER_BYTES = 16;
const HAS_TERM = 2 ** 31;
const TERM_BYTES = 8;
const BATCH_REPLY_HEADER_BYTES = 8;
/** The fields of an `applied` outcome without exceptions. Other outcomes are filled up to this size with zeros. */
export const OUTCOME_BYTES = 29;
const EXCEPTION_HEADER_BYTES = 9;
const STORED = 1;
const UNANSWERED = 2;
const KINDS = ['applied', 'refused', 'unknown'] as const;
/** A sender treats all refusals alike, so the other reasons travel as the first. */
const REASONS = ['notLeader', 'overloaded'] as const;

export interface SubmissionFrame {
  readonly group: GroupId;
  readonly id: number;
  readonly count: number;
  /** The term in which the sender knew the receiver as leader. A node of 0.12.0 sends none while it is at level 9. */
  readonly term: number | undefined;
  readonly batchReplies: readonly BatchReply[];
  /** Points into the frame's buffer. */
  readonly messages: Buffer;
}

export interface OutcomeFrame {
  readonly group: GroupId;
  readonly id: number;
  readonly outcome: SubmissionOutcome;
  /** How far the leader had applied the log when the outcome was known. */
  readonly appliedIndex: LogIndex;
}

export function encodeSubmission({ group, id, count, term, batchReplies, messages }: SubmissionFrame): Buffer {
  const replies = batchReplies.map(({ reply }) => Buffer.from(reply));
  const replyBytes = replies.reduce((sum, reply) => sum + BATCH_REPLY_HEADER_BYTES + reply.length, 0);
  const headerBytes = SUBMISSION_HEADER_BYTES + (term === undefined ? 0 : TERM_BYTES);
  const writer = new ByteWriter(takeFrame(headerBytes + replyBytes + messages.length));
  writer.u32(group).u32(id).u32(count);
  if (term === undefined) writer.u32(replies.length);
  else writer.u32(replies.length + HAS_TERM).f64(term);
  replies.forEach((reply, i) => writer.u32(batchReplies[i]!.ordinal).u32(reply.length).bytes(reply));
  return writer.bytes(messages).finish();
}

/** Returns undefined if the frame is not a submission. The messages are checked when they are read. */
export function decodeSubmission(frame: Buffer): SubmissionFrame | undefined {
  const reader = new ByteReader(frame);
  const group = reader.u32() as GroupId;
  const id = reader.u32();
  const count = reader.u32();
  const replies = reader.u32();
  const term = replies >= HAS_TERM ? reader.f64() : undefined;
  const batchReplies: BatchReply[] = [];
  for (let left = replies % HAS_TERM; left > 0 && !reader.isCut; left--) {
    batchReplies.push({ ordinal: reader.u32(), reply: reader.text(reader.u32()) });
  }
  return reader.isCut ? undefined : { group, id, count, term, batchReplies, messages: reader.rest() };
}

export function encodeOutcome({ group, id, outcome, appliedIndex }: OutcomeFrame): Buffer {
  const exceptions = outcome.kind === 'applied' ? outcome.exceptions : [];
  const replies = exceptions.map((exception) => Buffer.from(exception.reply ?? ''));
  const bytes = replies.reduce((sum, reply) => sum + EXCEPTION_HEADER_BYTES + reply.length, OUTCOME_BYTES);
  const frame = Buffer.allocUnsafe(bytes).fill(0);
  const writer = new ByteWriter(frame).u32(group).u32(id).u8(KINDS.indexOf(outcome.kind)).f64(appliedIndex);
  if (outcome.kind === 'refused')
    writer.u8(REASONS.indexOf(outcome.reason === 'overloaded' ? 'overloaded' : 'notLeader'));
  if (outcome.kind === 'applied') writer.f64(outcome.firstSeq).u32(exceptions.length);
  exceptions.forEach(({ ordinal, stored, reply }, i) => {
    const flags = (stored ? STORED : 0) | (reply === undefined ? UNANSWERED : 0);
    writer.u32(ordinal).u8(flags).u32(replies[i]!.length).bytes(replies[i]!);
  });
  return frame;
}

export function idOfOutcome(frame: Buffer): number {
  return frame.readUInt32BE(4);
}

/** Returns undefined if the frame is not an outcome. */
export function decodeOutcome(frame: Buffer): OutcomeFrame | undefined {
  if (frame.length < OUTCOME_BYTES) return undefined;
  const reader = new ByteReader(frame);
  const group = reader.u32() as GroupId;
  const id = reader.u32();
  const kind = KINDS[reader.u8()];
  const appliedIndex = reader.f64() as LogIndex;
  const outcome = kind && readOutcome(reader, kind);
  return outcome === undefined || reader.isCut ? undefined : { group, id, appliedIndex, outcome };
}

function readOutcome(reader: ByteReader, kind: SubmissionOutcome['kind']): SubmissionOutcome | undefined {
  switch (kind) {
    case 'unknown':
      return { kind };
    case 'refused': {
      const reason = REASONS[reader.u8()];
      return reason && { kind, reason };
    }
    case 'applied':
      return { kind, firstSeq: reader.f64() as Seq, exceptions: readExceptions(reader) };
  }
}

function readExceptions(reader: ByteReader): SubmissionException[] {
  const exceptions: SubmissionException[] = [];
  for (let left = reader.u32(); left > 0 && !reader.isCut; left--) {
    const ordinal = reader.u32();
    const flags = reader.u8();
    const text = reader.text(reader.u32());
    exceptions.push({ ordinal, stored: (flags & STORED) !== 0, reply: (flags & UNANSWERED) === 0 ? text : undefined });
  }
  return exceptions;
}
