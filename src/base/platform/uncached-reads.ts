/**
 * Reads files past the page cache, where the system allows that. Such a read shows what the disk itself holds, and
 * evicts nothing that clients need.
 */
import { constants } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { Semaphore } from '../concurrency/semaphore.ts';
import { openWithRetries } from './open-files.ts';

/** The offset and the length of a direct read, and the address of its buffer, must be multiples of this. */
const PAGE_BYTES = 4096;
/** The address of any buffer is a multiple of this. */
const ADDRESS_STEP = 8;
const PIECE_BYTES = 512 * 1024;
/** Only Linux has the flag. */
const { O_RDONLY, O_DIRECT = 0 } = constants as { readonly O_RDONLY: number; readonly O_DIRECT?: number };

/** All reads share one buffer. */
const reads = new Semaphore(1);
let memory: Buffer | undefined;
/** Where the aligned part of `memory` begins, as far as reads have shown. */
let alignedAt = 0;

/** See `FileSystem.readUncached`. */
export function readUncached(path: string, offset: number, bytes: number): Promise<Buffer> {
  return reads.run(() =>
    read(path, O_DIRECT, offset, bytes).catch((error: unknown) => {
      if (!isRefused(error)) throw error;
      return read(path, 0, offset, bytes);
    }),
  );
}

async function read(path: string, flags: number, offset: number, bytes: number): Promise<Buffer> {
  await using file = await openWithRetries(path, O_RDONLY | flags);
  const content = Buffer.allocUnsafeSlow(bytes);
  let done = 0;
  while (done < bytes) {
    const skipped = (offset + done) % PAGE_BYTES;
    const length = Math.min(PIECE_BYTES, Math.ceil((skipped + bytes - done) / PAGE_BYTES) * PAGE_BYTES);
    const piece = await readPages(file, offset + done - skipped, length);
    done += piece.subarray(skipped).copy(content, done);
    if (piece.length < length) break;
  }
  return content.subarray(0, done);
}

/** JavaScript can't see the address of a buffer, so the first read tries one start after the other. */
async function readPages(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  memory ??= Buffer.allocUnsafeSlow(PAGE_BYTES + PIECE_BYTES);
  for (let attempt = 1; ; attempt++) {
    try {
      const { bytesRead } = await file.read(memory, alignedAt, length, offset);
      return memory.subarray(alignedAt, alignedAt + bytesRead);
    } catch (error) {
      if (!isRefused(error) || attempt === PAGE_BYTES / ADDRESS_STEP) throw error;
      alignedAt = (alignedAt + ADDRESS_STEP) % PAGE_BYTES;
    }
  }
}

/** True if the file system has no direct reads, or the read was not aligned. */
function isRefused(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EINVAL';
}
