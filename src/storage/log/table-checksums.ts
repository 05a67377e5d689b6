/**
 * Verifies the checksums in LevelDB's table files. LevelDB writes them, but the library gives us no way to have them
 * checked, and a damaged key makes it abort the whole process.
 *
 * A table consists of blocks, each followed by its type and its checksum. The footer says where the index block is,
 * which lists the data blocks.
 */
import { join } from 'node:path';
import { ByteReader } from '../../base/bytes/byte-cursors.ts';
import { maskedCrc32c } from '../../base/bytes/checksum.ts';
import { writeDurably } from '../../base/durable-files.ts';
import type { FileSystem } from '../../base/file-system.ts';

const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const TRAILER_BYTES = 5;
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
  /** Undefined if the index block is damaged, so that no other can be found. */
  readonly blocks: readonly Block[] | undefined;
}

/** Reads the tables in `directory` until one is damaged, and returns its path. No process may have them open. */
export async function findDamagedTable(files: FileSystem, directory: string): Promise<string | undefined> {
  for await (const { path } of damagedTables(files, directory)) return path;
  return undefined;
}

/** Marks the damaged blocks, so that a repair leaves them out. Tables are replaced, because they may be hard links. */
export async function markDamagedBlocks(files: FileSystem, directory: string): Promise<void> {
  for await (const { path, content, blocks } of damagedTables(files, directory)) {
    await files.remove(path);
    if (blocks === undefined) continue;
    for (const { end } of blocks) content[end] = UNKNOWN_TYPE;
    await writeDurably(files, path, content);
  }
}

async function* damagedTables(files: FileSystem, directory: string): AsyncIterable<DamagedTable> {
  for (const name of await files.list(directory)) {
    if (!name.endsWith('.ldb')) continue;
    const path = join(directory, name);
    const content = await files.readFile(path);
    const blocks = damagedBlocks(content);
    if (blocks?.length !== 0) yield { path, content, blocks };
  }
}

function damagedBlocks(table: Buffer): Block[] | undefined {
  // A crash leaves an unfinished table behind. If LevelDB needs one without a footer, it reports that by itself.
  if (table.length < FOOTER_BYTES || !table.subarray(-MAGIC.length).equals(MAGIC)) return [];
  const footer = new ByteReader(table, table.length - FOOTER_BYTES);
  const [, index] = [readBlock(footer), readBlock(footer)];
  if (!isIntact(table, index)) return undefined;
  // Only a repair compresses, and its tables are soon merged into new ones.
  if (table[index.end] !== UNCOMPRESSED) return [];
  return listedBlocks(table.subarray(index.start, index.end)).filter((block) => !isIntact(table, block));
}

/** An index block has an entry for each data block, then offsets of entries, and finally the number of those. */
function listedBlocks(index: Buffer): Block[] {
  const entriesEnd = index.length - 4 * (index.readUInt32LE(index.length - 4) + 1);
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

function isIntact(table: Buffer, { start, end }: Block): boolean {
  if (end + TRAILER_BYTES > table.length) return false;
  return maskedCrc32c(table.subarray(start, end + 1)) === table.readUInt32LE(end + 1);
}
