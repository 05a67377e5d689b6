/**
 * Prepares one step of compacting a group's stored records. For a window of entries, it reads what the state machine
 * needs and what is stored, and builds the replacement that compaction-plan.ts asks for. It writes nothing.
 */
import { SliceMeter } from '../../../base/concurrency/slices.ts';
import { nothingNeeded, type KeptRecords, type NeededEntries, type NeededEntry } from '../../kept-records.ts';
import {
  type Cell,
  type ColdRecords,
  encodePack,
  type IndexRanges,
  type NewPack,
  type PackedEntry,
  type Replacement,
} from '../../../storage/index.ts';
import type { LogIndex } from '../../types.ts';
import { isTiny, JOINED_PACKS_PER_PLAN, planCompaction, type Rewrite } from './compaction-plan.ts';

/** A window ends after this many needed entries, or when the state machine's answers have taken a slice. */
const MAX_NEEDED = 2048;

export interface StepRequest {
  readonly cold: ColdRecords;
  readonly records: KeptRecords | undefined;
  readonly from: number;
  readonly through: number;
  /** The last entry that has left the log. */
  readonly truncatedThrough: number;
  /** Entries in which no garbage may stay. */
  readonly strict: IndexRanges;
  readonly packBytes: number;
  /** Awaited before each larger piece of work. */
  readonly pause: () => Promise<void>;
}

export interface StepResult extends Replacement {
  /** Needed entries that are missing or damaged. */
  readonly unreadable: readonly LogIndex[];
  /** The step has covered the entries up to this index. */
  readonly through: number;
  /** See `CompactionPlan.waitingFrom`. */
  readonly waitingFrom: LogIndex | undefined;
}

/** The state machine is asked before the first `await`. Its answers stay valid, because needs only shrink. */
export async function prepareStep(request: StepRequest): Promise<StepResult> {
  const { cold, strict, packBytes } = request;
  const needs = new WindowNeeds(request);
  const listing = await cold.list(needs.from, needs.through);
  const plan = planCompaction({
    ...listing,
    needed: needs.entries,
    isTail: listing.through >= request.truncatedThrough,
    isStrict: (first, last) => strict.overlaps(first, last),
    packBytes,
  });
  const removed = [...plan.dropped];
  const added: NewPack[] = [];
  const unreadable = [...plan.missing];
  const rewrites = [...plan.rewrites];
  for (let rewrite = rewrites.shift(); rewrite !== undefined; rewrite = rewrites.shift()) {
    const entries = await readNeeded(request, rewrite, needs);
    const read = new Set(entries.map(({ entry }) => entry.index));
    const lacking = rewrite.needed.filter(({ index }) => !read.has(index)).map(({ index }) => index);
    if (lacking.length === 0) {
      if (changesNothing(rewrite, entries)) continue;
      added.push(await pack(entries, rewrite.needed));
      for (const cell of rewrite.cells) removed.push(cell);
    } else {
      unreadable.push(...lacking);
      rewrites.unshift(...withoutCells(rewrite, (cell) => lacking.some((index) => isIn(cell, index))));
    }
  }
  return { removed, added, unreadable, through: plan.through, waitingFrom: plan.waitingFrom };
}

/** The state machine's answers for a window of entries, which begins and ends outside of packs. */
class WindowNeeds {
  readonly from: number;
  readonly through: number;
  readonly entries: NeededEntry[] = [];
  readonly #answers: NeededEntries[] = [];

  constructor({ cold: { packs }, records, from, through, packBytes }: StepRequest) {
    this.from = packs.at(from)?.first ?? from;
    const outsidePacks = (index: number): number => packs.at(index)?.last ?? index;
    const meter = new SliceMeter();
    let end = through;
    // Listing tiny records takes time, so the window has few more of them than one plan joins.
    let tinyBytesLeft = (JOINED_PACKS_PER_PLAN + 1 / 4) * packBytes;
    for (let known = this.from - 1; known < outsidePacks(end);) {
      const answer = records?.needed((known + 1) as LogIndex) ?? nothingNeeded(Infinity);
      for (const entry of answer.entries) {
        if (entry.index <= known) continue;
        if (entry.index > outsidePacks(end)) break;
        this.entries.push(entry);
        if (isTiny(entry.bytes, packBytes) && packs.at(entry.index) === undefined) tinyBytesLeft -= entry.bytes;
        if (tinyBytesLeft < 0) end = Math.min(end, entry.index);
      }
      this.#answers.push(answer);
      known = answer.through;
      if (meter.isOver || this.entries.length >= MAX_NEEDED) end = Math.min(end, known);
    }
    this.through = outsidePacks(end);
  }

  answerFor(index: LogIndex): NeededEntries {
    return this.#answers.find(({ through }) => index <= through)!;
  }
}

/** The readable entries that the rewrite needs, trimmed. */
async function readNeeded(
  { cold, pause }: StepRequest,
  { cells, needed }: Rewrite,
  needs: WindowNeeds,
): Promise<PackedEntry[]> {
  const wanted = new Set(needed.map(({ index }) => index));
  const packed: PackedEntry[] = [];
  // The step reads all cells at once, so that the disk looks up their keys with one call.
  for (const { entries } of await Promise.all(cells.map((cell) => cold.readCell(cell, pause)))) {
    for (const entry of entries) {
      if (wanted.has(entry.index)) packed.push({ entry, body: needs.answerFor(entry.index).trim(entry) });
    }
  }
  return packed;
}

/** True if a cell was only read to make sure that it has no garbage, and has none. */
function changesNothing({ cells: [cell, other], needed }: Rewrite, entries: readonly PackedEntry[]): boolean {
  const { pack, loose } = cell!;
  if (other !== undefined || entries.some(({ entry, body }) => body !== entry.body)) return false;
  if (pack?.isCompressed !== true && needed.some(({ shouldCompress }) => shouldCompress)) return false;
  return pack === undefined || (loose.length === 0 && pack.bytes === bodyBytes(entries));
}

async function pack(entries: readonly PackedEntry[], needed: readonly NeededEntry[]): Promise<NewPack> {
  const isCompressed = needed.some(({ shouldCompress }) => shouldCompress);
  const [first, last] = [entries[0]!.entry.index, entries.at(-1)!.entry.index];
  return {
    pack: { first, last, bytes: bodyBytes(entries), isCompressed },
    content: await encodePack(entries, isCompressed),
  };
}

/** The parts of a rewrite between the cells that must stay as they are. */
function withoutCells({ cells, needed }: Rewrite, mustStay: (cell: Cell) => boolean): Rewrite[] {
  const parts: Rewrite[] = [{ cells: [], needed: [] }];
  for (const cell of cells) {
    if (mustStay(cell)) {
      parts.push({ cells: [], needed: [] });
      continue;
    }
    parts.at(-1)!.cells.push(cell);
    parts.at(-1)!.needed.push(...needed.filter(({ index }) => isIn(cell, index)));
  }
  return parts.filter((part) => part.cells.length > 0);
}

function isIn({ first, last }: Cell, index: LogIndex): boolean {
  return index >= first && index <= last;
}

function bodyBytes(entries: readonly PackedEntry[]): number {
  return entries.reduce((sum, { body }) => sum + body.length, 0);
}
