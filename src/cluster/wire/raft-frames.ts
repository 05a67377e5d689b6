/**
 * Encodes and decodes the frames of proto/raft.proto. It uses generated code, except for the frequent frames that
 * appends.ts handles.
 */
import { AILMENTS } from '../../raft/index.ts';
import type { GroupId, GroupMessage, IndexRange, NodeFrame, PeerMessage, RaftFrame } from '../../raft/index.ts';
import { encodeMembership } from '../../storage/format/index.ts';
import { decodeByHand, encodeByHand } from './appends.ts';
import { check, decodePlain, encode, MalformedError, millrace, swapEnum } from './coding.ts';
import { checkedMembership, checkedRanges, isSound, type LinkEnds, verifiedEntry } from './raft-checks.ts';

const { Stage } = millrace.InstallSnapshotReply;
const { Purpose } = millrace.DigestNotice;

/** A word for the log, such as `length`, `record` or `order`. */
type FrameDefect = string;

/** Copies each entry once. */
export function encodeRaft(frame: RaftFrame): Buffer {
  return encodeByHand(frame) ?? encodeGenerated(frame);
}

/**
 * Verifies the entries of appends, and never throws. Any defect refuses the whole frame, because nothing after it can be
 * trusted. The buffers in the result may be views of `bytes`.
 */
export function decodeRaft(bytes: Buffer, link: LinkEnds): RaftFrame | FrameDefect {
  try {
    return decodeByHand(bytes, link, decodeGroupMessage) ?? decodeGenerated(bytes, link);
  } catch (error) {
    // protobufjs throws its own errors for wrong lengths.
    return error instanceof MalformedError ? error.message : 'length';
  }
}

/** Encodes any frame with generated code. */
export function encodeGenerated(frame: RaftFrame): Buffer {
  const fields = 'kind' in frame ? { [frame.kind]: noticeFields(frame) } : { messages: frame.map(groupMessageFields) };
  return encode(millrace.RaftFrame, fields);
}

function groupMessageFields({ group, identity, message }: GroupMessage): millrace.GroupMessage.$Properties {
  const head = { group, term: message.term, ...(identity !== undefined && { identity }) };
  switch (message.kind) {
    case 'requestVote':
      return { ...head, requestVote: message };
    case 'requestVoteReply':
      return { ...head, requestVoteReply: message };
    case 'timeoutNow':
      return { ...head, timeoutNow: message };
    case 'appendEntries':
      return { ...head, appendEntries: { ...message, entries: message.entries.map(({ record }) => record) } };
    case 'appendEntriesReply':
      return { ...head, appendEntriesReply: message };
    case 'installSnapshot': {
      const [membership, entries] = [encodeMembership(message.membership), message.entries.map(rangeFields)];
      return { ...head, installSnapshot: { ...message, membership, entries } };
    }
    case 'installSnapshotReply': {
      const [stage, missing] = [Stage[message.stage], message.missing.map(rangeFields)];
      return { ...head, installSnapshotReply: { ...message, stage, missing } };
    }
  }
}

function noticeFields(frame: NodeFrame): object {
  if (frame.kind === 'beat' && frame.vitals?.ailment !== undefined) {
    return { ...frame, vitals: { ...frame.vitals, ailment: AILMENTS.indexOf(frame.vitals.ailment) + 1 } };
  }
  if (frame.kind === 'digest') return { ...frame, purpose: Purpose[frame.purpose] };
  if (frame.kind === 'chunk') {
    const entries = frame.items.flatMap((item) => (item.kind === 'entry' ? [item.record] : []));
    const packs = frame.items.flatMap((item) => (item.kind === 'pack' ? [{ ...item.pack, value: item.value }] : []));
    return { ...frame, pages: frame.items.filter(({ kind }) => kind === 'page'), entries, packs };
  }
  if (frame.kind === 'recordWanted') return { ...frame, entries: frame.entries.map(rangeFields) };
  if (frame.kind === 'records') {
    return { ...frame, covered: frame.covered.map(rangeFields), lacking: frame.lacking.map(rangeFields) };
  }
  if (frame.kind !== 'persistentPages') return frame;
  return { ...frame, ...frame.point, pages: frame.pages.map(([key, value]) => ({ key, value })) };
}

