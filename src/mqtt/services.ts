/**
 * Serves the requests that NATS clients can make of the MQTT broker: publishing as a device does, and listing,
 * inspecting and removing sessions. The node that the client is connected to answers.
 */
import { fromByteString } from '../base/text/byte-string.ts';
import { type JsonObject, numberIn, textIn } from '../base/text/json-fields.ts';
import {
  MQTT_SESSION_API,
  type MqttSessionInfo,
  type MqttSessionPage,
  type MqttSessionSummary,
} from '../base/api/mqtt-session-api.ts';
import { shortHash } from '../base/text/short-hash.ts';
import { isLiteralSubject } from '../base/matching/subjects.ts';
import { decodeHeaders, isText, OWN_PREFIX, topicOfSubject, VERSION_NAMES } from './core/index.ts';
import type { Publication } from '../protocol/index.ts';
import type { Publisher } from '../router/index.ts';
import type { MqttAccount } from './account.ts';
import { type BrokerContext, sessionEndMs } from './context.ts';
import { Author } from './publish/author.ts';
import { loadRecord } from './sessions/claim.ts';
import { type Entry, entryOf } from './sessions/directory.ts';
import { API_CODE, asStoreError, StoreError } from './store/store-error.ts';

const PUBLISH_PREFIX = '$MQTT.pub.';
const MAX_LISTED = 1024;
const MAX_BODY_BYTES = 128 * 1024;
/** Memory of an open request, beside its message. */
const REQUEST_BYTES = 2048;

const refusal = (code: number, description: string): object => ({ error: { code, description } });
const NOT_FOUND = refusal(404, 'session not found');
const SUCCESS = { success: true };

export class Services {
  readonly #context: BrokerContext;
  readonly #name: string;
  readonly #account: () => MqttAccount;
  readonly #removals: (() => void)[];

