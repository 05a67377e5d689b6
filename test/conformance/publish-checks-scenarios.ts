/** Conformance scenarios for the checks that a stream makes on a publish, and for their order. */
import { onSingleServer, publishes, scenario, stream, answers } from './scenario.ts';
import type { Scenario, Step } from './scenario.ts';
import { holds, refuses, stores } from './timed-steps.ts';

type Refusal = readonly [code: number, errCode: number, description: string];

const WRONG_LAST = (seq: number): Refusal => [400, 10071, `wrong last sequence: ${seq}`];
const FULL: Refusal = [503, 10077, 'maximum messages exceeded'];
const FULL_BYTES: Refusal = [503, 10077, 'maximum bytes exceeded'];
const FULL_SUBJECT: Refusal = [503, 10077, 'maximum messages per subject exceeded'];
const TOO_LARGE: Refusal = [400, 10054, 'message size exceeds maximum allowed'];
const LAST_SUBJECT = 'Nats-Expected-Last-Subject-Sequence';
const HUGE = `X: ${'y'.repeat(65_536)}`;

const ID = 'Nats-Msg-Id: id';

/** Headers that are refused, in the order of their checks. */
const REASONS: readonly (readonly [header: string, refusal: Refusal])[] = [
  ['Nats-Batch-Id: b', [400, 10174, 'atomic publish is disabled']],
  ['Nats-Incr: 1', [400, 10168, 'message counters is disabled']],
  ['Nats-Expected-Stream: OTHER', [400, 10060, 'expected stream does not match']],
  ['Nats-TTL: 5', [400, 10166, 'per-message TTL is disabled']],
  ['Nats-Expected-Last-Subject-Sequence: 9', WRONG_LAST(1)],
  ['Nats-Expected-Last-Sequence: 8', WRONG_LAST(2)],
  ['Nats-Schedule: @daily', [400, 10188, 'message schedules is disabled']],
  ['Nats-Scheduler: p.x', [400, 10212, 'message schedules invalid scheduler']],
  ['Nats-Stream-Source: x', [400, 10227, 'message stream source header is not allowed']],
  ['Nats-Expected-Last-Msg-Id: no', [400, 10070, 'wrong last msg ID: ']],
  ['Nats-Rollup: sub', [500, 10111, 'rollup not permitted']],
];

/** Streams with one replica, because the reference server checks others in another order. */
const ordered: readonly Step[] = [
  stream('P', { subjects: ['p.>'], num_replicas: 1 }),
  stores('p.a', 1, ID),
  stores('p.b', 2),
];

const ORDER: readonly Scenario[] = REASONS.map(([header, refusal], index) => {
  const name = header.split(':')[0]!;
  const all = REASONS.slice(index).map(([each]) => each);
  return scenario(
    `${name} is checked before ${all.length - 1} others`,
    ['P'],
    [...ordered, refuses('p.a', all.join('\r\n'), refusal)],
  );
});

/** Differs from the reference server (differences.ts). */
export const REPEATED_WITH_EXPECTATIONS = scenario(
  'a message with a known id is a duplicate, even if its expectations are no longer met',
  ['P'],
  [
    stream('P', { subjects: ['p.>'], num_replicas: 1 }),
    ...[
      'Nats-Expected-Last-Sequence: 0',
      `${LAST_SUBJECT}: 1`,
      `${LAST_SUBJECT}: 2\r\n${LAST_SUBJECT}-Subject: p.*`,
      'Nats-Expected-Last-Msg-Id: id-2',
    ].flatMap((expected, index) => {
      const headers = `Nats-Msg-Id: id-${index}\r\n${expected}`;
      const seq = index + 1;
      return [stores('p.a', seq, headers), publishes('p.a', 'x', headers, { seq, duplicate: true })];
    }),
    refuses('p.a', `${ID}\r\n${LAST_SUBJECT}: 1`, WRONG_LAST(4)),
    refuses('p.a', `Nats-Msg-Id: id-0\r\nNats-Expected-Stream: OTHER`, [400, 10060, 'expected stream does not match']),
  ],
);

