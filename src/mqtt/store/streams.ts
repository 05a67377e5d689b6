/** Names and creates the MQTT broker's five streams in one account, and reads single messages from them. */
import { waitUntil } from '../../base/concurrency/wait-until.ts';
import { messageUnreadable } from '../../base/api/api-errors.ts';
import { fromByteString } from '../../base/text/byte-string.ts';
import {
  FEW_MESSAGES_HEADER,
  MQTT_GATE_STREAM,
  MQTT_MESSAGES_STREAM,
  MQTT_SESSIONS_STREAM,
} from '../../base/api/mqtt-session-api.ts';
import { randomToken } from '../../base/text/random-token.ts';
import { NS_PER_MS } from '../../base/time/units.ts';
import { parseDelivery } from '../core/index.ts';
import type { MessageInPlace } from '../../router/index.ts';
import type { BrokerContext } from '../context.ts';
import { MESSAGE_PREFIX } from '../message-layout.ts';
import {
  DUPLICATE_WINDOW_MS,
  NEW_STREAM_MS,
  PAGE_HEARTBEAT_MS,
  REFUSAL_KEPT_MS,
  READ_POLL_MS,
} from '../time-limits.ts';
import { type PacedReads, payloadBytes, readsForOutput } from './paced-reads.ts';
import { SharedRun } from './shared-run.ts';
import { API_CODE, asStoreError, StoreError, tolerating } from './store-error.ts';
import type { StreamLink } from './stream-link.ts';

export const SESSIONS = MQTT_SESSIONS_STREAM;
export const MESSAGES = MQTT_MESSAGES_STREAM;
export const HELD = '$MQTT_qos2in';
export const RELEASES = MQTT_GATE_STREAM;
export const RETAINED = '$MQTT_rmsgs';

export const HELD_PREFIX = '$MQTT.qos2.in.';
export const RELEASE_PREFIX = '$MQTT.out.pubrel.';
export const RETAINED_PREFIX = '$MQTT.rmsgs.';
export const DELIVER_PREFIX = '$MQTT.sub.';

const FEW_MESSAGES = Buffer.from(`NATS/1.0\r\n${FEW_MESSAGES_HEADER}: true\r\n\r\n`);
const PAGES_AT_ONCE = 16;
const PAGE_ATTEMPTS = 3;
const PAGE_MESSAGES = 4096;

export interface StreamMessage {
  readonly seq: number;
  /** Time of day. */
  readonly storedMs: number;
  readonly subject: string;
  readonly headers: Buffer;
  readonly payload: Buffer;
}

export type MessageSelector = { readonly seq: number } | { readonly last_by_subj: string };

export interface PageSettings {
  readonly fromSeq: number;
  /** True: the header `Nats-Msg-Size` stands in for each payload. */
  readonly headersOnly?: boolean;
}

export interface MessagePage<T> {
  readonly messages: readonly T[];
  /** Where the next page starts. Undefined: this is the last one. */
  readonly nextSeq: number | undefined;
}

export interface StreamInfo {
  readonly config: {
    readonly subjects?: string[];
    readonly allow_msg_ttl?: boolean;
    readonly num_replicas: number;
    readonly max_bytes?: number;
    readonly max_msgs?: number;
  };
  readonly state: {
    readonly messages: number;
    readonly bytes: number;
    readonly last_seq: number;
    readonly consumer_count: number;
  };
  readonly cluster?: { readonly leader?: string };
}

export interface StreamEnvironment {
  /** The domain in the subjects of sessions. Undefined: there is none. */
  readonly domain: string | undefined;
  /** The number of replicas that the cluster suggests. Undefined: the streams are in another one. */
  readonly replicas: () => number | undefined;
  /** True while the streams in this cluster are being restored from a backup. */
  readonly isRestoring: () => boolean;
}

export class Streams {
  readonly link: StreamLink;
  readonly domain: string | undefined;
  readonly sessionPrefix: string;
  /** Whether the stream of retained messages removes those that expire. */
  retainedHasTtl = false;
  /** True once all streams are known to exist. */
  isEnsured = false;
  readonly #context: BrokerContext;
  readonly #environment: StreamEnvironment;
  readonly #infos = new Map<string, SharedRun<StreamInfo>>();
  readonly #pages: PacedReads;
  /** Until then, the server of the streams is taken to refuse `getFew`. */
  #refusesFewUntilMs = 0;
  #ensured: Promise<void> | undefined;

