/**
 * Stands in for the work that Node.js does in other threads, or with the system's randomness: neither would follow the
 * virtual clock or the seed. The ciphers and the compression themselves are the real ones.
 */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import zlib from 'node:zlib';
import type { Random } from '../random.ts';
import { watchCompression } from './poison.ts';

type Done = (error: null, result: Buffer) => void;

export async function withoutThreadPool(random: Random, run: () => Promise<void>): Promise<void> {
  const { scrypt, randomBytes } = crypto;
  const { brotliCompress, brotliCompressSync, brotliDecompress } = zlib;
  const compress = (data: Buffer, options: object): Buffer => watchCompression(data, brotliCompressSync(data, options));
  const atOnce = (work: (data: Buffer, options: object) => Buffer) => (data: Buffer, options: object, done: Done) => {
    done(null, work(data, options));
  };
  Object.assign(crypto, {
    randomBytes: (bytes: number) => Buffer.from(Array.from({ length: bytes }, () => random.below(256))),
    scrypt(...[key, salt, bytes, , done]: [string, Buffer, number, object, Done]) {
      done(null, crypto.scryptSync(key, salt, bytes, { N: 2 }));
    },
  });
  replaceInZlib({
    brotliCompress: atOnce(compress),
    brotliCompressSync: compress,
    brotliDecompress: atOnce(zlib.brotliDecompressSync),
  });
  try {
    await run();
  } finally {
    Object.assign(crypto, { scrypt, randomBytes });
    replaceInZlib({ brotliCompress, brotliCompressSync, brotliDecompress });
  }
}

function replaceInZlib(functions: object): void {
  for (const [name, value] of Object.entries(functions)) Object.defineProperty(zlib, name, { value: value as unknown });
  syncBuiltinESMExports();
}
