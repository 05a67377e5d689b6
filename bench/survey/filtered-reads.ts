/** Reads of one user's ten subjects by wildcard, in a stream that has many users. Each checks what it gets. */
import assert from 'node:assert/strict';
import { createInbox, type Msg } from '@nats-io/transport-node';
import { type Application, PATIENCE, STREAM } from './application.ts';

export const PER_USER = 10;
const UNAWAITED = 2000;

export type FilteredRead = (application: Application, user: number) => Promise<unknown>;

/** Stores `s.<user>.<n>` for all users in turn, so that the subjects of one lie far apart. */
export async function addUsers(application: Application, users: number): Promise<void> {
  await application.addStream({ max_msgs_per_subject: 1, allow_direct: true });
  for (let number = 0, left = users * PER_USER; left > 0; number++) {
    const subject = `s.${number % users}.${Math.floor(number / users)}`;
    if (--left % UNAWAITED === 0) await application.js.publish(subject, 'value');
    else application.connection.publish(subject, 'value');
  }
}

async function call<T>({ connection }: Application, name: string, body?: object): Promise<T> {
  const answer = await connection.request(`$JS.API.${name}`, body && JSON.stringify(body), PATIENCE);
  const json = answer.json<T & { error?: object }>();
  assert.equal(json.error, undefined);
  return json;
}

/** Calls `ask` with an inbox, and resolves when `count` messages have arrived there. */
async function gather({ connection }: Application, count: number, ask: (inbox: string) => unknown): Promise<void> {
  const inbox = createInbox();
  const messages = connection.subscribe(inbox, { max: count, ...PATIENCE });
  await ask(inbox);
  const got: Msg[] = [];
  for await (const message of messages) got.push(message);
  assert.ok(got[0]!.data.length > 0, 'the answer is a status');
}

function consume(settings: (user: number) => object, count = PER_USER): FilteredRead {
  return async (application, user) => {
    const name = createInbox().replaceAll('.', '');
    await gather(application, count, (inbox) => {
      const config = { name, deliver_subject: inbox, ack_policy: 'none', mem_storage: true, ...settings(user) };
      return call(application, `CONSUMER.CREATE.${STREAM}.${name}`, { stream_name: STREAM, config });
    });
    await call(application, `CONSUMER.DELETE.${STREAM}.${name}`);
  };
}

function getDirectly(request: (user: number) => object): FilteredRead {
  return (application, user) =>
    gather(application, PER_USER + 1, (reply) => {
      application.connection.publish(`$JS.API.DIRECT.GET.${STREAM}`, JSON.stringify(request(user)), { reply });
    });
}

export const FILTERED_READS = {
  watch: consume((user) => ({ filter_subject: `s.${user}.>`, deliver_policy: 'last_per_subject' })),
  'watch, wildcard first': consume((user) => ({ filter_subject: `*.${user}.>`, deliver_policy: 'last_per_subject' })),
  'consume all': consume((user) => ({ filter_subject: `s.${user}.>` })),
  'consume the last': consume((user) => ({ filter_subject: `s.${user}.>`, deliver_policy: 'last' }), 1),
  'consume from a sequence': consume(
    (user) => ({ filter_subject: `s.${user}.*`, deliver_policy: 'by_start_sequence', opt_start_seq: user + 2 }),
    PER_USER - 1,
  ),
  'get the last': (application, user) => call(application, `STREAM.MSG.GET.${STREAM}`, { last_by_subj: `s.${user}.>` }),
  'get the next': (application, user) =>
    call(application, `STREAM.MSG.GET.${STREAM}`, { next_by_subj: `s.${user}.>`, seq: user + 2 }),
  'get a batch': getDirectly((user) => ({ next_by_subj: `s.${user}.>`, batch: 100 })),
  'get the last of each': getDirectly((user) => ({ multi_last: [`s.${user}.>`] })),
  'subject details': async (application, user) => {
    const info = await call<{ total: number }>(application, `STREAM.INFO.${STREAM}`, {
      subjects_filter: `s.${user}.>`,
    });
    assert.equal(info.total, PER_USER);
  },
  'purge, and store again': async (application, user) => {
    const answer = await call<{ purged: number }>(application, `STREAM.PURGE.${STREAM}`, { filter: `s.${user}.>` });
    assert.equal(answer.purged, PER_USER);
    for (let n = 1; n < PER_USER; n++) application.connection.publish(`s.${user}.${n}`, 'value');
    await application.js.publish(`s.${user}.0`, 'value');
  },
  // It comes last, because its consumers stay for a while, and would slow a purge.
  source: async (application, user) => {
    const name = createInbox().replaceAll('.', '');
    const sources = [{ name: STREAM, filter_subject: `s.${user}.>` }];
    await call(application, `STREAM.CREATE.${name}`, { name, sources, storage: 'memory' });
    await gather(application, PER_USER, (deliver_subject) => {
      const config = { deliver_subject, ack_policy: 'none' };
      return call(application, `CONSUMER.CREATE.${name}`, { stream_name: name, config });
    });
    await call(application, `STREAM.DELETE.${name}`);
  },
} as const satisfies Record<string, FilteredRead>;
