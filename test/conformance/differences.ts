/**
 * Lists where this server is meant to differ from the reference server, and why. A scenario named here is not expected
 * of the reference server; the others are for readers who compare the two. docs/compatibility.md is made from this
 * list.
 */
import { HIDES_EXPIRED } from './archive-scenarios.ts';
import { comesTo, Ear, EXPLICIT, pullsInto, takesFrom } from './consumer-steps.ts';
import { SEES_EARLIER_MESSAGES } from './order-scenarios.ts';
import { REPEATED_WITH_EXPECTATIONS } from './publish-checks-scenarios.ts';
import { answers, consumer, fails, messages, onCluster, publishes, receives, scenario, stream } from './scenario.ts';
import type { Scenario, Step } from './scenario.ts';
import { comesToHold, sourcing } from './origin-steps.ts';
import { from } from './source-scenarios.ts';
import { becomes, refuses, stores } from './timed-steps.ts';

export interface Difference {
  /** Heading under which docs/compatibility.md lists it. */
  readonly topic:
    | 'Streams'
    | 'Publishing'
    | 'Reading'
    | 'Consumers'
    | 'Cluster'
    | 'Accounts and logins'
    | 'WebSocket'
    | 'Configuration'
    | 'Monitoring and traces';
  /** The page lists these first, whatever their topic, because an ordinary application can notice them. */
  readonly isNoticeable?: true;
  readonly what: string;
  readonly why: string;
  /** States our answer. */
  readonly scenario?: Scenario;
}

const OUT_OF_ATTEMPTS = new Ear('unused');
const REST_OF_LAST = new Ear('in.rest');
const BOTH_LIVES = new Ear('in.lives');
/** As another stream makes it to take messages from a work queue. */
const TAKER = {
  ack_policy: 'flow_control',
  deliver_subject: 'taken',
  flow_control: true,
  idle_heartbeat: 1e9,
  sourcing: true,
};

/** A work queue is created and filled, and `BOTH_LIVES` takes what it has. */
function givesOut(...payloads: readonly string[]): Step[] {
  return [
    stream('C', { subjects: ['c.>'], retention: 'workqueue' }),
    consumer('C', 'd', EXPLICIT),
    messages(...payloads.map((payload) => ['c.a', payload] as const)),
    pullsInto(BOTH_LIVES, 'd', { batch: payloads.length, expires: 20e9 }),
    BOTH_LIVES.hears(...payloads),
  ];
}

