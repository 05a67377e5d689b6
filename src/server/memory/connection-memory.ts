/** Owns charging one connection to the memory budget: the connection itself, and the input that it holds. */
import type { InputRoom, ProtocolWriter } from '../../protocol/index.ts';
import type { ConnectionReadGate } from '../connection-read-gate.ts';
import type { ClientMemory, MemoryHolder } from './client-memory.ts';
import type { LargeSender } from './large-messages.ts';

/** Memory of an idle connection, and the addition for TLS. */
const CONNECTION_BYTES = 12 * 1024;
const TLS_BYTES = 36 * 1024;
/** Input that the layers of TLS or WebSocket have read ahead when their connection is paused. */
const READ_AHEAD_BYTES = 96 * 1024;

export interface ChargedConnection {
  readonly gate: ConnectionReadGate;
  readonly writer: ProtocolWriter;
  readonly isEncrypted: boolean;
  readonly isWebSocket: boolean;
  /** Closes the connection at once. `why` is undefined for a client that reads too slowly. */
  evict(why: string | undefined): void;
}

export class ConnectionMemory implements InputRoom, LargeSender, MemoryHolder {
  reads = 0;
  unparsedBytes = 0;
  readonly #clients: ClientMemory;
  readonly #connection: ChargedConnection;
  #keptBytes: number;

  constructor(clients: ClientMemory, connection: ChargedConnection) {
    this.#clients = clients;
    this.#connection = connection;
    this.#keptBytes = CONNECTION_BYTES + (connection.isEncrypted ? TLS_BYTES : 0);
    clients.budget.kept.charge(this.#keptBytes);
    clients.add(this);
  }

  get outputBytes(): number {
    return this.#connection.writer.pendingBytes;
  }

  get isPaused(): boolean {
    return this.#connection.gate.isPaused;
  }

  stalledMs(nowMs: number): number {
    return this.#connection.writer.stalledMs(nowMs);
  }

  pause(): void {
    this.#connection.gate.pause();
  }

  resume(): void {
    this.#connection.gate.resume();
  }

  reserve(bytes: number): boolean {
    return !this.#isReleased() && this.#clients.largeMessages.reserve(this, bytes);
  }

  release(): void {
    this.#clients.largeMessages.release(this);
  }

  /** Call this after parsing. `heldBytes`: the input that the parser has kept. */
  parsed(heldBytes: number): void {
    if (this.#isReleased()) return;
    const { isEncrypted, isWebSocket } = this.#connection;
    const aheadBytes = (isEncrypted || isWebSocket) && this.isPaused ? READ_AHEAD_BYTES : 0;
    const bytes = Math.max(0, heldBytes - this.#clients.largeMessages.reservedBytes(this)) + aheadBytes;
    const { unparsed } = this.#clients.budget.shares;
    const growth = bytes - this.unparsedBytes;
    this.reads++;
    this.unparsedBytes = bytes;
    if (growth > 0) unparsed.charge(growth);
    else unparsed.release(-growth);
    if (growth > 0 && unparsed.isOverdrawn) this.#clients.closeLargestSenders();
  }

  evict(why: string): void {
    this.#connection.evict(why);
    this.releaseAll();
  }

  evictSlowReader(): void {
    this.#connection.evict(undefined);
    this.releaseAll();
  }

  /** The connection has ended. Further calls do nothing. */
  releaseAll(): void {
    const { budget } = this.#clients;
    budget.kept.release(this.#keptBytes);
    budget.shares.unparsed.release(this.unparsedBytes);
    this.#keptBytes = 0;
    this.unparsedBytes = 0;
    this.release();
    this.#clients.remove(this);
  }

  #isReleased(): boolean {
    return this.#keptBytes === 0;
  }
}
