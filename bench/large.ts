/**
 * `npm run bench -- large [purge|subjects]`: one large stream on one node. `purge`: every form of purge over a million
 * messages, and how long another client waits for an answer meanwhile. `subjects`: ten million messages on a million
 * subjects: memory, what questions about many subjects cost, and how soon the stream answers after `kill -9`.
 * SCALE (default 1) multiplies the number of messages and subjects.
 */
import { AckPolicy, connect, DeliverPolicy, type StreamConfig } from 'nats';
import { callApi } from '../test/harness/api-call.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { contest, timed, type Contestant, type Result, type Timed } from './contest.ts';
import { runLoad } from './load-generator.ts';

const SCALE = Number(process.env['SCALE'] ?? 1);
const MILLION = Math.round(1_000_000 * SCALE);
const PURGE_SUBJECTS = 1_000;
const MESSAGES_PER_SUBJECT = 10;
const MESSAGE_BYTES = 16;
const IN_FLIGHT = 2000;
const STREAM = 'LARGE';
const SUBJECT = 'large';
const PATIENCE = { timeout: 60_000 };
const CONNECT_TIMEOUT_MS = 500;

interface Load {
  readonly messages: number;
  readonly subjects: number;
  readonly config?: Partial<StreamConfig>;
}

async function fill(at: Contestant, { messages, subjects, config }: Load): Promise<void> {
  await at.jsm.streams.delete(STREAM).catch(() => undefined);
  await at.jsm.streams.add({ name: STREAM, subjects: [`${SUBJECT}.*`], allow_direct: true, ...config });
  await publish(at, { messages, subjects });
}

async function publish({ servers }: Contestant, { messages, subjects }: Load): Promise<void> {
  await runLoad('js', servers.first.port, `${SUBJECT}.#`, messages, MESSAGE_BYTES, IN_FLIGHT, subjects);
}

function inWords({ ms, worstMs }: Timed): string {
  return `${ms.toFixed(0)} ms (${worstMs.toFixed(0)} ms)`;
}

const PURGES: readonly (readonly [form: string, body: object])[] = [
  ['everything', {}],
  ['all but one, by sequence', { seq: MILLION }],
  ['all but one, by keep', { keep: 1 }],
  ['everything, by filter', { filter: `${SUBJECT}.*` }],
  ['one subject, by filter', { filter: `${SUBJECT}.7` }],
  ['all but one, by filter and keep', { filter: `${SUBJECT}.*`, keep: 1 }],
];

async function measurePurges(at: Contestant, subjects: number): Promise<Result[]> {
  const results: Result[] = [];
  for (const [form, body] of PURGES) {
    await fill(at, { messages: MILLION, subjects });
    let purged: unknown;
    const time = await timed(at, async () => {
      ({ purged } = await callApi(at.connection, `STREAM.PURGE.${STREAM}`, body, PATIENCE));
    });
    results.push([`purge ${form}`, `${inWords(time)}, ${String(purged)} gone`]);
  }
  return results;
}

async function measureSubjects(at: Contestant): Promise<Result[]> {
  const results: Result[] = [];
  const messages = MILLION * MESSAGES_PER_SUBJECT;
  await fill(at, { messages: MILLION, subjects: MILLION });
  results.push([`resident, ${MILLION} subjects`, await residentMiB(at)]);
  await publish(at, { messages: messages - MILLION, subjects: MILLION });
  results.push([`resident, ${messages} messages`, await residentMiB(at)]);
  for (const [question, ask] of questions(at)) results.push([question, inWords(await timed(at, ask))]);
  results.push(['resident after the questions', await residentMiB(at)]);
  results.push(['kill -9, start: first answer of the stream', await restart(at)]);
  return results;
}

function questions(at: Contestant): readonly (readonly [question: string, ask: () => Promise<unknown>])[] {
  const direct = (body: object): Promise<unknown> =>
    at.connection.request(`$JS.API.DIRECT.GET.${STREAM}`, JSON.stringify(body), PATIENCE);
  const consumer = (name: string, filter: string, policy: DeliverPolicy): Promise<unknown> => {
    const config = { name, ack_policy: AckPolicy.Explicit, deliver_policy: policy, filter_subject: filter };
    return callApi(at.connection, `CONSUMER.CREATE.${STREAM}.${name}`, { stream_name: STREAM, config }, PATIENCE);
  };
  return [
    ['direct get, last by wildcard', () => direct({ last_by_subj: `${SUBJECT}.*` })],
    ['direct get, next of a rare subject', () => direct({ next_by_subj: `${SUBJECT}.77`, seq: 2 })],
    ['direct get, next by wildcard that matches nothing', () => direct({ next_by_subj: '*.none', seq: 1 })],
    ['consumer with a wildcard filter', () => consumer('W', `${SUBJECT}.*`, DeliverPolicy.All)],
    ['consumer with the last of each subject', () => consumer('L', `${SUBJECT}.*`, DeliverPolicy.LastPerSubject)],
  ];
}

async function residentMiB({ servers }: Contestant): Promise<string> {
  return `${Math.round((await servers.first.residentBytes()) / 2 ** 20)} MiB`;
}

async function restart({ servers }: Contestant): Promise<string> {
  await servers.first.kill('SIGKILL');
  const begin = performance.now();
  servers.first.start();
  const connection = await waitFor('a connection', () =>
    connect({ servers: servers.urls, reconnect: false, timeout: CONNECT_TIMEOUT_MS }),
  );
  await waitFor('an answer of the stream', async () => {
    const reply = await connection.request(`$JS.API.STREAM.INFO.${STREAM}`, '', PATIENCE);
    const { state } = reply.json<{ state?: { messages: number } }>();
    return state !== undefined && state.messages > 0;
  });
  const ms = performance.now() - begin;
  await connection.close();
  return `${ms.toFixed(0)} ms`;
}

const only = process.argv[2] ?? '';
for (const subjects of [PURGE_SUBJECTS, MILLION]) {
  if (!'purge'.includes(only)) break;
  const title = `${MILLION} messages on ${subjects} subjects: time (longest wait of others)`;
  await contest(title, (at) => measurePurges(at, subjects), 1);
}
if ('subjects'.includes(only)) {
  await contest('many subjects', measureSubjects, 1);
}
