/**
 * Encodes and decodes `Packet` of proto/cluster.proto, which carries many frames in one gRPC message. All replicated
 * bytes pass here. Like appends.ts, it stands in for generated code, which makes objects for each frame.
 */
import protobuf from 'protobufjs/minimal.js';
import { varintBytes, writeVarint } from '../../base/bytes/byte-writing.ts';
import { takeFrame } from '../../base/bytes/spare-buffers.ts';

/** Protobuf tags of `Packet.frames`, `Frame.kind` and `Frame.body`. */
const FRAMES_TAG = 0x0a;
const KIND_TAG = 0x08;
const BODY_TAG = 0x12;
const WIRE_TYPE = 0x07;
const EMPTY = Buffer.alloc(0);

/** Encodes the frames `[from, to)`, given as two arrays. */
export function encodePacket(kinds: readonly number[], bodies: readonly Buffer[], from: number, to: number): Buffer {
  let bytes = 0;
  for (let i = from; i < to; i++) {
    const length = frameBytes(kinds[i]!, bodies[i]!);
    bytes += fieldBytes(length) + length;
  }
  const packet = takeFrame(bytes);
  for (let i = from, at = 0; i < to; i++) {
    const body = bodies[i]!;
    at = writeField(packet, at, FRAMES_TAG, frameBytes(kinds[i]!, body));
    at = writeField(packet, at, KIND_TAG, kinds[i]!);
    if (body.length === 0) continue;
    at = writeField(packet, at, BODY_TAG, body.length);
    packet.set(body, at);
    at += body.length;
  }
  return packet;
}

function frameBytes(kind: number, body: Buffer): number {
  return fieldBytes(kind) + (body.length === 0 ? 0 : fieldBytes(body.length) + body.length);
}

/** The size of a tag with a number of seven bits per byte. */
function fieldBytes(value: number): number {
  return 1 + varintBytes(value);
}

function writeField(target: Buffer, at: number, tag: number, value: number): number {
  target[at] = tag;
  return writeVarint(target, at + 1, value);
}

/**
 * Passes each frame to `each`, in order; bodies are views of `packet`. Stops and returns false at a malformed frame, or
 * when `each` returns false. Fields of later versions are skipped.
 */
export function decodePacket(packet: Buffer, each: (kind: number, body: Buffer) => boolean): boolean {
  const reader = new protobuf.BufferReader(packet);
  while (reader.pos < packet.length) {
    let kind = 0;
    let body: Buffer = EMPTY;
    try {
      const field = reader.uint32();
      if (field !== FRAMES_TAG) {
        reader.skipType(field & WIRE_TYPE);
        continue;
      }
      const end = reader.uint32() + reader.pos;
      while (reader.pos < end) {
        const tag = reader.uint32();
        if (tag === KIND_TAG) kind = reader.uint32();
        else if (tag === BODY_TAG) body = reader.bytes() as Buffer;
        else reader.skipType(tag & WIRE_TYPE);
      }
      if (reader.pos !== end) return false;
    } catch {
      return false;
    }
    if (!each(kind, body)) return false;
  }
  return true;
}
