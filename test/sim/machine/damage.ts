/** Damages synced data in various ways, on the simulated disk of a machine that is switched off. */
import type { Random } from '../random.ts';
import type { IndexContent } from './index-content.ts';
import { Directory, File, PAGE, type Volume } from './volume.ts';

/** A hole is near the end of the log, where the index may not have the data yet. */
const LATEST_PAGES = 12;
/** Damage to the very end looks like an unfinished write, which no peer may have heard of. */
const SPARED_PAGES = 4;
/** The keys of the node's journal and of its groups (src/storage/keys.ts). */
const JOURNAL = { from: Buffer.of(0, 3), to: Buffer.of(0, 4) };
const GROUPS = { from: Buffer.of(1), to: Buffer.of(2) };
/** Values of this size are positions in the log. Only LevelDB's own checksums protect them, and its twin has none. */
const POSITION_BYTES = 16;

interface Page {
  readonly file: File;
  readonly offset: number;
  readonly bytes: Buffer;
}

export const DAMAGES = {
  holeInLog({ root }, random) {
    const page = random.pick(logPages(root).slice(-LATEST_PAGES));
    page.bytes.fill(0);
    store(page);
  },

  flipInLog({ root }, random) {
    const page = random.pick(logPages(root));
    flipBit(page.bytes.subarray(0, page.bytes.findLastIndex(Boolean) + 1), random);
    store(page);
  },

  flipInIndex({ root }, random) {
    const index = indexIn(root);
    const entries = [...index.entries(JOURNAL), ...index.entries(GROUPS)];
    const [key, value] = random.pick(entries.filter(([, { length }]) => length > 0 && length !== POSITION_BYTES));
    index.write([[key, flipBit(Buffer.from(value), random)]]);
    index.beginSync()();
  },

  /** Sometimes its copy is gone too, and only the log is left. */
  lostIndex({ root }, random) {
    const home = directories(root).find(({ names }) => names.has('db'))!;
    for (const name of random.pick([['db'], ['db', 'db.copy']])) home.names.delete(name);
    home.sync();
  },
} satisfies Record<string, (volume: Volume, random: Random) => void>;

/** Flips a bit in every copy of `text` in the log and the index, also while the machine runs. */
export function flipText(volume: Volume, text: string): void {
  volume.isDamaged = true;
  for (const file of directories(volume.root).flatMap(({ names }) => [...names.values()])) {
    if (!(file instanceof File) || !file.includes(text)) continue;
    const content = file.content();
    for (let at = content.indexOf(text); at >= 0; at = content.indexOf(text, at + 1)) {
      file.write([Buffer.of(content[at]! ^ 1)], at, 1);
    }
    file.beginSync()();
  }
  const index = indexIn(volume.root);
  for (const [key, value] of index.entries(GROUPS)) {
    const at = value.indexOf(text);
    if (at >= 0) index.write([[key, Buffer.from(value.with(at, value[at]! ^ 1))]]);
  }
  flushIndex(volume);
}

/** True if the log or the index has an intact copy of `text`. */
export function holdsText({ root }: Volume, text: string): boolean {
  const files = directories(root).flatMap(({ names }) => [...names.values()]);
  if (files.some((file) => file instanceof File && file.includes(text))) return true;
  return indexIn(root)
    .entries(GROUPS)
    .some(([, value]) => value.includes(text));
}

/** Makes the index durable, as LevelDB may at any time. A node can't rebuild an empty index from a log with a hole. */
export function flushIndex({ root }: Volume): void {
  indexIn(root).beginSync()();
}

export function indexIn(root: Directory): IndexContent {
  return directories(root).flatMap(({ names }) => (names.get('db') as Directory | undefined)?.index ?? [])[0]!;
}

function directories(directory: Directory): Directory[] {
  const inner = [...directory.names.values()].filter((each) => each instanceof Directory);
  return [directory, ...inner.flatMap(directories)];
}

/** Copies of the pages of the batch log that hold data and may be damaged, oldest first. */
function logPages(root: Directory): Page[] {
  const named = directories(root).flatMap(({ names }) => [...names]);
  const zeros = Buffer.alloc(PAGE);
  const written = named.flatMap(([name, file]) => {
    if (!(file instanceof File) || !name.endsWith('.log')) return [];
    const content = file.content();
    const offsets = Array.from({ length: Math.floor(content.length / PAGE) }, (_, page) => page * PAGE);
    const pages = offsets.map((offset) => ({ file, offset, bytes: content.subarray(offset, offset + PAGE) }));
    return pages.filter(({ bytes }) => !bytes.equals(zeros));
  });
  return written.slice(0, -SPARED_PAGES);
}

function store({ file, offset, bytes }: Page): void {
  file.write([bytes], offset, PAGE);
  file.beginSync()();
}

function flipBit(bytes: Buffer, random: Random): Buffer {
  bytes[random.below(bytes.length)]! ^= 1 << random.below(8);
  return bytes;
}
