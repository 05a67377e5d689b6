/**
 * A fast, hand-written encoder and decoder for almost all of Raft's traffic: `AppendEntries` of proto/raft.proto, its
 * reply, and the `JournalCounter` that a leader sends with it. Generated code makes several objects for each of them.
 * This coder writes the same bytes, and reads only messages in that exact form: it leaves any other to the generated
 * code.
 */
import { varintBytes, writeVarint } from '../../base/bytes/byte-writing.ts';
import { takeFrame } from '../../base/bytes/spare-buffers.ts';
import type {
  AppendEntries,
  AppendEntriesReply,
  Entry,
  GroupId,
  GroupMessage,
  JournalCounter,
  LogIndex,
  RaftFrame,
  Term,
} from '../../raft/index.ts';
import { type LinkEnds, verifiedEntry } from './raft-checks.ts';

/** A tag is the number of a field, and in its three lowest bits whether a number or a length follows. */
const NUMBER_TAG = 8;
const MESSAGES_TAG = 1 * 8 + 2;
const JOURNAL_TAG = 3 * 8 + 2;
const APPEND_TAG = 5 * 8 + 2;
const REPLY_TAG = 6 * 8 + 2;
const IDENTITY_TAG = 10 * 8;
const ENTRIES_TAG = 10 * 8 + 2;
const MAX_UINT32 = 0xffff_ffff;
/** Enough for 2^53. */
const MAX_VARINT_BYTES = 8;

interface Append extends GroupMessage {
  readonly message: AppendEntries | AppendEntriesReply;
}

export function isAppend(each: GroupMessage): each is Append {
  return each.message.kind === 'appendEntries' || each.message.kind === 'appendEntriesReply';
}

/** Returns undefined for a frame that is left to the generated code. */
export function encodeByHand(frame: RaftFrame): Buffer | undefined {
  if ('kind' in frame) return frame.kind === 'journal' ? encodeJournal(frame) : undefined;
  return frame.every(isAppend) ? encodeAppends(frame) : undefined;
}

function encodeJournal({ counter }: JournalCounter): Buffer {
  const fieldBytes = putNumber(undefined, 0, 1, counter);
  const frame = Buffer.allocUnsafe(putTagged(undefined, 0, JOURNAL_TAG, fieldBytes) + fieldBytes);
  putNumber(frame, putTagged(frame, 0, JOURNAL_TAG, fieldBytes), 1, counter);
  return frame;
}

function encodeAppends(appends: readonly Append[]): Buffer {
  let bytes = 0;
  for (const append of appends) bytes = putMessage(undefined, bytes, append);
  const frame = takeFrame(bytes);
  let at = 0;
  for (const append of appends) at = putMessage(frame, at, append);
  return frame;
}

// Each `put` function returns where its bytes end. Without a frame it only counts them.

function putMessage(frame: Buffer | undefined, start: number, { group, identity, message }: Append): number {
  const tag = message.kind === 'appendEntries' ? APPEND_TAG : REPLY_TAG;
  const fieldBytes = putFields(undefined, 0, message);
  const headBytes = putTagged(undefined, putHead(undefined, 0, group, message.term), tag, fieldBytes);
  const bytes = putIdentity(undefined, headBytes + fieldBytes, identity);
  const at = putTagged(frame, start, MESSAGES_TAG, bytes);
  if (frame === undefined) return at + bytes;
  const fieldsAt = putTagged(frame, putHead(frame, at, group, message.term), tag, fieldBytes);
  return putIdentity(frame, putFields(frame, fieldsAt, message), identity);
}

function putIdentity(frame: Buffer | undefined, at: number, identity: number | undefined): number {
  return identity === undefined ? at : putTagged(frame, at, IDENTITY_TAG, identity);
}

function putHead(frame: Buffer | undefined, start: number, group: GroupId, term: Term): number {
  return putNumber(frame, putNumber(frame, start, 1, group), 2, term);
}

function putFields(frame: Buffer | undefined, start: number, message: Append['message']): number {
  return message.kind === 'appendEntries' ? putAppend(frame, start, message) : putReply(frame, start, message);
}

