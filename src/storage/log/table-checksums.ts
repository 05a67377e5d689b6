/**
 * Verifies the checksums in LevelDB's table files. LevelDB writes them, but the library gives us no way to have them
 * checked, and a damaged key makes it abort the whole process.
 *
 * A table consists of blocks, each followed by its type and its checksum. The footer says where the index block is,
 * which lists the data blocks, and where the meta index is, which lists the filter.
 */
import { join } from 'node:path';
import { ByteReader } from '../../base/bytes/byte-cursors.ts';
import { copyBytes } from '../../base/bytes/byte-writing.ts';
import { crc32c, maskedCrc32c } from '../../base/bytes/checksum.ts';
import { exists, isMissing, writeDurably } from '../../base/files/durable-files.ts';
import type { FileSystem } from '../../base/files/file-system.ts';
import type { ValueCheck } from './value-check.ts';

const TABLE = '.ldb';
/** Ends the name of a table that LevelDB must not read. */
const HIDDEN = '.hidden';
const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const TRAILER_BYTES = 5;
/** A key in a table ends with the kind of its entry, and seven bytes of a sequence number. */
const KEY_SUFFIX_BYTES = 8;
const [DELETION, VALUE] = [0, 1];
const UNCOMPRESSED = 0;
/** LevelDB reports a block of this type as corrupt, and doesn't look inside. */
const UNKNOWN_TYPE = 0xff;

/** The block lies in [start, end) of its table, and its type at `end`. */
interface Block {
  readonly start: number;
  readonly end: number;
}

interface DamagedTable {
  readonly path: string;
  readonly content: Buffer;
  /** Undefined if the footer or the index block is damaged, so that no other can be found. */
  readonly blocks: readonly Block[] | undefined;
}

export function isWholeTable(content: Buffer): boolean {
  return damagedBlocks(content)?.length === 0;
}

/**
 * Verifies the values in a whole table by their own checksums, which a merge does not renew. For each block, it yields
 * a checksum of every wrong entry, by which the entry can be recognised in another table.
 */
export function* wrongEntries(table: Buffer, isIntact: ValueCheck): Iterable<readonly number[]> {
  const footer = new ByteReader(table, table.length - FOOTER_BYTES);
  const [, index] = [readBlock(footer), readBlock(footer)];
  if (table[index.end] !== UNCOMPRESSED) return;
  for (const { start, end } of listedBlocks(table.subarray(index.start, index.end))) {
    if (table[end] === UNCOMPRESSED) yield wrongEntriesOfBlock(table.subarray(start, end), isIntact);
  }
}

/** Each entry has only the part of its key that differs from the key before. */
function wrongEntriesOfBlock(block: Buffer, isIntact: ValueCheck): number[] {
  const wrong: number[] = [];
  let stored = Buffer.alloc(0);
  for (const entries = new ByteReader(block), end = endOfEntries(block); entries.at < end;) {
    const [sharedBytes, ownBytes, valueBytes] = [entries.varint(), entries.varint(), entries.varint()];
    if (stored.length !== sharedBytes + ownBytes) stored = Buffer.concat([stored], sharedBytes + ownBytes);
    copyBytes(stored, sharedBytes, block, entries.at, (entries.at += ownBytes));
    const kind = stored[stored.length - KEY_SUFFIX_BYTES];
    if (kind === DELETION && valueBytes === 0) continue;
    const key = stored.subarray(0, -KEY_SUFFIX_BYTES);
    const value = block.subarray(entries.at, (entries.at += valueBytes));
    if (kind !== VALUE || !isIntact(key, value)) wrong.push(crc32c(value, crc32c(key)));
  }
  return wrong;
}

/** Returns the paths of the tables that are damaged, or that a crash has left unfinished. */
export async function findDamagedTables(files: FileSystem, directory: string): Promise<string[]> {
  const paths: string[] = [];
  for await (const { path } of damagedTables(files, directory)) paths.push(path);
  return paths;
}

