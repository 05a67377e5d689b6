/**
 * Proves that no buffer shows its former bytes. While a simulation runs, uninitialised memory and the reused buffers of
 * connections are filled with poison, and the network and the disks watch for it.
 */
import { ChunkPool } from '../../../src/protocol/index.ts';
import { faulty, sound, withFaulty } from '../faulty.ts';

const POISON = 0xdb;
/** Checksums and random ids contain shorter runs by chance. */
const RUN = Buffer.alloc(6, POISON);

let onLeak: ((where: string) => void) | undefined;
/** The compressor may encode a repeated symbol as bytes that look like poison. This list keeps those results. */
let lookalikes: Buffer[] = [];

/** The simulated machine calls it with all bytes that leave a server. */
export function watchForPoison(bytes: Buffer, where: string): void {
  for (let at = bytes.indexOf(RUN); at !== -1; at = bytes.indexOf(RUN, at + RUN.length)) {
    const surroundings = bytes.subarray(Math.max(0, at - RUN.length), at + 2 * RUN.length);
    if (lookalikes.some((each) => each.includes(surroundings))) continue;
    onLeak?.(where);
    return;
  }
}

/** Compression would hide poison, so it is sought in `plain`. Returns `compressed`. */
export function watchCompression(plain: Buffer, compressed: Buffer): Buffer {
  watchForPoison(plain, 'the compressor');
  if (compressed.includes(RUN)) lookalikes.push(compressed);
  return compressed;
}

export async function withPoison(leaked: (where: string) => void, run: () => Promise<void>): Promise<void> {
  const allocUnsafe = Buffer.allocUnsafe.bind(Buffer);
  const allocUnsafeSlow = Buffer.allocUnsafeSlow.bind(Buffer);
  const giveBack = sound(ChunkPool, 'giveBack');
  const poisonedPool = faulty(ChunkPool, {
    giveBack(chunk, isReusable) {
      giveBack.call(this, isReusable ? poisoned(chunk) : chunk, isReusable);
    },
  });
  const clean = Object.getOwnPropertyDescriptors(Buffer);
  Buffer.allocUnsafe = (bytes) => poisoned(allocUnsafe(bytes));
  Buffer.allocUnsafeSlow = (bytes) => poisoned(allocUnsafeSlow(bytes));
  onLeak = leaked;
  try {
    await withFaulty(poisonedPool, run);
  } finally {
    onLeak = undefined;
    lookalikes = [];
    Object.defineProperties(Buffer, { allocUnsafe: clean.allocUnsafe, allocUnsafeSlow: clean.allocUnsafeSlow });
  }
}

/** The method of `Buffer` checks its arguments, which costs more than filling a small buffer. */
function poisoned<T extends Buffer>(buffer: T): T {
  Uint8Array.prototype.fill.call(buffer, POISON);
  return buffer;
}
