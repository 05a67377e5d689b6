/**
 * Sample Raft frames for the tests of their encoders and decoders: arbitrary messages of groups, and one of each
 * notice.
 */
import type { NodeId } from '../../../src/base/brand.ts';
import type { Entry, GroupId, GroupMessage, LogIndex, NodeFrame, PeerMessage, Term } from '../../../src/raft/index.ts';
import {
  allocateRecord,
  chainChecksum,
  makeMembership,
  RECORD_HEADER_BYTES,
  sealRecord,
} from '../../../src/storage/format/index.ts';
import fc from '../../harness/properties.ts';

export const link = { from: 'a' as NodeId, to: 'b' as NodeId };

/** Protobuf leaves out a 0, and writes small numbers in fewer bytes. */
const safe = fc.oneof(fc.constant(0), fc.nat(20_000), fc.maxSafeNat());
const index = safe as fc.Arbitrary<LogIndex>;
const term = safe as fc.Arbitrary<Term>;
const base = { from: fc.constant(link.from), to: fc.constant(link.to), term };
const body = fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes));
const none = fc.constant(0);
const uint32 = fc.nat(0xffff_ffff);
const positive = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const ranges = fc.array(fc.tuple(positive, positive), { maxLength: 3 });
const nodes = fc.subarray(['n1', 'n2', 'n3'] as NodeId[], { minLength: 1 });

export function entriesAfter(
  prevLogIndex: number,
  prevLogTerm: number,
  group: number,
  bodies: readonly Buffer[],
): Entry[] {
  let previousChecksum = 0;
  return bodies.map((content, at) => {
    const record = allocateRecord(content.length);
    content.copy(record, RECORD_HEADER_BYTES);
    const entry = sealRecord(record, {
      kind: 'normal',
      group: group as GroupId,
      index: (prevLogIndex + 1 + at) as LogIndex,
      term: Math.max(1, prevLogTerm) as Term,
      previousChecksum,
    });
    previousChecksum = chainChecksum(entry.record);
    return entry;
  });
}

const reply = {
  ...base,
  kind: fc.constant('appendEntriesReply' as const),
  prevLogIndex: index,
  commitIndex: index,
  readContext: safe,
  repairing: safe,
  journal: safe,
};

const snapshotReply = {
  ...base,
  kind: fc.constant('installSnapshotReply' as const),
  packsFrom: fc.maxSafeNat(),
  lastIncludedIndex: index,
  transfer: safe,
  position: safe,
};

const plainMessage = fc.oneof(
  fc.record({
    ...base,
    kind: fc.constant('requestVote' as const),
    lastLogIndex: index,
    lastLogTerm: term,
    preVote: fc.boolean(),
    leadershipTransfer: fc.boolean(),
    transferTerm: term,
    transferRound: safe,
  }),
  fc.record({
    ...base,
    kind: fc.constant('requestVoteReply' as const),
    preVote: fc.boolean(),
    voteGranted: fc.boolean(),
    hasWholeLog: fc.boolean(),
    isEmptied: fc.boolean(),
    journal: safe,
  }),
  fc.record({ ...reply, success: fc.constant(true), matchIndex: index, conflictIndex: none, conflictTerm: none }),
  fc.record({ ...reply, success: fc.constant(false), matchIndex: none, conflictIndex: index, conflictTerm: term }),
  fc.record({ ...base, kind: fc.constant('timeoutNow' as const), round: safe }),
  fc.record({
    ...base,
    kind: fc.constant('installSnapshot' as const),
    lastIncludedIndex: index,
    lastIncludedTerm: term,
    transfer: safe,
    checksum: uint32,
    membership: nodes.map((voters) => makeMembership({ voters, learners: [] })),
    digest: uint32,
    entries: ranges,
  }),
  fc.record({ ...snapshotReply, stage: fc.constant('accepted'), missing: ranges }),
  fc.record({ ...snapshotReply, stage: fc.constantFrom('progress', 'done', 'refused'), missing: fc.constant([]) }),
) as fc.Arbitrary<PeerMessage>;