const SIZES: readonly Scenario[] = [
  scenario(
    'the size of a message is checked before its headers',
    ['P'],
    [
      stream('P', { subjects: ['p.>'], max_msg_size: 100 }),
      refuses('p.a', HUGE, TOO_LARGE),
      refuses('p.a', 'Nats-Batch-Id: b', TOO_LARGE, 'x'.repeat(101)),
      refuses('p.a', 'Nats-Expected-Stream: OTHER', TOO_LARGE, 'x'.repeat(101)),
    ],
  ),
  scenario(
    'the limit of a message counts headers and payload',
    ['P'],
    [
      stream('P', { subjects: ['p.>'], max_msg_size: 30 }),
      stores('p.a', 1, undefined, 'x'.repeat(30)),
      refuses('p.a', undefined, TOO_LARGE, 'x'.repeat(31)),
      stores('p.a', 2, 'A: b', 'x'.repeat(12)),
      refuses('p.a', 'A: b', TOO_LARGE, 'x'.repeat(13)),
    ],
  ),
  scenario(
    'headers above 64 KiB are refused before they are read',
    ['P'],
    [
      stream('P', { subjects: ['p.>'] }),
      ...['Nats-Incr: 1', 'Nats-Expected-Stream: OTHER', 'Nats-TTL: 5', 'Nats-Rollup: sub'].map((header) =>
        refuses('p.a', `${HUGE}\r\n${header}`, [400, 10097, 'header size exceeds maximum allowed of 64k']),
      ),
    ],
  ),
  scenario(
    'a sealed stream reports that first',
    ['P'],
    [
      stream('P', { subjects: ['p.>'], max_msg_size: 10, num_replicas: 1 }),
      answers('STREAM.UPDATE.P', { name: 'P', subjects: ['p.>'], max_msg_size: 10, sealed: true }, {}),
      refuses('p.a', 'Nats-Batch-Id: b', [400, 10109, 'invalid operation on sealed stream'], 'x'.repeat(20)),
    ],
  ),
];

const EXPECTATIONS: readonly Scenario[] = [
  scenario(
    'a publish can expect the last sequence of other subjects, including wildcards',
    ['P'],
    [
      stream('P', { subjects: ['p.>'] }),
      stores('p.a.b', 1),
      stores('p.b.c', 2),
      stores('p.a.c', 3),
      ...(
        [
          ['p.a.*', 3],
          ['p.b.*', 2],
          ['p.none', 0],
          ['x.y', 0],
          ['p.*.c', 3],
        ] as const
      ).map(([filter, seq], index) =>
        stores('p.q', 4 + index, `${LAST_SUBJECT}: ${seq}\r\n${LAST_SUBJECT}-Subject: ${filter}`),
      ),
      refuses('p.q', `${LAST_SUBJECT}: 3\r\n${LAST_SUBJECT}-Subject: p.>`, WRONG_LAST(8)),
    ],
  ),
  scenario(
    'other subjects without a sequence are refused',
    ['P'],
    [
      stream('P', { subjects: ['p.>'] }),
      refuses('p.a', `${LAST_SUBJECT}-Subject: p.a`, [
        400,
        10193,
        'missing sequence for expected last sequence per subject',
      ]),
    ],
  ),
  scenario(
    'an invalid expected sequence is never the last one, and an empty one is ignored',
    ['P'],
    [
      stream('P', { subjects: ['p.>'] }),
      stores('p.a', 1),
      refuses('p.a', 'Nats-Expected-Last-Sequence: abc', WRONG_LAST(1)),
      refuses('p.a', `${LAST_SUBJECT}: abc`, WRONG_LAST(1)),
      stores('p.a', 2, 'Nats-Expected-Last-Sequence: '),
    ],
  ),
  scenario(
    'names of headers are case-sensitive, and the first of several equal ones counts',
    ['P'],
    [
      stream('P', { subjects: ['p.>'] }),
      stores('p.a', 1, 'nats-expected-stream: OTHER'),
      stores('p.a', 2, 'Nats-Expected-Stream: P\r\nNats-Expected-Stream: OTHER'),
      refuses('p.a', 'Nats-Expected-Stream: P ', [400, 10060, 'expected stream does not match']),
    ],
  ),
  scenario(
    'an API level in a plain publish is stored, but has no effect',
    ['P'],
    [
      stream('P', { subjects: ['p.>'] }),
      stores('p.a', 1, 'Nats-Required-Api-Level: 99'),
      holds('P', 1, ['Nats-Required-Api-Level: 99']),
    ],
  ),
  onSingleServer(
    'a publish can expect the id of the last message',
    ['P'],
    [
      stream('P', { subjects: ['p.>'] }),
      stores('p.a', 1, 'Nats-Msg-Id: one'),
      refuses('p.a', 'Nats-Expected-Last-Msg-Id: two', [400, 10070, 'wrong last msg ID: one']),
      stores('p.a', 2, 'Nats-Expected-Last-Msg-Id: one'),
      refuses('p.a', 'Nats-Expected-Last-Msg-Id: one', [400, 10070, 'wrong last msg ID: ']),
    ],
  ),
];