  constructor(context: BrokerContext, name: string, account: () => MqttAccount) {
    this.#context = context;
    this.#name = name;
    this.#account = account;
    this.#removals = [
      this.#serve(PUBLISH_PREFIX, '>', (subject, request, publisher) => this.#publish(subject, request, publisher)),
      this.#serve(MQTT_SESSION_API, '*', (call, { payload }) => this.#call(call.toString(), payload)),
    ];
  }

  close(): void {
    for (const remove of this.#removals) remove();
  }

  #serve(
    prefix: string,
    wildcard: string,
    answer: (rest: Buffer, request: { headers: Buffer; payload: Buffer }, publisher: Publisher) => Promise<object>,
  ): () => void {
    const { router, memoryBudget } = this.#context;
    const { requests } = memoryBudget.shares;
    const handle = (publication: Publication, publisher: Publisher): boolean => {
      if (requests.isOverdrawn) return false;
      const copy = (start: number, end: number): Buffer => Buffer.from(publication.buffer.subarray(start, end));
      const { subjectStart, subjectEnd, replyStart, replyEnd, headersStart, headersEnd } = publication;
      const reply = publication.buffer.toString('latin1', replyStart, replyEnd);
      const request = {
        headers: copy(headersStart, headersEnd),
        payload: copy(publication.payloadStart, publication.payloadEnd),
      };
      const bytes = REQUEST_BYTES + request.headers.length + request.payload.length;
      requests.charge(bytes);
      if (requests.isLow) publisher.stall?.();
      void answer(copy(subjectStart + prefix.length, subjectEnd), request, publisher)
        .catch((error: unknown) => refusal(503, asStoreError(error).message))
        .then((body) => {
          requests.release(bytes);
          if (reply !== '') router.publish(this.#name, { subject: reply, payload: Buffer.from(JSON.stringify(body)) });
        });
      return true;
    };
    return router.addService(this.#name, prefix + wildcard, { handle });
  }

  /** The client needs the permission for the subject itself, too. The account's mappings don't apply. */
  async #publish(bytes: Buffer, { headers, payload }: { headers: Buffer; payload: Buffer }, publisher: Publisher) {
    const subject = bytes.toString();
    if (!isText(bytes) || !isLiteralSubject(subject) || subject.startsWith(OWN_PREFIX))
      return refusal(400, 'invalid subject');
    const mayPublish = (given: string): boolean => publisher.mayPublish?.(fromByteString(given)) !== false;
    const settings = { account: this.#name, user: publisher.description.user, publisher };
    const author = new Author(this.#context, { isSystemAccount: false, permissions: { mayPublish } }, settings);
    const envelope = { ...decodeHeaders(headers, 'live', 1), from: undefined };
    const message = author.permit({ subject, envelope, payload });
    if (message === undefined)
      return refusal(403, `no permission to publish to ${fromByteString(author.gate.violation!.subject)}`);
    const { streams, dispatch } = this.#account();
    await streams.ensure();
    await dispatch.published(message, author);
    return SUCCESS;
  }

  async #call(call: string, payload: Buffer): Promise<object> {
    const body = parseBody(payload);
    if (body === undefined) return refusal(400, 'the request is no JSON object');
    const { client_id: clientId } = body;
    if (call !== 'LIST' && call !== 'INFO' && call !== 'DELETE') return refusal(404, 'unknown request');
    try {
      if (call === 'LIST') return await this.#list(body);
      if (typeof clientId !== 'string') return refusal(400, 'client_id is missing');
      if (call === 'INFO') return await this.#info(clientId);
      return (await this.#account().sessions.remove(clientId)) ? SUCCESS : NOT_FOUND;
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== API_CODE.streamNotFound) throw error;
      return call === 'LIST' ? { total: 0, offset: 0, sessions: [] } : NOT_FOUND;
    }
  }

  async #list(body: JsonObject): Promise<MqttSessionPage> {
    const [offset, limit, prefix] = [numberIn(body, 'offset'), numberIn(body, 'limit'), textIn(body, 'prefix')];
    const { directory } = this.#account();
    await directory.sync({ isExact: true });
    const entries = [...directory.entries.values()]
      .filter(({ clientId }) => clientId.startsWith(prefix))
      .sort((a, b) => (a.clientId < b.clientId ? -1 : 1));
    const start = offset > 0 ? Math.floor(offset) : 0;
    const count = limit > 0 ? Math.min(limit, MAX_LISTED) : MAX_LISTED;
    const sessions = entries.slice(start, start + count).map((entry) => this.#summary(entry));
    return { total: entries.length, offset: start, sessions };
  }

  async #info(clientId: string): Promise<object> {
    const account = this.#account();
    const { consumers } = account;
    const { seq, record } = await loadRecord(account, shortHash(clientId));
    if (record?.clientId !== clientId) return NOT_FOUND;
    const former = record.former.filter(({ filter }) => filter !== undefined).map(({ name }) => name);
    const names = record.hasConsumer ? [consumers.nameOf(record.key)] : former;
    const infos = await Promise.all(names.map((name) => consumers.info(name)));
    const will = record.will?.message;
    return {
      ...this.#summary(entryOf(seq, record)),
      filters: record.filters.map(({ filter, qos }) => ({ filter, qos })),
      queued: infos.reduce((sum, info) => sum + (info?.num_pending ?? 0), 0),
      in_flight: infos.reduce((sum, info) => sum + (info?.num_ack_pending ?? 0), 0),
      ...(will && {
        will: { topic: topicOfSubject(will.subject), qos: will.envelope.qos, retain: will.envelope.retain },
      }),
    } satisfies MqttSessionInfo;
  }

  #summary(entry: Entry): MqttSessionSummary {
    const endsMs = entry.key === '' ? Infinity : sessionEndMs(this.#context, entry);
    return {
      client_id: entry.clientId,
      connected: entry.connected,
      ...(entry.connected && { server: entry.server }),
      version: VERSION_NAMES[entry.version],
      ...(entry.user !== '' && { user: entry.user }),
      subscriptions: entry.filterCount,
      since: new Date(entry.sinceMs).toJSON(),
      ...(Number.isFinite(endsMs) && { expires: new Date(endsMs).toJSON() }),
    };
  }
}

function parseBody(payload: Buffer): Record<string, unknown> | undefined {
  if (payload.length > MAX_BODY_BYTES) return undefined;
  try {
    const body: unknown = payload.length === 0 ? {} : JSON.parse(payload.toString());
    return typeof body === 'object' && body !== null ? (body as Record<string, unknown>) : undefined;
  } catch {
    return undefined; // The caller answers that it is no JSON.
  }
}
