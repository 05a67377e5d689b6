/**
 * This node's summary of all MQTT session records in an account. It lags behind the stream, so it only says where to
 * look: code that acts on an entry reads the record first, and writes it on condition that it hasn't changed.
 */
import { ABANDONED_SESSION_MS, type MqttSessionCounts } from '../../base/api/mqtt-session-api.ts';
import type { PastLogin } from '../../base/logins/past-login.ts';
import { type Absence, decodeRecord, loginOf, type SessionRecord, shareKey, storedShares } from '../core/index.ts';
import { type BrokerContext, sessionEndMs, wallMs, withoutJumpsMs } from '../context.ts';
import { SESSIONS, type Streams } from '../store/streams.ts';
import { SharedRun } from '../store/shared-run.ts';
import { REREAD_PAUSE_MS } from '../time-limits.ts';

const ENTRY_BYTES = 400;
const NO_SHARES: readonly string[] = [];

export interface Entry
  extends
    Absence,
    Readonly<Pick<SessionRecord, 'clientId' | 'key' | 'owner' | 'claim' | 'server' | 'version' | 'user'>> {
  readonly seq: number;
  readonly filterCount: number;
  /** The name of its login's site, if that is known. */
  readonly site: string | undefined;
  /** Keys of the shared subscriptions whose consumers it needs. */
  readonly shares: readonly string[];
  /** Defined if it has such subscriptions. */
  readonly login: PastLogin | undefined;
}

export function entryOf(seq: number, record: SessionRecord): Entry {
  const { clientId, key, owner, claim, server, version, user, connected, sinceMs, expiryS, will, filters } = record;
  const shares = storedShares(filters).map(shareKey);
  return {
    seq,
    clientId,
    key,
    owner,
    claim,
    server,
    version,
    user,
    connected,
    sinceMs,
    expiryS,
    will: will && { delayS: will.delayS },
    filterCount: filters.length,
    site: loginOf(record).site?.name,
    shares: shares.length === 0 ? NO_SHARES : shares,
    login: shares.length === 0 ? undefined : loginOf(record),
  };
}

export class Directory {
  /** By the hash of the client id. */
  readonly entries = new Map<string, Entry>();
  readonly #context: BrokerContext;
  readonly #streams: Streams;
  readonly #syncs = new SharedRun(() => this.#sync());
  #readThrough = 0;
  /** Messages in the stream that are no records. */
  #strays = 0;
  #rereadAtMs = 0;

  constructor(context: BrokerContext, streams: Streams) {
    this.#context = context;
    this.#streams = streams;
  }

  note(hash: string, seq: number, record: SessionRecord): void {
    const known = this.entries.get(hash);
    if (known === undefined) this.#context.memoryBudget.kept.charge(ENTRY_BYTES);
    if (seq > (known?.seq ?? 0)) this.entries.set(hash, entryOf(seq, record));
  }

  /** Notes a write of this node, which needn't be read again unless an unread one lies before it. */
  noteWritten(hash: string, seq: number, record: SessionRecord): void {
    this.note(hash, seq, record);
    if (seq === this.#readThrough + 1) this.#readThrough = seq;
  }

  /** The record was deleted, unless it has been written after `seq`. */
  forget(hash: string, seq = Infinity): void {
    if ((this.entries.get(hash)?.seq ?? NaN) <= seq && this.entries.delete(hash))
      this.#context.memoryBudget.kept.release(ENTRY_BYTES);
  }

  /** Afterwards it has every record that existed at the call. `isExact`: and no deleted one. @throws {StoreError} */
  sync({ isExact = false } = {}): Promise<void> {
    if (isExact) this.#rereadAtMs = 0;
    return this.#syncs.run();
  }

  counts(): Omit<MqttSessionCounts, 'account'> {
    const nowMs = wallMs(this.#context);
    const counts = { connected: 0, absent: 0, abandoned: 0, abandonedForMs: 0 };
    for (const entry of this.entries.values()) {
      counts[entry.connected ? 'connected' : 'absent']++;
      // The devices of the reference server's records may be connected to it.
      if (entry.connected || entry.key === '' || nowMs - entry.sinceMs < ABANDONED_SESSION_MS) continue;
      const absentMs = nowMs - withoutJumpsMs(this.#context, entry.sinceMs);
      if (absentMs < ABANDONED_SESSION_MS || sessionEndMs(this.#context, entry) !== Infinity) continue;
      counts.abandoned++;
      counts.abandonedForMs = Math.max(counts.abandonedForMs, absentMs);
    }
    return counts;
  }

  clear(): void {
    for (const hash of this.entries.keys()) this.forget(hash);
    this.#readThrough = this.#strays = 0;
  }

  async #sync(): Promise<void> {
    const { runtime } = this.#context;
    const knownSeq = this.#readThrough;
    const { messages, last_seq: lastSeq } = (await this.#streams.info(SESSIONS)).state;
    if (lastSeq < knownSeq) this.clear();
    if (lastSeq > this.#readThrough) await this.#readFrom(this.#readThrough + 1);
    this.#readThrough = Math.max(this.#readThrough, lastSeq);
    let counted = this.#strays;
    for (const { seq } of this.entries.values()) if (seq <= lastSeq) counted++;
    if (counted <= messages || runtime.monotonicMs() < this.#rereadAtMs) return;
    const present = await this.#readFrom(1);
    for (const hash of this.entries.keys()) if (!present.has(hash)) this.forget(hash, lastSeq);
    this.#strays = present.difference(this.entries).size;
    this.#rereadAtMs = runtime.monotonicMs() + this.entries.size * REREAD_PAUSE_MS;
  }

  /** Returns the hashes that it has met. */
  async #readFrom(fromSeq: number): Promise<Set<string>> {
    const { sessionPrefix } = this.#streams;
    const present = new Set<string>();
    for await (const page of this.#streams.read(SESSIONS, [`${sessionPrefix}*`], { fromSeq })) {
      for (const { subject, seq, storedMs, payload } of page) {
        const hash = subject.slice(sessionPrefix.length);
        present.add(hash);
        this.#readThrough = Math.max(this.#readThrough, seq);
        const record = seq > (this.entries.get(hash)?.seq ?? 0) ? decodeRecord(payload, storedMs) : undefined;
        if (record !== undefined) this.note(hash, seq, record);
      }
    }
    return present;
  }
}
