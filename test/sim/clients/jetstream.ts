/** Functions with which the simulated clients call the JetStream API. */
import type { World } from '../world.ts';
import type { Client } from './client.ts';
import type { Message } from './message-reader.ts';

export const NS_PER_MS = 1e6;
/** Shorter than the default of the official clients, so that a lost request is repeated soon. */
export const ATTEMPT_MS = 2000;

export const STREAM_NOT_FOUND = 10_059;
const NOT_FOUND = 404;

export interface ApiError {
  readonly code: number;
  readonly err_code: number;
  readonly description: string;
}

interface ReplicaInfo {
  readonly name: string;
  readonly current: boolean;
  readonly copy?: { readonly bytes: number; readonly remaining_bytes: number; readonly remaining_time: number };
}

export interface StreamInfo {
  readonly config: { readonly name: string; readonly num_replicas: number };
  readonly state: { readonly messages: number; readonly first_seq: number; readonly last_seq: number };
  readonly cluster?: {
    readonly leader?: string;
    readonly replicas?: readonly ReplicaInfo[];
    readonly desired?: object;
  };
}

export interface ConsumerInfo {
  readonly name: string;
  readonly config: Readonly<Record<string, unknown>>;
  readonly ack_floor: { readonly stream_seq: number };
  readonly num_pending: number;
  readonly num_ack_pending: number;
}

export interface PubAck {
  readonly seq: number;
  readonly duplicate?: boolean;
}

/** `unknown`: no answer came, so the request may have had an effect. `refused` without an error: no responders. */
export type Outcome<T> =
  | { readonly kind: 'done'; readonly value: T }
  | { readonly kind: 'refused'; readonly error?: ApiError }
  | { readonly kind: 'unknown' };

export function outcomeOf<T>(answer: Message | undefined): Outcome<T> {
  if (answer === undefined) return { kind: 'unknown' };
  if (answer.status !== 0) return { kind: 'refused' };
  const value = JSON.parse(answer.payload) as T & { readonly error?: ApiError };
  return value.error === undefined ? { kind: 'done', value } : { kind: 'refused', error: value.error };
}

/** Sends one request to `$JS.API.<call>`. */
export async function tryApi<T>(client: Client, call: string, body?: object): Promise<Outcome<T>> {
  return outcomeOf(await client.request(`$JS.API.${call}`, body && JSON.stringify(body), { timeoutMs: ATTEMPT_MS }));
}

/** Like `tryApi`. Undefined unless the call has succeeded. */
export async function api<T = object>(client: Client, call: string, body?: object): Promise<T | undefined> {
  const outcome = await tryApi<T>(client, call, body);
  return outcome.kind === 'done' ? outcome.value : undefined;
}

export function addStream(client: Client, name: string, config: object): Promise<StreamInfo | undefined> {
  return api(client, `STREAM.CREATE.${name}`, { name, ...config });
}

export function streamInfo(client: Client, stream: string): Promise<StreamInfo | undefined> {
  return api(client, `STREAM.INFO.${stream}`);
}

/** `consumer`: `<stream>.<name>`, here and below. */
export function addConsumer(client: Client, consumer: string, config: object): Promise<ConsumerInfo | undefined> {
  const [stream_name, durable_name] = consumer.split('.');
  const body = { stream_name, config: { durable_name, ack_policy: 'explicit', ...config } };
  return api(client, `CONSUMER.CREATE.${consumer}`, body);
}

/** True if the consumer has delivered every message, and has got every ack. */
export async function isWorkedOff(client: Client, consumer: string): Promise<boolean> {
  const info = await api<ConsumerInfo>(client, `CONSUMER.INFO.${consumer}`);
  return info?.num_pending === 0 && info.num_ack_pending === 0;
}

/** The stream's nodes, its leader first. Undefined unless all are up to date and no change of them is pending. */
export async function settledMembers(client: Client, stream: string): Promise<string[] | undefined> {
  const info = await streamInfo(client, stream);
  const { leader, replicas = [], desired } = info?.cluster ?? {};
  if (leader === undefined || desired !== undefined || replicas.length + 1 !== info?.config.num_replicas) return;
  return replicas.every(({ current }) => current) ? [leader, ...replicas.map(({ name }) => name)] : undefined;
}

/** A message from a consumer, with the numbers in its reply subject. */
export interface Delivery extends Message {
  readonly attempt: number;
  readonly seq: number;
  readonly consumerSeq: number;
}

export function deliveryOf(message: Message): Delivery {
  const [attempt = NaN, seq = NaN, consumerSeq = NaN] = message.reply.split('.').slice(-5).map(Number);
  return { ...message, attempt, seq, consumerSeq };
}

/** Sends an ack, and resolves with true if the server confirms it. */
export async function ackConfirmed(client: Client, { reply }: Message): Promise<boolean> {
  return (await client.request(reply, '+ACK', { timeoutMs: ATTEMPT_MS }))?.status === 0;
}

export interface FetchOptions {
  readonly consumer: string;
  readonly batch: number;
  /** 0: takes only the messages that are there. */
  readonly expiresMs: number;
  readonly received?: (delivery: Delivery) => void;
}

/** Sends one pull request with an inbox of its own. Resolves with its messages when it has ended. */
export async function fetch(world: World, client: Client, options: FetchOptions): Promise<Delivery[]> {
  const { consumer, batch, expiresMs, received } = options;
  await client.connected();
  const deliveries: Delivery[] = [];
  const inbox = client.newInbox();
  await new Promise<void>((resolve) => {
    const end = (): void => {
      timer.cancel();
      unsubscribe();
      resolve();
    };
    const timer = world.clients.after(expiresMs + ATTEMPT_MS, end);
    const unsubscribe = client.subscribe(inbox, (message) => {
      if (message.status === 0) {
        deliveries.push(deliveryOf(message));
        received?.(deliveries.at(-1)!);
      }
      if (message.status !== 0 || deliveries.length === batch) end();
    });
    const request = expiresMs === 0 ? { batch, no_wait: true } : { batch, expires: expiresMs * NS_PER_MS };
    client.publish(`$JS.API.CONSUMER.MSG.NEXT.${consumer}`, JSON.stringify(request), { reply: inbox });
  });
  return deliveries;
}

/** All messages of a stream with limits retention, which must not change meanwhile. Undefined: try again. */
export async function readStream(world: World, client: Client, stream: string): Promise<Delivery[] | undefined> {
  const body = { stream_name: stream, config: { ack_policy: 'none' } };
  const reader = await api<ConsumerInfo>(client, `CONSUMER.CREATE.${stream}`, body);
  if (reader === undefined) return undefined;
  const { name, num_pending: batch } = reader;
  const read = batch === 0 ? [] : await fetch(world, client, { consumer: `${stream}.${name}`, batch, expiresMs: 1000 });
  return read.length === batch ? read : undefined;
}

/** The payloads in a stream of any retention, read without a consumer. None if the stream doesn't exist. */
export async function storedPayloads(client: Client, stream: string): Promise<string[]> {
  const payloads: string[] = [];
  for (let seq = 1; ;) {
    const request = { seq, next_by_subj: '>' };
    const got = await tryApi<{ message: { seq: number; data: string } }>(client, `STREAM.MSG.GET.${stream}`, request);
    if (got.kind === 'refused' && got.error?.code === NOT_FOUND) return payloads;
    if (got.kind !== 'done') throw new Error(`${stream} can't be read: ${JSON.stringify(got)}`);
    payloads.push(atob(got.value.message.data));
    seq = got.value.message.seq + 1;
  }
}
