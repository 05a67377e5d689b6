/**
 * Decides whether a stream that this node leads may store more: not if the disk is almost full, and otherwise up to the
 * limits of server and account. Deletes and purges through the API, and acks, are always possible. If this node has no
 * room, leadership moves to a member that has: publishes wait for that, and are refused only if there is no such member.
 * Memory is different: every replica needs it, so the member with the highest pressure decides.
 */
import { INSUFFICIENT_RESOURCES } from '../../base/api/api-errors.ts';
import type { MemoryPressure } from '../../base/memory/memory-pressure.ts';
import { MQTT_SESSIONS_STREAM } from '../../base/api/mqtt-session-api.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { GroupId } from '../../raft/index.ts';
import type { Shortage, StoreGate } from '../../stream/index.ts';
import type { ServerLimits } from '../../api/index.ts';
import { CLEANING_WAIT_MS } from '../time-limits.ts';
import type { AccountQuotas } from './account-quotas.ts';
import type { Storage, StoreTotals } from './store-totals.ts';

const NO_MEMORY = { kind: 'refused', error: INSUFFICIENT_RESOURCES, availableBytes: 0 } as const;
const NO_MEMORY_FOR_LOG: Shortage = { ...NO_MEMORY, refusesRemovals: true };
const WAIT: Shortage = { kind: 'moving' };
/** An MQTT device must write its session's record before it can take the messages that fill the store. */
const SESSIONS_GRACE_BYTES = 4 * 1024 * 1024;

export interface StoreLimitsOptions {
  readonly runtime: Runtime;
  readonly totals: StoreTotals;
  readonly quotas: AccountQuotas;
  /** The current limits. A reload may raise them. */
  readonly serverLimits: Pick<ServerLimits, 'maxFileBytes' | 'maxMemoryBytes'>;
  /** False if the free space of the disk is the limit, which changes over time. */
  readonly hasFileLimit: boolean;
  /** True if the disk is almost full. */
  readonly lowOnSpace: () => boolean;
  /** The highest memory pressure among the connected members of a stream. */
  readonly pressureOf: (group: GroupId) => MemoryPressure;
}

export class StoreLimits {
  readonly #options: StoreLimitsOptions;
  #lowSinceMs: number | undefined;

  constructor(options: StoreLimitsOptions) {
    this.#options = options;
  }

  /** True if this node stores no further messages of this kind. */
  isFull(storage: Storage): boolean {
    return this.#isLow(storage) || this.#availableBytes(storage) <= 0;
  }

  /** How much of the configured limit the streams take, from 0 to 1. Undefined: this kind of storage is turned off. */
  fullness(storage: Storage): number | undefined {
    const limitBytes = this.#limitBytes(storage);
    return limitBytes > 0 ? this.#options.totals.held(storage) / limitBytes : undefined;
  }

  /** The limits for one stream. They apply while this node leads it. */
  gate(stream: {
    readonly account: string;
    readonly name: () => string | undefined;
    readonly group: GroupId;
    readonly storage: Storage;
    readonly replicas: () => number;
    readonly hasMaxBytes: () => boolean;
    readonly isLedHere: () => boolean;
    /** Returns true if another member with free capacity is about to lead the stream. */
    readonly seekCapacity: () => boolean;
  }): StoreGate {
    const { account, group, storage } = stream;
    const { pressureOf, quotas } = this.#options;
    const noteTotal = this.#options.totals.stream(account, storage, stream.replicas);
    const withGrace = (shortage: Shortage | undefined): Shortage | undefined =>
      shortage?.kind === 'refused' && stream.name() === MQTT_SESSIONS_STREAM
        ? { ...shortage, graceBytes: SESSIONS_GRACE_BYTES }
        : shortage;
    let heldBytes = 0;
    return {
      holds: (bytes) => {
        noteTotal(bytes);
        if (bytes !== heldBytes && quotas.isBounded(account) && stream.isLedHere()) {
          quotas.ledStreamGrew(account, storage, bytes - heldBytes, stream.replicas());
        }
        heldBytes = bytes;
      },
      isShortOfMemory: () => pressureOf(group) !== 'normal',
      shortage: (bytes) => {
        const pressure = pressureOf(group);
        if (bytes > 0 && pressure === 'critical') return NO_MEMORY_FOR_LOG;
        if (bytes > 0 && pressure === 'high' && storage === 'memory') return NO_MEMORY;
        const isLow = this.#isLow(storage);
        // A stream at its limit may have filled the disk with removed messages, faster than they are cleaned away.
        if (isLow && (bytes === 0 || stream.hasMaxBytes()) && this.#lowForMs() < CLEANING_WAIT_MS) return WAIT;
        const availableBytes = isLow ? 0 : this.#availableBytes(storage);
        // A stream that removes as much as it stores needs no additional room.
        if (isLow || (bytes > 0 && bytes > availableBytes)) {
          if (stream.seekCapacity()) return WAIT;
          // A removal takes disk space at once, and frees it only later.
          return withGrace({ kind: 'refused', error: INSUFFICIENT_RESOURCES, availableBytes, refusesRemovals: isLow });
        }
        return withGrace(
          quotas.shortage(account, storage, {
            bytes,
            replicas: stream.replicas(),
            hasMaxBytes: stream.hasMaxBytes(),
          }),
        );
      },
    };
  }

  #isLow(storage: Storage): boolean {
    const { lowOnSpace, runtime } = this.#options;
    if (storage !== 'file') return false;
    this.#lowSinceMs = lowOnSpace() ? (this.#lowSinceMs ?? runtime.monotonicMs()) : undefined;
    return this.#lowSinceMs !== undefined;
  }

  #lowForMs(): number {
    return this.#options.runtime.monotonicMs() - this.#lowSinceMs!;
  }

  #availableBytes(storage: Storage): number {
    return this.#limitBytes(storage) - this.#options.totals.held(storage);
  }

  #limitBytes(storage: Storage): number {
    const { serverLimits, hasFileLimit } = this.#options;
    if (storage === 'memory') return serverLimits.maxMemoryBytes;
    return hasFileLimit ? serverLimits.maxFileBytes : Infinity;
  }
}
