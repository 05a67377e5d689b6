/**
 * Holds messages of QoS 2 in `$MQTT_qos2in` between their PUBLISH and their PUBREL. Each has an id that no other
 * message ever has, by which the streams recognise a release that is repeated after a failure.
 *
 * A connection that its client has given up may still have a write on its way. If the next connection stores the resent
 * message itself, that write could arrive after the release, and a repeated PUBREL would publish it again. So the next
 * connection also stores a fence for the packet id, which makes the messages of earlier connections void. A PUBREL can
 * be as late, and must not release the next message with its packet id, so no connection touches those of a later one.
 *
 * A verdict says whether the users' streams have stored a message (publish/captures.ts). Only the first one can be
 * written, so two connections agree on it. It is removed after its message.
 */
import { headerValue } from '../../base/headers/header-block.ts';
import { HeaderCursor } from '../../base/headers/header-cursor.ts';
import { isLiteralSubject } from '../../base/matching/subjects.ts';
import { NO_BYTES } from '../../protocol/index.ts';
import { decodeHeaders, encodeHeaders, type TopicMessage } from '../core/index.ts';
import type { Publisher } from '../../router/index.ts';
import { API_CODE, asStoreError, StoreError, tolerating } from './store-error.ts';
import { HELD, HELD_PREFIX, type StreamMessage, type Streams } from './streams.ts';

const SUBJECT = 'Nmqtt-Subject';
const MAPPED = 'Nmqtt-Mapped';
const ANSWER = 'Nmqtt-Answer';
const TURN = 'Nmqtt-Turn';
const MESSAGE_ID = 'Nats-Msg-Id';
const STORED = 'Nmqtt-Stored';
const IF_FIRST = 'Nats-Expected-Last-Subject-Sequence:0';

export interface Held {
  /** `SessionRecord.heldAs`. */
  readonly heldAs: string;
  readonly seq: number;
  readonly messageId: string;
}

export interface HeldMessage extends Held, TopicMessage {
  readonly isAnswer: boolean;
}

export interface Verdict {
  readonly seq: number;
  /** False: a stream has refused the message. */
  readonly isStored: boolean;
}

/** A connection of a session. */
export interface Holder {
  /** `SessionRecord.heldAs`. */
  readonly heldAs: string;
  /** Names the connection. */
  readonly claim: string;
  /** The sequence of the session's record, which is higher for each later connection. */
  readonly turn: number;
  /** Rejects if another connection has taken the session. */
  readonly confirmClaim: () => Promise<unknown>;
}

export interface Holding extends Holder {
  readonly packetId: number;
  /** Begins with `claim`. */
  readonly messageId: string;
  readonly dup: boolean;
  /** True if only `allow_responses` has permitted the message. */
  readonly isAnswer: boolean;
  readonly publisher: Publisher;
}

export class HeldMessages {
  readonly #streams: Streams;

  constructor(streams: Streams) {
    this.#streams = streams;
  }

  /**
   * Stores the message, unless one with its packet id is held, and resolves with the one that is held then. `payload`
   * must stay valid. @throws {StoreError}
   */
  async hold(message: TopicMessage, holding: Holding): Promise<Held> {
    const held = await this.#store(message, holding);
    if (holding.dup && held.messageId.startsWith(holding.claim)) await this.#fence(message, holding);
    return held;
  }

