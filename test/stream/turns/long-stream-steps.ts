/** Everything that clients, operators and the clock do to a long stream, as steps that follow each other. */
import assert from 'node:assert/strict';
import type { Client } from '../../sim/clients/client.ts';
import { fetch, outcomeOf, settledMembers, type StreamInfo } from '../../sim/clients/jetstream.ts';
import type { Message } from '../../sim/clients/message-reader.ts';
import { restart } from '../../sim/scenario.ts';
import type { Stage } from '../../sim/stage.ts';

const ROUNDS = 2;
const PATIENT = { timeoutMs: 60_000 };
const CONFIG = { name: 'S', subjects: ['s.>'], num_replicas: 3, allow_direct: true, allow_rollup_hdrs: true };
const SINGLE = { num_replicas: 1 };
/** More filters and shapes than a stream could keep if it had a fixed number of places for them. */
const FILTERS = ['s.%.>', 's.%.*.log', 's.%.*.*', '*.%.>', '*.%.*.log', '*.%.*.*'].flatMap((shape) =>
  ['r0', 'r1'].map((region) => shape.replace('%', region)),
);

/** The stream S, whose subjects each get a message in every round. */
export class LongStream {
  readonly stage: Stage;
  readonly subjects: number;
  /** The subjects of the calls that were made. */
  readonly calls = new Set<string>();
  readonly chunks: string[] = [];

  constructor(stage: Stage, subjects: number) {
    this.stage = stage;
    this.subjects = subjects;
  }

  get client(): Client {
    return this.stage.operator.admin;
  }

  get middle(): number {
    return (this.subjects * ROUNDS) / 2;
  }

  async fill(): Promise<void> {
    await this.call('STREAM.CREATE.S', CONFIG);
    for (let number = 0; number < this.subjects * ROUNDS; number++) {
      const subject = `s.r${number % 4}.c${number % this.subjects}.log`;
      if (number % 16 === 15) await this.publish(subject);
      else this.client.publish(subject, 'x');
    }
  }

  async publish(subject: string, headers: Record<string, string> = {}): Promise<void> {
    assert.equal(outcomeOf(await this.client.request(subject, 'x', { ...PATIENT, headers })).kind, 'done');
  }

  async request(call: string, body?: object, client = this.client): Promise<Message> {
    this.calls.add(`$JS.API.${call}`);
    const answer = await client.request(`$JS.API.${call}`, body && JSON.stringify(body), PATIENT);
    assert.equal(answer?.status, 0, `${call}: ${answer?.headers}`);
    return answer;
  }

  async call<T>(call: string, body?: object, client = this.client): Promise<T> {
    const outcome = outcomeOf<T>(await this.request(call, body, client));
    assert.ok(outcome.kind === 'done', `${call}: ${JSON.stringify(outcome)}`);
    return outcome.value;
  }

  addConsumer(name: string, config: object, call = `CONSUMER.CREATE.S.${name}`): Promise<unknown> {
    return this.call(call, { stream_name: 'S', config: { durable_name: name, ack_policy: 'explicit', ...config } });
  }

  update(changes: object): Promise<unknown> {
    return this.call('STREAM.UPDATE.S', { ...CONFIG, ...changes });
  }

  async settle(): Promise<string[]> {
    return this.stage.eventually('S is settled', () => settledMembers(this.client, 'S'));
  }

  async holdsAtMost(messages: number): Promise<void> {
    await this.stage.eventually('S has shrunk', async () => {
      return (await this.call<StreamInfo>('STREAM.INFO.S')).state.messages <= messages;
    });
  }

  /** Lets every consumer count and deliver. */
  async work(): Promise<void> {
    await this.settle();
    await this.call('CONSUMER.LIST.S');
    for (const at of FILTERS.keys()) {
      const pull = { consumer: `S.C${at}`, batch: 1, expiresMs: 10_000 };
      assert.equal((await fetch(this.stage.world, this.client, pull)).length, 1);
    }
  }
}

async function addConsumers(s: LongStream): Promise<void> {
  for (const [at, filter] of FILTERS.entries()) {
    const start = { deliver_policy: 'by_start_sequence', opt_start_seq: s.middle + (at * s.subjects) / 20 };
    await s.addConsumer(`C${at}`, { filter_subject: filter, ...start }, `CONSUMER.CREATE.S.C${at}.${filter}`);
  }
}

async function addDirectConsumer(s: LongStream, config: object): Promise<void> {
  const direct = { ack_policy: 'none', num_replicas: 1, mem_storage: true, filter_subject: '*.r3.*.log', ...config };
  await s.call('CONSUMER.CREATE.S', { stream_name: 'S', config: direct });
}

async function timeOfMiddle(s: LongStream): Promise<string> {
  return (await s.call<{ message: { time: string } }>('STREAM.MSG.GET.S', { seq: s.middle })).message.time;
}

async function backUp(s: LongStream): Promise<void> {
  s.client.subscribe('chunks', ({ payload, reply }) => {
    s.chunks.push(payload);
    if (reply) s.client.publish(reply);
  });
  await s.call('STREAM.SNAPSHOT.S', { deliver_subject: 'chunks' });
  await s.stage.eventually('the backup has ended', () => s.chunks.at(-1) === '');
}

/** Replaces the stream with its backup. */
async function restore(s: LongStream): Promise<void> {
  await s.call('STREAM.DELETE.S');
  const request = { config: { ...CONFIG, ...SINGLE }, state: {} };
  const begun = await s.call<{ deliver_subject: string }>('STREAM.RESTORE.S', request);
  for (const chunk of s.chunks) await s.client.request(begun.deliver_subject, chunk, PATIENT);
  assert.ok((await s.call<StreamInfo>('STREAM.INFO.S')).state.messages > s.middle);
}

