/**
 * Owns the bytes of one MQTT connection: reading, writing, pausing, their memory, and the orderly end of the transport,
 * which may be a TCP socket, or a TLS or WebSocket stream.
 */
import type { Duplex } from 'node:stream';
import type { Timer } from '../../base/runtime.ts';
import { type PacketHandler, PacketReader } from '../core/index.ts';
import { type CloseReason, ProtocolWriter } from '../../protocol/index.ts';
import { type ConnectionContext, ConnectionMemory, ConnectionReadGate } from '../../server/index.ts';
import type { Flushable, Publisher } from '../../router/index.ts';
import { LINGER_MS, MAX_LINGER_MS } from '../time-limits.ts';

/** If more output than this is collected, it is written immediately, not at the end of the turn. */
const FLUSH_BYTES = 256 * 1024;
/** Shares of `max_pending` at which publishers on this node, and on others, are slowed down. */
const STALL_SHARE = 0.75;
const BEHIND_SHARE = 0.5;
const TRIFLING_BYTES = 1024;

export interface TransportOwner extends PacketHandler {
  readonly closed: boolean;
  /** Must call `finish`. `why` is for the log. */
  close(reason: CloseReason, error?: string, why?: string): void;
  /** The packets of one read have been handled. */
  afterRead(): void;
  /** The output is about to be written. Returns true to be called again when the client has read it. */
  beforeFlush(): boolean;
}

export class PacketTransport implements Flushable {
  readonly reader: PacketReader;
  readonly writer: ProtocolWriter;
  readonly gate: ConnectionReadGate;
  lastReadMs: number;
  /** Since when the client has been silent while it could have been heard. */
  silentSinceMs: number;
  /** The connection needs no tick before this time. Output and pauses reset it. */
  idleUntilMs = 0;
  readonly #stream: Duplex;
  readonly #context: ConnectionContext;
  readonly #owner: TransportOwner;
  readonly #memory: ConnectionMemory;
  /** Set if the stream has ended before all of its packets were read. */
  #peerEnd: CloseReason | undefined;
  #isFlushPending = false;
  #lingering: Timer | undefined;