  async #fence(message: TopicMessage, { heldAs, packetId, turn }: Holding): Promise<void> {
    const subject = subjectOf(heldAs, `fence${packetId}`);
    const former = await this.#streams.get(HELD, { last_by_subj: subject });
    if (former !== undefined && turnOf(former) >= turn) return;
    // No late write can take the place of the message meanwhile.
    if (former !== undefined) await this.remove(former);
    await this.#streams.link.store({
      subject,
      headers: encodeHeaders(message.envelope, 'stored', [`${TURN}:${turn}`]),
      payload: NO_BYTES,
    });
  }

  async #store({ subject, envelope, payload }: TopicMessage, holding: Holding): Promise<Held> {
    const { heldAs, packetId, messageId, turn, publisher } = holding;
    const lines = [`${SUBJECT}:${subject}`, `${MESSAGE_ID}:${messageId}`, `${TURN}:${turn}`, IF_FIRST];
    const headers = encodeHeaders(envelope, 'stored', holding.isAnswer ? [...lines, `${ANSWER}:1`] : lines);
    const request = { subject: subjectOf(heldAs, packetId), headers, payload, publisher };
    const stored = await tolerating(this.#streams.link.store(request), API_CODE.wrongLastSequence);
    if (stored !== undefined) return { heldAs, seq: stored.seq, messageId };
    const held = await this.find(holding, packetId);
    if (held?.messageId.startsWith(holding.claim) === true) return held;
    // DUP alone proves nothing: the first attempt may never have been stored.
    if (holding.dup && held?.subject === subject && held.payload.equals(payload)) return held;
    // If this write is the late one, the held message is a later connection's, which may have sent its PUBREC.
    await holding.confirmClaim();
    // The client has finished with that id. An earlier connection's write has arrived late, or the client lost its state.
    if (held !== undefined) await this.discard(held);
    return { heldAs, seq: (await this.#streams.link.store(request)).seq, messageId };
  }

  /**
   * Removes a message that a fence has made void, and doesn't return it. @throws {StoreError}, also if the message is
   * a later connection's
   */
  async find({ heldAs, claim, turn, confirmClaim }: Holder, packetId: number): Promise<HeldMessage | undefined> {
    const stored = await this.#streams.get(HELD, { last_by_subj: subjectOf(heldAs, packetId) });
    if (stored === undefined) return undefined;
    const held = heldOf(heldAs, stored);
    if (!isLiteralSubject(held.subject)) return undefined;
    if (held.messageId.startsWith(claim)) return held;
    // A higher turn alone proves nothing: a message may have none, or be older than a restore of the sessions.
    if (turnOf(stored) > turn) await confirmClaim();
    const fence = await this.#streams.get(HELD, { last_by_subj: subjectOf(heldAs, `fence${packetId}`) });
    if (fence === undefined || turnOf(stored) >= turnOf(fence)) return held;
    await this.remove(stored);
    return undefined;
  }

  /** Whether the message is still held. @throws {StoreError} */
  async has({ seq }: Held): Promise<boolean> {
    return (await this.#streams.get(HELD, { seq })) !== undefined;
  }

  /** @throws {StoreError} */
  async verdictOf(held: Held): Promise<Verdict | undefined> {
    const stored = await this.#streams.get(HELD, { last_by_subj: verdictSubject(held) });
    return stored && { seq: stored.seq, isStored: headerValue(stored.headers, STORED) === 'true' };
  }

  /** Writes a verdict, and resolves with the one that counts. Undefined: the store has no room. @throws {StoreError} */
  async judge(held: Held, isStored: boolean): Promise<Verdict | undefined> {
    const headers = Buffer.from(`NATS/1.0\r\n${STORED}:${isStored}\r\n${IF_FIRST}\r\n\r\n`);
    const request = { subject: verdictSubject(held), headers, payload: NO_BYTES };
    const outcome = await this.#streams.link.store(request).catch(asStoreError);
    if (!(outcome instanceof StoreError)) return { seq: outcome.seq, isStored };
    if (outcome.isPassing) throw outcome;
    return this.verdictOf(held);
  }

  /** Removes a message, a fence or a verdict. @throws {StoreError} */
  remove({ seq }: { readonly seq: number }): Promise<void> {
    return this.#streams.remove(HELD, seq);
  }

  /** Removes a message that will not be released, and its verdict. @throws {StoreError} */
  async discard(held: Held): Promise<void> {
    await this.remove(held);
    const verdict = await this.verdictOf(held);
    if (verdict !== undefined) await this.remove(verdict);
  }

  /** Removes the verdicts that a failure has left without their messages, which would precede them. @throws {StoreError} */
  async removeStaleVerdicts(heldAs: string): Promise<void> {
    const needed = new Set<string>();
    for await (const page of this.#streams.read(HELD, [subjectOf(heldAs, '*')], { headersOnly: true })) {
      for (const stored of page) needed.add(verdictSubject(heldOf(heldAs, stored)));
      const stale = page.filter(({ subject, headers }) => headerValue(headers, STORED) && !needed.has(subject));
      await Promise.all(stale.map((verdict) => this.remove(verdict)));
    }
  }

  /** @throws {StoreError} */
  async removeAll(heldAs: string): Promise<void> {
    const purge = this.#streams.link.call(`STREAM.PURGE.${HELD}`, { filter: subjectOf(heldAs, '*') });
    await tolerating(purge, API_CODE.streamNotFound);
  }

  /** Yields a session's messages, in pages. @throws {StoreError} */
  async *all(heldAs: string): AsyncGenerator<HeldMessage[]> {
    for await (const page of this.#streams.read(HELD, [subjectOf(heldAs, '*')]))
      yield page.map((stored) => heldOf(heldAs, stored)).filter(({ subject }) => isLiteralSubject(subject));
  }
}

function subjectOf(heldAs: string, token: number | string): string {
  return `${HELD_PREFIX}${heldAs}.${token}`;
}

function verdictSubject({ heldAs, messageId }: Held): string {
  return subjectOf(heldAs, `verdict${Buffer.from(messageId).toString('base64url')}`);
}

/** Versions before 0.5 name no turn, and their messages pass every fence. */
function turnOf({ headers }: StreamMessage): number {
  return Number(headerValue(headers, TURN) ?? Infinity);
}

/** Unlike `headerValue`, it keeps control characters at either end, which are part of the subject. */
function subjectIn(headers: Buffer, name: string): string | undefined {
  const header = new HeaderCursor().open(headers);
  return header.find(name) ? headers.toString('utf8', header.valueStart, header.valueEnd) : undefined;
}

/** The reference server writes the flags of the PUBLISH after its QoS, and no id. */
function heldOf(heldAs: string, { seq, storedMs, headers, payload }: StreamMessage): HeldMessage {
  const envelope = decodeHeaders(headers, 'stored', 2);
  const flags = Number.parseInt(headerValue(headers, 'Nmqtt-Pub')?.slice(1) ?? '', 16);
  return {
    heldAs,
    seq,
    messageId: headerValue(headers, MESSAGE_ID) ?? `held-${seq}-${storedMs}`,
    subject: subjectIn(headers, MAPPED) ?? subjectIn(headers, SUBJECT) ?? '',
    isAnswer: headerValue(headers, ANSWER) === '1',
    envelope: { ...envelope, retain: envelope.retain || (flags & 1) === 1 },
    payload,
  };
}