function rangeFields([first, last]: IndexRange): millrace.IndexRange.$Properties {
  return { first, last };
}

/** The fields of a message, before they are checked. */
type Plain = Readonly<Record<string, unknown>>;

interface PlainPage {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Decodes any frame with generated code. @throws if it has a defect */
export function decodeGenerated(bytes: Buffer, link: LinkEnds): RaftFrame {
  const { messages, ...notices } = decodePlain(millrace.RaftFrame, bytes) as { readonly messages: readonly Plain[] };
  if (messages.length > 0) return messages.map((fields) => groupMessageOf(fields, link));
  const [kind, fields] = chosenOf(notices) as [NodeFrame['kind'], Plain];
  const notice = noticeOf(kind, fields);
  check(isSound(notice), 'number');
  return notice;
}

function decodeGroupMessage(bytes: Buffer, link: LinkEnds): GroupMessage {
  return groupMessageOf(decodePlain(millrace.GroupMessage, bytes), link);
}

/** Returns the name and the content of the field that is set in a `oneof`. */
function chosenOf(oneof: Plain): readonly [string, Plain] {
  const [chosen] = Object.entries(oneof);
  check(chosen !== undefined, 'kind');
  return chosen as [string, Plain];
}

function groupMessageOf({ group, term, identity, ...kinds }: Plain, { from, to }: LinkEnds): GroupMessage {
  const [kind, fields] = chosenOf(kinds) as [PeerMessage['kind'], Plain];
  const message = { kind, from, to, term, ...fields, ...convertedFields(kind, fields, group as GroupId) };
  return { group: group as GroupId, identity: identity as number | undefined, message: message as PeerMessage };
}

/** Returns the fields of a message that have another shape in raft/ than on the wire. */
function convertedFields(kind: PeerMessage['kind'], fields: Plain, group: GroupId): object | undefined {
  if (kind === 'appendEntries') {
    let previous = { index: fields['prevLogIndex'] as number, term: fields['prevLogTerm'] as number };
    const records = fields['entries'] as readonly Buffer[];
    return {
      entries: records.map((record) => (previous = verifiedEntry(record, group, previous.index, previous.term))),
    };
  }
  if (kind === 'installSnapshot') {
    return { membership: checkedMembership(fields['membership'] as Buffer), entries: rangesOf(fields['entries']) };
  }
  if (kind !== 'installSnapshotReply') return undefined;
  return { ...swapEnum(fields, 'stage', Stage), missing: rangesOf(fields['missing']) };
}

function noticeOf(kind: NodeFrame['kind'], fields: Plain): NodeFrame {
  const vitals = fields['vitals'] as { ailment: unknown } | undefined;
  // An ailment of a later version counts as none. Refusing the beat would make its sender look dead.
  if (vitals !== undefined) vitals.ailment = AILMENTS[(vitals.ailment as number) - 1];
  if (kind === 'chunk') {
    const { pages, entries, packs, ...rest } = fields as { pages: PlainPage[]; entries: Buffer[]; packs: Plain[] };
    const items = [
      ...pages.map((page) => ({ kind: 'page', ...page })),
      ...entries.map((record) => ({ kind: 'entry', record })),
      ...packs.map(({ value, ...pack }) => ({ kind: 'pack', pack, value })),
    ];
    return { kind, ...rest, items } as unknown as NodeFrame;
  }
  if (kind === 'recordWanted') return { kind, ...fields, entries: rangesOf(fields['entries']) } as NodeFrame;
  if (kind === 'records') {
    return { kind, ...fields, covered: rangesOf(fields['covered']), lacking: rangesOf(fields['lacking']) } as NodeFrame;
  }
  if (kind === 'persistentPages') {
    const { pages, index, term, checksum, ...inGroup } = fields as Plain & { readonly pages: PlainPage[] };
    const point = { index, term, checksum };
    return { kind, ...inGroup, point, pages: pages.map(({ key, value }) => [key, value]) } as unknown as NodeFrame;
  }
  return { kind, ...(kind === 'digest' ? swapEnum(fields, 'purpose', Purpose) : fields) } as NodeFrame;
}

function rangesOf(ranges: unknown): readonly IndexRange[] {
  return checkedRanges((ranges as readonly Plain[]).map(({ first, last }) => [first, last]));
}
