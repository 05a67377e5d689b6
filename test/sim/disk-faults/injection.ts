/** Causes the fault of a cell on a simulated disk. */
import assert from 'node:assert/strict';
import { indexIn } from '../machine/damage.ts';
import { type Directory, File, PAGE, type Volume } from '../machine/volume.ts';
import { type Cell, type Fault, isAmong, MESSAGE_PLACES, READ_FAULTS, SMALL_FILES, type VALUES } from './cells.ts';

/** Ends the payload of each message that the fault should hit. */
export const MARK = 'MARKED';

const KINDS = { 'passing error': 'error', 'lasting error': 'error', hang: 'hang', misread: 'wrong' } as const;
/** The keys of src/storage/keys.ts. The catalogue is group 1. */
const TAGS = { description: 1, vote: 2, root: 3, entry: 5, page: 6, pack: 9 };
const POSITION_BYTES = 16;

interface Spot {
  readonly directory: Directory;
  readonly name: string;
  readonly file: File;
  readonly at: number;
}

/** `group`: the one whose own values are hit. */
export function inject(volume: Volume, { target, fault }: Pick<Cell, 'target' | 'fault'>, group: number): void {
  volume.isDamaged = true;
  if (!isAmong(MESSAGE_PLACES, target) && !isAmong(SMALL_FILES, target)) {
    damageValues(volume, keysOf(volume, target, group), fault);
    return;
  }
  const store = volume.root.names.get('jetstream') as Directory;
  const spots = isAmong(SMALL_FILES, target) ? [middleOf(store, target)] : marksIn(store);
  assert.ok(spots.length > 0, 'the log has the marked messages');
  for (const spot of spots) damageFile(volume, spot, fault);
}

function middleOf(directory: Directory, name: string): Spot {
  const file = directory.names.get(name);
  assert.ok(file instanceof File, `the store has ${name}`);
  return { directory, name, file, at: file.length >> 1 };
}

function marksIn(store: Directory): Spot[] {
  const directory = store.names.get('log') as Directory;
  const spots: Spot[] = [];
  for (const [name, file] of directory.names as Map<string, File>) {
    const content = file.content();
    for (let at = content.indexOf(MARK); at >= 0; at = content.indexOf(MARK, at + 1))
      spots.push({ directory, name, file, at });
  }
  return spots;
}

function damageFile(volume: Volume, { directory, name, file, at }: Spot, fault: Fault): void {
  const sector = at - (at % PAGE);
  if (isAmong(READ_FAULTS, fault)) {
    const place = fault === 'misread' ? { file, from: at, to: at + 1 } : { file, from: sector, to: sector + PAGE };
    volume.readFaults.add({ kind: KINDS[fault], place });
    return;
  }
  if (fault === 'flip') file.write([Buffer.of(file.content()[at]! ^ 1)], at, 1);
  else if (fault === 'zeros') file.write([Buffer.alloc(PAGE)], sector, Math.min(PAGE, file.length - sector));
  else if (fault === 'short') file.truncate(Math.min(at, file.length));
  else directory.names.delete(name);
  file.beginSync()();
  directory.sync();
}

function keysOf({ root }: Volume, target: (typeof VALUES)[number], group: number): string[] {
  const index = indexIn(root);
  const tagged = (id: number, tag: number) =>
    index.entries({ from: Buffer.of(1, 0, 0, 0, id, tag), to: Buffer.of(1, 0, 0, 0, id, tag + 1) });
  const records = [...tagged(group, TAGS.entry), ...tagged(group, TAGS.pack)];
  const found = {
    'small record': () =>
      index.entries({ from: Buffer.of(1), to: Buffer.of(2) }).filter(([, value]) => value.includes(MARK)),
    position: () => records.filter(([, { length }]) => length === POSITION_BYTES).slice(1, 2),
    page: () => tagged(group, TAGS.page),
    root: () => tagged(group, TAGS.root),
    vote: () => tagged(group, TAGS.vote),
    description: () => tagged(group, TAGS.description),
    journal: () => index.entries({ from: Buffer.of(0, 3), to: Buffer.of(0, 4) }).slice(5, 6),
    catalogue: () => tagged(1, TAGS.page),
  }[target]();
  assert.ok(found.length > 0, `the index has a ${target}`);
  return found.map(([key]) => key);
}

function damageValues({ root }: Volume, keys: readonly string[], fault: Fault): void {
  const index = indexIn(root);
  const damaged = (value: Buffer): Buffer | undefined => {
    const middle = value.length >> 1;
    if (fault === 'flip') return Buffer.from(value.with(middle, value[middle]! ^ 1));
    if (fault === 'zeros') return Buffer.alloc(value.length);
    return fault === 'short' ? value.subarray(0, middle) : undefined;
  };
  index.write(keys.map((key) => [key, damaged(index.get(Buffer.from(key, 'latin1'))!)]));
  index.beginSync()();
}