function putAppend(frame: Buffer | undefined, start: number, append: AppendEntries): number {
  let at = putNumber(frame, start, 1, append.prevLogIndex);
  at = putNumber(frame, at, 2, append.prevLogTerm);
  at = putNumber(frame, at, 3, append.leaderCommit);
  at = putNumber(frame, at, 4, append.readContext);
  at = putNumber(frame, at, 5, append.digestIndex);
  at = putNumber(frame, at, 6, append.digest);
  at = putNumber(frame, at, 7, append.hibernate ? 1 : 0);
  at = putNumber(frame, at, 8, append.repaired);
  at = putNumber(frame, at, 9, append.transfersOver ? 1 : 0);
  for (const { record } of append.entries) {
    at = putTagged(frame, at, ENTRIES_TAG, record.length);
    frame?.set(record, at);
    at += record.length;
  }
  return at;
}

function putReply(frame: Buffer | undefined, start: number, reply: AppendEntriesReply): number {
  let at = putNumber(frame, start, 1, reply.success ? 1 : 0);
  at = putNumber(frame, at, 2, reply.prevLogIndex);
  at = putNumber(frame, at, 3, reply.matchIndex);
  at = putNumber(frame, at, 4, reply.conflictIndex);
  at = putNumber(frame, at, 5, reply.conflictTerm);
  at = putNumber(frame, at, 6, reply.commitIndex);
  at = putNumber(frame, at, 7, reply.readContext);
  at = putNumber(frame, at, 8, reply.repairing);
  return putNumber(frame, at, 9, reply.journal);
}

/** Protobuf leaves out a field that is 0. */
function putNumber(frame: Buffer | undefined, at: number, field: number, value: number): number {
  return value === 0 ? at : putTagged(frame, at, field * NUMBER_TAG, value);
}

function putTagged(frame: Buffer | undefined, at: number, tag: number, value: number): number {
  if (frame === undefined) return at + 1 + varintBytes(value);
  frame[at] = tag;
  return writeVarint(frame, at + 1, value);
}

/**
 * Returns undefined for a frame that is left to the generated code. Of a frame with messages, `decodeOther` gets only
 * those that this coder can't read, so that no entry is verified twice. @throws {MalformedError}
 */
export function decodeByHand(
  frame: Buffer,
  link: LinkEnds,
  decodeOther: (message: Buffer, link: LinkEnds) => GroupMessage,
): RaftFrame | undefined {
  const fields = new OrderedFields(frame);
  if (fields.nextTag === JOURNAL_TAG) return readJournal(fields);
  const count = fields.countToEnd(MESSAGES_TAG);
  if (count <= 0) return undefined;
  const messages = new Array<GroupMessage>(count);
  for (let read = 0; read < count; read++) {
    fields.end = frame.length;
    const end = (fields.end = fields.open(MESSAGES_TAG));
    const start = fields.at;
    messages[read] = readMessage(fields, link) ?? decodeOther(frame.subarray(start, end), link);
    fields.at = end;
  }
  return messages;
}

function readJournal(fields: OrderedFields): JournalCounter | undefined {
  if (fields.open(JOURNAL_TAG) !== fields.end) return undefined;
  const counter = fields.number(1);
  return fields.at === fields.end ? { kind: 'journal', counter } : undefined;
}

function readMessage(fields: OrderedFields, link: LinkEnds): GroupMessage | undefined {
  const group = fields.number(1, MAX_UINT32) as GroupId;
  const term = fields.number(2) as Term;
  const tag = fields.nextTag;
  const fieldsEnd = tag === APPEND_TAG || tag === REPLY_TAG ? fields.open(tag) : -1;
  if (fieldsEnd < 0 || fieldsEnd > fields.end) return undefined;
  // The identity comes last, but is read first: no entry is verified in a message that is left to the generated code.
  const fieldsAt = fields.at;
  fields.at = fieldsEnd;
  const identity = fields.nextTag === IDENTITY_TAG ? fields.number(10, MAX_UINT32) : undefined;
  if (fields.at !== fields.end) return undefined;
  fields.at = fieldsAt;
  fields.end = fieldsEnd;
  const message = tag === APPEND_TAG ? readAppend(fields, link, term, group) : readReply(fields, link, term);
  return message && { group, identity, message };
}