  constructor(context: BrokerContext, link: StreamLink, environment: StreamEnvironment) {
    this.link = link;
    this.domain = environment.domain;
    this.sessionPrefix = environment.domain === undefined ? '$MQTT.sess.' : `$MQTT.sess.${environment.domain}.`;
    this.#context = context;
    this.#environment = environment;
    this.#pages = readsForOutput(context, PAGES_AT_ONCE);
    link.onUnheard = () => {
      if (!this.isEnsured) return;
      this.forget();
      this.ensure().catch(asStoreError);
    };
  }

  /** Creates the streams that don't exist. Existing ones are used as they are. @throws {StoreError} */
  ensure(): Promise<void> {
    return (this.#ensured ??= this.#ensureAll().catch((error: unknown) => {
      this.#ensured = undefined;
      throw error;
    }));
  }

  /** Call it when a stream may be missing. The next client then checks them all. */
  forget(): void {
    if (this.isEnsured) this.#ensured = undefined;
    this.isEnsured = false;
  }

  /** The stream as it is at some time after the call. @throws {StoreError} */
  info(stream: string): Promise<StreamInfo> {
    return this.#infos.getOrInsertComputed(stream, () => new SharedRun(() => this.#infoFromLeader(stream))).run();
  }

  /** @throws {StoreError} */
  async get(stream: string, selector: MessageSelector): Promise<StreamMessage | undefined> {
    const asking = this.link.call<{ message: MessageJson }>(`STREAM.MSG.GET.${stream}`, selector);
    const answer = await tolerating(asking, API_CODE.messageNotFound);
    return answer && messageFromJson(answer.message);
  }

  /**
   * Reads the last message of each matching subject in one request, oldest first. Undefined: they are many or large, or
   * the stream's server doesn't know the request. @throws {StoreError}
   */
  async getFew(stream: string, subjects: readonly string[]): Promise<StreamMessage[] | undefined> {
    const { runtime } = this.#context;
    if (runtime.monotonicMs() < this.#refusesFewUntilMs) return undefined;
    try {
      const request = { multi_last: subjects };
      const answer = await this.link.call<{ messages?: MessageJson[] }>(
        `STREAM.MSG.GET.${stream}`,
        request,
        FEW_MESSAGES,
      );
      return answer.messages?.map(messageFromJson);
    } catch (error) {
      if (asStoreError(error).isPassing) throw error;
      this.#refusesFewUntilMs = runtime.monotonicMs() + REFUSAL_KEPT_MS;
      return undefined;
    }
  }

  /** Removes a message, unless it is gone already. @throws {StoreError} */
  async remove(stream: string, seq: number): Promise<void> {
    const { messageNotFound, sequenceNotFound, deleteFailed } = API_CODE;
    const removal = this.link.call(`STREAM.MSG.DELETE.${stream}`, { seq, no_erase: true });
    await tolerating(removal, messageNotFound, sequenceNotFound, deleteFailed);
  }

  /** Reads the messages that match, oldest first. Nothing is read while the caller works on a page. @throws {StoreError} */
  async *read(
    stream: string,
    subjects: readonly string[],
    { fromSeq = 1, ...settings }: Partial<PageSettings> = {},
  ): AsyncGenerator<readonly StreamMessage[]> {
    for (let seq: number | undefined = fromSeq; seq !== undefined;) {
      const page: MessagePage<StreamMessage> = await this.page(stream, subjects, { ...settings, fromSeq: seq });
      if (page.messages.length > 0) yield page.messages;
      seq = page.nextSeq;
    }
  }

  /** Reads about a MiB of the messages that match. A change of leader ends a read, which is then repeated. @throws {StoreError} */
  async page(stream: string, subjects: readonly string[], settings: PageSettings): Promise<MessagePage<StreamMessage>> {
    for (let attempt = 1; attempt <= PAGE_ATTEMPTS; attempt++) {
      const { messages, isLast } = await this.#pages.run(
        () => this.#readPage(stream, subjects, settings),
        (page) => payloadBytes(page.messages),
      );
      if (isLast || messages.length > 0) return { messages, nextSeq: isLast ? undefined : messages.at(-1)!.seq + 1 };
    }
    throw new StoreError(API_CODE.unavailable, `no message from ${stream} in time`);
  }

  /** A direct consumer exists only on the leader, and costs no write. Its flow control bounds the page. */
  async #readPage(stream: string, subjects: readonly string[], { fromSeq, headersOnly }: PageSettings): Promise<Page> {
    const { runtime, router } = this.#context;
    const name = randomToken(runtime, 12);
    let unreadableSeq: number | undefined;
    // A consumer that has delivered nothing may be slow, or its messages may have been replaced since it was created.
    const page = new Page(async () => {
      const info = await this.link.call<Progress>(`CONSUMER.INFO.${stream}.${name}`).catch(asStoreError);
      if (info instanceof StoreError) return;
      unreadableSeq = info.millrace?.unreadable_seq;
      if (hasNothing(info) || unreadableSeq !== undefined) page.end(unreadableSeq === undefined);
    });
    const unsubscribe = router.subscribeInPlace(this.link.account.name, DELIVER_PREFIX + name, page);
    const timeoutMs = this.#context.options().apiTimeoutMs;
    const config = {
      name,
      deliver_subject: DELIVER_PREFIX + name,
      filter_subjects: subjects,
      deliver_policy: 'by_start_sequence',
      opt_start_seq: fromSeq,
      ack_policy: 'none',
      direct: true,
      headers_only: headersOnly,
      flow_control: true,
      idle_heartbeat: PAGE_HEARTBEAT_MS * NS_PER_MS,
      inactive_threshold: timeoutMs * NS_PER_MS,
    };
    try {
      const created = await this.link.call<Progress>(`CONSUMER.CREATE.${stream}.${name}`, {
        stream_name: stream,
        config,
      });
      if (hasNothing(created)) page.end(true);
      const timer = runtime.after(timeoutMs, () => {
        page.end(false);
      });
      await page.ended;
      timer.cancel();
    } finally {
      unsubscribe();
      this.link.call(`CONSUMER.DELETE.${stream}.${name}`).catch(asStoreError);
    }
    if (unreadableSeq === undefined || page.messages.length > 0) return page;
    throw new StoreError(API_CODE.streamFailed, messageUnreadable(unreadableSeq, 'unavailable').description);
  }

  async #infoFromLeader(stream: string): Promise<StreamInfo> {
    const info = await this.link.call<StreamInfo>(`STREAM.INFO.${stream}`);
    if (info.cluster === undefined || (info.cluster.leader ?? '') !== '') return info;
    throw new StoreError(API_CODE.unavailable, `${stream} has no leader`);
  }

  async #ensureAll(): Promise<void> {
    this.#refuseWhileRestoring();
    const { maxMessageAgeMs, maxRetainedMessages } = this.#context.options();
    const maxAgeMs = Number.isFinite(maxMessageAgeMs) ? maxMessageAgeMs : 0;
    const [retained] = await Promise.all([
      this.#ensureStream(RETAINED, RETAINED_PREFIX, {
        max_msgs_per_subject: 1,
        max_msgs: Number.isFinite(maxRetainedMessages) ? maxRetainedMessages : -1,
        discard: 'new',
        allow_msg_ttl: true,
      }),
      this.#ensureStream(SESSIONS, this.sessionPrefix, { max_msgs_per_subject: 1 }),
      this.#ensureStream(MESSAGES, MESSAGE_PREFIX, {
        retention: 'interest',
        // If an operator limits the stream, one session's messages must not push out another's.
        discard: 'new',
        max_age: maxAgeMs * NS_PER_MS,
        ...(maxAgeMs > 0 && maxAgeMs < DUPLICATE_WINDOW_MS && { duplicate_window: maxAgeMs * NS_PER_MS }),
      }),
      this.#ensureStream(HELD, HELD_PREFIX, { max_msgs_per_subject: 1, discard: 'new', discard_new_per_subject: true }),
      this.#ensureStream(RELEASES, '$MQTT.out.', { retention: 'interest' }),
    ]);
    await this.#retainedInReach();
    this.retainedHasTtl = retained.config.allow_msg_ttl === true;
    this.#refuseWhileRestoring();
    this.isEnsured = true;
  }

  #refuseWhileRestoring(): void {
    if (this.#environment.isRestoring()) throw new StoreError(API_CODE.unavailable, 'the streams are being restored');
  }

  /**
   * This node may learn of a new stream later than others. A write from here would then wait for it, and could replace a
   * later one that another node has made meanwhile.
   */
  async #retainedInReach(): Promise<void> {
    const { runtime } = this.#context;
    const untilMs = runtime.monotonicMs() + NEW_STREAM_MS;
    const isOver = (): boolean => this.link.reaches(`${RETAINED_PREFIX}any`) || this.link.isClosed;
    await waitUntil(runtime, isOver, { pollMs: READ_POLL_MS, untilMs });
  }

  async #ensureStream(name: string, prefix: string, settings: object): Promise<StreamInfo> {
    const info =
      (await tolerating(this.link.call<StreamInfo>(`STREAM.INFO.${name}`), API_CODE.streamNotFound)) ??
      (await this.#create({ name, subjects: [`${prefix}>`], storage: 'file', ...settings })) ??
      (await this.link.call<StreamInfo>(`STREAM.INFO.${name}`));
    if ((info.config.subjects ?? []).length === 0)
      throw new StoreError(API_CODE.unavailable, `${name} has no subjects, as during an import`);
    this.#checkReplicas(name, info.config.num_replicas);
    return info;
  }

  /** A stream keeps its replicas when the option changes, and when the cluster grows. */
  #checkReplicas(stream: string, replicas: number): void {
    const expected = this.#context.options().streamReplicas ?? Math.max(replicas, this.#environment.replicas() ?? 0);
    if (replicas === expected) return;
    this.#context.logger.warn({ account: this.link.account.name, stream, replicas, expected }, 'mqtt.replicasDiffer');
  }

  /** Undefined: another node was faster, with other settings. */
  async #create(config: { name: string; subjects: string[]; storage: string }): Promise<StreamInfo | undefined> {
    const create = (replicas: number): Promise<StreamInfo | undefined> =>
      tolerating(
        this.link.call<StreamInfo>(`STREAM.CREATE.${config.name}`, { ...config, num_replicas: replicas }),
        API_CODE.streamExists,
      );
    const replicas = this.#context.options().streamReplicas ?? this.#environment.replicas();
    if (replicas !== undefined) return create(replicas);
    return (await tolerating(create(3), API_CODE.noReplicas, API_CODE.noPlacement)) ?? create(1);
  }
}

