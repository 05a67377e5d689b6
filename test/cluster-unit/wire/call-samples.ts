/**
 * A sample question and answer for every call between nodes. The types demand every field, and no field has its
 * default.
 */
import type { Answer, CallName, Question } from '../../../src/cluster/index.ts';
import type { GroupId } from '../../../src/raft/index.ts';

/** `T` with all optional members, and with plain numbers and texts for branded ones. */
type Full<T> = T extends Buffer | boolean
  ? T
  : T extends number
    ? number
    : T extends string
      ? T extends object
        ? string
        : T
      : T extends object
        ? { readonly [K in keyof T]-?: Full<NonNullable<T[K]>> }
        : undefined;

type Sample<C extends CallName> = readonly [question: Full<Question<C>>, answer: Full<Answer<C>>];

const bytes = (text: string): Buffer => Buffer.from(text);
const [group, index, timestampUs] = [7, 2 ** 40, 1_700_000_000_000_001];
const ballot = { round: 2, node: 'n1' };
const metaGroup = { id: 'meta', voters: ['n1', 'n2'], learners: ['n3'] };
const tier = { memoryBytes: 1, storageBytes: 2 ** 40, consumers: 3 };
const job = {
  seq: 4,
  timestampUs,
  id: 'r\xe9drive',
  subject: 'jobs.a',
  headers: bytes('NATS/1.0'),
  payload: bytes('job'),
};

export const CALL_SAMPLES: { readonly [C in Exclude<CallName, 'rescue'>]: Sample<C> } = {
  echo: [{}, undefined],
  form: [
    { step: 'accept', ballot, value: metaGroup },
    { granted: true, promised: ballot, acceptedBallot: { round: 1, node: 'n2' }, accepted: metaGroup },
  ],
  reachedNodes: [{}, { nodes: ['n1', 'n3'] }],
  consoleView: [{ json: bytes('{"view":"streams"}') }, { json: bytes('{"rows":[]}') }],
  accountClients: [{ isComplete: true, accounts: [{ account: 'A', count: 2, newestUs: timestampUs }] }, undefined],
  leafLinked: [{ route: 'edge', remote: 'NABC 1', attempt: -1 }, undefined],
  leafAccounts: [{}, { linked: ['A', 'B'] }],
  usage: [
    { account: 'A', totalsOnly: true },
    { ...tier, tiers: { R3: tier }, callsElsewhere: { total: 5, errors: 1 }, streamBytes: { 7: 2 ** 35, 8: 0 } },
  ],
  leaderLoad: [{ isReturn: true }, { messagesPerSecond: 0.5 }],
  retainedWrites: [{ account: 'A' }, undefined],
  endHold: [{ id: 2 ** 48 + 5 }, undefined],
  awaitRevision: [{ group, revision: Number.MAX_SAFE_INTEGER }, undefined],
  keptGroups: [{ index, groups: [group] }, { groups: [group] }],
  sentPositions: [
    { group, term: 3, positions: [{ consumerId: 2, subject: 'inbox', consumerSeq: 5, seq: index }] },
    undefined,
  ],
  missedOutcome: [{ leader: 'n1', sender: 'n2', id: 2 ** 31 + 5 }, { frame: Buffer.from('outcome') }],
  deletedConsumers: [
    { group, consumerIds: [1, 2, 3] },
    { group, consumerIds: [2] },
  ],
  arrivals: [
    { group, deliveringNode: 'abcdefg', term: 3, consumerIds: [1, 2, 3] },
    { highWaterMarks: [0, index, Infinity], gaps: [0, 0, 3, 7, 0, 0] },
  ],
  join: [{}, metaGroup],
  observe: [{}, metaGroup],
  comeBack: [{}, undefined],
  adoptConfig: [{ group: 7, groupName: 'S-R3F-abcdefgh', revision: 3, config: Buffer.from('{}') }, undefined],
  settle: [{ account: 'A', name: 'S', generation: 2 }, undefined],
  catalogueIndex: [{}, { index, nextGroup: 8 }],
  api: [
    {
      account: 'A',
      subject: '$JS.API.STREAM.INFO.S',
      headers: bytes('NATS/1.0'),
      body: bytes('{}'),
      forwarded: true,
      hold: { node: 'n2', id: 2 ** 48 + 5 },
      notBefore: 41,
      deadlineMs: 123_456,
      caller: { user: 'anna', account: 'A', host: '::1', name: 'script', node: 'n1', connectionId: 7, isServer: true },
      mayReadMessages: true,
      leader: { group, revision: 2, timeoutMs: 1000 },
    },
    {
      kind: 'json',
      body: bytes('{}'),
      headers: bytes('NATS/1.0'),
      progress: { group, appliedIndex: index },
      confirms: { group, revision: 2 },
    },
  ],
  directGets: [
    {
      group,
      groupName: 'S-R3F-name',
      index,
      requests: bytes('get.a{}get.bc'),
      subjectBytes: [5, 6],
      bodyBytes: [2, 0],
    },
    { replies: bytes('reply'), replyBytes: [0, 5], isLinearizable: true },
  ],
  readIndex: [
    { group, wantsLease: true },
    { index, lease: { term: 3, index, durationMs: 144 } },
  ],
  restore: [{ group, kind: 'consumer', name: 'c', body: bytes('{}') }, { problem: 'no room' }],
  storeDeadLetters: [
    { group, idPrefix: 'S.x.c', sinceUs: timestampUs, letters: [{ seq: 4, message: bytes('copy') }] },
    { results: [{ kind: 'stored' }, { kind: 'refused', problem: 'full' }, { kind: 'unknown', problem: 'late' }] },
  ],
  deadLetterPrefix: [
    { group, consumer: 'c' },
    { exists: true, prefix: 'dead' },
  ],
  readDeadLetters: [
    {
      group,
      range: { holder: 'DEAD', seq: 1, upTo: 9 },
      selection: { stream: 'S', consumer: 'c', subject: 'jobs.>', sequences: [4], reason: 'terminated', sinceUs: -1 },
      maxLetters: Number.MAX_SAFE_INTEGER,
    },
    { jobs: [job], next: 5, upTo: 9 },
  ],
  storeJobs: [{ group, jobs: [job], isPublish: true }, { problems: ['', 'full'] }],
  removeDeadLetters: [{ group, letters: [{ seq: 4, timestampUs }] }, {}],
};