export const STEPS: Readonly<Record<string, (s: LongStream) => Promise<unknown>>> = {
  publishes: (s) => s.fill(),
  'consumers from the middle': addConsumers,
  'a consumer from a time': async (s) => {
    const start = { deliver_policy: 'by_start_time', opt_start_time: await timeOfMiddle(s) };
    await s.addConsumer('T', { filter_subject: 's.r2.>', ...start }, 'CONSUMER.DURABLE.CREATE.S.T');
  },
  'a consumer of the last message': (s) => s.addConsumer('L', { filter_subject: '*.*.c7.*', deliver_policy: 'last' }),
  'a consumer of several filters': (s) =>
    s.addConsumer('M', {
      filter_subjects: ['s.r0.>', 's.r3.>'],
      priority_groups: ['g'],
      priority_policy: 'pinned_client',
    }),
  'a watcher': (s) => addDirectConsumer(s, { deliver_policy: 'last_per_subject' }),
  'a watcher of the last message': (s) => addDirectConsumer(s, { deliver_policy: 'last', filter_subject: '*.*.*.x' }),
  'a replay': (s) => addDirectConsumer(s, { deliver_policy: 'by_start_sequence', opt_start_seq: s.middle }),
  pulls: (s) => s.work(),
  'a new filter': (s) =>
    s.addConsumer('M', { filter_subject: '*.r2.*.*', priority_groups: ['g'], priority_policy: 'pinned_client' }),
  'a reset': (s) => s.call('CONSUMER.RESET.S.M', { seq: s.middle }),
  'small calls': async (s) => {
    for (const call of ['INFO', 'STREAM.NAMES', 'STREAM.LIST', 'CONSUMER.NAMES.S', 'CONSUMER.INFO.S.T'])
      await s.call(call);
    await s.call('CONSUMER.PAUSE.S.T', {});
    await s.call('CONSUMER.UNPIN.S.M', { group: 'g' });
    await s.request('CONSUMER.REDRIVE.S.T', {});
    await s.call('CONSUMER.DELETE.S.T');
  },
  'a list of subjects': (s) => s.call('STREAM.INFO.S', { subjects_filter: '*.*.*.log' }),
  gets: async (s) => {
    await s.call('STREAM.MSG.GET.S', { last_by_subj: '*.*.c9.>' });
    await s.call('STREAM.MSG.GET.S', { seq: s.middle, next_by_subj: 's.*.c9.log' });
    await s.request('DIRECT.GET.S.s.r1.c9.log');
    await s.request('DIRECT.GET.S', { seq: s.middle, batch: 3, next_by_subj: '*.r2.*.log' });
    await s.request('DIRECT.GET.S', { start_time: await timeOfMiddle(s), next_by_subj: 's.r1.c9.log' });
    await s.request('DIRECT.GET.S', { multi_last: ['s.*.c9.*', '*.*.c10.log'], up_to_seq: s.middle });
  },
  'an expected sequence': (s) =>
    s.publish('s.new', {
      'Nats-Expected-Last-Subject-Sequence': '0',
      'Nats-Expected-Last-Subject-Sequence-Subject': '*.*.*.none',
    }),
  'a scrape': (s) => Promise.all(s.stage.world.nodes.map(async (node) => node.scrape())),
  'a step-down': (s) => s.call('STREAM.LEADER.STEPDOWN.S').then(() => s.work()),
  'an election': async (s) => {
    await restart(s.stage, [s.stage.world.node((await s.settle())[0]!)]);
    await s.work();
  },
  'a backup': backUp,
  'a start': (s) => restart(s.stage, s.stage.world.nodes).then(() => s.work()),
  'new replicas': async (s) => {
    await s.update(SINGLE);
    await s.stage.world.sleep(3000);
    await s.update({});
    await s.stage.eventually('S has three replicas', async () => (await s.settle()).length === 3);
  },
  'a rollup': (s) => s.publish('s.r1.c9.log', { 'Nats-Rollup': 'sub' }),
  'an erasure': (s) => s.call('STREAM.MSG.DELETE.S', { seq: s.middle }),
  'a purge by filter': (s) => s.call('STREAM.PURGE.S', { filter: 's.r3.>', keep: 10 }),
  'a list of deleted messages': (s) => s.call('STREAM.INFO.S', { deleted_details: true }),
  'a purge by sequence': (s) => s.call('STREAM.PURGE.S', { seq: s.subjects / 2 }),
  'a lower limit of messages': (s) => s.update({ max_msgs: s.middle }).then(() => s.holdsAtMost(s.middle)),
  'a lower limit for each subject': (s) => s.update({ max_msgs_per_subject: 1 }).then(() => s.holdsAtMost(s.subjects)),
  'a purge of everything': (s) => s.call('STREAM.PURGE.S'),
  'a restore': restore,
  'a rollup of everything': (s) => s.publish('s.all', { 'Nats-Rollup': 'all' }),
  'interest as the retention': async (s) => {
    await restore(s);
    await s.update({ ...SINGLE, retention: 'interest' });
    const { consumers } = await s.call<{ consumers: string[] }>('CONSUMER.NAMES.S');
    for (const name of consumers) await s.call(`CONSUMER.DELETE.S.${name}`);
    await s.holdsAtMost(0);
  },
  'the expiry of everything': async (s) => {
    await restore(s);
    await s.update({ ...SINGLE, max_age: 1e9 });
    await s.holdsAtMost(0);
  },
  'a deletion': (s) => restore(s).then(() => s.call('STREAM.DELETE.S')),
};