function readAppend(fields: OrderedFields, link: LinkEnds, term: Term, group: GroupId): AppendEntries | undefined {
  const prevLogIndex = fields.number(1) as LogIndex;
  const prevLogTerm = fields.number(2) as Term;
  const leaderCommit = fields.number(3) as LogIndex;
  const readContext = fields.number(4);
  const digestIndex = fields.number(5) as LogIndex;
  const digest = fields.number(6, MAX_UINT32);
  const hibernate = fields.number(7) !== 0;
  const repaired = fields.number(8);
  const transfersOver = fields.number(9) !== 0;
  const count = fields.countToEnd(ENTRIES_TAG);
  if (count < 0) return undefined;
  const entries = new Array<Entry>(count);
  for (let read = 0; read < count; read++) {
    const previousTerm = read === 0 ? prevLogTerm : entries[read - 1]!.term;
    entries[read] = verifiedEntry(fields.bytes(ENTRIES_TAG), group, prevLogIndex + read, previousTerm);
  }
  return {
    kind: 'appendEntries',
    from: link.from,
    to: link.to,
    term,
    prevLogIndex,
    prevLogTerm,
    leaderCommit,
    entries,
    readContext,
    digestIndex,
    digest,
    hibernate,
    repaired,
    transfersOver,
  };
}

function readReply(fields: OrderedFields, link: LinkEnds, term: Term): AppendEntriesReply | undefined {
  const reply: AppendEntriesReply = {
    kind: 'appendEntriesReply',
    from: link.from,
    to: link.to,
    term,
    success: fields.number(1) !== 0,
    prevLogIndex: fields.number(2) as LogIndex,
    matchIndex: fields.number(3) as LogIndex,
    conflictIndex: fields.number(4) as LogIndex,
    conflictTerm: fields.number(5) as Term,
    commitIndex: fields.number(6) as LogIndex,
    readContext: fields.number(7),
    repairing: fields.number(8),
    journal: fields.number(9),
  };
  return fields.at === fields.end ? reply : undefined;
}

/** Reads fields in the order of their numbers. It stays before a field that it can't read, and so never reaches `end`. */
class OrderedFields {
  at = 0;
  end: number;
  readonly #frame: Buffer;

  constructor(frame: Buffer) {
    this.#frame = frame;
    this.end = frame.length;
  }

  get nextTag(): number {
    return this.at < this.end ? this.#frame[this.at]! : -1;
  }

  /** Returns 0 if the field is absent. */
  number(field: number, max = Number.MAX_SAFE_INTEGER): number {
    return Math.max(0, this.#tagged(field * NUMBER_TAG, max));
  }

  /** Enters a field that has a length, and returns where it ends; -1 if another field follows. */
  open(tag: number): number {
    const length = this.#tagged(tag, this.end);
    return length < 0 ? -1 : this.at + length;
  }

  /** Call it only for a field that `countToEnd` has counted. */
  bytes(tag: number): Buffer {
    const end = this.open(tag);
    const start = this.at;
    this.at = end;
    return this.#frame.subarray(start, end);
  }

  /** Returns the number of remaining fields if all have `tag`, and otherwise -1. Stays where it is. */
  countToEnd(tag: number): number {
    const start = this.at;
    let count = 0;
    for (; this.at >= 0 && this.at < this.end; count++) this.at = this.open(tag);
    const isAtEnd = this.at === this.end;
    this.at = start;
    return isAtEnd ? count : -1;
  }

  /** Returns the number after `tag`, or -1. */
  #tagged(tag: number, max: number): number {
    if (this.nextTag !== tag) return -1;
    const last = Math.min(this.at + MAX_VARINT_BYTES, this.end - 1);
    for (let at = this.at + 1, value = 0, scale = 1; at <= last; at++, scale *= 0x80) {
      const byte = this.#frame[at]!;
      value += (byte & 0x7f) * scale;
      if (byte >= 0x80) continue;
      if (value > max) break;
      this.at = at + 1;
      return value;
    }
    return -1;
  }
}