const id = 'rescue';
const end = { index, term: 3, checksum: 0xffff_fffe };
const standing = {
  condition: 'damaged',
  unread: { isLasting: true },
  storedThrough: 12,
  end,
  pagesEnd: end,
  term: 4,
  voterSets: [['n1', 'n2'], ['n3']],
  mayVote: true,
  mayCampaign: true,
  awaitsMajority: true,
  fork: { from: { index: -1, term: -1, checksum: 0 }, hasWrites: true },
} as const;
const shared = { seq: 2 ** 40, timestampUs };
const sizes = {
  messages: 5,
  unshared: 4,
  bytes: 2 ** 40,
  availableBytes: Number.MAX_SAFE_INTEGER,
  overdrawnBytes: 7,
  promisedUs: 9,
};
const weight = { account: 'A', stream: 'S', lastTimestampUs: timestampUs, newest: shared, ...sizes };

/** A call carries one of these steps. */
export const RESCUE_SAMPLE: Sample<'rescue'> = [
  {
    survey: { id, readsClosed: true },
    match: { id, ends: [{ group, end }] },
    weigh: { id, group, cutAfter: 7, untilUs: timestampUs, shared },
    setAside: { id, group, isOrphan: true, cutAfter: 7, shared },
    catalogue: { id },
    outcomes: { groups: [group] },
    claim: { id },
    release: { id },
    prepare: { id, survivors: ['n1'], nextGroup: 8 },
    commit: { id },
    fence: { id, groups: [0, group] },
    discard: { id, group },
    appoint: { id, group, voters: ['n1'], learners: ['n2'], generation: 2, latestTerm: 3 },
    remove: { id, node: 'n3' },
    reassign: { id, group, members: ['n1'], numReplicas: 1 },
  },
  {
    survey: {
      isMember: true,
      leadsMeta: true,
      wasRescued: true,
      expectsLoss: true,
      firstGroup: 0xffff_ffff,
      open: {
        [0 as GroupId]: standing,
      },
      stored: { [group as GroupId]: standing },
      names: { [group as GroupId]: 'S-R3F-name' },
      closed: { [group as GroupId]: true },
    },
    catalogue: {
      nodes: ['n1'],
      removed: ['n3'],
      nextGroup: 8,
      streams: [
        {
          account: 'A',
          name: 'S',
          group,
          groupName: 'S-R3F-name',
          storage: 'memory',
          members: ['n1'],
          generation: 2,
          holders: ['n1', 'n2'],
        },
      ],
    },
    match: { matches: ['has', 'differs', 'unknown'] },
    weigh: { weight },
    setAside: { weight },
    outcomes: { outcomes: [{ state: 'serves', end: { lastSeq: 4, lastTimestampUs: timestampUs } }] },
  },
];
