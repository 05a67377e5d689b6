/**
 * Every kind of reader, for the sweep of disk faults. Each makes one attempt after another, reports a wrong answer at
 * once, and knows which messages it still lacks. Messages are told by their payloads, because a salvage may renumber them.
 */
import { ArchiveReader, S2Decoder } from '../../../src/archive/index.ts';
import type { Client } from '../clients/client.ts';
import { Device } from '../clients/device.ts';
import { addConsumer, addStream, api, fetch, NS_PER_MS, outcomeOf, tryApi } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import { OrderedConsumer } from '../clients/ordered-consumer.ts';
import type { Stage } from '../stage.ts';
import { type Content, COUNTED, DYING, JOBS } from './content.ts';

const MESSAGE_NOT_FOUND = 10_037;
const ANSWER_MS = 3000;

/** A message as `STREAM:sequence`, with the sequence under which it was stored. */
export type Label = string;

export interface Scene {
  readonly stage: Stage;
  readonly client: Client;
  readonly content: Content;
  /** True if the log has named the message as lost or unreadable, so that an operator may have removed it. */
  isNamed(label: Label): boolean;
  /** True if an operator has continued the stream with what was left of it. */
  isSalvaged(stream: string): boolean;
}

export interface Reader {
  /** The payloads that the reader must get, in order. */
  readonly wanted: ReadonlyMap<Label, string>;
  readonly got: readonly string[];
  /** True if the reader must get its messages in order. */
  readonly isOrdered?: boolean;
  attempt?(): Promise<void>;
}

function jobs({ content }: Scene): Map<Label, string> {
  return new Map(Array.from({ length: JOBS }, (_, at) => [`S:${at + 1}`, content.job(at + 1)]));
}

/** Checks that a result which claims to be whole has every message that the log has not named. */
function checkWhole(scene: Scene, what: string, payloads: readonly string[]): void {
  for (const [label, payload] of jobs(scene)) {
    scene.stage.history.check(payloads.includes(payload) || scene.isNamed(label), () => `${what} lacks ${label}`);
  }
}

function worker(name: string, config: object, isOrdered: boolean) {
  return (scene: Scene): Reader => {
    const { stage, client } = scene;
    const got: string[] = [];
    let isCreated = false;
    const received = ({ reply, payload }: Message): void => {
      got.push(payload);
      client.publish(reply, '+ACK');
    };
    const attempt = async (): Promise<void> => {
      isCreated ||= (await addConsumer(client, `S.${name}`, { ack_wait: 5000 * NS_PER_MS, ...config })) !== undefined;
      if (isCreated)
        await fetch(stage.world, client, { consumer: `S.${name}`, batch: JOBS, expiresMs: 2000, received });
    };
    return { wanted: jobs(scene), got, isOrdered, attempt };
  };
}

function watch({ stage, client }: Scene, stream: string): string[] {
  const got: string[] = [];
  new OrderedConsumer(stage.world, client, stream, ({ payload }) => got.push(payload));
  return got;
}

/** A stream that copies from S, or takes its dead letters. */
function taker(name: string, config: object, isOrdered: boolean, step?: (scene: Scene) => Promise<void>) {
  return (scene: Scene): Reader => {
    const got: string[] = [];
    let isCreated = false;
    const attempt = async (): Promise<void> => {
      isCreated ||= (await addStream(scene.client, name, config)) !== undefined;
      if (!isCreated) return;
      await step?.(scene);
      for (let seq = 1; seq > 0;) {
        const request = { seq, next_by_subj: '>' };
        const found = await api<{ message: { seq: number; data: string } }>(
          scene.client,
          `STREAM.MSG.GET.${name}`,
          request,
        );
        if (found !== undefined && !got.includes(textOf(found))) got.push(textOf(found));
        seq = (found?.message.seq ?? -1) + 1;
      }
    };
    return { wanted: jobs(scene), got, isOrdered, attempt };
  };
}

function textOf({ message }: { readonly message: { readonly data: string } }): string {
  return Buffer.from(message.data, 'base64').toString();
}

