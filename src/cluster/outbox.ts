/**
 * Queues the outgoing frames of one gRPC stream to another node. It combines frames into packets, and holds back what
 * the stream can't accept yet.
 *
 * gRPC writes one packet after the other, and each takes a turn of the event loop. So while a packet is being written,
 * frames are collected for the next one. With one packet per frame, a busy node would queue frames faster than it could
 * send them.
 */
import { releaseFrame } from '../base/bytes/spare-buffers.ts';
import { dropFirst } from '../base/collections/collections.ts';
import type { Runtime } from '../base/runtime.ts';
import { encodePacket } from './wire/packet.ts';

/** A packet is complete at this size. A single larger frame still forms one packet. */
const PACKET_BYTES = 1024 * 1024;
/** Bytes written to the stream that the socket has not accepted: enough to keep it busy. Further frames wait here. */
const WRITE_AHEAD_BYTES = 4 * 1024 * 1024;
/** Counted per frame, so that many tiny frames count as well. */
const FRAME_OVERHEAD_BYTES = 16;
/** Slots of sent frames are removed at the latest when there are this many. */
const COMPACT_SLOTS = 4096;

/** Writes a packet. Calls `written` when the stream can accept another one, and no longer uses this one's memory. */
export type WritePacket = (packet: Buffer, written: () => void) => void;

export class Outbox {
  readonly #write: WritePacket;
  readonly #runtime: Runtime;
  readonly #maxBytes: number;
  /** Kinds and bodies of the frames. Those before `#head` have been sent. */
  readonly #kinds: number[] = [];
  readonly #bodies: Buffer[] = [];
  #head = 0;
  #queuedBytes = 0;
  #writingBytes = 0;
  #flushDue = false;
  #idle = true;
  #closed = false;

  constructor(write: WritePacket, runtime: Runtime, maxBytes: number) {
    this.#write = write;
    this.#runtime = runtime;
    this.#maxBytes = maxBytes;
  }

  get pendingBytes(): number {
    return this.#queuedBytes + this.#writingBytes;
  }

  /**
   * Adds a frame. Returns false if the queue is full. An `essential` frame is always accepted, because its sender only
   * repeats it after the link has broken.
   */
  push(kind: number, body: Buffer, essential: boolean): boolean {
    const bytes = body.length + FRAME_OVERHEAD_BYTES;
    const pending = this.pendingBytes;
    // A frame of any size fits into an empty queue.
    if (this.#closed || (!essential && pending > 0 && pending + bytes > this.#maxBytes)) return false;
    this.#kinds.push(kind);
    this.#bodies.push(body);
    this.#queuedBytes += bytes;
    if (!this.#flushDue && this.#mayWrite()) {
      this.#flushDue = true;
      this.#runtime.soon(this.#flush);
    }
    return true;
  }

  /** Shows the other side that this node is alive, unless something was sent since the last call. */
  ping(): void {
    if (this.#idle && this.#writingBytes === 0) this.#writePacket(this.#head);
    this.#idle = true;
  }

  /** Sends the queued frames now, without waiting for the end of the turn. */
  flushNow(): void {
    while (this.#head < this.#bodies.length && this.#writingBytes < WRITE_AHEAD_BYTES) this.#writeNext();
  }

  /** Returns the number of frames that were never written. */
  close(): number {
    const unsent = this.#bodies.length - this.#head;
    this.#closed = true;
    this.#kinds.length = 0;
    this.#bodies.length = 0;
    this.#head = 0;
    this.#queuedBytes = 0;
    return unsent;
  }

  #mayWrite(): boolean {
    return this.#writingBytes === 0 || (this.#queuedBytes >= PACKET_BYTES && this.#writingBytes < WRITE_AHEAD_BYTES);
  }

  readonly #flush = (): void => {
    this.#flushDue = false;
    while (this.#head < this.#bodies.length && this.#mayWrite()) this.#writeNext();
  };

  #writeNext(): void {
    let end = this.#head;
    let bytes = 0;
    do bytes += this.#bodies[end++]!.length;
    while (end < this.#bodies.length && bytes + this.#bodies[end]!.length <= PACKET_BYTES);
    this.#writePacket(end);
  }

  /** Writes the frames `[#head, end)` as one packet. */
  #writePacket(end: number): void {
    const packet = encodePacket(this.#kinds, this.#bodies, this.#head, end);
    let bytes = 0;
    for (let i = this.#head; i < end; i++) {
      bytes += this.#bodies[i]!.length + FRAME_OVERHEAD_BYTES;
      releaseFrame(this.#bodies[i]!);
    }
    this.#queuedBytes -= bytes;
    this.#head = end;
    this.#compact();
    this.#writingBytes += bytes;
    this.#idle = false;
    this.#write(packet, () => {
      releaseFrame(packet);
      this.#writingBytes -= bytes;
      if (!this.#closed && !this.#flushDue) this.#flush();
    });
  }

  #compact(): void {
    if (this.#head < this.#bodies.length && this.#head < COMPACT_SLOTS) return;
    dropFirst(this.#kinds, this.#head);
    dropFirst(this.#bodies, this.#head);
    this.#head = 0;
  }
}
