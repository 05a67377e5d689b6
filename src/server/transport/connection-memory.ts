/** Charges the memory budget for one connection and for the input that it holds. */
import type { Readable } from 'node:stream';
import type { CloseReason, InputMemory, ProtocolWriter } from '../../protocol/index.ts';
import type { ClientMemory, MemoryHolder } from './client-memory.ts';
import type { LargeSender } from './large-messages.ts';
import type { ReadGate } from './read-gate.ts';
import type { TransportKind } from './transport-kinds.ts';

/** Memory of an idle connection, and the addition for TLS. */
const CONNECTION_BYTES = 12 * 1024;
const TLS_BYTES = 36 * 1024;
/** `CONNECTION_BYTES` covers a login of this length. */
const USUAL_LOGIN_BYTES = 4096;
/** Input that the layers below a stream have read ahead when its connection is paused. */
const READ_AHEAD_BYTES = 96 * 1024;

export interface StreamLayers {
  readonly isEncrypted: boolean;
  /** False for a plain socket with shared reads, which keeps no input of its own. */
  readonly readsAhead: boolean;
}

interface ChargedTransport {
  readonly kind: TransportKind;
  readonly gate: ReadGate;
  readonly writer: ProtocolWriter;
  readonly receivedBytes: number;
  evict(reason: CloseReason, why?: string): void;
}

export class ConnectionMemory implements InputMemory, LargeSender, MemoryHolder {
  unparsedBytes = 0;
  isStranger = false;
  readonly #clients: ClientMemory;
  readonly #transport: ChargedTransport;
  readonly #readsAhead: boolean;
  #keptBytes: number;
  /** Memory of a long login. It counts as input while it is undecided, and as kept once it is accepted. */
  #undecidedLoginBytes = 0;
  #acceptedLoginBytes = 0;

  constructor(clients: ClientMemory, transport: ChargedTransport, { isEncrypted, readsAhead }: StreamLayers) {
    this.#clients = clients;
    this.#transport = transport;
    this.#readsAhead = readsAhead;
    this.#keptBytes = CONNECTION_BYTES + (isEncrypted ? TLS_BYTES : 0);
    clients.budget.kept.charge(this.#keptBytes);
    clients.add(this);
  }

  get gate(): ReadGate {
    return this.#transport.gate;
  }

  get receivedBytes(): number {
    return this.#transport.receivedBytes;
  }

  get output(): ProtocolWriter | undefined {
    return this.#transport.kind.closesSlowReaders ? this.#transport.writer : undefined;
  }

  reserve(bytes: number): boolean {
    return !this.#isReleased() && this.#clients.largeMessages.reserve(this, bytes);
  }

  release(): void {
    this.#clients.largeMessages.release(this);
  }

  /** `lineBytes`: the length of the CONNECT. Its texts take twice as much if they are decoded, or are not Latin-1. */
  loginBegan(lineBytes: number): void {
    this.#undecidedLoginBytes = 2 * Math.max(0, lineBytes - USUAL_LOGIN_BYTES);
  }

  /** The connection keeps its credentials, because a reload checks them again. */
  loginAccepted(): void {
    const growth = this.#undecidedLoginBytes - this.#acceptedLoginBytes;
    if (growth > 0) this.#clients.budget.kept.charge(growth);
    else this.#clients.budget.kept.release(-growth);
    this.#keptBytes += growth;
    this.#acceptedLoginBytes += growth;
    this.#undecidedLoginBytes = 0;
    this.isStranger = false;
  }

  /** `parserBytes`: the input that the parser has kept. More may wait in `stream`. */
  chargeInput(parserBytes: number, stream: Readable): void {
    const heldBytes = parserBytes + this.#undecidedLoginBytes;
    const isAhead = this.#readsAhead && this.gate.isPaused;
    if ((heldBytes === 0 && this.unparsedBytes === 0 && !isAhead) || this.#isReleased()) return;
    const aheadBytes = isAhead ? Math.max(READ_AHEAD_BYTES, stream.readableLength) : 0;
    const bytes = Math.max(0, heldBytes - this.#clients.largeMessages.reservedBytes(this)) + aheadBytes;
    const { unparsed } = this.#clients.budget.shares;
    const growth = bytes - this.unparsedBytes;
    this.unparsedBytes = bytes;
    if (growth > 0) unparsed.charge(growth);
    else unparsed.release(-growth);
    if (growth > 0 && unparsed.isOverdrawn) this.#clients.closeLargestSenders();
  }

  evict(why: string): void {
    this.#transport.evict('Memory Limit Exceeded', why);
  }

  evictSlowReader(): void {
    this.#transport.evict('Slow Consumer (Pending Bytes)');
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