async function giveUpJobs({ stage, client, content }: Scene): Promise<void> {
  // A salvage may have lost the consumer, or its deliveries.
  await addConsumer(client, 'S.dying', DYING);
  const again = await fetch(stage.world, client, { consumer: 'S.dying', batch: JOBS, expiresMs: 100 });
  for (const { reply } of [...content.held, ...again]) client.publish(reply, '+TERM');
}

/** Resolves with the answers to a direct get, if the last one is a status. */
async function directGet({ stage, client }: Scene, stream: string, request: object): Promise<Message[] | undefined> {
  const [reply, answers] = [client.newInbox(), [] as Message[]];
  const unsubscribe = client.subscribe(reply, (answer) => answers.push(answer));
  client.publish(`$JS.API.DIRECT.GET.${stream}`, JSON.stringify(request), { reply });
  const isOver = (): boolean => (answers.at(-1)?.status ?? 0) !== 0;
  for (let waitedMs = 0; waitedMs < ANSWER_MS && !isOver(); waitedMs += 100) await stage.world.sleep(100);
  unsubscribe();
  return isOver() ? answers : undefined;
}

function batchGet(scene: Scene): Reader {
  const got: string[] = [];
  const attempt = async (): Promise<void> => {
    const answers = await directGet(scene, 'S', { seq: 1, batch: JOBS + 1 });
    if (answers?.at(-1)?.status !== 204) return;
    got.push(...answers.map(({ payload }) => payload));
    checkWhole(scene, 'a batch of direct gets', got);
  };
  return { wanted: jobs(scene), got, attempt };
}

/** `ask` resolves with the key's value, with `none`, or with undefined if it has failed. */
function bucketGet(ask: (scene: Scene) => Promise<string | undefined>) {
  return (scene: Scene): Reader => {
    const [got, value] = [[] as string[], scene.content.payload('new', true)];
    const attempt = async (): Promise<void> => {
      const answer = await ask(scene);
      if (answer === undefined) return;
      const isRight = answer === value || (scene.isNamed('KV_B:2') && (answer === 'none' || scene.isSalvaged('KV_B')));
      scene.stage.history.check(isRight, () => `the bucket has answered with ${answer.slice(0, 10)}`);
      got.push(answer);
    };
    return { wanted: new Map([['KV_B:2', value]]), got, attempt };
  };
}

function valueIn(answer: Message | undefined): string | undefined {
  return answer?.status === 0 ? answer.payload : answer?.status === 404 ? 'none' : undefined;
}

function backup(scene: Scene): Reader {
  const { stage, client } = scene;
  const got: string[] = [];
  const attempt = async (): Promise<void> => {
    const [deliver_subject, decoder, payloads] = [client.newInbox(), new S2Decoder(), [] as string[]];
    const ignore = (): void => undefined;
    const listener = {
      state: ignore,
      consumer: ignore,
      message: ({ payload }: { payload: Buffer }) => void payloads.push(payload.toString()),
    };
    const archive = new ArchiveReader(listener, Infinity);
    const unsubscribe = client.subscribe(deliver_subject, ({ payload, reply }) => {
      for (const block of decoder.blocks(Buffer.from(payload, 'latin1'))) archive.read(block);
      if (reply !== '') client.publish(reply);
    });
    if (await api(client, 'STREAM.SNAPSHOT.S', { deliver_subject })) await stage.world.sleep(ANSWER_MS);
    unsubscribe();
    if (!archive.complete) return;
    checkWhole(scene, 'a backup', payloads);
    got.push(...payloads);
  };
  return { wanted: jobs(scene), got, attempt };
}

function counter(scene: Scene): Reader {
  const got: string[] = [];
  const attempt = async (): Promise<void> => {
    const outcome = outcomeOf<{ val: string }>(
      await scene.client.request('count', '', { headers: { 'Nats-Incr': '+0' } }),
    );
    if (outcome.kind !== 'done') return;
    const { val } = outcome.value;
    scene.stage.history.check(val === String(COUNTED) || scene.isNamed('COUNT:1'), () => `the counter is ${val}`);
    got.push(val);
  };
  return { wanted: new Map([['COUNT:1', String(COUNTED)]]), got, attempt };
}