/** Returns the name of a table without damage, if the directory exists and has one. */
export async function findWholeTable(files: FileSystem, directory: string): Promise<string | undefined> {
  for (const name of (await exists(files, directory)) ? await files.list(directory) : []) {
    if (name.endsWith(TABLE) && isWholeTable(await files.readFile(join(directory, name)))) return name;
  }
  return undefined;
}

/** LevelDB refuses to open a database that needs a hidden table. */
export async function hideTables(files: FileSystem, paths: readonly string[]): Promise<void> {
  for (const path of paths) await files.rename(path, path + HIDDEN);
}

export function unhiddenName(name: string): string {
  return name.endsWith(HIDDEN) ? name.slice(0, -HIDDEN.length) : name;
}

export async function removeHiddenTables(files: FileSystem, directory: string): Promise<void> {
  for (const path of await hiddenTables(files, directory)) await files.remove(path);
}

/** Marks the damaged blocks, so that a repair leaves them out. Tables are replaced, because they may be hard links. */
export async function markDamagedBlocks(files: FileSystem, directory: string): Promise<void> {
  for (const path of await hiddenTables(files, directory)) await files.rename(path, unhiddenName(path));
  for await (const { path, content, blocks } of damagedTables(files, directory)) {
    await files.remove(path);
    if (blocks === undefined) continue;
    for (const { end } of blocks) content[end] = UNKNOWN_TYPE;
    await writeDurably(files, path, content);
  }
}

async function hiddenTables(files: FileSystem, directory: string): Promise<string[]> {
  return (await files.list(directory)).filter((name) => name.endsWith(HIDDEN)).map((name) => join(directory, name));
}

async function* damagedTables(files: FileSystem, directory: string): AsyncIterable<DamagedTable> {
  for (const name of await files.list(directory)) {
    if (!name.endsWith(TABLE)) continue;
    const path = join(directory, name);
    const content = await files.readFile(path).catch((error: unknown) => {
      if (!isMissing(error)) throw error;
      return Buffer.alloc(0);
    });
    const blocks = damagedBlocks(content);
    if (blocks?.length !== 0) yield { path, content, blocks };
  }
}

function damagedBlocks(table: Buffer): Block[] | undefined {
  if (table.length < FOOTER_BYTES || !table.subarray(-MAGIC.length).equals(MAGIC)) return undefined;
  const footer = new ByteReader(table, table.length - FOOTER_BYTES);
  const [metaIndex, index] = [readBlock(footer), readBlock(footer)];
  if (!isIntact(table, index) || !isInside(table, metaIndex)) return undefined;
  // Only a repair compresses, and its tables are merged into new ones at once.
  const listedIn = ({ start, end }: Block): Block[] =>
    table[end] === UNCOMPRESSED ? listedBlocks(table.subarray(start, end)) : [];
  const others = isIntact(table, metaIndex) ? listedIn(metaIndex) : [metaIndex];
  return [...listedIn(index), ...others].filter((block) => !isIntact(table, block));
}

/** A block has its entries, then the offsets of some of them, and finally the number of those. */
function endOfEntries(block: Buffer): number {
  return block.length - 4 * (block.readUInt32LE(block.length - 4) + 1);
}

/** An index block has an entry for each data block. */
function listedBlocks(index: Buffer): Block[] {
  const entriesEnd = endOfEntries(index);
  const blocks: Block[] = [];
  for (const entries = new ByteReader(index); entries.at < entriesEnd;) {
    // The other two are the lengths of the key's shared prefix and of the value.
    const [, keyBytes] = [entries.varint(), entries.varint(), entries.varint()];
    entries.at += keyBytes;
    blocks.push(readBlock(entries));
  }
  return blocks;
}

function readBlock(handle: ByteReader): Block {
  const start = handle.varint();
  return { start, end: start + handle.varint() };
}

function isInside(table: Buffer, { end }: Block): boolean {
  return end + TRAILER_BYTES <= table.length - FOOTER_BYTES;
}

function isIntact(table: Buffer, block: Block): boolean {
  const { start, end } = block;
  return isInside(table, block) && maskedCrc32c(table.subarray(start, end + 1)) === table.readUInt32LE(end + 1);
}
