/**
 * A simple model of a stream: a map of messages, and the rules of the reference server one by one. Tests compare real
 * streams with it.
 */
import { isSubjectSubset } from '../../../src/base/matching/subjects.ts';
import type { StreamConfig } from '../../../src/stream/index.ts';

export interface ModelMessage {
  readonly subject: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly payload?: string;
  /** The error code of an account or a server that had no room for the message. */
  readonly shortage?: number | undefined;
}

interface Stored {
  readonly subject: string;
  readonly payload: string;
  readonly bytes: number;
  readonly timestampUs: number;
  /** TTL in seconds. 0: the message has none; Infinity: it never expires. */
  readonly ttl: number;
  readonly headers: Readonly<Record<string, string>>;
}

type Sized = Pick<Stored, 'subject' | 'bytes'>;

/** `asked`: the headers that have an effect, if not all have. */
type Arriving = ModelMessage & { readonly asked?: Readonly<Record<string, string>> };

/** Result of a publish: an error code, or the sequence of the message. */
export type ModelOutcome =
  | { readonly kind: 'stored'; readonly seq: number }
  | { readonly kind: 'duplicate'; readonly seq: number }
  | { readonly kind: 'error'; readonly errCode: number };

export class StreamModel {
  config: StreamConfig;
  readonly messages = new Map<number, Stored>();
  lastSeq: number;
  lastTimestampUs = 0;
  /** Time of every message that ever had a sequence. */
  readonly times = new Map<number, number>();
  /** Time of the last message of each active schedule. 0: none yet. */
  readonly schedules = new Map<number, number>();
  /** False under the rules of earlier versions: a removal needs room as any message does, and no shortage counts. */
  acceptsRemovals = true;
  /** False under the rules of earlier versions: a message counts until the step of the purge that removes it. */
  purgesCountAtOnce = true;
  /** For each purge that has begun and not ended: whether it will remove a message. */
  readonly openPurges = new Map<string, (seq: number, subject: string) => boolean>();
  #lastMsgId = '';
  readonly #ids = new Map<string, { readonly seq: number; readonly timestampUs: number }>();
  /** With interest retention: returns whether a consumer wants the subject. */
  needs: (subject: string) => boolean = () => true;
  /** Called for each removed message. */
  removed: (seq: number) => void = () => undefined;
  /** Called when all messages before `first` are purged. */
  purgedBelow: (first: number) => void = () => undefined;

  constructor(config: StreamConfig) {
    this.config = config;
    this.lastSeq = Math.max(0, config.firstSeq - 1);
  }

  get firstSeq(): number {
    return Math.min(this.lastSeq + 1, ...this.messages.keys());
  }

  get bytes(): number {
    return bytesOf([...this.messages.values()]);
  }

  get subjects(): Set<string> {
    return new Set([...this.messages.values()].map(({ subject }) => subject));
  }

  /** Returns the sequences of all messages with matching subjects, in ascending order. */
  matching(matches: (subject: string) => boolean): number[] {
    return [...this.messages].filter(([, { subject }]) => matches(subject)).map(([seq]) => seq);
  }