const append = (group: number): fc.Arbitrary<PeerMessage> =>
  fc
    .record({
      ...base,
      kind: fc.constant('appendEntries' as const),
      prevLogIndex: fc.nat(1_000_000) as unknown as fc.Arbitrary<LogIndex>,
      prevLogTerm: fc.nat(1000) as unknown as fc.Arbitrary<Term>,
      leaderCommit: index,
      entries: fc.array(body, { maxLength: 5 }),
      readContext: safe,
      digestIndex: index,
      digest: fc.nat(0xffff_ffff),
      hibernate: fc.boolean(),
      repaired: safe,
      transfersOver: fc.boolean(),
    })
    .map((each) => ({ ...each, entries: entriesAfter(each.prevLogIndex, each.prevLogTerm, group, each.entries) }));

export const groupMessage: fc.Arbitrary<GroupMessage> = fc
  .nat(0xffff_ffff)
  .chain((group) =>
    fc
      .tuple(fc.oneof(plainMessage, append(group)), fc.option(fc.nat(0xffff_ffff), { nil: undefined }))
      .map(([message, identity]) => ({ group: group as GroupId, identity, message: { ...message } })),
  );

const group = 7 as GroupId;
const far = (2 ** 40 + 3) as LogIndex;
const { record } = entriesAfter(4, 2, group, [Buffer.from('entry')])[0]!;

/** Notices that end with a field of known length. */
export const NOTICES: readonly NodeFrame[] = [
  { kind: 'beat', incarnation: 2 ** 52, receiverIncarnation: 0, receiverCounter: 9 },
  {
    kind: 'beat',
    incarnation: 1,
    receiverIncarnation: 2,
    receiverCounter: 3,
    vitals: {
      clockMs: 2 ** 40,
      lacksVote: true,
      diskPeakMs: 700,
      diskMeanMs: 80,
      diskKibPerSecond: 5000,
      tickDelayMs: 60,
      wantsDiskProbe: true,
      isDiskPaused: true,
      lateBeats: [{ node: 'n3' as NodeId, count: 2, earlier: 7 }],
      unheard: ['n4' as NodeId],
      reached: ['n5' as NodeId],
      ailment: 'linkCut',
      isRecovering: true,
      cutFrom: ['n4' as NodeId],
    },
  },
  { kind: 'recordWanted', group, identity: 0xffff_ffff, request: 0, entries: [] },
  { kind: 'recordWanted', group, request: 2 ** 40, entries: [[far, far + 9]] },
  { kind: 'nothingLeft', group, identity: 0 },
  { kind: 'persistentPages', group, point: { index: 0 as LogIndex, term: 0 as Term, checksum: 0 }, pages: [] },
  {
    kind: 'persistentPages',
    group,
    identity: 5,
    point: { index: far, term: 3 as Term, checksum: 0xffff_fffe },
    pages: [
      [Buffer.from('key'), Buffer.from('value')],
      [Buffer.from([0]), Buffer.alloc(0)],
    ],
  },
  { kind: 'journal', counter: 2 ** 33 },
  { kind: 'digest', purpose: 'own', group, index: far, digest: 0xffff_fffe },
  { kind: 'digest', purpose: 'undecidable', group, index: far, digest: 0 },
];

export const NOTICES_WITH_RECORDS: readonly NodeFrame[] = [
  {
    kind: 'records',
    group,
    request: 2 ** 40,
    records: [record],
    covered: [[1, far]],
    lacking: [[2, 3]],
    isEmptied: true,
  },
  { kind: 'chunk', group, transfer: 2 ** 33, number: 0, last: false, items: [], remainingBytes: 0 },
  {
    kind: 'chunk',
    group,
    transfer: 1,
    number: 2,
    last: true,
    remainingBytes: 2 ** 33,
    items: [
      { kind: 'page', key: Buffer.from('key'), value: Buffer.from('value') },
      { kind: 'entry', record },
      { kind: 'pack', pack: { first: far, last: far, bytes: 9, isCompressed: true }, value: Buffer.from('pack') },
    ],
  },
];
