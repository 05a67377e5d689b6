/**
 * The simulated network, which behaves like TCP. A connection loses and reorders nothing: a cut only holds its data
 * back. The kernel of a killed process closes its connections, whereas a machine without power says nothing.
 */
import type { Random } from '../random.ts';
import type { VirtualTime } from '../virtual-time.ts';
import { type FrameFaults, NO_FRAME_FAULTS } from './frame-faults.ts';
import { watchForPoison } from './poison.ts';
import type { Process } from './process.ts';

/** Bytes that the kernel accepts from a writer before the receiver has read them. */
const WINDOW_BYTES = 256 * 1024;
const PACKET_OVERHEAD_BYTES = 64;
/** A connection on a thin path notices a change of its share within this time. */
const THIN_STEP_MS = 50;
/** After a cut, TCP sends again within the time that the cut lasted, and within this one. */
const MAX_RETRANSMIT_MS = 1000;
/** TCP repeats a lost packet quickly if a later one shows the gap, and otherwise after a timeout, which doubles. */
const LOSS = { quickShare: 0.5, quickMs: 10, timeoutMs: 200 };

/** The way from one machine to another. Faults may overlap, so each kind is counted or summed. */
export class Path {
  /** The writes to its sockets so far, and their size. */
  packets = 0;
  sentBytes = 0;
  cuts = 0;
  extraDelayMs = 0;
  bytesPerMs = Infinity;
  /** A larger write arrives in several reads. */
  maxReadBytes = Infinity;
  /** Share of the packets that TCP has to send again, below 1. The data behind such a packet waits for it. */
  lossChance = 0;
  /** Time between two reads of a busy receiver, which gets its data in bursts. 0: it reads at once. */
  burstMs = 0;
  /** Pipes that share `bytesPerMs`, and until when each is sending. */
  readonly sending = new Map<object, number>();
}

export interface SocketEvents {
  data(bytes: Buffer): void;
  /** The other side has ended the connection, or has refused it. */
  ended(): void;
}

interface Segment {
  /** `open` is the first segment to a listener, `end` the last of a pipe. */
  readonly content: Buffer | 'open' | 'end';
  readonly dueMs: number;
  /** It doesn't arrive before this time, as long as its path loses packets. */
  readonly repeatedAtMs: number;
  /** Bytes that have not passed a thin path yet. */
  unsentBytes: number;
}

type Written = (error?: Error) => void;

interface Listener {
  readonly process: Process;
  readonly accept: (socket: Socket) => void;
}

/** One end of a connection, with the segments that it has sent and that have not arrived yet. */
export class Socket {
  readonly host: string;
  /** Set it before the current event ends. */
  events: SocketEvents | undefined;
  /** Undefined until a listener has accepted the connection. */
  process: Process | undefined;
  peer!: Socket;
  readonly #network: Network;
  readonly #port: number;
  #segments: Segment[] = [];
  #queuedBytes = 0;
  /** When the latest lost packet gets through. Data that is written until then travels with it. */
  #repeatedAtMs = 0;
  #whenCapacity: Written[] = [];
  #isMoving = false;
  #isPaused = false;
  #isReading = true;
  #hasEnded = false;

  constructor(network: Network, host: string, port: number) {
    this.#network = network;
    this.host = host;
    this.#port = port;
  }

  open(): void {
    this.#send('open');
  }

