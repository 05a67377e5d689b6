/**
 * An MQTT session while its client is connected. It resumes the session, changes its subscriptions, and updates the
 * stored record and the consumer to match. A subscription is acknowledged only when both have it.
 */
import { nextSlice } from '../../base/concurrency/slices.ts';
import { filterMemoryBytes } from '../../base/matching/subjects.ts';
import {
  candidatesAmong,
  encodeSuback,
  encodeUnsuback,
  type Filter,
  type FilterRequest,
  hasSameSettings,
  isFailure,
  isStored,
  type Outbox,
  type Outgoing,
  parseFilter,
  type Qos,
  REASON,
  storedMatches,
  MAX_STORED_TOKENS,
  storedShares,
  storedSubjects,
  storedTokens,
} from '../core/index.ts';
import type { MqttAccount } from '../account.ts';
import type { BrokerContext } from '../context.ts';
import { type Claim, Superseded } from '../sessions/claim.ts';
import { mayReceive, maySubscribe } from '../sessions/readers.ts';
import { removeFormerConsumers } from '../sessions/reference-session.ts';
import type { ConsumerEditor, ConsumerInfo } from '../store/consumers.ts';
import { SharedRun } from '../store/shared-run.ts';
import { API_CODE, asStoreError } from '../store/store-error.ts';
import { MESSAGES } from '../store/streams.ts';
import { Deliveries } from './deliveries.ts';
import type { Device } from './device.ts';
import type { IntakeSession } from './intake.ts';
import { retainedCopy, RetainedFeed, type SubscriptionStart } from './retained-feed.ts';

/** The record names all filters of a session. Their texts may have this length on average, or the least total. */
const FILTER_TEXT_BYTES = { each: 96, minTotal: 512 * 1024, maxTotal: 16 * 1024 * 1024 };
/** A session that ends with its connection, and has more filters than this, writes changes of QoS 0 only after a pause. */
const LAZY_SAVE = { filters: 256, pauseMs: 1000 };
/** With more filters than this, each step of a change takes milliseconds, and gets its own turn of the event loop. */
const FILTERS_PER_TURN = 500;
const SESSION_BYTES = 4 * 1024;
/** A session may have subscriptions of this size even if the node is short of memory. */
const FEW_FILTERS_BYTES = 16 * 1024;
/** `Filter.afterSeq` of a subscription whose start is not known yet. */
const NOT_YET = Infinity;

interface SubscribeRequest {
  readonly id: number;
  readonly filters: readonly FilterRequest[];
}

interface SubscribePlan {
  /** All filters that the session will have. */
  readonly filters: readonly Filter[];
  /** The codes for the SUBACKs, one after the other. */
  readonly reasons: number[];
  readonly wantRetained: readonly Filter[];
}

export class LiveSession implements IntakeSession {
  readonly claim: Claim;
  deliveries: Deliveries | undefined;
  from: string | undefined;
  readonly #context: BrokerContext;
  readonly #account: MqttAccount;
  readonly #device: Device;
  readonly #window: number;
  readonly #editor: ConsumerEditor;
  readonly #saves = new SharedRun(() => this.#write());
  /** Ends when the last change of subscriptions has. */
  #changes: Promise<void> | undefined;
  /** The SUBSCRIBE packets that will share the next change. */
  #gathered: SubscribeRequest[] = [];
  #isSaveDue = false;
  /** True while a write waits for its turn. It will have all changes until then. */
  #isWriteQueued = false;
  #holding: Promise<string> | undefined;
  #retainedFeed: RetainedFeed | undefined;
  /** Differs from the record's filters while a SUBSCRIBE is being stored. */
  #usedFilters: readonly Filter[] = [];
  #keptBytes = 0;

  /** `window`: most unacknowledged messages. */
  constructor(
    context: BrokerContext,
    account: MqttAccount,
    device: Device,
    settings: { claim: Claim; window: number },
  ) {
    this.#context = context;
    this.#account = account;
    this.#device = device;
    this.claim = settings.claim;
    this.#window = settings.window;
    this.#editor = { description: '', confirmClaim: this.confirmClaim };
  }

