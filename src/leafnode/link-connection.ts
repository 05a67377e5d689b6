/**
 * Owns one connection of a leaf link as a stream of operations: reading and writing within limits, pings, and closing.
 * The stage of the connection decides what operations mean: first the handshake of either side, then the open link.
 */
import type { Duplex } from 'node:stream';
import type { TimestampUs } from '../base/brand.ts';
import type { LimitedLog } from '../base/limited-log.ts';
import { type Logger, worded } from '../base/logger.ts';
import { type Runtime, wallUsAt } from '../base/runtime.ts';
import { LOG_AGAIN_MS } from '../base/time-limits.ts';
import { type ConnectionLimits, ConnectionLiveness, ConnectionReadGate, type Identity } from '../server/index.ts';
import { printable } from '../logging/index.ts';
import { type ChunkPool, type Message, ProtocolWriter } from '../protocol/index.ts';
import type { Flushable, TurnEnd } from '../router/index.ts';
import { CompressedStream } from './compression.ts';
import type { FarServer } from './far-server.ts';
import { ADDED_HEADER_BYTES, type LinkBounds, LinkParser, type LinkOperations } from './link-parser.ts';
import { LinkPulse } from './link-pulse.ts';
import { LINGER_MS, LINK_TEST_MS } from './time-limits.ts';

/** If more output than this is pending, it is written immediately, not at the end of the turn. */
const FLUSH_BYTES = 256 * 1024;
/**
 * Factor for the limit of control lines: permissions and lists of queue groups make them longer than those of clients.
 */
const LONGER_LINES = 16;
/** The API answers with a stored message in base64, which is larger by this factor. */
const BASE64_GROWTH = 4 / 3;
/** Messages are dropped at `max_pending`, but lines such as PONG are not. With this much more, the link is closed. */
const MAX_PENDING_LINE_BYTES = 16 * 1024 * 1024;
const TEST_ROUND_TRIPS = 4;

export type LinkLimits = Pick<
  ConnectionLimits,
  'maxPayload' | 'maxControlLine' | 'maxPending' | 'maxSubscriptions' | 'pingIntervalMs' | 'pingMax' | 'writeDeadlineMs'
>;

export interface LinkContext {
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** For lines that the other server can cause at will. */
  readonly refusalLog: LimitedLog;
  readonly turnEnd: TurnEnd;
  readonly pool: ChunkPool;
  readonly limits: () => LinkLimits;
}

export interface LinkAddress {
  readonly connectionId: number;
  readonly host: string;
  readonly port: number;
}

export class LinkConnection implements Flushable {
  readonly address: LinkAddress;
  readonly context: LinkContext;
  readonly writer: ProtocolWriter;
  readonly liveness: ConnectionLiveness;
  /** The current limits. They are read from the configuration again at every tick. */
  limits: LinkLimits;
  /** The last error that the other side sent. */
  complaint: string | undefined;
  readonly #transport: Duplex;
  readonly #parser: LinkParser;
  readonly #gate: ConnectionReadGate;
  readonly #onClosed: ((reason: string) => void)[] = [];
  readonly #pulse: LinkPulse;
  /** The limits of the other side's user. */
  #user: Pick<Identity, 'expiry' | 'maxPayload'> = {};
  #farMaxMessageBytes: number | undefined;
  #parsedBytes = 0;
  #oversizedLoggedMs = -Infinity;
  #flushPending = false;
  #closed = false;
  #open = false;

