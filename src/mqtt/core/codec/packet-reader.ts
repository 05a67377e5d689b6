/**
 * Splits the bytes from an MQTT client into packets. Packets that lie within one chunk are decoded in place. A packet's
 * size is checked before any of its body is kept, and a large one is only read once there is memory for it.
 */
import { ANNOUNCED_BYTES, type InputMemory, NO_BYTES } from '../../../protocol/index.ts';
import { PacketDecoder } from './decoder.ts';
import { FieldReader, malformed, MAX_VARINT_BYTES } from './field-reader.ts';
import { PacketError, type PacketHandler, REASON, type Version, PUBLISH } from './packets.ts';
import { readProperties } from './properties.ts';

/** Room for a will, a JWT and the other fields of CONNECT, each of which has at most 64 KiB. */
const MAX_CONNECT_BYTES = 256 * 1024;
/** An incomplete packet above this size needs a reservation from `InputMemory`. */
const LARGE_PACKET_BYTES = 16 * 1024;

const QOS_BITS = 0b0110;

export class PacketReader {
  /** Largest packet that is accepted, with its fixed header. */
  maxPacketBytes = MAX_CONNECT_BYTES;
  /** Number of packets that were read. */
  packets = 0;
  readonly #handler: PacketHandler;
  readonly #decoder: PacketDecoder;
  readonly #memory: InputMemory | undefined;
  /** Copies of the input that is not decoded yet. The first begins with a packet. */
  #held: Buffer[] = [];
  #heldBytes = 0;
  /** Size of the first held packet, or a lower bound of it. */
  #neededBytes = 0;
  #hasReservation = false;
  /** True once the incomplete packet may arrive without a further pause. */
  #isAdmitted = false;
  #state: 'reading' | 'paused' | 'stopped' = 'reading';

  /** `memory` undefined: there is always room. */
  constructor(handler: PacketHandler, memory?: InputMemory) {
    this.#handler = handler;
    this.#decoder = new PacketDecoder(handler);
    this.#memory = memory;
  }

  get version(): Version | undefined {
    return this.#decoder.version;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** True if input waits for `resume` that may contain a whole packet. */
  get hasBacklog(): boolean {
    return this.#heldBytes > 0 && this.#heldBytes >= this.#neededBytes;
  }

  /** `chunk` needs to be valid only during the call. */
  feed(chunk: Buffer): void {
    if (this.#state === 'stopped') return;
    if (this.#state === 'paused') {
      this.#hold(chunk);
    } else if (this.#heldBytes + chunk.length < this.#neededBytes) {
      this.#hold(chunk);
      this.#admit();
    } else {
      this.#read(this.#heldBytes === 0 ? chunk : Buffer.concat([...this.#held, chunk]));
    }
  }

  /** Takes effect after the current packet. */
  pause(): void {
    if (this.#state === 'reading') this.#state = 'paused';
  }

  resume(): void {
    if (this.#state !== 'paused') return;
    this.#state = 'reading';
    if (this.hasBacklog) this.#read(this.#held.length === 1 ? this.#held[0]! : Buffer.concat(this.#held));
  }

  /** Ignores all further input. */
  stop(): void {
    this.#state = 'stopped';
    this.#forget();
    this.#releaseReservation();
  }

  #read(input: Buffer): void {
    this.#forget();
    try {
      const end = this.#readPackets(input);
      if (this.#state === 'stopped') return;
      if (end === 0 && this.#hasReservation) {
        // A large packet that has to wait keeps its reservation. `input` was joined from its pieces, so it stays valid.
        this.#held = [input];
        this.#heldBytes = input.length;
        return;
      }
      this.#releaseReservation();
      if (end === input.length) return;
      this.#hold(input.subarray(end));
      this.#admit();
    } catch (error) {
      if (!(error instanceof PacketError)) throw error;
      this.stop();
      this.#handler.onFailure(error);
    } finally {
      this.#decoder.release();
    }
  }

  /** Announces an incomplete PUBLISH, as `ProtocolParser` does a message, and then reserves memory for any packet. */
  #admit(): void {
    if (this.#isAdmitted || this.#neededBytes <= ANNOUNCED_BYTES) return;
    const topic = topicOfPublish(this.#held[0]!, this.version);
    if (topic !== undefined) this.#handler.onLargePublish?.(topic, this.#neededBytes);
    if (this.#state !== 'reading') {
      this.#releaseReservation();
      return;
    }
    this.#hasReservation = this.#neededBytes > LARGE_PACKET_BYTES;
    this.#isAdmitted = !this.#hasReservation || (this.#memory?.reserve(this.#neededBytes) ?? true);
  }

  /** Returns the start of the first packet that was not read. */
  #readPackets(input: Buffer): number {
    let start = 0;
    while (start < input.length && this.#state === 'reading') {
      const first = input[start]!;
      this.#decoder.begin(first);
      let at = start + 1;
      let length = 0;
      for (let index = 0, byte = 0x80; byte >= 0x80; index++) {
        if (index === MAX_VARINT_BYTES) throw malformed('the remaining length has more than four bytes');
        if (at === input.length) return this.#lack(start, at + 1);
        byte = input[at++]!;
        length |= (byte & 0x7f) << (7 * index);
      }
      const end = at + length;
      if (end - start > this.maxPacketBytes)
        throw new PacketError(REASON.tooLarge, `a packet has ${end - start} bytes, more than ${this.maxPacketBytes}`);
      if (end > input.length) return this.#lack(start, end);
      if (!this.#decoder.decode(first, input, at, end)) break;
      this.packets++;
      start = end;
    }
    return start;
  }

  #lack(start: number, end: number): number {
    this.#neededBytes = end - start;
    return start;
  }

  /** Small pieces are joined, so that a client which sends byte by byte can't make the list long. */
  #hold(bytes: Buffer): void {
    const isShort = (this.#held.at(-1)?.length ?? Infinity) < LARGE_PACKET_BYTES / 16;
    const before = isShort ? this.#held.pop()! : NO_BYTES;
    const copy = Buffer.allocUnsafeSlow(before.length + bytes.length);
    bytes.copy(copy, before.copy(copy));
    this.#held.push(copy);
    this.#heldBytes += bytes.length;
  }

  #forget(): void {
    if (this.#heldBytes > 0) this.#held = [];
    this.#heldBytes = this.#neededBytes = 0;
    this.#isAdmitted = false;
  }

  #releaseReservation(): void {
    if (!this.#hasReservation) return;
    this.#hasReservation = false;
    this.#memory?.release();
  }
}

/**
 * Returns the topic, or else its alias. `start`: the beginning of a packet, with its whole fixed header. Undefined: no
 * PUBLISH, or too little of it has arrived.
 */
function topicOfPublish(start: Buffer, version: Version | undefined): Buffer | number | undefined {
  if (start[0]! >> 4 !== PUBLISH) return undefined;
  const fields = new FieldReader().open(start, 1, start.length);
  try {
    fields.varint();
    const topic = start.subarray(fields.skip(fields.uint16()), fields.at);
    if (topic.length > 0 || version !== 5) return topic;
    if ((start[0]! & QOS_BITS) !== 0) fields.uint16();
    return readProperties(fields, 'publish')?.topicAlias;
  } catch (error) {
    // If the packet is malformed, the decoder says so once it is complete.
    if (error instanceof PacketError) return undefined;
    throw error;
  }
}