/** Creates a stream with one replica, because the reference server refuses more on others. */
function limited(config: object): Step {
  return stream('P', { subjects: ['p.>'], num_replicas: 1, discard: 'new', ...config });
}

const DISCARD_NEW: readonly Scenario[] = [
  scenario(
    'a full stream accepts a message that replaces one of a full subject',
    ['P'],
    [
      limited({ max_msgs: 3, max_msgs_per_subject: 1, allow_rollup_hdrs: true }),
      ...['p.a', 'p.b', 'p.c'].map((subject, index) => stores(subject, index + 1)),
      refuses('p.d', undefined, FULL),
      stores('p.a', 4),
      refuses('p.d', 'Nats-Rollup: sub', FULL),
      stores('p.b', 5, 'Nats-Rollup: sub'),
      answers('STREAM.INFO.P', '', { state: { messages: 3, first_seq: 3, last_seq: 5 } }),
    ],
  ),
  scenario(
    'a stream that is full by bytes accepts a message that replaces one at least as large',
    ['P'],
    [
      limited({ max_bytes: 150, max_msgs_per_subject: 1 }),
      ...['p.a', 'p.b', 'p.c', 'p.d'].map((subject, index) => stores(subject, index + 1, undefined, 'xxxx')),
      stores('p.a', 5, undefined, 'xxxx'),
      refuses('p.b', undefined, FULL_BYTES, 'xxxxx'),
      stores('p.c', 6, undefined, 'xxx'),
      refuses('p.c', undefined, FULL_BYTES, 'xxxx'),
      refuses('p.c', 'A: b', FULL_BYTES, 'xxx'),
      stores('p.d', 7, undefined, ''),
    ],
  ),
  scenario(
    'a stream may be filled to its last byte',
    ['P'],
    [
      limited({ max_bytes: 37 }),
      refuses('p.a', undefined, FULL_BYTES, 'xxxxx'),
      stores('p.a', 1, undefined, 'xxxx'),
      refuses('p.b', undefined, FULL_BYTES, ''),
    ],
  ),
  scenario(
    'a full subject can refuse messages, except rollups',
    ['P'],
    [
      limited({ max_msgs: 2, max_msgs_per_subject: 2, discard_new_per_subject: true, allow_rollup_hdrs: true }),
      stores('p.a', 1),
      stores('p.a', 2),
      refuses('p.a', undefined, FULL_SUBJECT),
      refuses('p.b', undefined, FULL),
      stores('p.a', 3, 'Nats-Rollup: sub'),
      stores('p.c', 4),
      refuses('p.b', 'Nats-Rollup: sub', FULL),
    ],
  ),
  scenario(
    'a full stream refuses a rollup that removes nothing',
    ['P'],
    [
      limited({ max_msgs: 2, allow_rollup_hdrs: true }),
      stores('p.a', 1),
      stores('p.a', 2),
      refuses('p.b', 'Nats-Rollup: sub', FULL),
    ],
  ),
  scenario(
    'with discard old, a message larger than the whole stream is removed immediately',
    ['P'],
    [
      stream('P', { subjects: ['p.>'], max_bytes: 60 }),
      stores('p.a', 1, undefined, 'x'.repeat(100)),
      answers('STREAM.INFO.P', '', { state: { messages: 0, first_seq: 2, last_seq: 1 } }),
    ],
  ),
  scenario(
    'a message TTL is checked before the limits, but after everything else',
    ['P'],
    [
      limited({ max_msgs: 1, allow_msg_ttl: true }),
      stores('p.a', 1),
      refuses('p.a', 'Nats-TTL: x', [400, 10165, 'invalid per-message TTL']),
      refuses('p.a', 'Nats-TTL: x\r\nNats-Expected-Last-Sequence: 7', WRONG_LAST(1)),
      refuses('p.a', 'Nats-TTL: x\r\nNats-Rollup: sub', [500, 10111, 'rollup not permitted']),
      refuses('p.a', 'Nats-TTL: 5', FULL),
    ],
  ),
];

export const PUBLISH_CHECK_SCENARIOS: readonly Scenario[] = [...ORDER, ...SIZES, ...EXPECTATIONS, ...DISCARD_NEW];