  /** Keeps `bytes`, which must not change afterwards. `written` gets an error if the connection was ended or reset. */
  write(bytes: Buffer, written?: Written): void {
    if (this.#hasEnded) {
      if (written !== undefined) this.#failWrite(written);
      return;
    }
    watchForPoison(bytes, 'the network');
    const path = this.#network.path(this.host, this.peer.host);
    path.packets++;
    path.sentBytes += bytes.length;
    this.#queuedBytes += bytes.length;
    let rest = bytes;
    for (; rest.length > path.maxReadBytes; rest = rest.subarray(path.maxReadBytes))
      this.#send(rest.subarray(0, path.maxReadBytes));
    this.#send(rest);
    if (written === undefined) return;
    if (this.#queuedBytes <= WINDOW_BYTES) this.process!.defer(written);
    else this.#whenCapacity.push(written);
  }

  /** Ends the writing direction, after the data so far. */
  end(): void {
    if (!this.#hasEnded) this.#send('end');
    this.#hasEnded = true;
  }

  /** Ends both directions. No event follows. */
  close(): void {
    this.end();
    this.#stopReading();
  }

  /** Forgets the connection without a word. The peer learns of that when its next segment arrives. */
  vanish(): void {
    this.#segments = [];
    this.#hasEnded = false;
    this.#stopReading();
  }

  /** Drops what is on its way, and tells the process that the connection has ended. */
  reset(): void {
    this.#segments = [];
    this.#hasEnded = true;
    this.process?.whenAwake(this.#tell.bind(this, 'end'));
    for (const written of this.#whenCapacity.splice(0)) this.#failWrite(written);
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.peer.#moveIn(0);
  }

  #failWrite(written: Written): void {
    this.process!.defer(() => {
      written(Object.assign(new Error('write EPIPE'), { code: 'EPIPE', syscall: 'write' }));
    });
  }

  #stopReading(): void {
    this.#isReading = false;
    this.#network.closed(this);
    this.resume();
  }

  #send(content: Segment['content']): void {
    const { time } = this.#network;
    const bytes = typeof content === 'string' ? 0 : content.length;
    if (time.nowMs >= this.#repeatedAtMs) this.#repeatedAtMs = time.nowMs + this.#network.lossDelayMs(this);
    const dueMs = Math.max(this.#network.arrivalMs(this), this.#segments.at(-1)?.dueMs ?? 0);
    this.#segments.push({
      content,
      dueMs,
      repeatedAtMs: this.#repeatedAtMs,
      unsentBytes: bytes + PACKET_OVERHEAD_BYTES,
    });
    this.#moveIn(dueMs - time.nowMs);
  }

  /** A process that wakes up reads a socket in one go, so none of its deferred tasks runs between two segments. */
  #moveIn(delayMs: number, continuesRead = false): void {
    if (this.#isMoving) return;
    this.#isMoving = true;
    const [{ time }, reader] = [this.#network, this.peer.process];
    const readsFirst = reader !== undefined && (reader.wakesWithTimers || continuesRead);
    const leftMs = reader === undefined ? -1 : reader.frozenUntilMs - time.nowMs;
    // With a delay instead of the moment, a rounding error could put the read behind the deferred tasks.
    if (leftMs >= Math.max(0, delayMs))
      time.scheduleInPhase(reader!.frozenUntilMs, readsFirst ? 'reads' : 'any', this.#move);
    else time.schedule(delayMs, this.#move);
  }

  /** Delivers the first segment, or waits until that is possible. */
  readonly #move = (): void => {
    const { peer } = this;
    const network = this.#network;
    const first = this.#segments[0];
    this.#isMoving = false;
    if (first === undefined || peer.#isPaused) return;
    const waitMs = Math.max(first.dueMs, peer.process?.frozenUntilMs ?? 0) - network.time.nowMs;
    const lostMs = first.repeatedAtMs - network.time.nowMs;
    if (waitMs > 1e-6) {
      this.#moveIn(waitMs);
    } else if (lostMs > 1e-6 && network.path(this.host, peer.host).lossChance > 0) {
      this.#moveIn(Math.min(lostMs, MAX_RETRANSMIT_MS));
    } else if (network.isCut(this.host, peer.host)) {
      this.#isMoving = true;
      network.afterCut(this.host, peer.host, this.#move);
    } else if (first.unsentBytes > 0 && network.path(this.host, peer.host).bytesPerMs < Infinity) {
      this.#moveIn(network.squeeze(this, first));
    } else {
      this.#segments.shift();
      if (this.#segments.length > 0) this.#moveIn(this.#segments[0]!.dueMs - network.time.nowMs, true);
      if (typeof first.content !== 'string') this.#arrived(first.content.length);
      peer.#receive(first.content);
    }
  };

  #arrived(bytes: number): void {
    this.#queuedBytes -= bytes;
    if (this.#queuedBytes > WINDOW_BYTES || this.#whenCapacity.length === 0) return;
    for (const written of this.#whenCapacity) this.process!.defer(written);
    this.#whenCapacity = [];
  }

  #receive(content: Segment['content']): void {
    if (!this.#isReading) this.end();
    else if (content === 'open') this.#network.accept(this, this.#port);
    else this.process!.whenAwake(this.#tell.bind(this, content));
  }

  #tell(content: Buffer | 'end'): void {
    if (!this.#isReading) return;
    if (content === 'end') this.events?.ended();
    else {
      this.events?.data(content);
      this.process!.onInput?.(this.peer.host, content);
    }
  }
}

export class Network {
  readonly time: VirtualTime;
  /** Mean delay in one direction, without faults. */
  delayMs = 0.2;
  /** They affect only the nodes that the inspector is attached to. */
  readonly frameFaults: FrameFaults = { ...NO_FRAME_FAULTS };
  readonly #random: Random;
  readonly #paths = new Map<string, Map<string, Path>>();
  readonly #listeners = new Map<string, Listener>();
  readonly #sockets = new Set<Socket>();
  readonly #withoutPower = new Set<string>();
  #held: { readonly from: string; readonly to: string; readonly sinceMs: number; readonly retry: () => void }[] = [];

  constructor(time: VirtualTime, random: Random) {
    this.time = time;
    this.#random = random;
  }

  /** The longest delay in one direction, without faults. */
  get maxDelayMs(): number {
    return 1.5 * this.delayMs;
  }

  path(from: string, to: string): Path {
    let paths = this.#paths.get(from);
    if (paths === undefined) this.#paths.set(from, (paths = new Map<string, Path>()));
    let path = paths.get(to);
    if (path === undefined) paths.set(to, (path = new Path()));
    return path;
  }

  /** Returns a function that stops listening. */
  listen(process: Process, port: number, accept: (socket: Socket) => void): () => void {
    const address = `${process.host}:${port}`;
    this.#listeners.set(address, { process, accept });
    return () => this.#listeners.delete(address);
  }

  /** Returns a socket that can be written to at once. */
  connect(process: Process, address: string): Socket {
    const [host = '', port] = address.split(':');
    const [near, far] = [new Socket(this, process.host, 0), new Socket(this, host, Number(port))];
    near.process = process;
    near.peer = far;
    far.peer = near;
    this.#sockets.add(near);
    near.open();
    return near;
  }

  /** Closes the connections of a process that has ended. */
  processEnded(process: Process): void {
    for (const socket of this.#sockets) if (socket.process === process) socket.close();
  }

  /** Resets the open connections between two hosts, as a firewall may. */
  reset(a: string, b: string): void {
    const open = [...this.#sockets].filter(({ host, peer }) => host === a && peer.host === b && peer.process);
    for (const socket of open.flatMap((each) => [each, each.peer])) socket.reset();
  }

  powerOff(host: string): void {
    this.#withoutPower.add(host);
    for (const socket of this.#sockets) if (socket.host === host) socket.vanish();
  }

  powerOn(host: string): void {
    if (this.#withoutPower.delete(host)) this.#retransmit();
  }

  /** Cuts one direction. Returns a function that mends it. */
  cut(from: string, to: string): () => void {
    const path = this.path(from, to);
    path.cuts++;
    return () => {
      path.cuts--;
      this.#retransmit();
    };
  }

  isCut(from: string, to: string): boolean {
    return this.path(from, to).cuts > 0 || this.#withoutPower.has(to) || this.#withoutPower.has(from);
  }

  /** For sockets: calls `retry` some time after the cut has ended. */
  afterCut(from: string, to: string, retry: () => void): void {
    this.#held.push({ from, to, retry, sinceMs: this.time.nowMs });
  }

  /** For sockets: when a segment that is sent now arrives, if its path is not thin. */
  arrivalMs(socket: Socket): number {
    const { extraDelayMs, burstMs } = this.path(socket.host, socket.peer.host);
    const atMs = this.time.nowMs + extraDelayMs + this.delayMs * (0.5 + this.#random.next());
    return burstMs === 0 ? atMs : Math.ceil(atMs / burstMs) * burstMs;
  }

  /** For sockets: how long TCP has to repeat a packet that is sent now. */
  lossDelayMs(socket: Socket): number {
    const { lossChance } = this.path(socket.host, socket.peer.host);
    const random = this.#random;
    if (lossChance === 0 || !random.chance(lossChance)) return 0;
    let delayMs = random.chance(LOSS.quickShare) ? LOSS.quickMs : LOSS.timeoutMs;
    while (random.chance(lossChance)) delayMs += delayMs + LOSS.timeoutMs;
    return delayMs;
  }

  /** For sockets: sends a part of a segment over a thin path, and returns how long that takes. Connections share evenly. */
  squeeze(socket: Socket, segment: Segment): number {
    const { bytesPerMs, sending } = this.path(socket.host, socket.peer.host);
    const { nowMs } = this.time;
    for (const [other, untilMs] of sending) if (untilMs < nowMs || other === socket) sending.delete(other);
    const ownBytesPerMs = bytesPerMs / (sending.size + 1);
    const bytes = Math.min(segment.unsentBytes, Math.ceil(ownBytesPerMs * THIN_STEP_MS));
    segment.unsentBytes -= bytes;
    sending.set(socket, nowMs + bytes / ownBytesPerMs);
    return bytes / ownBytesPerMs;
  }

  /** For sockets: gives a new connection to its listener, or refuses it. */
  accept(socket: Socket, port: number): void {
    const listener = this.#listeners.get(`${socket.host}:${port}`);
    if (listener?.process.isAlive !== true) {
      socket.close();
      return;
    }
    // The kernel accepts for a frozen process too.
    socket.process = listener.process;
    this.#sockets.add(socket);
    socket.pause();
    listener.process.whenAwake(() => {
      socket.resume();
      listener.accept(socket);
    });
  }

  /** For sockets. */
  closed(socket: Socket): void {
    this.#sockets.delete(socket);
  }

  #retransmit(): void {
    const held = this.#held;
    this.#held = [];
    for (const each of held) {
      const spanMs = Math.min(MAX_RETRANSMIT_MS, this.time.nowMs - each.sinceMs);
      if (this.isCut(each.from, each.to)) this.#held.push(each);
      else this.time.schedule(spanMs * this.#random.next(), each.retry);
    }
  }
}
