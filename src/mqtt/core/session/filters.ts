/**
 * The subscriptions (topic filters) of an MQTT session: finds the ones that match a message, and works out the QoS and
 * the flags with which the client gets it.
 */
import { trieOfLists } from '../../../base/matching/subject-trie.ts';
import { shortHash } from '../../../base/text/short-hash.ts';
import { subjectsCollide } from '../../../base/matching/subjects.ts';
import type { Properties, Qos } from '../codec/packets.ts';
import type { Envelope } from '../message/headers.ts';
import { isCertificate, withDeathTime } from '../message/sparkplug.ts';
import { isHiddenFrom, type ParsedFilter, topicOfSubject } from '../message/topics.ts';

const FEW_FILTERS = 16;

/** One granted subscription. */
export interface Filter extends ParsedFilter {
  readonly filter: string;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  /** 0: none. */
  readonly subscriptionId: number;
  /** Stored messages up to this sequence are older than the subscription. */
  readonly afterSeq: number;
}

/** A message as the broker routes and stores it. */
export interface TopicMessage {
  /** After the account's mappings. */
  readonly subject: string;
  readonly envelope: Envelope;
  readonly payload: Buffer;
}

/** A message as one client gets it. */
export interface Outgoing {
  readonly topic: string;
  readonly subject: string;
  /** The subscriptions through which the client gets it. */
  readonly filters: readonly Filter[];
  readonly payload: Buffer;
  /** True if the payload never changes, so that many clients can have it without a copy. */
  readonly isShared?: boolean;
  readonly qos: Qos;
  readonly retain: boolean;
  /** Whether its publisher has set the retain flag. */
  readonly wasRetained: boolean;
  readonly properties: Properties | undefined;
  readonly subscriptionIds: number[] | undefined;
  /** Time of day. Infinity: never. */
  readonly expiresAtMs: number;
}

/** Whether the session's own consumer carries the filter's messages of QoS 1 and 2. */
export function isStored({ qos, group }: Filter): boolean {
  return qos > 0 && group === undefined;
}

export function hasSameSettings(a: Filter, b: Filter): boolean {
  return (['qos', 'noLocal', 'retainAsPublished', 'subscriptionId'] as const).every((term) => a[term] === b[term]);
}

/** Names a shared subscription, for all its members. */
export function shareKey({ filter }: Filter): string {
  return `share-${shortHash(filter)}`;
}

/** The shared subscriptions that need a consumer. */
export function storedShares(filters: readonly Filter[]): Filter[] {
  return filters.filter(({ qos, group }) => qos > 0 && group !== undefined);
}

/** Returns a function that finds the filters which may match a subject, without trying each of many. */
export function candidatesAmong(filters: readonly Filter[]): (subject: string) => readonly Filter[] {
  if (filters.length <= FEW_FILTERS) return () => filters;
  const trie = trieOfLists(filters.flatMap((filter) => filter.subjects.map((each) => [each, filter] as const)));
  return (subject) => trie.including(subject).flat();
}

/** The filters through which the session with this key gets the stored message `seq`. */
export function storedMatches(filters: readonly Filter[], key: string, message: TopicMessage, seq: number): Filter[] {
  const { subject, envelope } = message;
  return filters.filter(
    (filter) =>
      isStored(filter) &&
      seq > filter.afterSeq &&
      !(filter.noLocal && envelope.from === key) &&
      filter.subjects.some((each) => subjectsCollide(each, subject)) &&
      !isHiddenFrom(filter, subject),
  );
}

export interface Occasion {
  /** The highest QoS that this way of delivery offers. */
  readonly maxQos: Qos;
  /** Times of day. */
  readonly publishedMs: number;
  readonly nowMs: number;
  /** True if a new subscription is the cause. */
  readonly isFromRetained?: boolean;
}

/** One copy for all of `matches`, with the highest QoS among them and all their identifiers (§3.3.4). */
export function outgoing(message: TopicMessage, matches: readonly Filter[], occasion: Occasion): Outgoing {
  const { subject, envelope, payload } = message;
  let granted = 0;
  let keepsFlag = false;
  let subscriptionIds: number[] | undefined;
  for (const { qos, retainAsPublished, subscriptionId } of matches) {
    granted = Math.max(granted, qos);
    keepsFlag ||= retainAsPublished;
    if (subscriptionId !== 0) (subscriptionIds ??= []).push(subscriptionId);
  }
  return {
    topic: topicOfSubject(subject),
    subject,
    filters: matches,
    payload: withDeathTime(subject, payload, occasion.nowMs),
    qos: Math.min(granted, envelope.qos, occasion.maxQos) as Qos,
    retain: occasion.isFromRetained === true || (envelope.retain && (keepsFlag || isCertificate(subject))),
    wasRetained: envelope.retain,
    properties: envelope.properties,
    subscriptionIds,
    expiresAtMs: occasion.publishedMs + (envelope.properties?.messageExpiryS ?? Infinity) * 1000,
  };
}