export const DIFFERENCES: readonly Difference[] = [
  {
    topic: 'Streams',
    what: 'A restored stream never shows messages that have expired since its backup.',
    why: '`nats-server` may still count them right after the restore.',
    scenario: HIDES_EXPIRED,
  },
  {
    topic: 'Streams',
    what: 'A stream with schedules or counters may have `discard: new`. A schedule that finds no capacity waits, and one that `max_age` would end is refused.',
    why: '`nats-server` refuses that, so a limit there drops jobs or counters. Nor does it restore such a stream.',
  },
  {
    topic: 'Streams',
    what: 'While a stream is restored, its name and subjects are taken: creating or restoring it again gives 10058 or 10130.',
    why: '`nats-server` accepts both requests, and one of them fails at the end.',
  },
  {
    topic: 'Streams',
    what: 'STREAM.INFO of a new stream lists no deleted sequences.',
    why: '`nats-server` lists sequence 0, which never existed.',
    scenario: scenario(
      'an untouched stream has no deleted sequences',
      ['C'],
      [stream('C'), answers('STREAM.INFO.C', { deleted_details: true }, { state: { messages: 0, first_seq: 0 } })],
    ),
  },
  {
    topic: 'Cluster',
    what: 'STREAM.PEER.REMOVE keeps the old replica until a new one has caught up, as STREAM.PEER.EVACUATE does. If the only replica can not be reached, it is refused with 10075.',
    why: 'A stream never continues empty on another server.',
  },
  {
    topic: 'Cluster',
    isNoticeable: true,
    what: 'STREAM.DELETE and ACCOUNT.PURGE are [refused with 10050](guarantees.md#creating-and-deleting-streams) while most replicas of a stream can not be reached.',
    why: '`nats-server` deletes the stream, although those replicas may go on acknowledging messages, which are then lost.',
  },
  {
    topic: 'Cluster',
    what: 'CONSUMER.PEER.REMOVE and CONSUMER.PEER.EVACUATE are refused with 10075.',
    why: 'A consumer is part of its stream and has no replicas of its own.',
  },
  {
    topic: 'Cluster',
    what: 'META.RESCUE is refused with 10224.',
    why: 'Both halves of a partitioned cluster could be rescued. `millrace server rescue` gives it a new identity first.',
  },
  {
    topic: 'Cluster',
    what: 'While a stream is scaled down, `cluster.desired` names the replicas that stay. A moved stream keeps the name of its Raft group.',
    why: 'The replicas are chosen when the change is accepted, and the group stays the same.',
  },
  {
    topic: 'Streams',
    what: 'A `first_seq` or a purge above 2^52 is refused. Settings between 2^53 and 2^63 are rounded, and sequences from 2^53 on mean the highest one.',
    why: 'They are stored as floating-point numbers. The largest 64-bit values come back exactly.',
    scenario: scenario(
      'a first sequence beyond 2^52 is refused',
      ['CFG'],
      [
        fails(
          'STREAM.CREATE.CFG',
          '{"name":"CFG","first_seq":18446744073709551615}',
          500,
          10052,
          'first sequence is too high',
        ),
        stream('CFG'),
        fails('STREAM.PURGE.CFG', '{"seq":18446744073709551615}', 400, 10003, 'bad request'),
      ],
    ),
  },
  {
    topic: 'Reading',
    what: 'The end of a batch of direct gets without headers says how many messages are left.',
    why: '`nats-server` does not count down there, which misleads clients that read in pages.',
  },
  {
    topic: 'Reading',
    what: '`up_to_seq` beyond the last sequence means the last one.',
    why: '`nats-server` finds nothing, although all requested messages exist.',
  },
  {
    topic: 'Reading',
    isNoticeable: true,
    what: 'A batch of direct gets has a [smaller limit](limits.md#limits-of-requests) than 64 MiB.',
    why: 'Answers to many clients add up in memory.',
  },
  {
    topic: 'Streams',
    what: 'The subject transform `split` makes no empty tokens.',
    why: 'No client could name the subject of such a message.',
    scenario: scenario(
      'split leaves out what is empty between separators',
      ['XF'],
      [
        stream('XF', { subjects: ['a.*'], subject_transform: { src: 'a.*', dest: 'b.{{split(1,-)}}' } }),
        messages(['a.--x--y--', ''], ['a.-', '']),
        answers('STREAM.MSG.GET.XF', { seq: 1 }, { message: { subject: 'b.x.y' } }),
        answers('STREAM.MSG.GET.XF', { seq: 2 }, { message: { subject: 'b.-' } }),
      ],
    ),
  },
  {
    topic: 'Publishing',
    what: 'Replicated streams check a publish in the same order as streams with one replica.',
    why: 'The result must not depend on the number of replicas.',
  },
  {
    topic: 'Reading',
    what: 'In `Nats-Stream-Source`, several transforms are separated by commas for clients, and by form feeds for servers.',
    why: 'Client libraries refuse headers with control characters; servers need them.',
    scenario: scenario(
      'clients can read the headers of messages from a source with several transforms',
      ['SA', 'SI'],
      [
        stream('SA', { subjects: ['a.>'] }),
        messages(['a.x', '1'], ['a.y', '2']),
        sourcing('SI', [
          {
            name: 'SA',
            subject_transforms: [
              { src: 'a.x', dest: 'other' },
              { src: 'a.y', dest: '' },
            ],
          },
        ]),
        comesToHold('SI', [
          { seq: 1, subject: 'other', headers: from('SA 1 a.x,a.y other,> a.x') },
          { seq: 2, subject: 'a.y', headers: from('SA 2 a.x,a.y other,> a.y') },
        ]),
        receives(
          'out',
          [consumer('SI', 'P', { deliver_subject: 'out', ack_policy: 'none' })],
          [
            { subject: 'other', headers: { 'Nats-Stream-Source': /^SA 1 a\.x,a\.y other,> a\.x \w{8}$/ } },
            { subject: 'a.y', headers: { 'Nats-Stream-Source': /^SA 2 a\.x,a\.y other,> a\.y \w{8}$/ } },
          ],
        ),
      ],
    ),
  },
  {
    topic: 'Reading',
    what: 'A header that the server adds to a message appears once, also if the message already had one of that name.',
    why: 'Clients read the first header of a name, and that one would come from another stream.',
  },
  {
    topic: 'Publishing',
    what: '`Nats-Trace-Only` prevents delivery and storage also without `Nats-Trace-Dest`.',
    why: 'The publisher does not want the message to arrive, wherever its trace goes.',
  },
  {
    topic: 'Publishing',
    what: 'A trace does not show that a stream refused the message.',
    why: 'A stream checks a message when it stores it, and the trace is sent before that.',
  },
  {
    topic: 'Publishing',
    isNoticeable: true,
    what: 'A repeated `Nats-Msg-Id` is acknowledged as a duplicate before expected sequences are compared, with any number of replicas.',
    why: 'A publisher that lost the answer learns that its message is stored.',
    scenario: REPEATED_WITH_EXPECTATIONS,
  },
  {
    topic: 'Publishing',
    what: 'The errors 10158 and 10164 for publishes in progress never occur.',
    why: 'All checks run when the message is stored, after all earlier ones.',
  },
  {
    topic: 'Publishing',
    what: 'Schedules with an unknown time zone, or with `Local`, are refused before any other check.',
    why: 'Servers may have different time zones and tables, so only the leader looks them up.',
    scenario: scenario(
      'schedules in the zone of the server are refused',
      ['SCH'],
      [
        stream('SCH', { subjects: ['sch.>'], allow_msg_schedules: true }),
        publishes(
          'sch.a',
          'x',
          'Nats-Schedule: @daily\r\nNats-Schedule-Target: sch.t\r\nNats-Schedule-Time-Zone: Local',
          { error: { code: 400, err_code: 10223 } },
        ),
      ],
    ),
  },
  {
    topic: 'Publishing',
    what: 'An interest stream keeps a schedule until it ends or is replaced, whether or not a consumer needs it.',
    why: 'The schedule was acknowledged, and most consumers only want its target.',
  },
  {
    topic: 'Publishing',
    what: 'A cron field that consists of commas is refused.',
    why: '`nats-server` searches for its next time without end.',
    scenario: scenario(
      'a cron field of commas alone is refused',
      ['SCH'],
      [
        stream('SCH', { subjects: ['sch.>'], allow_msg_schedules: true }),
        publishes('sch.a', 'x', 'Nats-Schedule: , * * * * *\r\nNats-Schedule-Target: sch.t', {
          error: { code: 400, err_code: 10189 },
        }),
      ],
    ),
  },
  {
    topic: 'Streams',
    what: 'A time to live above 136 years means 136 years.',
    why: 'The time to live of a message is stored as 32 bits of seconds.',
  },
  {
    topic: 'Publishing',
    what: '`persist_mode: async` acknowledges a message when it is written, before it is synced.',
    why: 'A crash of the process then loses nothing. `nats-server` answers before the write.',
  },
  {
    topic: 'Streams',
    isNoticeable: true,
    what: 'A stream that changes to `interest` retention at once removes messages that match no consumer.',
    why: '`nats-server` keeps them for ever, although no consumer can get them.',
    scenario: scenario(
      'a stream that changes to interest retention loses messages that match no consumer',
      ['R'],
      [
        stream('R', { subjects: ['r.>'], num_replicas: 1 }),
        consumer('R', 'c', { ack_policy: 'explicit', filter_subject: 'r.b' }),
        messages(['r.a', '1'], ['r.b', '2'], ['r.a', '3'], ['r.b', '4']),
        answers('STREAM.UPDATE.R', { name: 'R', subjects: ['r.>'], retention: 'interest' }, {}),
        answers('STREAM.INFO.R', '', { state: { messages: 2, first_seq: 2 } }),
      ],
    ),
  },
  {
    topic: 'Consumers',
    what: 'When a consumer that moves messages of a work queue to another stream is deleted, messages that were acknowledged are removed.',
    why: '`nats-server` keeps them for ever, and no consumer gets them.',
    scenario: scenario(
      'a work queue lets go of what was acked when the consumer that takes it elsewhere is deleted',
      ['C'],
      [
        stream('C', { subjects: ['c.>'], retention: 'workqueue' }),
        consumer('C', 'w', EXPLICIT),
        consumer('C', 'taker', TAKER),
        messages(['c.a', '1'], ['c.a', '2'], ['c.a', '3']),
        takesFrom('w', 2, '+ACK'),
        becomes('C', { messages: 3 }),
        answers('CONSUMER.DELETE.C.taker', '', { success: true }),
        becomes('C', { messages: 1, first_seq: 3 }),
      ],
    ),
  },
  {
    topic: 'Consumers',
    what: 'A pull request without a positive `batch` asks for one message, and its status messages say so.',
    why: '`nats-server` reports 0 or -1 messages left.',
  },
  {
    topic: 'Consumers',
    what: 'When a JavaScript ordered consumer replaces its consumer after a gap, it gets a `408` for the pull requests that it had open at the former one.',
    why: 'That library still counts them, and on `nats-server` waits until it has missed its heartbeats.',
  },
  {
    topic: 'Consumers',
    what: 'Deleting a message that waits for its ack does not acknowledge the messages before it.',
    why: 'With `ack_policy: all`, it does on `nats-server`.',
  },
  {
    topic: 'Consumers',
    isNoticeable: true,
    what: 'The advisory MAX_DELIVERIES comes when the ack wait of the last attempt ends, also if no client pulls.',
    why: 'With more than one attempt, `nats-server` waits for the next pull request.',
    scenario: scenario(
      'a message is out of attempts when the last of them was not acked in time, even if no client pulls',
      ['C'],
      [
        stream('C', { subjects: ['c.>'] }),
        messages(['c.a', '1']),
        OUT_OF_ATTEMPTS.on('$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.C.d'),
        consumer('C', 'd', { ...EXPLICIT, max_deliver: 2, ack_wait: 200e6 }),
        takesFrom('d', 1),
        takesFrom('d', 1),
        OUT_OF_ATTEMPTS.hearsJson({ stream_seq: 1, deliveries: 2 }),
        comesTo('d', { num_ack_pending: 0, num_redelivered: 1 }),
      ],
    ),
  },
  {
    topic: 'Consumers',
    isNoticeable: true,
    what: 'A late nak of an earlier attempt does not end the last one, and sets no delay while a worker has the next one.',
    why: '`nats-server` gives the message up while a worker has it.',
  },
  {
    topic: 'Configuration',
    what: 'Connected clients get a new INFO when a reload or a JWT changes its fields, such as their `max_payload`.',
    why: 'Clients of `nats-server` keep the old limit.',
  },
  {
    topic: 'Reading',
    what: '`write_deadline` disconnects a client only if the server [sees no progress](rare-cases.md#slow-readers) for that long, and its PINGs may wait while it reads.',
    why: '`nats-server` also disconnects clients that read steadily over a slow link.',
  },
  {
    topic: 'Consumers',
    what: 'A consumer with `last_per_subject` continues after a subject that was purged.',
    why: '`nats-server` answers a request with `no_wait` with 404, although there are more messages.',
    scenario: scenario(
      'the last of a subject that is gone does not keep those of others back',
      ['C'],
      [
        stream('C', { subjects: ['c.>'], max_msgs_per_subject: 2 }),
        messages(['c.a', '1'], ['c.b', '2'], ['c.d', '3']),
        consumer('C', 'd', { ...EXPLICIT, deliver_policy: 'last_per_subject', filter_subject: 'c.>' }),
        answers('STREAM.PURGE.C', { filter: 'c.b' }, { purged: 1 }),
        REST_OF_LAST.opens(),
        pullsInto(REST_OF_LAST, 'd', { batch: 5, no_wait: true }),
        REST_OF_LAST.hears('1', '3', '404 No Messages'),
        answers('CONSUMER.INFO.C.d', '', { num_pending: 0, num_ack_pending: 2 }),
      ],
    ),
  },
  {
    topic: 'Consumers',
    what: 'An ack with a malformed delivery count or consumer sequence is ignored.',
    why: '`nats-server` reads the largest possible number, after which `ack_policy: all` can acknowledge nothing.',
  },
  {
    topic: 'Consumers',
    what: 'An ack from before a consumer was reset or created again is ignored, and so is one for a same-named copy of the stream. Their subjects differ by leading zeros.',
    why: '`nats-server` counts it, so a message can be finished although no worker has processed it for this consumer.',
  },
  {
    topic: 'Consumers',
    what: 'An ack for a message of a deleted stream has no effect on a new stream of the same name, and gets no answer.',
    why: '`nats-server` compares only sequences, so a work queue can lose a message that no client has processed.',
    scenario: scenario(
      'acks from before a stream was created again leave its new messages alone',
      ['C'],
      [
        BOTH_LIVES.opens(),
        ...givesOut('old 1', 'old 2'),
        answers('STREAM.DELETE.C', '', { success: true }),
        ...givesOut('new 1', 'new 2'),
        BOTH_LIVES.replies(0, '+ACK'),
        BOTH_LIVES.replies(0, '+TERM'),
        BOTH_LIVES.confirms(3),
        becomes('C', { messages: 1, first_seq: 1 }),
        answers('CONSUMER.INFO.C.d', '', { num_ack_pending: 1 }),
        BOTH_LIVES.confirms(2),
        becomes('C', { messages: 0 }),
      ],
    ),
  },
  {
    topic: 'Publishing',
    what: 'The messages of an atomic batch have a [limit in bytes](limits.md#limits-of-requests) together.',
    why: 'An atomic batch is stored as one log entry.',
  },
  {
    topic: 'Publishing',
    what: 'A fast batch ends with 10208 at a change of leader, gets no answers at all with `no_ack`, and refuses a message that also names an atomic batch.',
    why: 'Its progress is not replicated, so the client publishes the rest as a new batch.',
  },
  {
    topic: 'Reading',
    what: 'Direct gets are [linearizable](guarantees.md#reads), so they fail without a majority, unless the stream asks for plain ones.',
    why: 'In `nats-server` any replica answers, and can return a value that was replaced or deleted.',
    isNoticeable: true,
  },
  {
    topic: 'Reading',
    what: 'Mirrors with `mirror_direct` answer only for an origin with [plain gets](guarantees.md#plain-gets) or none, only on servers without a replica of it, and, while the origin is up, only if they have all its messages.',
    why: 'A mirror may lag behind its origin.',
  },
  {
    topic: 'Streams',
    what: 'If a mirror or source is full, its lag counts all messages that wait in its origin.',
    why: '`nats-server` counts from the last message that it was sent, which may be none.',
  },
  {
    topic: 'Streams',
    what: 'A purge removes what the same connection published before it, acknowledged or not.',
    why: 'A client that gives up an upload to an object store removes all chunks that it has sent.',
    scenario: scenario(
      'a purge takes what was published before it, acknowledged or not',
      ['P'],
      [
        stream('P', { subjects: ['p'] }),
        (client) => {
          for (let i = 0; i < 50; i++) client.publish('p', Buffer.alloc(100_000));
          return Promise.resolve();
        },
        answers('STREAM.PURGE.P', '', { purged: 50 }),
        answers('STREAM.INFO.P', '', { state: { messages: 0, last_seq: 50 } }),
      ],
    ),
  },
  {
    topic: 'Streams',
    what: 'An API call sees the publishes, acks and pull requests that its connection sent before it. Direct gets wait for none of them.',
    why: '`nats-server` has separate queues, where a call only usually comes last.',
    scenario: SEES_EARLIER_MESSAGES,
  },
  {
    topic: 'Consumers',
    isNoticeable: true,
    what: "Open pull requests continue at the next leader, with heartbeats meanwhile, or end with `408` and their unfilled counts. They get no `503`, `409 Leadership Change` or another server's `409 Server Shutdown`.",
    why: 'After these statuses, client libraries pause for half a minute, or end their loop.',
  },
  {
    topic: 'Consumers',
    what: 'A message that provably reached no client is delivered again at once, as the same attempt.',
    why: 'Otherwise a worker waits for `ack_wait` after a failure, and the job loses an attempt.',
  },
  {
    topic: 'Consumers',
    what: 'A replay at the original pace follows one schedule from its first message, and catches up after a delay.',
    why: '`nats-server` counts each pause from the last delivery, so delays add up.',
  },
  {
    topic: 'Consumers',
    what: 'An in-progress ack after a nak changes nothing until the message is delivered again.',
    why: "`nats-server` replaces the nak's delay by `ack_wait`, so a worker's last timer makes the message early or late.",
  },
  {
    topic: 'Consumers',
    what: 'A consumer with `ack_policy: flow_control` always has a heartbeat of 1 s. If it feeds our mirror or source from a `nats-server`, keep its heartbeat below 10 s.',
    why: '`nats-server` 2.15.4 allows up to a minute. Our mirrors and sources start their session again after 10 s of silence.',
  },
  {
    topic: 'Consumers',
    what: 'The delay of a nak keeps its end when `ack_wait` is changed.',
    why: '`nats-server` stores it as a shifted delivery time, so the message comes early or late.',
  },
  {
    topic: 'Consumers',
    what: 'After a crash, an ack for a delivery that was not recorded yet is normally accepted.',
    why: 'Otherwise a finished job runs again, and its confirmed ack never gets an answer.',
  },
  {
    topic: 'Consumers',
    what: '`last_active` survives a restart and a change of leader.',
    why: '`nats-server` forgets it, and checks of a healthy consumer fail.',
  },
  {
    topic: 'Cluster',
    what: 'When an `interest` or `workqueue` stream is scaled up, `num_replicas` of its consumers rises with it.',
    why: '`nats-server` keeps the lower number, and then refuses every update of the consumer.',
    scenario: onCluster(
      'consumers with their own number of replicas follow a stream that is scaled, and can still be updated',
      ['C'],
      [
        stream('C', { retention: 'interest' }),
        consumer('C', 'd', { ...EXPLICIT, num_replicas: 3 }),
        ...[1, 3].flatMap((replicas) => [
          answers('STREAM.UPDATE.C', { name: 'C', retention: 'interest', num_replicas: replicas }, {}),
          answers('CONSUMER.INFO.C.d', '', { config: { num_replicas: replicas } }),
          consumer('C', 'd', { ...EXPLICIT, num_replicas: replicas, description: `with ${replicas}` }),
        ]),
      ],
    ),
  },
  {
    topic: 'Streams',
    isNoticeable: true,
    what: 'Times have microseconds, not nanoseconds.',
    why: 'Times are stored as exact floating-point numbers.',
  },
  {
    topic: 'Consumers',
    what: 'Creating the same ephemeral consumer twice succeeds, with or without the default `inactive_threshold` in the request.',
    why: 'A single `nats-server` and a cluster disagree about which of the two is the same consumer.',
    scenario: scenario(
      'an ephemeral consumer may be asked for twice in either way',
      ['C'],
      [
        stream('C'),
        answers('CONSUMER.CREATE.C.e', { stream_name: 'C', config: {}, action: 'create' }, { name: 'e' }),
        answers('CONSUMER.CREATE.C.e', { stream_name: 'C', config: {}, action: 'create' }, { name: 'e' }),
        answers(
          'CONSUMER.CREATE.C.e',
          { stream_name: 'C', config: { inactive_threshold: 5e9 }, action: 'create' },
          { name: 'e' },
        ),
      ],
    ),
  },
  {
    topic: 'Consumers',
    what: 'Names of consumers have at most 255 bytes; longer ones are refused with 10102.',
    why: '`nats-server` checks the length only for durable consumers.',
    scenario: scenario(
      'a long name is refused in all forms',
      ['C'],
      [
        stream('C'),
        fails(
          `CONSUMER.CREATE.C.${'x'.repeat(256)}`,
          { stream_name: 'C', config: {} },
          400,
          10102,
          'consumer name is too long, maximum allowed is 255',
        ),
      ],
    ),
  },
  {
    topic: 'Consumers',
    what: 'A `pause_until` of `0001-01-01T00:00:00Z`, the zero time of Go, means no pause.',
    why: 'Times are stored as numbers, and the zero time stands for a time that is not set.',
  },
  {
    topic: 'Streams',
    what: 'An empty transform, placement or republish is left out of the configuration that is shown.',
    why: 'Settings without effect are not stored.',
  },
  {
    topic: 'Consumers',
    what: 'In a cluster, CONSUMER.LIST of an unknown stream gives 10059, and CONSUMER.UNPIN reads its body before it looks up the consumer.',
    why: 'A single `nats-server` does the same; clients need not know whether they talk to a cluster.',
  },
  {
    topic: 'Streams',
    what: 'A republished copy has no `Nats-Expected-…`, `Nats-Batch-…` or `Nats-Trace-Hop` headers. It keeps `Nats-Rollup` and `Nats-TTL`, so a stream that stores such copies must allow those, or it refuses them and logs `publish.dropped`.',
    why: 'The removed headers concern only the first publish. With `nats-server`, they make a second stream refuse the copy.',
  },
  {
    topic: 'Configuration',
    what: 'Names in `feature_flags` may have any case, and an unknown one fails `-t`. A reload can change only `hold_apply_level`.',
    why: '`nats-server` ignores a misspelt flag, which here could end a trial period. Since 2.15.4 it reloads all its flags.',
  },
  {
    topic: 'Configuration',
    what: 'A domain may be called `ACK`, `FC`, `SNAPSHOT` or `EVENT`.',
    why: '`nats-server` refuses these names since 2.15.3, so avoid them if you link the two.',
  },
  {
    topic: 'Configuration',
    what: "A reload can renew an operator's JWT, but not change its signing keys.",
    why: '`nats-server` 2.15.4 also reloads the keys. Restart the nodes one by one instead.',
  },
  {
    topic: 'Streams',
    what: 'A `republish` whose destination contains blanks or line ends is refused.',
    why: '`nats-server` accepts it, and then drops every message that it would republish.',
  },
  {
    topic: 'Publishing',
    what: 'A stream stores messages of more than 32 MiB, if `max_payload` allows them.',
    why: "`nats-server`'s file format has no room for them.",
  },
  {
    topic: 'Publishing',
    isNoticeable: true,
    what: 'A publisher that outruns its stream is slowed down, and never gets `429 Too Many Requests`.',
    why: '`nats-server` drops the messages above `max_buffered_msgs`.',
  },
  {
    topic: 'Streams',
    what: 'A server whose store is encrypted with another key refuses to start.',
    why: 'All streams share one store.',
  },
  {
    topic: 'Streams',
    what: 'A server accepts clients while it opens its streams. Calls wait for them; `/jsz` is complete when `/healthz` is ok.',
    why: 'Core NATS need not wait for the largest stream.',
  },
  {
    topic: 'Accounts and logins',
    what: "A stream that is at its own limit replaces old messages also when its account's storage is full.",
    why: '`nats-server` counts the new message before it removes the old one.',
  },
  {
    topic: 'Consumers',
    what: 'A paused consumer is not deleted as inactive. Its threshold counts from the end of the pause.',
    why: 'Its clients have no reason to ask during a pause.',
  },
  {
    topic: 'Accounts and logins',
    what: "The PubAck for an imported message goes only to the publisher's account, through an import. A mirror or source answers only its origin's flow control.",
    why: '`nats-server` publishes on any subject of the importing account that the exporter names.',
  },
  {
    topic: 'Accounts and logins',
    what: 'An import of a subject without wildcards is refused if its `to` has some.',
    why: '`nats-server` then delivers messages whose subject contains a wildcard.',
  },
  {
    topic: 'Streams',
    what: 'Backups that `nats-server` 2.14 or earlier has made can not be restored.',
    why: "They are copies of that server's files. `millrace import` reads from a running server instead.",
  },
  {
    topic: 'Cluster',
    what: 'A restored consumer keeps the deliveries that waited for an ack.',
    why: 'A `nats-server` cluster goes back to the ack floor, and delivers acknowledged messages again.',
  },
  {
    topic: 'Cluster',
    what: 'SERVER.REMOVE finds a server by its name also if it has been down since the others restarted.',
    why: '`nats-server` has forgotten the name by then, and needs `peer_id`.',
  },
  {
    topic: 'Streams',
    what: 'If a request has text after its JSON, the error names that text, also if a member has the wrong type.',
    why: 'The whole text is parsed before its members are checked.',
  },
  {
    topic: 'Cluster',
    isNoticeable: true,
    what: 'API calls, acks and pull requests that arrive during an election wait for the new leader.',
    why: '`nats-server` drops or refuses them, so clients notice the failover.',
  },
  {
    topic: 'Accounts and logins',
    what: 'If any listener maps certificates, a user without a password logs in only by its certificate, or as `no_auth_user`. A password that is sent for it is then ignored.',
    why: '`nats-server` admits such a user by its name alone at the other listeners. Monitoring shows the names.',
  },
  {
    topic: 'Accounts and logins',
    what: 'Only the proof identifies a client: with `verify_and_map` the certificate, and never a `user` or `nkey` that it merely adds.',
    why: '`nats-server` shows such a name, and decides by it whether to ask the auth callout service.',
  },
  {
    topic: 'Accounts and logins',
    what: 'While the auth callout service or the resolver is away, a client gets the error `Login Service Unavailable`, and an MQTT device is told that the server is unavailable.',
    why: 'Client libraries stop reconnecting after two errors that they know as refusals of their login.',
  },
  {
    topic: 'Accounts and logins',
    what: 'A client that sends a JWT or a key does not become `no_auth_user`.',
    why: "Credentials that don't count should fail, not lead into another account.",
  },
  {
    topic: 'Accounts and logins',
    what: "The networks, connection types, and positive `subs` and `payload` of a callout's user apply, and so do `resolver_pinned_accounts` and the expiry of the operator's JWT.",
    why: '`nats-server` ignores these restrictions.',
  },
  {
    topic: 'Accounts and logins',
    what: 'The auth callout service is never asked about a user in `auth_users` or outside `allowed_accounts`, and places clients only in the allowed accounts and the global one.',
    why: '`nats-server` asks it about their leaf links and some failed logins, and lets it choose any account.',
  },
  {
    topic: 'Accounts and logins',
    what: 'A leaf link over WebSocket follows `verify_and_map` of the WebSocket listener.',
    why: 'That listener does the TLS handshake. `nats-server` follows the leaf listener.',
  },
  {
    topic: 'Accounts and logins',
    isNoticeable: true,
    what: 'A subscription is allowed if every subject that it matches is allowed. It gets no messages on denied subjects.',
    why: '`nats-server` compares wildcards as tokens: `one.>` passes for `one.*`, and a deny of `a.*` forbids `a.>`.',
  },
  {
    topic: 'Accounts and logins',
    what: "A client gets `Permissions Violation for Delivery` if a deny rule keeps a consumer's message from it.",
    why: '`nats-server` leaves the message out without a word.',
  },
  {
    topic: 'Accounts and logins',
    what: '`permissions` next to a single user or a token in `authorization` apply to its clients.',
    why: '`nats-server` reads them and allows everything.',
  },
  {
    topic: 'Accounts and logins',
    what: 'UNSUB with a maximum also counts messages that are imported from another account.',
    why: '`nats-server` continues to deliver them.',
  },
  {
    topic: 'Accounts and logins',
    what: 'Imports are refused as a cycle only if a message could loop through them.',
    why: 'On `nats-server`, that depends on the random order of accounts.',
  },
  {
    topic: 'Accounts and logins',
    what: 'Claims of an account that no trusted operator has signed are refused when they are pushed.',
    why: '`nats-server` accepts them, and clients fail later.',
  },
  {
    topic: 'Accounts and logins',
    what: 'A user whose permitted times extend over midnight may also be connected after midnight.',
    why: '`nats-server` looks for the end of the range on the next day.',
  },
  {
    topic: 'Accounts and logins',
    what: 'An import with an activation for another account or subject has no effect; the other claims of the account apply.',
    why: '`nats-server` refuses them all.',
  },
  {
    topic: 'Accounts and logins',
    what: "JetStream limits in an account's JWT apply also if they exceed the server's, which still hold.",
    why: '`nats-server` accepts the JWT but keeps the old limits.',
  },
  {
    topic: 'Accounts and logins',
    what: 'A deleted account works again as soon as its JWT is pushed again.',
    why: '`nats-server` refuses its users until the claims change.',
  },
  {
    topic: 'Configuration',
    what: 'A leaf node uses the JetStream of a hub without naming a domain only if both set `default_js_domain` to `""` for the account.',
    why: "With `nats-server`, a hub without a domain can't keep its streams to itself.",
  },
  {
    topic: 'Consumers',
    what: 'An ack for a stream of its own side never crosses a leaf link.',
    why: '`nats-server` also counts it at a consumer with the same names there, which then loses that message.',
  },
  {
    topic: 'Consumers',
    what: 'An ack for a missing consumer may get no answer instead of "no responders", if a leaf link or an import carries the acks for its stream.',
    why: 'A stream of the same name in another domain or account may be about to confirm it.',
  },
  {
    topic: 'WebSocket',
    what: 'A compressed message may hold several operations that together exceed `max_payload`.',
    why: 'Each operation is within the limit, and a client without compression could send the same ones.',
  },
  {
    topic: 'WebSocket',
    what: 'An offer of compression with a smaller window for the server is declined.',
    why: '`nats-server` accepts it but uses the full window, which such a client can not read.',
  },
  {
    topic: 'WebSocket',
    what: 'Clients that agreed not to mask frames may still mask them.',
    why: 'Each frame says whether it is masked; `nats-server` reads the mask as data.',
  },
  {
    topic: 'Accounts and logins',
    what: 'An export or import whose subject can never match is a configuration error.',
    why: '`nats-server` accepts most of them without effect.',
  },
  {
    topic: 'Accounts and logins',
    what: "An account's `max_connections` in the configuration, and its limit of leaf links, count for each server.",
    why: "A configuration belongs to one server. `nats-server` counts the whole cluster, as we do for a JWT's client limit.",
  },
  {
    topic: 'Accounts and logins',
    what: 'The JWT of a user that is a bearer token is left out of `Nats-Request-Info` and of events.',
    why: '`nats-server` hands it to services of other accounts, which could log in with it.',
  },
  {
    topic: 'Cluster',
    what: 'After most disks were emptied, the cluster waits for `millrace server rescue`.',
    why: 'An empty store may be a wrong mount, and the remaining disk, from which `nats-server` continues, may be weeks old.',
  },
  {
    topic: 'Consumers',
    what: 'Without `default_max_consumers`, a stream may have any number of consumers.',
    why: '`nats-server` allows 1000 since version 2.15.',
  },
  {
    topic: 'Accounts and logins',
    what: "If an account has no tier for the replicas of a consumer, the limits of its stream's tier apply.",
    why: '`nats-server` refuses it, so an account with only the tier R3 can have no ephemeral consumers.',
  },
  {
    topic: 'Streams',
    what: 'A stream that has never had a message has `first_seq` 0, also after a purge or a restore.',
    why: '`nats-server` reports 1 from then on.',
  },
  {
    topic: 'Publishing',
    isNoticeable: true,
    what: 'A purge forgets the `Nats-Msg-Id` of the messages that it removes.',
    why: '`nats-server` takes them for duplicates when a client fills the stream again.',
  },
  {
    topic: 'Publishing',
    what: 'A `Nats-Msg-Id` outlasts a restart, also if its message is gone, and a restore.',
    why: '`nats-server` forgets these ids.',
  },
  {
    topic: 'Publishing',
    what: '`Nats-Expected-Last-Msg-Id` is compared with the last id also after a restore, or a restart without that message.',
    why: '`nats-server` forgets the id.',
  },
  {
    topic: 'Publishing',
    what: 'A rollup removes its messages before the limits of the stream are applied.',
    why: '`nats-server` first removes the oldest messages of a full stream, although the rollup makes room.',
  },
  {
    topic: 'Publishing',
    what: 'An object store refuses the description of an object whose chunks it lacks.',
    why: 'Otherwise a failed upload replaces an intact object by one that can not be read.',
  },
  {
    topic: 'Publishing',
    what: 'A full stream, account or server accepts a message or atomic batch that leaves the stream no larger.',
    why: 'Deleting a key or an object is a publish, and must be able to make room.',
    scenario: scenario(
      'a full stream accepts a rollup that is no larger than the messages that it removes',
      ['F'],
      [
        stream('F', { subjects: ['f.*'], discard: 'new', max_bytes: 300, allow_rollup_hdrs: true }),
        messages(['f.a', 'x'.repeat(200)], ['f.b', 'x']),
        refuses('f.b', 'Nats-Rollup: sub', [503, 10077, 'maximum bytes exceeded'], 'x'.repeat(50)),
        stores('f.a', 3, 'Nats-Rollup: sub', 'x'.repeat(50)),
        becomes('F', { messages: 2, first_seq: 2 }),
        stores('f.c', 4, 'Nats-Rollup: all', 'x'.repeat(80)),
        becomes('F', { messages: 1, first_seq: 4 }),
      ],
    ),
  },
  {
    topic: 'Publishing',
    what: 'A subject transform also applies to a published subject with a wildcard.',
    why: '`nats-server` stores such a subject unchanged, so that a rollup on it misses the transformed messages.',
  },
  {
    topic: 'Reading',
    what: 'A filter with `>` before its end matches nothing, in gets as in purges.',
    why: '`nats-server` sometimes takes it for a wildcard, and a purge then makes consumers skip messages.',
  },
  {
    topic: 'Reading',
    what: 'A get of the last message on `>` returns the last one that still exists.',
    why: '`nats-server` may find nothing if the message with the last sequence is gone.',
  },
  {
    topic: 'Streams',
    what: 'Flow control for a mirror or source in another domain [adapts to the link](leafnodes.md#copying-over-a-slow-link).',
    why: '`nats-server` sends up to 32 MiB ahead, which makes other traffic time out.',
  },
  {
    topic: 'Streams',
    what: 'Sources continue where they were after a restore of their stream or its origin, with [exceptions](backup-reference.md#backups-of-nats-server).',
    why: '`nats-server` takes all messages again, so finished jobs return to a work queue.',
  },
  {
    topic: 'Streams',
    isNoticeable: true,
    what: 'A mirror whose origin is created again, or loses messages, stops and keeps what it has.',
    why: '`nats-server` later mixes both histories.',
  },
  {
    topic: 'Streams',
    what: 'A backup is restored whole, also with messages that its limits no longer allow.',
    why: '`nats-server` refuses one with a message above `max_msg_size`.',
  },
  {
    topic: 'Streams',
    what: 'After a purge that leaves no message, `first_seq` is the next sequence.',
    why: '`nats-server` may report a removed message as the first one.',
  },
  {
    topic: 'Streams',
    what: 'An update that lowers several limits applies `max_msgs_per_subject` first.',
    why: '`nats-server` applies it last, and so removes messages for which there is room.',
  },
  {
    topic: 'Streams',
    what: 'A backup has all deliveries and acks that came before it.',
    why: '`nats-server` may leave out the latest ones.',
  },
  {
    topic: 'Streams',
    what: 'An `interest` stream keeps a message below the start of a consumer until that consumer is deleted, or the stream is updated.',
    why: '`nats-server` removes it at other moments, such as a restart.',
  },
  {
    topic: 'Consumers',
    what: 'The stream sequences in `delivered` and `ack_floor` may differ, by sequences that hold no message for the consumer.',
    why: '`nats-server` moves them over such gaps at other moments.',
  },
  {
    topic: 'Consumers',
    what: 'The answer to an update of a consumer shows its new configuration.',
    why: 'After a restart or a restore, `nats-server` answers the first update with the old one.',
  },
  {
    topic: 'Consumers',
    what: '`num_pending` is the exact number of messages that the consumer has yet to deliver.',
    why: '`nats-server` may count messages that were purged, or that lie below the start.',
  },
  {
    topic: 'Consumers',
    what: '`num_pending` of a consumer with `last_per_subject` counts every message that was stored after its start.',
    why: '`nats-server` may count one for each subject, although it delivers all.',
  },
  {
    topic: 'Consumers',
    what: 'A consumer with `deliver_policy: last` starts at the last message that still exists.',
    why: 'Without a filter, `nats-server` starts at the last sequence, and delivers nothing if that message is gone.',
  },
  {
    topic: 'Consumers',
    what: 'A message that was delivered before the filter of its consumer changed still waits for its ack.',
    why: '`nats-server` may drop it from the consumer or from an `interest` stream, or wait for its ack after it was removed.',
  },
  {
    topic: 'Consumers',
    what: 'A purge with a filter, or a rollup, ends the wait for the acks of exactly the messages that it removes.',
    why: '`nats-server` may move the ack floor past other messages, or keep waiting for removed ones.',
  },
  {
    topic: 'Consumers',
    what: 'A purge does not count messages that are out of attempts as acknowledged.',
    why: '`nats-server` raises the ack floor past them, even if the purge removes nothing.',
  },
  {
    topic: 'Consumers',
    what: 'With `ack_policy: all`, a late ack of a message that is out of attempts counts as any other ack.',
    why: '`nats-server` may release the earlier messages, but keep this one in the stream and count it as redelivered.',
  },
  {
    topic: 'Consumers',
    what: 'A purge leaves the ack floor of a consumer that waits for no ack at its last ack.',
    why: '`nats-server` raises `ack_floor.consumer_seq` to the last delivery, also if that was a repeated one.',
  },
  {
    topic: 'Consumers',
    what: 'A consumer that starts beyond the end of its stream keeps that start after a restart or a restore.',
    why: '`nats-server` moves it back to the end, and then delivers messages below its start.',
  },
  {
    topic: 'Consumers',
    isNoticeable: true,
    what: 'A new filter applies to every message after the last delivery.',
    why: '`nats-server` leaves out the messages that it passed under the old filter, at a pull request or a purge.',
  },
  {
    topic: 'Consumers',
    what: 'When a message that waits for its ack is removed, the ack floor rises as it does at an ack.',
    why: "`nats-server` stops at that message's first delivery until the next ack.",
  },
  {
    topic: 'Consumers',
    what: 'A consumer of a work queue that gets a new filter starts again at the first message that its old filter skipped.',
    why: 'With `nats-server`, these messages stay in the queue for ever.',
  },
  {
    topic: 'Consumers',
    what: 'Consumers without acks release messages also if their stream was changed to `interest` retention.',
    why: '`nats-server` keeps the messages that such a consumer has delivered.',
  },
  {
    topic: 'Accounts and logins',
    what: 'A token is also accepted as the user name of a login.',
    why: 'Old clients send it that way.',
  },
  {
    topic: 'Cluster',
    what: 'A server that is stopping keeps each client for 250 ms or more, and answers its open requests meanwhile.',
    why: 'With `nats-server`, these requests get no answer.',
  },
  {
    topic: 'Accounts and logins',
    what: "An account's import of its own subject under the same name has no effect.",
    why: '`nats-server` delivers each message twice.',
  },
  {
    topic: 'Accounts and logins',
    what: 'An empty answer ends only a `chunked` response of a service in another account, not a `stream`.',
    why: '`nats-server` ends both, and drops the answers that follow.',
  },
  {
    topic: 'Accounts and logins',
    what: "A hub gives a leaf link 10 s for TLS and for its login, not 2 s, and a spoke's time limits grow as needed.",
    why: 'Otherwise a site with a round trip above a second never links.',
  },
  {
    topic: 'Accounts and logins',
    what: 'A certificate names a user by its whole subject, `DC` parts included.',
    why: '`nats-server` also accepts it without them, so different domains can log in as one user.',
  },
  {
    topic: 'Accounts and logins',
    what: 'The server starts although the URL of its resolver does not answer, if it need not fetch its system account.',
    why: 'The account server may start later.',
  },
  {
    topic: 'Cluster',
    what: "The cluster port speaks gRPC, with one route to each node. It does not send clients on to the client port, and an unnamed cluster gets no name. Its name can't be reloaded.",
    why: 'Raft and routed messages share these links, and stores belong to the name of their cluster.',
  },
  {
    topic: 'Configuration',
    what: 'Without `store_dir`, streams are stored [in the home directory](configuration.md#where-streams-are-stored).',
    why: '`nats-server` takes the temporary directory, which a reboot may empty.',
  },
  {
    topic: 'Configuration',
    what: 'If clients need a login, the server [refuses to start](tls.md#between-nodes) with a cluster port that has neither a login nor TLS, unless that is on loopback or `MILLRACE_OPEN_CLUSTER_PORT=1` is set.',
    why: 'Any server that reaches the port could read all accounts.',
  },
  {
    topic: 'Configuration',
    what: 'An empty token, `jetstream.key` or `allow` list is an error. So are an empty password, and a `cipher` or `prev_key` without a key.',
    why: '`nats-server` then protects nothing, although a template may have left the value empty by mistake.',
  },
  {
    topic: 'Monitoring and traces',
    what: 'Web pages can read monitoring only if [`http_allowed_origins`](monitoring.md#browsers-and-proxies) names them, and there is no JSONP. A listener on loopback refuses foreign host names.',
    why: "With `nats-server`, any site can read users and subjects through a visitor's browser.",
  },
  {
    topic: 'Configuration',
    what: '`max_connections: -1` means no limit.',
    why: '`nats-server` 2.15 admits no client with it.',
  },
  {
    topic: 'Configuration',
    what: 'Some mistakes that stop `nats-server` only cause a warning, and fail `-t`: an account that is listed twice, a token beside the users of accounts, an unknown name in `allowed_accounts`, a `default_sentinel` that is no bearer token, and leaf users under an operator.',
    why: 'A file that once worked keeps working.',
  },
  {
    topic: 'Configuration',
    what: 'A single user in `authorization` may stand beside accounts with users, and the value of an environment variable may name a variable of the file.',
    why: 'Both have a clear meaning. `nats-server` refuses them.',
  },
  {
    topic: 'Configuration',
    what: 'Cipher suites with RC4 are refused, also with `allow_insecure_cipher_suites`.',
    why: 'Node.js does not offer them.',
  },
  {
    topic: 'Monitoring and traces',
    what: 'Traces and answers in the system account are never compressed, whatever `Accept-Encoding` says.',
    why: 'Tools go by `Content-Encoding`, and compressing a large document would delay other clients.',
  },
  {
    topic: 'Monitoring and traces',
    what: "A message with `traceparent` is delivered and traced even if its publisher may not publish to the account's trace subject.",
    why: 'The operator chose that subject. `nats-server` drops the message.',
  },
  {
    topic: 'Monitoring and traces',
    what: 'A message above `max_payload` causes no trace.',
    why: 'The server closes the connection without reading the message.',
  },
  {
    topic: 'Monitoring and traces',
    what: '`/connz` shows the JWT of a closed connection only with `auth=1`, and lists a client only after its TLS handshake, or when that has failed.',
    why: '`nats-server` hides the JWTs of open connections only.',
  },
  {
    topic: 'Monitoring and traces',
    what: 'There is no `/stacksz`, and `/ipqueuesz` is empty. Counts of subscriptions include other subscriptions of the server itself, and no copies for imports.',
    why: 'These show how a server is built.',
  },
  {
    topic: 'Publishing',
    what: "After an error that ends a connection, the server reads and drops the client's input for half a second.",
    why: 'Closing with unread input resets the connection, and the client would lose the error.',
  },
  {
    topic: 'Cluster',
    what: 'All nodes need the same `cluster.authorization`. A login in a route URL is not sent.',
    why: 'Each node opens its own links to every other, so each must prove itself to all.',
  },
  {
    topic: 'Monitoring and traces',
    what: '`$SYS.REQ.SERVER.PING.IDZ` follows the filters in its request.',
    why: 'All other requests to `PING` do. `nats-server` ignores them here.',
  },
  {
    topic: 'Configuration',
    what: 'With a `ping_interval` below 2 s, a client gets no PING until it has had its first PONG, or 2 s have passed.',
    why: 'Client libraries take a PING during their handshake for an error.',
  },
  {
    topic: 'Publishing',
    what: 'A schedule at a fixed time of day [runs once](job-reference.md#schedules) in a night when the clocks change.',
    why: '`nats-server` leaves it out in spring, and runs it twice in autumn.',
    isNoticeable: true,
  },
];