  get claimId(): string {
    return this.claim.record.claim;
  }

  readonly confirmClaim = (): Promise<unknown> => this.claim.confirm();

  get turn(): number {
    return this.claim.seq;
  }

  get heldAs(): string | undefined {
    return this.claim.record.heldAs;
  }

  prepareToHold(): Promise<string> {
    const { record } = this.claim;
    if (record.heldAs !== undefined) return this.#holding ?? Promise.resolve(record.heldAs);
    record.heldAs = record.key;
    return (this.#holding = this.#saves.run().then(() => record.key));
  }

  /** Prepares the session, calls `accept` to send CONNACK, and then sends what was in flight. @throws {StoreError} */
  async resume(accept: () => void): Promise<void> {
    const { record } = this.claim;
    const { consumers } = this.#account;
    const { isOutboxFinal } = record;
    record.isOutboxFinal = false;
    const needsConsumer = record.filters.some(isStored);
    if (needsConsumer && !record.hasConsumer) {
      record.hasConsumer = true;
      await this.#saves.run();
    }
    const [info] = await Promise.all([
      needsConsumer ? consumers.confirmSession(record, this.#window, this.#editor) : this.#fitConsumer(),
      ...storedShares(record.filters).map((filter) => consumers.putShare(filter)),
    ]);
    if (record.former.length > 0) {
      await removeFormerConsumers(record, consumers);
      record.former = [];
    }
    const retained = await this.#retainedInFlight();
    if (!isOutboxFinal)
      record.outbox = { ...record.outbox, sentSeq: Math.max(record.outbox.sentSeq, info?.delivered.stream_seq ?? 0) };
    const deliveries = new Deliveries(this.#context, this.#account, this.#device, {
      key: record.key,
      window: this.#window,
      isDurable: record.expiryS > 0,
      state: record.outbox,
      save: this.#saveSoon,
    });
    this.deliveries = deliveries;
    if (this.#device.closed) return;
    accept();
    this.#useFilters();
    deliveries.outbox.resume(retained, this.#context.runtime.monotonicMs());
    if (info !== undefined) deliveries.attach(info, { isResumed: true });
  }

  /** Takes a SUBSCRIBE. Call `subscribe` before any other packet, and after the read. */
  gather(id: number, filters: readonly FilterRequest[]): void {
    this.#gathered.push({ id, filters });
  }

  /** Carries out the gathered packets together. */
  subscribe(): void {
    if (this.#gathered.length === 0) return;
    const deliveries = this.deliveries!;
    const packets = this.#gathered.splice(0);
    const done = this.#change(() => this.#subscribe(packets, this.#plan(packets.flatMap(({ filters }) => filters))));
    this.#account.subscribing++;
    deliveries.subscribing = done.then(() => {
      this.#account.subscribing--;
      deliveries.subscribing = undefined;
    });
  }

  #plan(requests: readonly FilterRequest[]): SubscribePlan {
    const before = this.claim.record.filters;
    const byText = new Map(before.map((filter) => [filter.filter, filter]));
    const capacity = this.#capacityBeside(before);
    const start = this.claim.record.hasConsumer ? NOT_YET : 0;
    const wantRetained: Filter[] = [];
    let tokensLeft = before.reduce((left, filter) => left - storedTokens(filter), MAX_STORED_TOKENS);
    const reasons = requests.map((request) => {
      const former = byText.get(request.filter);
      const filter = this.#granted(request, former !== undefined && isStored(former) ? former.afterSeq : start);
      if (typeof filter === 'number') return filter;
      const tokens = storedTokens(filter) - storedTokens(former);
      if (tokens > Math.max(0, tokensLeft) || (former === undefined && !capacity.take(filter)))
        return this.#refuse('Subscription Limit', filter.filter, REASON.quotaExceeded);
      tokensLeft -= tokens;
      if (former === undefined || !hasSameSettings(former, filter)) byText.set(filter.filter, filter);
      const isWanted = request.sendRetained === 'always' || (request.sendRetained === 'ifNew' && former === undefined);
      if (isWanted && filter.group === undefined) wantRetained.push(filter);
      return filter.qos;
    });
    return { filters: [...byText.values()], reasons, wantRetained };
  }

  async #subscribe(
    packets: readonly SubscribeRequest[],
    { filters, reasons, wantRetained }: SubscribePlan,
  ): Promise<void> {
    const { output } = this.#device;
    const { outbox } = this.deliveries!;
    const before = this.claim.record.filters;
    let lastSeq = 0;
    const hold = this.deliveries!.hold();
    try {
      // Many clients repeat their subscriptions with each connection, which needs no write.
      if (filters.some((filter, at) => filter !== before[at])) {
        // Other sessions must not plan with the same free memory during the pause.
        this.#charge(SESSION_BYTES + memoryOfFilters(filters));
        if (filters.length > FILTERS_PER_TURN) await nextSlice(this.#context.runtime);
        this.#useFilters(filters);
        await this.#setFilters(await this.#withStarts(filters));
      }
      // The subscriptions are live by now, so no message falls between them and this position.
      if (wantRetained.length > 0) lastSeq = await this.#account.retained.settledLastSeq();
    } catch (error) {
      const failure = asStoreError(error);
      if (failure.isPassing || failure instanceof Superseded) throw failure;
      if (failure.code === API_CODE.streamNotFound) this.#account.streams.forget();
      this.#context.counters.storeFailures++;
      this.#device.logRefusal('Subscription Refused By A Stream', failure.message);
      await this.#setFilters(before);
      reasons.forEach((reason, at) => (reasons[at] = isFailure(reason) ? reason : REASON.quotaExceeded));
    }
    for (const {
      id,
      filters: { length },
    } of this.#device.closed ? [] : packets)
      output.packet(encodeSuback(output.version, id, reasons.splice(0, length)));
    if (lastSeq > 0) this.#sendRetained(wantRetained, { lastSeq, hold });
    outbox.release(this.#context.runtime.monotonicMs());
  }

  #sendRetained(filters: readonly Filter[], start: SubscriptionStart): void {
    const parts = { retained: this.#account.retained, device: this.#device, deliveries: this.deliveries! };
    (this.#retainedFeed ??= new RetainedFeed(this.#context, parts)).add(filters, start);
  }

  /** A consumer that lags would bring older messages for a new filter, which the stream keeps for other sessions. */
  async #withStarts(filters: readonly Filter[]): Promise<Filter[]> {
    const mayLag = filters.some((each) => isStored(each) && each.afterSeq === NOT_YET);
    const afterSeq = mayLag ? (await this.#account.streams.info(MESSAGES)).state.last_seq : 0;
    return filters.map((filter) => (filter.afterSeq === NOT_YET ? { ...filter, afterSeq } : filter));
  }

  unsubscribe(id: number, texts: readonly string[]): void {
    void this.#change(async () => {
      const { output } = this.#device;
      const before = this.claim.record.filters;
      const left = new Map(before.map((filter) => [filter.filter, filter]));
      const reasons = texts.map((text) => (left.delete(text) ? REASON.success : REASON.noSubscriptionExisted));
      for (const text of texts) this.#retainedFeed?.cancel(text);
      if (left.size < before.length) await this.#setFilters([...left.values()]);
      if (!this.#device.closed) output.packet(encodeUnsuback(output.version, id, reasons));
    });
  }

  /** MQTT can't tell a client that a subscription has ended. So one that is forbidden stays, and gets no messages. */
  rightsChanged(): void {
    const { record } = this.claim;
    const before = record.login;
    record.login = this.#device.author.login;
    if (this.deliveries === undefined) return;
    this.#useFilters(this.#usedFilters);
    const hasOtherRules = JSON.stringify(record.login?.site) !== JSON.stringify(before?.site);
    if (hasOtherRules || record.login?.grant?.claims !== before?.grant?.claims) this.#saveSoon();
  }

  /** Call it after the connection has closed. Resolves when the record has the last state, and no write is open. */
  async close(): Promise<void> {
    await this.#changes;
    await this.#saves.settled();
    this.deliveries?.close();
    this.#charge(0);
    if (this.deliveries === undefined) return;
    this.claim.record.outbox = this.deliveries.outbox.beginSave();
    this.claim.record.isOutboxFinal = true;
  }

  /** The client's further packets wait, because they may depend on the change. */
  #change(task: () => Promise<void>): Promise<void> {
    this.#device.hold();
    const done = (this.#changes ?? Promise.resolve())
      .then(task)
      .catch(this.#failed)
      .then(() => {
        if (this.#changes === done) this.#changes = undefined;
        this.#device.resume();
      });
    return (this.#changes = done);
  }

  readonly #failed = (error: unknown): void => {
    this.#device.storeFailed(asStoreError(error));
  };

  async #setFilters(filters: readonly Filter[]): Promise<void> {
    const { record } = this.claim;
    const { consumers, shares } = this.#account;
    const isLong = filters.length > FILTERS_PER_TURN;
    if (isLong) await nextSlice(this.#context.runtime);
    const before = record.filters;
    const isSame =
      record.hasConsumer &&
      (haveSameStored(before, filters) || storedSubjects(before).join(' ') === storedSubjects(filters).join(' '));
    record.filters = filters;
    record.hasConsumer ||= filters.some(isStored);
    this.#useFilters();
    if (record.expiryS === 0 && filters.length > LAZY_SAVE.filters && haveSameStored(before, filters)) {
      this.#saveLater();
      return;
    }
    if (isLong) await nextSlice(this.#context.runtime);
    await this.#saves.run();
    const had = new Set(storedShares(before));
    const joined = storedShares(filters).filter((filter) => !had.has(filter));
    const [info] = await Promise.all([
      isSame ? undefined : this.#fitConsumer(),
      ...joined.map((filter) => consumers.putShare(filter)),
    ]);
    if (info !== undefined && !this.#device.closed) this.deliveries!.attach(info);
    const kept = new Set(storedShares(filters).map(({ filter }) => filter));
    await shares.leave(before.filter(({ filter }) => !kept.has(filter)));
  }

  /** Creates, updates or deletes the session's consumer, as the saved filters demand. */
  async #fitConsumer(): Promise<ConsumerInfo | undefined> {
    const { record } = this.claim;
    const { consumers } = this.#account;
    if (record.filters.some(isStored)) return consumers.putSession(record, this.#window, this.#editor);
    if (!record.hasConsumer) return undefined;
    this.deliveries?.detach();
    await consumers.removeSession(record.key, this.#editor);
    record.hasConsumer = false;
    record.startSeq = 0;
    return undefined;
  }

  #useFilters(filters = this.claim.record.filters): void {
    const { key } = this.claim.record;
    if (this.#device.closed) return;
    this.#usedFilters = filters;
    this.deliveries!.setFilters(filters.filter((filter) => maySubscribe(this.#device.rights, filter)));
    this.from = filters.some(({ noLocal }) => noLocal) ? key : undefined;
    this.#charge(SESSION_BYTES + memoryOfFilters(filters));
  }

  #charge(bytes: number): void {
    const { kept } = this.#context.memoryBudget;
    kept.release(this.#keptBytes);
    kept.charge((this.#keptBytes = bytes));
  }

  /** Returns the subscription, or the reason code of its refusal. */
  #granted(request: FilterRequest, afterSeq: number): Filter | number {
    const { filter: text, noLocal, retainAsPublished, subscriptionId } = request;
    const { maxControlLine, maxSubscriptionTokens } = this.#device.limits;
    const parsed = parseFilter(text);
    const subject = parsed?.subjects[0] ?? '';
    const isTooDeep = maxSubscriptionTokens > 0 && subject.split('.').length > maxSubscriptionTokens;
    if (parsed === undefined || isTooDeep || Buffer.byteLength(subject + (parsed.group ?? '')) > maxControlLine)
      return this.#refuse('Invalid Filter', text, REASON.invalidFilter);
    const { subjects, group } = parsed;
    const maxQos = group !== undefined || this.#context.options().downgradeQos2Subscribe ? 1 : 2;
    const qos = Math.min(request.qos, maxQos) as Qos;
    const filter = { filter: text, subjects, group, qos, noLocal, retainAsPublished, subscriptionId, afterSeq };
    // Both versions get the code that the reference server gives, and that Eclipse Paho's conformance tests expect.
    if (maySubscribe(this.#device.rights, filter)) return filter;
    return this.#refuse('Subscription Violation', subject, REASON.unspecified);
  }

  #refuse(kind: string, subject: string, reason: number): number {
    this.#device.logRefusal(kind, subject);
    return reason;
  }

  /** Counts further filters against the limits. `take` returns false if there is no room for one. */
  #capacityBeside(filters: readonly Filter[]): { take(filter: Filter): boolean } {
    const { kept, isShort } = this.#context.memoryBudget;
    const limit = this.#device.rights.maxSubscriptions ?? (this.#device.limits.maxSubscriptions || Infinity);
    const { maxFilters } = this.#context.options();
    const { each, minTotal, maxTotal } = FILTER_TEXT_BYTES;
    let count = Math.min(limit, maxFilters) - filters.length;
    let textBytes =
      Math.min(maxTotal, Math.max(minTotal, each * maxFilters)) -
      filters.reduce((sum, { filter }) => sum + filter.length, 0);
    let memoryBytes = isShort ? FEW_FILTERS_BYTES - this.#keptBytes : kept.limitBytes - kept.heldBytes;
    return {
      take: ({ filter, subjects }) => {
        const bytes = filterMemoryBytes(subjects);
        if (count < 1 || filter.length > textBytes || bytes > memoryBytes) return false;
        count--;
        textBytes -= filter.length;
        memoryBytes -= bytes;
        return true;
      },
    };
  }

  /** The retained messages that the last connection has left unacknowledged, by packet id. */
  async #retainedInFlight(): Promise<Map<number, Outgoing>> {
    const { outbox, filters } = this.claim.record;
    const found = new Map<number, Outgoing>();
    const flights = outbox.flights.filter(({ source, step }) => source === 'retained' && step === 'sent');
    if (flights.length === 0) return found;
    const messages = await this.#account.retained.bySeqs([...new Set(flights.map(({ seq }) => seq))]);
    const candidates = candidatesAmong(filters);
    const bySeq = new Map(messages.map((message) => [message.seq, message]));
    for (const { seq, id } of flights) {
      const message = bySeq.get(seq);
      if (message === undefined) continue;
      const { rights } = this.#device;
      const matches = storedMatches(candidates(message.subject), '', message, Infinity).filter(
        (filter) => maySubscribe(rights, filter) && mayReceive(rights, filter, message.subject),
      );
      if (matches.length > 0) found.set(id, retainedCopy(this.#context, message, matches));
    }
    return found;
  }

  readonly #saveSoon = (): void => {
    if (!this.#device.closed && !this.#isWriteQueued) this.#saves.run().catch(this.#failed);
  };

  /** No later connection needs these filters. Only operators read them. */
  #saveLater(): void {
    if (this.#isSaveDue) return;
    this.#isSaveDue = true;
    this.#context.runtime.after(LAZY_SAVE.pauseMs, () => {
      this.#isSaveDue = false;
      this.#saveSoon();
    });
  }

  async #write(): Promise<void> {
    let outbox: Outbox | undefined;
    this.#isWriteQueued = true;
    try {
      await Promise.resolve(); // All changes of this turn share the write.
      await this.claim.save(() => {
        this.#isWriteQueued = false;
        outbox = this.deliveries?.outbox;
        if (outbox !== undefined) this.claim.record.outbox = outbox.beginSave();
      });
    } finally {
      this.#isWriteQueued = false;
    }
    if (!this.#device.closed) outbox?.saved(this.#context.runtime.monotonicMs());
  }
}

/** Whether only filters of QoS 0 differ. */
function haveSameStored(before: readonly Filter[], after: readonly Filter[]): boolean {
  const [one = [], other = []] = [before, after].map((filters) => filters.filter(({ qos }) => qos > 0));
  return one.length === other.length && one.every((filter, at) => filter === other[at]);
}

export function memoryOfFilters(filters: readonly Filter[]): number {
  return filterMemoryBytes(filters.flatMap(({ subjects }) => subjects));
}
