/**
 * The stored record of an MQTT session, and the deadlines that apply while its client is offline. The record has the
 * fields of the reference server's record, and everything else under `millrace`. A record without that field was
 * written by the reference server.
 */
import type { PastLogin, SiteLogin } from '../../../base/logins/past-login.ts';
import { isLiteralSubject } from '../../../base/matching/subjects.ts';
import type { Qos, Version } from '../codec/packets.ts';
import { decodeHeaders, encodeHeaders } from '../message/headers.ts';
import { filterOfSubject, parseFilter } from '../message/topics.ts';
import type { Filter, TopicMessage } from './filters.ts';
import { NEW_OUTBOX, type OutboxState } from './outbox.ts';

/** The session expiry interval that means "for ever". */
export const NEVER_S = 0xffffffff;
/** Ends the reference's key for the parent of a filter that ends in `/#`. */
const PARENT_SUFFIX = ' fwc';
/** More filters than this are not repeated in the reference's form, which would double the record. */
const MAX_REFERENCE_FILTERS = 4096;

export interface Will {
  readonly message: TopicMessage;
  readonly delayS: number;
  /** True if its subscribers have had it, and a stream has had no room for it yet. */
  readonly isPostponed?: boolean | undefined;
}

/** A consumer that the reference server has made for one subject of a filter. */
export interface FormerConsumer {
  readonly name: string;
  /** Undefined: the consumer of the session's PUBREL notes. */
  readonly filter: string | undefined;
}

export interface SessionRecord {
  readonly clientId: string;
  /** Names this life of the session, and its consumer. Empty: the reference server wrote the record. */
  key: string;
  /** Id of the node that serves the client or does what follows its connection. Undefined: no node does. */
  owner: string | undefined;
  /** Name of the last owner. */
  server: string;
  /** Unique for each time that a node takes the session. */
  claim: string;
  connected: boolean;
  /** Time of day at which the client connected or disconnected. */
  sinceMs: number;
  expiryS: number;
  version: Version;
  user: string;
  /** Read it with `loginOf`. */
  login: PastLogin | undefined;
  will: Will | undefined;
  filters: readonly Filter[];
  outbox: OutboxState;
  /** False if the last connection has ended without saving `outbox`, so that more may have been sent than that says. */
  isOutboxFinal: boolean;
  /** The token in the subjects of its held messages of QoS 2. Undefined: it has never had one. */
  heldAs: string | undefined;
  /** The sequence at which its consumer starts. 0: at the messages that are new when it is created. */
  startSeq: number;
  /** True from before its consumer is created until that is deleted. */
  hasConsumer: boolean;
  former: readonly FormerConsumer[];
}

export function newRecord(clientId: string, key: string): SessionRecord {
  return {
    clientId,
    key,
    owner: undefined,
    server: '',
    claim: '',
    connected: false,
    sinceMs: 0,
    expiryS: 0,
    version: 4,
    user: '',
    login: undefined,
    will: undefined,
    filters: [],
    outbox: NEW_OUTBOX,
    isOutboxFinal: false,
    heldAs: undefined,
    startSeq: 0,
    hasConsumer: false,
    former: [],
  };
}

/** The login of the session's last client. Version 0.2 writes only `user`, and keeps the `login` that it finds. */
export function loginOf({ user, login }: SessionRecord): PastLogin {
  return login?.user === user ? login : { user };
}

/** The facts of a record on which its deadlines depend. */
export interface Absence extends Readonly<Pick<SessionRecord, 'connected' | 'sinceMs' | 'expiryS'>> {
  readonly will: { readonly delayS: number } | undefined;
}

/** Time of day at which the session ends. Infinity: never, or the client is connected. */
export function endsAtMs({ connected, sinceMs, expiryS }: Absence, maxExpiryMs: number): number {
  return connected ? Infinity : sinceMs + Math.min(expiryS === NEVER_S ? Infinity : expiryS * 1000, maxExpiryMs);
}

/** Time of day at which the will is published: after its delay, or at the end of the session (§3.1.3.2.2). */
export function willDueAtMs(absence: Absence, maxExpiryMs: number): number {
  if (absence.will === undefined || absence.connected) return Infinity;
  return Math.min(absence.sinceMs + absence.will.delayS * 1000, endsAtMs(absence, maxExpiryMs));
}

interface OwnJson extends Omit<SessionRecord, 'clientId' | 'will' | 'filters'> {
  readonly will?: (Omit<Will, 'message'> & { subject: string; headers: string; payload: string }) | undefined;
  readonly filters: readonly (Pick<Filter, 'filter' | 'qos' | 'subscriptionId' | 'afterSeq'> &
    Partial<Record<'noLocal' | 'retainAsPublished', boolean | undefined>>)[];
}

interface RecordJson {
  readonly origin?: string;
  readonly id: string;
  readonly clean?: boolean;
  readonly subs?: Record<string, number> | null;
  readonly cons?: Record<string, { readonly durable_name: string }> | null;
  readonly pubrel?: { readonly durable_name: string };
  readonly millrace?: OwnJson;
}