  constructor(stream: Duplex, context: ConnectionContext, owner: TransportOwner, isEncrypted: boolean) {
    const { runtime, pool, memory, connectionType } = context;
    const writer = new ProtocolWriter(stream, { pool, nowMs: () => runtime.monotonicMs() });
    this.#stream = stream;
    this.#context = context;
    this.#owner = owner;
    this.writer = writer;
    this.gate = new ConnectionReadGate({
      runtime,
      transport: stream,
      writer,
      parser: this,
      parseOn: () => {
        this.#read(undefined);
      },
    });
    this.#memory = new ConnectionMemory(memory, {
      gate: this.gate,
      writer,
      isEncrypted,
      isWebSocket: connectionType === 'MQTT_WS',
      evict: (why) => {
        this.#evict(why === undefined ? 'Slow Consumer (Pending Bytes)' : 'Memory Limit Exceeded', why);
      },
    });
    this.reader = new PacketReader(owner, this.#memory);
    this.lastReadMs = this.silentSinceMs = runtime.monotonicMs();
  }

  open(): void {
    this.#stream.on('data', (chunk: Buffer) => {
      this.#read(chunk);
    });
    this.#stream.on('end', () => {
      this.#peerEnded('Client Closed');
    });
    this.#stream.on('close', () => {
      this.#peerEnded('Client Closed');
      this.#lingering?.cancel();
      this.#memory.releaseAll();
      this.#context.onGone();
    });
    this.#stream.on('error', (error: NodeJS.ErrnoException) => {
      this.#peerEnded(error.syscall?.startsWith('write') === true ? 'Write Error' : 'Read Error');
      this.#stream.destroy();
    });
  }

  /** For the gate. Others pause the input through that. */
  pause(): void {
    this.idleUntilMs = 0;
    this.reader.pause();
  }

  tick(nowMs: number): void {
    if (this.gate.isPaused) this.silentSinceMs = nowMs;
    if (this.writer.stalledMs(nowMs) >= this.#context.limits.writeDeadlineMs)
      this.#evict('Slow Consumer (Write Deadline)');
  }

  /** Spares the connection its ticks until `atMs`, unless the transport needs them. There may be thousands. */
  idleUntil(atMs: number): void {
    if (!this.gate.isPaused && this.writer.pendingBytes === 0) this.idleUntilMs = atMs;
  }

  /** Call it after each packet that was given to the writer. */
  written(): void {
    if (this.writer.gatheredBytes > FLUSH_BYTES) this.writer.flush();
    if (this.#context.pool.share.isOverdrawn) this.#context.memory.closeSlowestReaders();
    this.flushSoon();
  }

  flushSoon(): void {
    if (this.#isFlushPending) return;
    this.#isFlushPending = true;
    this.#context.turnEnd.add(this);
  }

  flush(): void {
    const { writer } = this;
    this.#isFlushPending = false;
    this.idleUntilMs = 0;
    const waitsForDrain = this.#owner.beforeFlush();
    writer.flush();
    if (this.#owner.closed || writer.pendingBytes === 0) return;
    if (writer.pendingBytes > this.#context.limits.maxPending) this.#evict('Slow Consumer (Pending Bytes)');
    else if (waitsForDrain) writer.whenDrained(this.flushSoon.bind(this));
  }

  get isFallingBehind(): boolean {
    return this.#isAbove(BEHIND_SHARE, this.writer.pendingBytes);
  }

  /** Slows the publisher of a delivery down, or closes a slow client. `queuedBytes` wait in its session, or are about to. */
  checkBacklog(publisher: Publisher | undefined, queuedBytes: number): void {
    const { limits, pool } = this.#context;
    const bytes = this.writer.pendingBytes + queuedBytes;
    const lacksMemory = queuedBytes > FLUSH_BYTES ? pool.share.isUsedUp : queuedBytes > 0 && pool.share.isOverdrawn;
    if (bytes > limits.maxPending || lacksMemory) this.#evict('Slow Consumer (Pending Bytes)');
    else if (this.#isAbove(STALL_SHARE, bytes)) publisher?.stall?.();
  }

  /** Reads no further packet, and ends the stream after the pending output. */
  finish(): void {
    this.reader.stop();
    // Further input is read and ignored. Closing with unread input would reset the connection, and lose the output.
    this.gate.open();
    if (this.#stream.destroyed) {
      this.writer.discard();
      return;
    }
    this.writer.whenDrained(() => this.#stream.end());
    this.writer.flush();
    this.#linger(this.#context.runtime.monotonicMs() + MAX_LINGER_MS);
  }

  /** A client that still sends has not read to the end yet. */
  #linger(untilMs: number): void {
    const { runtime } = this.#context;
    const { silentSinceMs } = this;
    this.#lingering = runtime.after(LINGER_MS, () => {
      if (this.silentSinceMs === silentSinceMs || runtime.monotonicMs() > untilMs) this.#stream.destroy();
      else this.#linger(untilMs);
    });
  }

  /** Reads a new chunk, or without one the input that was held back. */
  #read(chunk: Buffer | undefined): void {
    if (chunk !== undefined) this.silentSinceMs = this.#context.runtime.monotonicMs();
    if (this.#owner.closed) return;
    if (chunk === undefined) {
      this.reader.resume();
    } else {
      this.lastReadMs = this.silentSinceMs;
      this.gate.chunkArrived(chunk.length);
      this.#context.memory.budget.allocated(chunk.length);
      this.reader.feed(chunk);
    }
    this.#owner.afterRead();
    this.#memory.parsed(this.reader.heldBytes);
    if (this.#peerEnd !== undefined) this.#peerEnded(this.#peerEnd);
  }

  /** Clients often close right after their last PUBLISH or their DISCONNECT, which must still be read. */
  #peerEnded(reason: CloseReason): void {
    this.#peerEnd ??= reason;
    if (!this.reader.hasUnread) this.#owner.close(this.#peerEnd);
  }

  #isAbove(share: number, bytes: number): boolean {
    const { limits, memory } = this.#context;
    return bytes > TRIFLING_BYTES && (bytes > limits.maxPending * share || memory.budget.outputMustWait(bytes));
  }

  /** Frees the connection's memory at once, also if it is closed and only waits for the client to read. */
  #evict(reason: CloseReason, why?: string): void {
    if (!this.#owner.closed && why === undefined) this.#context.statistics.slowConsumers++;
    this.#owner.close(reason, undefined, why);
    this.writer.discard();
    this.#stream.destroy();
  }
}
