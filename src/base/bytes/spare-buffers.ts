/**
 * Keeps large buffers for reuse. New buffers make V8 collect the whole heap, on a small node after every 64 MiB, which
 * costs several times as much as copying those bytes. So a buffer that a large message only passes through comes from
 * here. Spare buffers are held weakly: the next full collection frees them, so they need no share of the memory budget.
 * Records are not reused, because readers keep views of them.
 */
import { cacheBytes } from '../platform/memory-limit.ts';

const MAX_SPARE_BYTES = cacheBytes(32);
/** Smaller buffers are not worth the search. */
const MIN_BYTES = 16 * 1024;
const MAX_SPARES = 256;
/** A buffer's memory is rounded up by at most this part, so that messages of similar sizes can share it. */
const ROUNDING = 1 / 16;

/** Oldest first. */
const spares: { readonly bytes: number; readonly memory: WeakRef<ArrayBufferLike> }[] = [];
let spareBytes = 0;
/** The memory of the buffers from `takeFrame` that have not been released. */
const frames = new WeakSet<ArrayBufferLike>();

/** True if a buffer of this length is reused after `giveBackBuffer`. */
export function isReusedLength(bytes: number): boolean {
  return bytes > MIN_BYTES && bytes <= MAX_SPARE_BYTES / 2;
}

/** Returns a buffer of exactly `bytes`, which may still contain another client's message. */
export function takeBuffer(bytes: number): Buffer {
  if (!isReusedLength(bytes)) return Buffer.allocUnsafeSlow(bytes);
  const step = 2 ** Math.floor(Math.log2(bytes)) * ROUNDING;
  const rounded = Math.ceil(bytes / step) * step;
  for (let at = spares.length - 1; at >= 0; at--) {
    if (spares[at]!.bytes !== rounded) continue;
    const memory = spares.splice(at, 1)[0]!.memory.deref();
    spareBytes -= rounded;
    if (memory !== undefined) return Buffer.from(memory, 0, bytes);
  }
  return Buffer.allocUnsafeSlow(rounded).subarray(0, bytes);
}

/** Call it at most once for a result of `takeBuffer`. No view of its memory may be in use any more. */
export function giveBackBuffer({ buffer, length }: Buffer): void {
  if (!isReusedLength(length)) return;
  spares.push({ bytes: buffer.byteLength, memory: new WeakRef(buffer) });
  spareBytes += buffer.byteLength;
  while (spareBytes > MAX_SPARE_BYTES || spares.length > MAX_SPARES) spareBytes -= spares.shift()!.bytes;
}

/**
 * Returns a buffer for bytes that go to one other node. Send it once, and don't use it afterwards: the link releases it
 * as soon as it has copied the bytes. A frame that is never sent is simply garbage.
 */
export function takeFrame(bytes: number): Buffer {
  if (!isReusedLength(bytes)) return Buffer.allocUnsafe(bytes);
  const frame = takeBuffer(bytes);
  frames.add(frame.buffer);
  return frame;
}

/** Reuses the memory of `frame` if that is from `takeFrame`. Any other buffer stays its owner's. */
export function releaseFrame(frame: Buffer): void {
  if (frame.length > MIN_BYTES && frames.delete(frame.buffer)) giveBackBuffer(frame);
}