interface MessageJson {
  readonly seq: number;
  readonly time: string;
  readonly subject: string;
  readonly hdrs?: string;
  readonly data?: string;
}

function messageFromJson({ seq, time, subject, hdrs = '', data = '' }: MessageJson): StreamMessage {
  const [headers, payload] = [Buffer.from(hdrs, 'base64'), Buffer.from(data, 'base64')];
  return { seq, storedMs: Date.parse(time), subject, headers, payload };
}

interface Progress {
  readonly num_pending: number;
  readonly delivered: { readonly consumer_seq: number };
  readonly millrace?: { readonly unreadable_seq?: number };
}

function hasNothing({ num_pending: waiting, delivered }: Progress): boolean {
  return waiting + delivered.consumer_seq === 0;
}

/** Collects consecutive deliveries of a consumer without acks. */
class Page {
  readonly pendingBytes = 0;
  readonly messages: StreamMessage[] = [];
  /** True if no further message matches. */
  isLast = false;
  readonly ended: Promise<void>;
  readonly #idle: () => Promise<void>;
  #resolve: (() => void) | undefined;

  /** `idle` is called after each heartbeat that comes before the first delivery. */
  constructor(idle: () => Promise<void>) {
    this.#idle = idle;
    this.ended = new Promise((resolve) => (this.#resolve = resolve));
  }

  receive(message: MessageInPlace): void {
    if (this.#resolve === undefined) return;
    const { buffer, headersStart, payloadStart, payloadEnd } = message;
    const delivery = parseDelivery(message.replyBuffer.toString('latin1', message.replyStart, message.replyEnd));
    if (delivery?.consumerSeq !== this.messages.length + 1) {
      // A request of flow control, a gap, or a heartbeat. A receiver must not publish, so `idle` is called later.
      if (buffer.subarray(headersStart, payloadStart).includes('Nats-Last-Consumer: 0\r\n'))
        void Promise.resolve().then(this.#idle);
      else this.end(false);
      return;
    }
    const body = Buffer.from(buffer.subarray(headersStart, payloadEnd));
    this.messages.push({
      seq: delivery.seq,
      storedMs: delivery.storedMs,
      subject: fromByteString(message.subjectBuffer.toString('latin1', message.subjectStart, message.subjectEnd)),
      headers: body.subarray(0, payloadStart - headersStart),
      payload: body.subarray(payloadStart - headersStart),
    });
    if (delivery.waiting === 0 || this.messages.length === PAGE_MESSAGES) this.end(delivery.waiting === 0);
  }

  end(isLast: boolean): void {
    if (this.#resolve === undefined) return;
    this.isLast = isLast;
    this.#resolve();
    this.#resolve = undefined;
  }
}
