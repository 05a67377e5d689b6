/**
 * Limits the connections of one port that have not logged in yet. When there are too many, an old one is closed in
 * favour of the new one, so that silent connections can't keep out a client or a probe that speaks at once.
 *
 * `max` bounds their memory. Files are only a reason to evict once the process has few left, and then each port that
 * has more than its share gives some back, whichever port has noticed it.
 */
import { LimitedLog } from '../limited-log.ts';
import type { Logger } from '../logger.ts';
import { descriptorOf, openFileShares, type OpenFileShares } from '../platform/open-files.ts';
import type { Runtime, Timer } from '../runtime.ts';

/** With fewer slots, the clients of one host would evict each other in an ordinary start. */
const MIN_SLOTS = 8;
/** Files are short once this part of the clients' descriptors is in use. The rest covers the ports that refuse nobody. */
const SHORT_PART = 7 / 8;
/**
 * A new socket gets the lowest free descriptor, so a shortage shows again only when the freed ones are used up. Evicting
 * one at a time would therefore let the number of connections grow.
 */
const EVICTED_AT_ONCE = 64;
const TOO_MANY = 'too many connections wait at this port';

/** The ports of this process that have more connections than their share of its files. */
const overShare = new Set<PendingConnections>();

export interface PendingLimits {
  readonly max: number;
  /** When files are short, pending connections keep this share of those that are not reserved for storage. */
  readonly shareOfFiles: number;
  /** Undefined: the listener limits the time of each step of a login itself. */
  readonly limitMs?: number | undefined;
}

export interface PendingSocket {
  readonly remoteAddress?: string | undefined;
  destroy(): unknown;
  once(event: 'close', listener: () => void): unknown;
  off(event: 'close', listener: () => void): unknown;
}

/** A connection's slot among those of its port that have not logged in yet. */
export interface PendingSlot {
  /** Call it when the other side has logged in, or needs no login. */
  release(): void;
  /**
   * Keeps the slot even if the socket closes, until the returned function is called. `evicted` is called if the slot
   * is taken away meanwhile.
   */
  hold(evicted: () => void): () => void;
}

interface PendingConnection {
  readonly host: string;
  readonly timer: Timer | undefined;
  readonly leave: () => void;
  hasClosed: boolean;
  /** Defined while the slot is held. */
  evicted: (() => void) | undefined;
}

export class PendingConnections {
  readonly #runtime: Runtime;
  readonly #log: LimitedLog;
  readonly #listener: string;
  readonly #max: number;
  readonly #share: number;
  readonly #shortFrom: number;
  readonly #limitMs: number | undefined;
  /** Oldest first, in both. */
  #waiting = new Map<PendingSocket, PendingConnection>();
  #byHost = new Map<string, Set<PendingSocket>>();

  /** `listener`: the port's name in the log. */
  constructor(
    listener: string,
    { max, shareOfFiles, limitMs }: PendingLimits,
    parts: { readonly runtime: Runtime; readonly logger: Logger },
    { clientsEnd }: OpenFileShares = openFileShares(),
  ) {
    this.#runtime = parts.runtime;
    this.#log = new LimitedLog(parts.runtime, parts.logger);
    this.#listener = listener;
    this.#max = max;
    this.#share = Math.max(MIN_SLOTS, Math.floor(clientsEnd * shareOfFiles));
    this.#shortFrom = clientsEnd * SHORT_PART;
    this.#limitMs = limitMs;
  }

  /** Counts the connection until it closes or is released. */
  add(socket: PendingSocket): void {
    const host = socket.remoteAddress ?? '';
    if (this.#waiting.size >= this.#max) {
      // A host that floods the port evicts its own connections.
      const [oldest] = this.#byHost.get(host) ?? this.#waiting.keys();
      this.#evict(oldest!, TOO_MANY);
    }
    const leave = (): void => {
      pending.hasClosed = true;
      if (pending.evicted === undefined) this.release(socket);
    };
    const timer =
      this.#limitMs === undefined
        ? undefined
        : this.#runtime.after(this.#limitMs, () => {
            this.#evict(socket, 'the time for its login or request is up');
          });
    // The discarded tables of a long-lived map would keep sockets alive until a full collection.
    if (this.#waiting.size === 0) {
      this.#waiting = new Map();
      this.#byHost = new Map();
    }
    const pending: PendingConnection = { host, timer, leave, hasClosed: false, evicted: undefined };
    this.#waiting.set(socket, pending);
    this.#byHost.getOrInsert(host, new Set()).add(socket);
    socket.once('close', leave);
    if (this.#waiting.size > this.#share) overShare.add(this);
    if ((descriptorOf(socket) ?? Infinity) >= this.#shortFrom) for (const port of overShare) port.#giveBack();
  }

  /** Evicts the oldest connections of the host that has the most. */
  #giveBack(): void {
    let most = new Set<PendingSocket>();
    for (const sockets of this.#byHost.values()) if (sockets.size > most.size) most = sockets;
    for (let count = 0; count < EVICTED_AT_ONCE && this.#waiting.size > this.#share; count++) {
      const [oldest] = most.size > 1 ? most : this.#waiting.keys();
      this.#evict(oldest!, TOO_MANY);
    }
  }

  slotOf(socket: PendingSocket): PendingSlot {
    return { release: this.release.bind(this, socket), hold: this.#hold.bind(this, socket) };
  }

  #hold(socket: PendingSocket, evicted: () => void): () => void {
    const pending = this.#waiting.get(socket);
    if (pending === undefined) return () => undefined;
    pending.evicted = evicted;
    return () => {
      pending.evicted = undefined;
      if (pending.hasClosed) this.release(socket);
    };
  }

  /** Stops counting the connection, because it has logged in or closed. */
  release(socket: PendingSocket): void {
    const pending = this.#waiting.get(socket);
    if (pending === undefined) return;
    this.#waiting.delete(socket);
    if (this.#waiting.size <= this.#share) overShare.delete(this);
    pending.timer?.cancel();
    socket.off('close', pending.leave);
    const ofHost = this.#byHost.get(pending.host)!;
    ofHost.delete(socket);
    if (ofHost.size === 0) this.#byHost.delete(pending.host);
  }

  closeAll(): void {
    for (const socket of [...this.#waiting.keys()]) {
      this.release(socket);
      socket.destroy();
    }
  }

  #evict(socket: PendingSocket, reason: string): void {
    const { host, evicted } = this.#waiting.get(socket)!;
    this.release(socket);
    socket.destroy();
    evicted?.();
    this.#log.write('warn', { kind: reason, source: host }, 'connection.evicted', () => ({
      listener: this.#listener,
      address: host,
      reason,
    }));
  }
}