/** Only a product from after the fault counts. */
function schedule({ client, content }: Scene): Reader {
  const got: string[] = [];
  let lastSeq: number | undefined;
  const attempt = async (): Promise<void> => {
    const info = await api<{ state: { last_seq: number } }>(client, 'STREAM.INFO.PLAN');
    lastSeq ??= info?.state.last_seq;
    if (lastSeq === undefined) return;
    const product = await api<{ message: { data: string } }>(client, 'STREAM.MSG.GET.PLAN', {
      seq: lastSeq + 1,
      next_by_subj: 'plan.due',
    });
    if (product !== undefined) got.push(textOf(product));
  };
  return { wanted: new Map([['PLAN:1', content.payload('planned', true)]]), got, attempt };
}

function subscriber(name: string, topic: string) {
  return ({ stage, content }: Scene): Reader => {
    const got: string[] = [];
    new Device(stage.world, name, {
      version: 5,
      filters: [{ topic, qos: 1 }],
      receive: ({ payload }) => got.push(String(payload)),
    });
    return { wanted: new Map([['$MQTT_rmsgs:1', content.payload('kept4', true)]]), got };
  };
}

export const READERS: Readonly<Record<string, (scene: Scene) => Reader>> = {
  worker: worker('plain', {}, false),
  'worker whose attempts are recorded first': worker('once', { max_deliver: 5 }, false),
  'worker with one job at a time': worker('serial', { max_ack_pending: 1 }, true),
  'worker that acknowledges all before': worker('all', { ack_policy: 'all' }, true),
  'worker with order by key': worker('keyed', { metadata: { 'millrace.order_by': 'header:Key' } }, false),
  'ordered consumer': (scene) => ({ wanted: jobs(scene), got: watch(scene, 'S'), isOrdered: true }),
  watch(scene) {
    const wanted = ['old', 'new', 'other'].map(
      (name, at) => [`KV_B:${at + 1}`, scene.content.payload(name, at === 1)] as const,
    );
    return { wanted: new Map(wanted), got: watch(scene, 'KV_B'), isOrdered: true };
  },
  'batch of direct gets': batchGet,
  get: bucketGet(async ({ client }) => {
    const outcome = await tryApi<{ message: { data: string } }>(client, 'STREAM.MSG.GET.KV_B', {
      last_by_subj: '$KV.B.key',
    });
    if (outcome.kind === 'done') return textOf(outcome.value);
    return outcome.kind === 'refused' && outcome.error?.err_code === MESSAGE_NOT_FOUND ? 'none' : undefined;
  }),
  'direct get': bucketGet(async ({ client }) => valueIn(await client.request('$JS.API.DIRECT.GET.KV_B.$KV.B.key'))),
  'get as of a revision': bucketGet(async (scene) =>
    valueIn((await directGet(scene, 'KV_B', { multi_last: ['$KV.B.key'], up_to_seq: 2 }))?.[0]),
  ),
  mirror: taker('MIRROR', { mirror: { name: 'S' }, storage: 'memory' }, true),
  source: taker('SOURCED', { sources: [{ name: 'S' }], storage: 'memory' }, true),
  'dead letters': taker(
    'DEAD',
    { subjects: ['dead.>'], storage: 'memory', metadata: { 'millrace.accept_dead_letters': 'true' } },
    false,
    giveUpJobs,
  ),
  schedule,
  counter,
  backup,
  'MQTT session'({ content }) {
    content.sleeper.reconnect(0);
    const wanted = [1, 2, 3].map((seq) => [`$MQTT_msgs:${seq}`, content.payload(`news${seq}`, seq === 2)] as const);
    return { wanted: new Map(wanted), got: content.sleeperGot, isOrdered: true };
  },
  'MQTT subscriber of a retained message': subscriber('late', 'kept'),
  'MQTT subscriber with a wildcard': subscriber('wild', 'kept/#'),
};