  /** Publishes an atomic batch: all messages are stored, or none. */
  publishAtomic(messages: readonly ModelMessage[], timestampUs: number): ModelOutcome[] {
    this.#expireIds(timestampUs);
    const ids = messages.map(({ headers }) => headers?.['Nats-Msg-Id'] ?? '');
    const repeatedAt = ids.findIndex((id, at) => id !== '' && (ids.indexOf(id) < at || this.#ids.has(id)));
    const errCode =
      this.#lackOfCapacity(repeatedAt < 0 ? messages : messages.slice(0, repeatedAt), true) ??
      (repeatedAt < 0 ? undefined : 10201);
    if (errCode !== undefined) return messages.map(() => ({ kind: 'error', errCode }));
    return messages.map((message) => ({ kind: 'stored', seq: this.#keep(message, timestampUs) }));
  }

  publish(message: ModelMessage, timestampUs: number): ModelOutcome {
    this.#expireIds(timestampUs);
    const refusal = this.#check(message);
    return refusal ?? { kind: 'stored', seq: this.#keep(message, timestampUs) };
  }

  /**
   * Stores a message of a source, unless its id is a duplicate. Rollup headers count only if the stream allows them.
   */
  source(message: ModelMessage, timestampUs: number): ModelOutcome {
    this.#expireIds(timestampUs);
    const original = this.#ids.get(message.headers?.['Nats-Msg-Id'] ?? '');
    if (original !== undefined && this.config.duplicateWindowMs > 0) return { kind: 'duplicate', seq: original.seq };
    return { kind: 'stored', seq: this.#keep(message, timestampUs, this.#askedByTaken(message)) };
  }

  /**
   * Stores a message of the mirrored stream with its original sequence and time. `clockUs`: when it came, if the mirror
   * remembers message ids.
   */
  place(seq: number, message: ModelMessage, timestampUs: number, clockUs: number | undefined): void {
    this.lastSeq = seq - 1;
    if (clockUs !== undefined) this.#rememberPlaced(seq, message, timestampUs, clockUs);
    this.#keep(message, timestampUs, this.#askedByTaken(message));
  }

  /** Returns whether a message of a source or of the mirrored stream is refused for lack of room. */
  refusesCopy(message: ModelMessage, timestampUs: number): boolean {
    if (message.shortage === undefined) return false;
    if (this.config.mirror === undefined) {
      this.#expireIds(timestampUs);
      if (this.config.duplicateWindowMs > 0 && this.#ids.has(message.headers?.['Nats-Msg-Id'] ?? '')) return false;
    }
    return this.#lackOfCapacity([{ ...message, asked: this.#askedByTaken(message) }], false) !== undefined;
  }

  /** Returns the headers of a copied message that have an effect in this stream. */
  #askedByTaken({ headers = {} }: ModelMessage): Readonly<Record<string, string>> {
    const { allowRollupHdrs, allowMsgSchedules } = this.config;
    const isHeeded = (name: string): boolean => {
      if (name === 'Nats-Rollup') return allowRollupHdrs;
      return !name.startsWith('Nats-Schedule') || allowMsgSchedules;
    };
    return Object.fromEntries(Object.entries(headers).filter(([name]) => isHeeded(name)));
  }

  /**
   * Stores a message that the stream itself creates because of `basis`: a scheduled message, or with `dueUs` 0 a delete
   * marker. Returns its sequence, or 0 if none is created.
   */
  produce(
    message: ModelMessage,
    reason: { readonly basis: number; readonly dueUs: number },
    timestampUs: number,
  ): number {
    const { basis, dueUs } = reason;
    if (!this.messages.has(basis)) return 0;
    if (dueUs === 0) {
      if (this.matching((each) => each === message.subject).join() === String(basis)) {
        return this.#keep(message, timestampUs);
      }
      this.delete(basis);
      return 0;
    }
    if ((this.schedules.get(basis) ?? Infinity) >= dueUs) return 0;
    this.schedules.set(basis, dueUs);
    return this.#keep(message, timestampUs);
  }

  #rememberPlaced(seq: number, { headers = {} }: ModelMessage, timestampUs: number, clockUs: number): void {
    this.#expireIds(clockUs);
    const id = headers['Nats-Msg-Id'] ?? '';
    const isRecent = timestampUs > clockUs - this.config.duplicateWindowMs * 1000;
    if (id !== '' && isRecent && !this.#ids.has(id)) this.#ids.set(id, { seq, timestampUs });
  }

  /** The ids have not aged for this long. */
  postponeIds(pauseUs: number): void {
    for (const [id, { seq, timestampUs }] of this.#ids) this.#ids.set(id, { seq, timestampUs: timestampUs + pauseUs });
  }

  #expireIds(timestampUs: number): void {
    for (const [id, { timestampUs: since }] of this.#ids) {
      if (since <= timestampUs - this.config.duplicateWindowMs * 1000) this.#ids.delete(id);
    }
  }

  /** Stores a message. `headers`: those that have an effect. */
  #keep(message: ModelMessage, timestampUs: number, headers = message.headers ?? {}): number {
    const seq = ++this.lastSeq;
    // Each message has a time of its own, except in a mirror, which keeps those of its origin.
    this.lastTimestampUs = this.config.mirror ? timestampUs : Math.max(timestampUs, this.lastTimestampUs + 1);
    this.times.set(seq, this.lastTimestampUs);
    const { subject, payload = '' } = message;
    const id = headers['Nats-Msg-Id'] ?? '';
    this.#lastMsgId = id;
    if (id !== '' && this.config.duplicateWindowMs > 0 && this.config.mirror === undefined)
      this.#ids.set(id, { seq, timestampUs });
    const needed = this.#isNeeded({ subject, headers });
    this.#endSchedules(subject, headers);
    if (needed) {
      this.messages.set(seq, {
        subject,
        payload,
        bytes: this.#size(message),
        timestampUs: this.lastTimestampUs,
        ttl: ttlOf(headers),
        headers,
      });
      if (headers['Nats-Schedule'] !== undefined) this.schedules.set(seq, 0);
    }
    const rollup = headers['Nats-Rollup']?.toLowerCase();
    for (const [other, stored] of this.messages) {
      if (other < seq && (rollup === 'all' || (rollup === 'sub' && isSubjectSubset(stored.subject, subject)))) {
        this.delete(other);
      }
    }
    if (needed) this.#enforce(subject);
    return seq;
  }

  /** Removes the schedule that this message replaces, and the schedule whose last message it is. */
  #endSchedules(subject: string, headers: Readonly<Record<string, string>>): void {
    const ended = headers['Nats-Schedule-Next'] === 'purge' ? headers['Nats-Scheduler'] : undefined;
    for (const seq of this.schedules.keys()) {
      const own = this.messages.get(seq)!.subject;
      if (own === ended) this.delete(seq);
      else if (own === subject && headers['Nats-Scheduler'] === undefined) {
        if (this.config.retention === 'interest') this.delete(seq);
        else this.schedules.delete(seq);
      }
    }
  }

  /** One step of a purge: see `PurgeStep`. */
  purge(step: {
    readonly filter?: string | undefined;
    readonly matches?: (subject: string) => boolean;
    readonly from?: number;
    readonly below?: number | undefined;
    readonly end?: number | undefined;
    /** Whether the message ids of removed messages can be used again. */
    readonly freesIds?: boolean;
  }): number {
    const { matches, from = 0, below = Infinity, end = below, freesIds = false } = step;
    const before = this.messages.size;
    const name = `${step.filter ?? 'everything'} below ${end}`;
    const idsBelow = this.purgesCountAtOnce && !this.openPurges.has(name) ? Math.max(below, end) : below;
    if (below < end) this.openPurges.set(name, (seq, subject) => seq < end && (matches?.(subject) ?? true));
    else this.openPurges.delete(name);
    if (freesIds) {
      for (const [id, { seq }] of this.#ids) {
        const subject = this.messages.get(seq)?.subject;
        const isPurged = matches === undefined || (subject !== undefined && seq >= from && matches(subject));
        if (seq < idsBelow && isPurged) this.#ids.delete(id);
      }
    }
    for (const [seq, { subject }] of this.messages) {
      if (seq < below && (matches === undefined || (seq >= from && matches(subject)))) this.delete(seq);
    }
    if (matches === undefined && this.messages.size < before) this.purgedBelow(this.firstSeq);
    if (matches === undefined && below !== Infinity) this.lastSeq = Math.max(this.lastSeq, below - 1);
    return before - this.messages.size;
  }

  delete(seq: number): boolean {
    this.schedules.delete(seq);
    const wasThere = this.messages.delete(seq);
    if (wasThere) this.removed(seq);
    return wasThere;
  }

  /** Returns whether the message has expired at `nowUs`, by its TTL or the stream's `max_age`. */
  isDue(seq: number, nowUs: number): boolean {
    const { timestampUs, ttl: own } = this.messages.get(seq)!;
    const ttl = this.config.allowMsgTtl ? own : 0;
    const ageMs = this.config.maxAgeMs;
    const isOld = ageMs > 0 && ttl !== Infinity && timestampUs + ageMs * 1000 <= nowUs;
    return isOld || (ttl > 0 && timestampUs + ttl * 1_000_000 <= nowUs);
  }

  configure(config: StreamConfig): void {
    this.config = config;
    for (const subject of this.subjects) this.#trimSubject(subject);
    this.#trimHead();
  }

  #check(message: ModelMessage): ModelOutcome | undefined {
    const { subject, headers = {}, payload = '' } = message;
    const { config } = this;
    const given = (name: string): string | undefined => (headers[name] === '' ? undefined : headers[name]);
    const error = (errCode: number): ModelOutcome => ({ kind: 'error', errCode });
    if (config.sealed) return error(10109);
    const headersBytes = headerBytes(headers);
    if (config.maxMsgSize >= 0 && headersBytes + Buffer.byteLength(payload) > config.maxMsgSize) return error(10054);
    if (headersBytes > 65_535) return error(10097);
    const stream = given('Nats-Expected-Stream');
    if (stream !== undefined && stream !== config.name) return error(10060);
    const original = this.#ids.get(given('Nats-Msg-Id') ?? '');
    if (original !== undefined && config.duplicateWindowMs > 0) return { kind: 'duplicate', seq: original.seq };
    const subjectSeq = given('Nats-Expected-Last-Subject-Sequence');
    const expected = this.#outlasting(subject).at(-1) ?? 0;
    if (subjectSeq !== undefined && subjectSeq !== String(expected)) return error(10071);
    const lastSeq = given('Nats-Expected-Last-Sequence');
    if (lastSeq !== undefined && lastSeq !== String(this.lastSeq)) return error(10071);
    const lastId = given('Nats-Expected-Last-Msg-Id');
    if (lastId !== undefined && lastId !== this.#lastMsgId) return error(10070);
    const rollup = given('Nats-Rollup')?.toLowerCase();
    if (rollup !== undefined && (!config.allowRollupHdrs || config.denyPurge)) return error(10111);
    if (rollup !== undefined && rollup !== 'sub' && rollup !== 'all') return error(10111);
    const errCode = this.#lackOfCapacity([message], false);
    if (errCode !== undefined) return error(errCode);
    return this.#lacksChunks(message) ? error(10077) : undefined;
  }

  #lacksChunks({ subject, payload = '' }: ModelMessage): boolean {
    const { name, retention } = this.config;
    const prefix = `$O.${name.slice('OBJ_'.length)}`;
    if (!name.startsWith('OBJ_') || retention !== 'limits' || !subject.startsWith(`${prefix}.M.`)) return false;
    const { nuid, chunks = 0, deleted } = JSON.parse(payload) as { nuid: string; chunks?: number; deleted?: boolean };
    const outlasting = this.#outlasting(`${prefix}.C.${nuid}`);
    const isWhole = outlasting.length === this.matching((each) => each === `${prefix}.C.${nuid}`).length;
    return deleted !== true && (isWhole ? outlasting.length : 0) < chunks;
  }

  /** The sequences of the subject's messages that no open purge will remove. */
  #outlasting(subject: string): number[] {
    const purges = this.purgesCountAtOnce ? [...this.openPurges.values()] : [];
    return this.matching((each) => each === subject).filter((seq) => !purges.some((removes) => removes(seq, subject)));
  }

  /** Returns the error code if there is no room for these messages together. */
  #lackOfCapacity(messages: readonly Arriving[], isAtomic: boolean): number | undefined {
    const [errCode] = messages.flatMap((message, at) => {
      if (this.#isFull(message, isAtomic ? messages.slice(0, at) : undefined)) return [10077];
      return this.acceptsRemovals && message.shortage !== undefined ? [message.shortage] : [];
    });
    return errCode === undefined || (this.acceptsRemovals && this.#makesRoom(messages)) ? undefined : errCode;
  }

  /** The rule of the reference server. `earlier`: the messages before this one in its atomic batch. */
  #isFull(message: Arriving, earlier: readonly Arriving[] | undefined): boolean {
    const { discard, discardNewPerSubject, maxMsgsPerSubject, maxMsgs, maxBytes } = this.config;
    if (discard !== 'new' || !this.#isNeeded(message)) return false;
    const present = [...this.messages.values(), ...(earlier ?? []).map((each) => this.#sized(each))];
    const same = present.filter(({ subject }) => subject === message.subject);
    const isSubjectFull = maxMsgsPerSubject > 0 && same.length >= maxMsgsPerSubject;
    if (isSubjectFull && discardNewPerSubject && rollupOf(message) === undefined) return true;
    const replaces = isSubjectFull && earlier === undefined;
    if (maxMsgs > 0 && present.length >= maxMsgs && !replaces) return true;
    const size = this.#size(message);
    const fits = replaces && same[0]!.bytes >= size;
    return maxBytes > 0 && bytesOf(present) + size > maxBytes && !fits;
  }

  /** Tries the messages out: true if they leave the stream no larger by each measure in which they don't fit beside it. */
  #makesRoom(messages: readonly Arriving[]): boolean {
    const { discard, discardNewPerSubject, maxMsgsPerSubject, maxMsgs, maxBytes } = this.config;
    const before: readonly Sized[] = [...this.messages.values()];
    let after = before;
    for (const message of messages) {
      const rollup = rollupOf(message);
      after = after.filter(({ subject }) => rollup !== 'all' && !(rollup && isSubjectSubset(subject, message.subject)));
      if (!this.#isNeeded(message)) continue;
      after = [...after, this.#sized(message)];
      const same = after.filter(({ subject }) => subject === message.subject);
      const replaced = maxMsgsPerSubject > 0 ? same.slice(0, -maxMsgsPerSubject) : [];
      if (replaced.length > 0 && discardNewPerSubject) return false;
      after = after.filter((each) => !replaced.includes(each));
    }
    const beside = [...before, ...messages.filter((each) => this.#isNeeded(each)).map((each) => this.#sized(each))];
    const lacksCount = discard === 'new' && maxMsgs > 0 && beside.length > maxMsgs;
    const lacksBytes =
      (discard === 'new' && maxBytes > 0 && bytesOf(beside) > maxBytes) ||
      messages.some(({ shortage }) => shortage !== undefined);
    return !(lacksCount && after.length > before.length) && !(lacksBytes && bytesOf(after) > bytesOf(before));
  }

  #isNeeded({ subject, headers = {}, asked = headers }: Arriving): boolean {
    return this.config.retention !== 'interest' || this.needs(subject) || 'Nats-Schedule' in asked;
  }

  #sized(message: ModelMessage): Sized {
    return { subject: message.subject, bytes: this.#size(message) };
  }

  #size({ subject, headers = {}, payload = '' }: ModelMessage): number {
    const headersBytes = headerBytes(headers);
    const parts = Buffer.byteLength(subject) + headersBytes + Buffer.byteLength(payload);
    if (this.config.storage === 'memory') return 16 + parts;
    return (headersBytes === 0 ? 30 : 34) + parts;
  }

  #enforce(subject: string): void {
    this.#trimSubject(subject);
    this.#trimHead();
  }

  #trimSubject(subject: string): void {
    const { maxMsgsPerSubject } = this.config;
    if (maxMsgsPerSubject <= 0) return;
    const seqs = this.matching((each) => each === subject);
    for (const seq of seqs.slice(0, Math.max(0, seqs.length - maxMsgsPerSubject))) this.delete(seq);
  }

  #trimHead(): void {
    const { discard, maxMsgs, maxBytes } = this.config;
    if (discard !== 'old') return;
    for (const seq of [...this.messages.keys()]) {
      const tooMany = maxMsgs > 0 && this.messages.size > maxMsgs;
      const tooLarge = maxBytes > 0 && this.bytes > maxBytes;
      if (!tooMany && !tooLarge) return;
      this.delete(seq);
    }
  }
}

function rollupOf({ headers, asked = headers }: Arriving): string | undefined {
  return asked?.['Nats-Rollup']?.toLowerCase() || undefined;
}

function bytesOf(messages: readonly Sized[]): number {
  return messages.reduce((sum, { bytes }) => sum + bytes, 0);
}

function ttlOf(headers: Readonly<Record<string, string>>): number {
  const value = headers['Nats-TTL'];
  if (value === undefined) return 0;
  return value === 'never' ? Infinity : Number.parseInt(value, 10);
}

/** Returns the size of the header block, including version line and blank line. */
function headerBytes(headers: Readonly<Record<string, string>>): number {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  return lines.length === 0 ? 0 : Buffer.byteLength(`NATS/1.0\r\n${lines.join('')}\r\n`);
}