  constructor(transport: Duplex, address: LinkAddress, context: LinkContext) {
    const { runtime, pool } = context;
    const limits = context.limits();
    this.limits = limits;
    this.#transport = transport;
    this.address = address;
    this.context = context;
    this.liveness = new ConnectionLiveness(runtime, limits);
    this.writer = new ProtocolWriter(transport, { pool, nowMs: () => runtime.monotonicMs() });
    this.#pulse = new LinkPulse(runtime.monotonicMs());
    this.#parser = new LinkParser(NO_OPERATIONS, this.#bounds());
    this.#gate = new ConnectionReadGate({
      runtime,
      transport,
      parser: this.#parser,
      writer: this.writer,
      parseOn: () => {
        this.#parser.resume();
      },
    });
  }

  /** Name of the link in the log. */
  get label(): string {
    const { host, port, connectionId } = this.address;
    return `${host}:${port} - lid:${connectionId}`;
  }

  /** How this side compresses its output. */
  get compression(): string {
    return this.#transport instanceof CompressedStream ? this.#transport.modeInUse : 'off';
  }

  get lastActivityUs(): TimestampUs {
    return wallUsAt(this.context.runtime, this.liveness.lastActivityMs);
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** True from the end of the handshake on, also after the link has closed. */
  get isOpen(): boolean {
    return this.#open;
  }

  /** Starts reading. `stage` handles the operations. */
  begin(stage: LinkOperations): void {
    this.enter(stage);
    this.#transport.on('data', (chunk: Buffer) => {
      this.#parsedBytes += chunk.length;
      this.#gate.chunkArrived(chunk.length);
      this.liveness.active(this.context.runtime.monotonicMs());
      this.#parser.feed(chunk);
    });
    this.#transport.on('end', () => {
      this.close('Client Closed');
    });
    this.#transport.on('close', () => {
      this.close('Client Closed');
    });
    this.#transport.on('error', (error: Error) => {
      this.close(error.message);
      this.#transport.destroy();
    });
    // The code that read the bytes before this stage has paused the transport.
    this.#transport.resume();
  }

  enter(stage: LinkOperations): void {
    this.#parser.setOperations(stage);
  }

  /** Call this when the handshake is complete. From now on the other side must answer pings. */
  opened(far: FarServer): void {
    this.#open = true;
    this.#farMaxMessageBytes = far.maxMessageBytes;
    this.#pulse.getsReceipts = far.sendsReceipts;
    this.liveness.connected();
  }

  limitBy(user: Identity): void {
    this.#user = user;
    this.#parser.setBounds(this.#bounds());
  }

  /** False if the message would make the other side close the link. One that names no limit counts as having ours. */
  fits(message: Message): boolean {
    const bytes = message.bodyBytes;
    if (bytes <= (this.#farMaxMessageBytes ?? this.limits.maxPayload)) return true;
    const subject = message.subjectBuffer.toString('latin1', message.subjectStart, message.subjectEnd);
    this.oversized({ subject, bytes }, 'the other server');
    return false;
  }

  /** Reports a message that was dropped because of its size. */
  oversized({ subject, bytes }: { readonly subject: string; readonly bytes: number }, limitOf: string): void {
    const { runtime, logger } = this.context;
    if (runtime.monotonicMs() - this.#oversizedLoggedMs < LOG_AGAIN_MS) return;
    this.#oversizedLoggedMs = runtime.monotonicMs();
    const text = `messages above the max_payload of ${limitOf} are dropped`;
    logger.warn({ ...this.worded(text), subject: printable(subject), bytes }, 'leaf.oversized');
  }

  /** Returns the fields of a log line that says `text` about this link. */
  worded(text: string, told: object = {}): Record<string, unknown> {
    const { host, port, connectionId: lid } = this.address;
    return worded(`${this.label} - ${text}`, { host, port, lid, ...told });
  }

  /** Logs something that was refused to the other server. `kind` is a fixed text, and the line unless `text` is given. */
  logRefusal(level: 'warn' | 'error', kind: string, fields: object = {}, text = kind): void {
    const cause = { kind, source: this.#open ? this.address.connectionId : this.address.host };
    this.context.refusalLog.write(level, cause, 'leaf.refused', () => ({ ...this.worded(text, { kind }), ...fields }));
  }

  /** Calls `listener` once with the reason when the connection closes, or immediately if it is closed already. */
  onClosed(listener: (reason: string) => void): void {
    this.#onClosed.push(listener);
  }

  /** Stops parsing until `resume` was called as often as `pause`. */
  pause(): void {
    this.#gate.pause();
  }

  resume(): void {
    this.#gate.resume();
  }

  /** Sends a line. `text` includes the line end. */
  line(text: string): void {
    if (this.#closed) return;
    this.writer.line(text);
    this.gathered();
  }

  bytes(line: Buffer): void {
    if (this.#closed) return;
    this.writer.bytes(line);
    this.gathered();
  }

  /**
   * Call this after writing to `writer`. The output is sent at the end of the turn, or immediately if there is much.
   */
  gathered(): void {
    if (this.writer.gatheredBytes > FLUSH_BYTES) this.writer.flush();
    if (this.#flushPending) return;
    this.#flushPending = true;
    this.context.turnEnd.add(this);
  }

  flush(): void {
    this.#flushPending = false;
    this.writer.flush();
  }

  tick(nowMs: number): void {
    if (this.#closed) return;
    this.#readLimits();
    const { expiry } = this.#user;
    if (expiry !== undefined && this.context.runtime.wallUs() >= expiry.atMs * 1000) {
      this.close('Authentication Expired', expiry.error);
      return;
    }
    const { writer, limits } = this;
    const pulse = this.#pulse;
    pulse.observe(nowMs, { receivedBytes: this.#receivedBytes, stalledMs: writer.stalledMs(nowMs) });
    if (pulse.isStuck({ deadlineMs: limits.writeDeadlineMs, writeBytes: writer.pendingBytes - writer.gatheredBytes })) {
      this.destroy('Slow Consumer (Write Deadline)');
      return;
    }
    if (writer.pendingBytes > 2 * limits.maxPending + MAX_PENDING_LINE_BYTES) {
      this.destroy('Slow Consumer (Pending Bytes)');
      return;
    }
    // The reference server takes a PING for a sign of life, but not +OK.
    if (this.#open && pulse.takeReceipt()) this.line(pulse.getsReceipts ? '+OK\r\n' : 'PING\r\n');
    const { roundTripMs } = this.liveness;
    if (roundTripMs !== undefined && this.#transport instanceof CompressedStream) {
      this.#transport.roundTripMeasured(roundTripMs);
    }
    const due = this.liveness.check(nowMs, this.#open);
    if (due === 'ping') this.line('PING\r\n');
    if (due === 'stale' && pulse.silentMs >= limits.pingIntervalMs * limits.pingMax) {
      this.close('Stale Connection', 'Stale Connection');
    }
  }

  /** Tests a link that may be broken: sends a PING, and closes the link if nothing arrives soon. */
  closeUnlessAlive(reason: string): void {
    const { runtime } = this.context;
    const before = this.#receivedBytes;
    this.line('PING\r\n');
    runtime.after(LINK_TEST_MS + TEST_ROUND_TRIPS * (this.liveness.roundTripMs ?? 0), () => {
      // After a stall of this process, the answer is read before deferred work runs.
      runtime.defer(() => {
        if (this.#receivedBytes === before && !this.#transport.isPaused()) this.close(reason, reason);
      });
    });
  }

  /** Closes the connection at once, and discards the pending output. */
  destroy(reason: string): void {
    if (this.#closed) return;
    this.#end(reason);
    this.writer.discard();
    this.#transport.destroy();
  }

  /**
   * Closes the connection once the other side has read the pending output, which ends with `error`. Further calls do
   * nothing.
   */
  close(reason: string, error?: string): void {
    if (this.#closed) return;
    this.#end(reason);
    if (error !== undefined) this.writer.bytes(Buffer.from(`-ERR '${error}'\r\n`));
    const transport = this.#transport;
    // Closing with unread input would reset the connection, and the other side would lose the error.
    this.#gate.open();
    this.writer.whenDrained(() => transport.end());
    this.writer.flush();
    const linger = this.context.runtime.after(LINGER_MS, () => transport.destroy());
    transport.once('close', () => {
      linger.cancel();
    });
  }

  get #receivedBytes(): number {
    return this.#transport instanceof CompressedStream ? this.#transport.receivedBytes : this.#parsedBytes;
  }

  #readLimits(): void {
    const { maxPayload, maxControlLine } = this.limits;
    this.limits = this.context.limits();
    if (this.limits.maxPayload === maxPayload && this.limits.maxControlLine === maxControlLine) return;
    this.#parser.setBounds(this.#bounds());
  }

  /** The largest message of a client must still pass after a server has added to it. */
  #bounds(): LinkBounds {
    const { maxPayload, maxControlLine } = this.limits;
    return {
      maxMessage: Math.ceil(maxPayload * BASE64_GROWTH) + ADDED_HEADER_BYTES,
      maxPayload: this.#user.maxPayload ?? Infinity,
      maxControlLine: maxControlLine * LONGER_LINES,
    };
  }

  #end(reason: string): void {
    this.#closed = true;
    this.#parser.stop();
    for (const listener of this.#onClosed) listener(reason);
  }
}

/** In use until the connection is read. */
const NO_OPERATIONS: LinkOperations = {
  onMessage: () => undefined,
  onInterest: () => undefined,
  onInterestGone: () => undefined,
  onInfo: () => undefined,
  onConnect: () => undefined,
  onError: () => undefined,
  onOversized: () => undefined,
  onPing: () => undefined,
  onPong: () => undefined,
  onFailure: () => undefined,
};