export function encodeRecord(record: SessionRecord): Buffer {
  const { clientId, will, filters } = record;
  const subs: Record<string, number> = Object.create(null) as Record<string, number>;
  for (const { subjects, group, qos } of filters.length > MAX_REFERENCE_FILTERS ? [] : filters) {
    if (group !== undefined) continue;
    for (const [at, subject] of subjects.entries()) subs[at === 0 ? subject : subject + PARENT_SUFFIX] = qos;
  }
  const millrace = {
    ...record,
    clientId: undefined,
    will: will && {
      subject: will.message.subject,
      headers: encodeHeaders(will.message.envelope, 'stored').toString(),
      payload: will.message.payload.toString('base64'),
      delayS: will.delayS,
      isPostponed: will.isPostponed,
    },
    filters: filters.map(({ filter, qos, noLocal, retainAsPublished, subscriptionId, afterSeq }) => {
      return {
        filter,
        qos,
        noLocal: noLocal || undefined,
        retainAsPublished: retainAsPublished || undefined,
        subscriptionId,
        afterSeq,
      };
    }),
  };
  const json: RecordJson = { origin: record.server, id: clientId, clean: record.expiryS === 0, subs, millrace };
  return Buffer.from(JSON.stringify(json));
}

/** Undefined: the bytes are no record. Any client of the account may have written them. */
export function decodeRecord(bytes: Buffer, storedMs: number): SessionRecord | undefined {
  try {
    const json = JSON.parse(bytes.toString()) as RecordJson;
    if (typeof json.id !== 'string') return undefined;
    const record = json.millrace === undefined ? referenceRecord(json, storedMs) : ownRecord(json.id, json.millrace);
    return isSound(record) ? record : undefined;
  } catch {
    return undefined; // It is not JSON, or a member has another type.
  }
}

const MODEL = newRecord('', '');
const MODEL_GRANT = { claims: { issuer: '', subject: '', audience: '', name: '', nats: {} }, host: '', atMs: 0 };

/** Names from a record become parts of subjects, and numbers parts of packets. */
function isSound(record: SessionRecord): boolean {
  const { key, owner = '', heldAs = '', former, filters, outbox, will, login } = record;
  const names: unknown[] = [key, owner, heldAs, ...former.map(({ name }) => name)];
  return (
    hasShapeOf(MODEL, record) &&
    (login?.grant === undefined || hasShapeOf(MODEL_GRANT, login.grant)) &&
    (login?.site === undefined || isSoundSite(login.site)) &&
    names.every((name) => typeof name === 'string' && !/[.*> \t\r\n\f]/.test(name)) &&
    filters.every(
      ({ qos, subscriptionId }) =>
        [0, 1, 2].includes(qos) && Number.isInteger(subscriptionId) && subscriptionId >= 0 && subscriptionId < 2 ** 28,
    ) &&
    outbox.flights.every(({ id }) => Number.isInteger(id) && id > 0 && id <= 0xffff) &&
    (will === undefined || (isLiteralSubject(will.message.subject) && will.delayS >= 0))
  );
}

function isSoundSite({ name, publish, subscribe }: SiteLogin): boolean {
  const rules = [publish, subscribe].flatMap((each) => (each === undefined ? [] : [each.allow ?? [], each.deny]));
  const isTexts = (list: unknown): boolean => Array.isArray(list) && list.every((rule) => typeof rule === 'string');
  return isTexts([name]) && rules.every(isTexts);
}

/** Whether each field of `model` that is defined has the same type in `value`. */
function hasShapeOf(model: unknown, value: unknown): boolean {
  if (model === undefined) return true;
  if (Array.isArray(model)) return Array.isArray(value);
  if (typeof model !== 'object' || model === null) return typeof model === typeof value;
  if (typeof value !== 'object' || value === null) return false;
  const [members, given] = [model, value] as [Record<string, unknown>, Record<string, unknown>];
  for (const name in members) if (!hasShapeOf(members[name], given[name])) return false;
  return true;
}

function ownRecord(clientId: string, json: OwnJson): SessionRecord {
  const { will, filters } = json;
  return Object.assign(newRecord(clientId, ''), json, {
    clientId,
    will: will && {
      message: {
        subject: will.subject,
        envelope: decodeHeaders(Buffer.from(will.headers), 'stored', 0),
        payload: Buffer.from(will.payload, 'base64'),
      },
      delayS: will.delayS,
      isPostponed: will.isPostponed,
    },
    filters: filters.flatMap(withSubjects),
  });
}

function referenceRecord({ id, origin, clean, subs, cons, pubrel }: RecordJson, storedMs: number): SessionRecord {
  const filterOfKey = (key: string): string =>
    key.endsWith(PARENT_SUFFIX) ? `${filterOfSubject(key.slice(0, -PARENT_SUFFIX.length))}/#` : filterOfSubject(key);
  const granted = new Map(Object.entries(subs ?? {}).map(([key, qos]) => [filterOfKey(key), qos as Qos]));
  const options = { noLocal: false, retainAsPublished: false, subscriptionId: 0, afterSeq: 0 };
  return {
    ...newRecord(id, ''),
    server: origin ?? '',
    sinceMs: storedMs,
    expiryS: clean === true ? 0 : NEVER_S,
    filters: [...granted].flatMap(([filter, qos]) => withSubjects({ filter, qos, ...options })),
    heldAs: id,
    former: [
      ...Object.entries(cons ?? {}).map(([key, config]) => ({ name: config.durable_name, filter: filterOfKey(key) })),
      ...(pubrel === undefined ? [] : [{ name: pubrel.durable_name, filter: undefined }]),
    ],
  };
}

function withSubjects(settings: OwnJson['filters'][number]): Filter[] {
  const { filter, qos, noLocal = false, retainAsPublished = false, subscriptionId, afterSeq } = settings;
  const parsed = parseFilter(filter);
  if (parsed === undefined) return [];
  const { subjects, group } = parsed;
  return [{ filter, subjects, group, qos, noLocal, retainAsPublished, subscriptionId, afterSeq }];
}
