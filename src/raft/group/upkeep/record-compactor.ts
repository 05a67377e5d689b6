/**
 * Tracks which of a group's stored records are due for compaction, and compacts them in the background, step by step.
 * Every record is looked at when it leaves the log, and again when the state machine releases a part of it. Nothing of
 * this is stored: after a start or a received checkpoint, all records are looked at once. This *survey* seldom finds
 * anything, so it comes last and goes slowly.
 */
import { pause } from '../../../base/runtime.ts';
import { nextSlice } from '../../../base/concurrency/slices.ts';
import { IndexRanges, type KeyRange, packsRange, type Replacement } from '../../../storage/index.ts';
import type { NodeView } from '../node-view.ts';
import type { KeptGroup } from './kept-group.ts';
import { prepareStep, type StepResult } from './compaction-step.ts';

const DELETES_PER_BATCH = 256;
/**
 * After packing small records, the compactor pauses this long unless it is this many entries behind. Each checkpoint
 * brings a few seconds of records, and packing them in one go would delay clients.
 */
const PACING = { pauseMs: 40, maxBacklog: 4096 };

/**
 * `damaged`: a record or pack can't be rewritten before it is repaired. `interrupted`: the group allows no compaction
 * now.
 */
export type CleanupResult = 'clean' | 'damaged' | 'interrupted';

export class RecordCompactor {
  readonly #node: NodeView;
  readonly #group: KeptGroup;
  /** Entries to look at in this pass, and in the next one. */
  #current = new IndexRanges();
  #later = new IndexRanges();
  /** Entries in which no garbage may stay. They come first. */
  #strict = new IndexRanges();
  /** Entries that the survey has not reached. */
  #unsurveyed = new IndexRanges();
  /** False after a start, and after a step of the survey that changed nothing, until the group may take its next step. */
  #maySurvey = true;
  /** The entries up to this index were queued when they left the log. */
  #queuedThrough = 0;
  /** The first of the last few small records, which wait for later ones. */
  #waitingFrom = Infinity;
  /** Increases when the group's state is replaced, which makes the step in progress void. */
  #generation = 0;
  /** Listings are complete for the entries up to this index; 0 if the last writes may be missing in them. */
  #listableThrough = 0;
  #isRunning = false;
  #isInStep = false;
  /** True if the latest `removeGarbage` has left a record as it was, because it is damaged. */
  #metDamage = false;
  #hasFailed = false;
  readonly #afterStep: (() => void)[] = [];

  constructor(node: NodeView, group: KeptGroup) {
    this.#node = node;
    this.#group = group;
    // After a start, the first steps of all groups together would hold up those that are still being opened.
    if (group.truncatedThrough > 0) this.#pauseSurvey();
  }

  /** The group's state is being replaced. */
  reset(): void {
    this.#generation++;
    this.#current = new IndexRanges();
    this.#unsurveyed = new IndexRanges();
    this.#queuedThrough = 0;
    this.#listableThrough = 0;
  }

  /** Looks at the entries first..last again, and reads them even if they seem to be good. */
  recheck(first: number, last: number): void {
    this.#strict.addRange(first, last);
    this.run();
  }

  /** Removes all garbage from the given entries, as far as that is possible now. */
  async removeGarbage(entries: IndexRanges): Promise<CleanupResult> {
    const generation = this.#generation;
    this.#metDamage = false;
    this.#strict.addAll(entries);
    const isDone = (): boolean => this.#strict.isEmpty && !this.#isInStep;
    while (!isDone() && this.#mayWork() && generation === this.#generation) {
      this.run();
      await new Promise<void>((resolve) => this.#afterStep.push(resolve));
    }
    if (!isDone() || generation !== this.#generation) return 'interrupted';
    return this.#cleanup();
  }

  #cleanup(): CleanupResult {
    return this.#metDamage ? 'damaged' : 'clean';
  }

  /** Starts to work, if there is anything to do and the group allows it. */
  run(): void {
    if (this.#isRunning || !this.#mayWork()) return;
    this.#collect();
    if (this.#nextQueue() === undefined && this.#later.isEmpty && !this.#group.storage.hasLeftovers) return;
    this.#isRunning = true;
    void this.#work().finally(() => {
      this.#isRunning = false;
      this.#stepEnded();
    });
  }

  #mayWork(): boolean {
    return !this.#hasFailed && this.#group.mayCompact;
  }

  #nextQueue(): IndexRanges | undefined {
    if (!this.#strict.isEmpty) return this.#strict;
    if (!this.#current.isEmpty) return this.#current;
    return this.#maySurvey && !this.#unsurveyed.isEmpty ? this.#unsurveyed : undefined;
  }

  /** Like `run`, also after a read has failed. */
  retry(): void {
    this.#hasFailed = false;
    this.run();
  }

  #collect(): void {
    const { truncatedThrough, machine } = this.#group;
    const released = machine.records?.takeReleased();
    if (released !== undefined) this.#later.addAll(released);
    // Entries that are still in the log are queued when they leave it.
    this.#later.remove(truncatedThrough + 1, Infinity);
    if (truncatedThrough <= this.#queuedThrough) return;
    const queue = this.#queuedThrough === 0 ? this.#unsurveyed : this.#later;
    queue.addRange(Math.min(this.#waitingFrom, this.#queuedThrough + 1), truncatedThrough);
    this.#queuedThrough = truncatedThrough;
    this.#waitingFrom = Infinity;
  }

  async #work(): Promise<void> {
    const { cold } = this.#group.storage;
    try {
      if (this.#group.storage.hasLeftovers) await this.#deleteLeftovers();
      while (this.#mayWork() && !this.#group.storage.hasLeftovers) {
        if (this.#current.isEmpty) {
          this.#collect();
          [this.#current, this.#later] = [this.#later, this.#current];
          if (!this.#current.isEmpty) this.#listableThrough = 0;
        }
        const queue = this.#nextQueue();
        if (queue === undefined) return;
        const [isStrict, generation] = [queue === this.#strict, this.#generation];
        if (isStrict || this.#listableThrough === 0) {
          const { truncatedThrough } = this.#group;
          await cold.listable();
          if (generation === this.#generation) this.#listableThrough = truncatedThrough;
        }
        const pauseMs = await this.#node.compactionSlots.run(() => this.#step(queue, generation));
        if (isStrict) this.#listableThrough = 0;
        this.#stepEnded();
        await (pauseMs > 0 ? pause(this.#node.runtime, pauseMs) : nextSlice(this.#node.runtime));
      }
    } catch (error) {
      this.#hasFailed = true;
      this.#group.readFailed(error);
    }
  }

  /** Compacts the start of `queue`. Resolves with the time to wait before the next step. */
  async #step(queue: IndexRanges, generation: number): Promise<number> {
    const group = this.#group;
    // While V8 is marking the heap, it charges every allocation with a part of that. The steps of several groups in one
    // turn would pay for all of it at once.
    await nextSlice(this.#node.runtime);
    while (!group.checkpointer.isRootReadable) await group.checkpointer.rootIsReadable();
    const [from, last] = queue.first ?? [];
    if (from === undefined || last === undefined || !this.#mayWork() || generation !== this.#generation) return 0;
    const truncatedThrough = this.#listableThrough;
    if (from > truncatedThrough) {
      queue.remove(group.truncatedThrough + 1, Infinity);
      this.#listableThrough = 0;
      return 0;
    }
    const strict = IndexRanges.from(this.#strict.ranges());
    const through = Math.min(last, truncatedThrough);
    // Taken off first: entries that are queued again meanwhile need another look.
    queue.remove(from, through);
    let next = from;
    this.#isInStep = true;
    try {
      const { packBytes } = this.#node.checkpointPolicy;
      const { records } = group.machine;
      const result = await prepareStep({
        cold: group.storage.cold,
        records,
        from,
        through,
        truncatedThrough,
        strict,
        packBytes,
        pause: () => nextSlice(this.#node.runtime),
      });
      await this.#replace(result, generation);
      if (generation !== this.#generation) return 0;
      next = Math.max(from, result.through) + 1;
      this.#waitingFrom = Math.min(this.#waitingFrom, result.waitingFrom ?? Infinity);
      if (queue === this.#unsurveyed && result.removed.length === 0 && next <= last) this.#pauseSurvey();
      if (result.unreadable.length === 0) return this.#mayPause(result) ? PACING.pauseMs : 0;
      if (queue === this.#strict) this.#metDamage = true;
      group.fetchRecords(result.unreadable);
      return 0;
    } finally {
      this.#isInStep = false;
      queue.addRange(next, through);
    }
  }

  #pauseSurvey(): void {
    this.#maySurvey = false;
    void this.#node.beforeSurveyStep().then(() => {
      this.#maySurvey = true;
      this.run();
    });
  }

  #mayPause({ removed, added, through }: StepResult): boolean {
    const hasPacked = added.length > 0 && removed.length > added.length * 4;
    return hasPacked && this.#strict.isEmpty && this.#group.truncatedThrough - through < PACING.maxBacklog;
  }

  async #replace(replacement: Replacement, generation: number): Promise<void> {
    if (replacement.removed.length === 0) return;
    let replaced: (() => void) | undefined;
    await this.#group.write(
      (batch) => {
        if (generation === this.#generation) replaced = this.#group.storage.replace(batch, replacement);
      },
      () => replaced?.(),
    );
  }

  /** Deletes the packs of a state that was given up, and the pages of a former format. */
  async #deleteLeftovers(): Promise<void> {
    const { storage } = this.#group;
    const generation = this.#generation;
    await storage.cold.listable();
    if (storage.cold.packs.hasVoidPacks) {
      await this.#deleteKeys(packsRange(storage.group), () => true);
      if (generation === this.#generation) storage.cold.packs.hasVoidPacks = false;
    }
    const { checkpointer } = this.#group;
    while (checkpointer.isRootInFlight) await checkpointer.rootIsReadable();
    const retired = storage.checkpoints.takeRetiredGarbage();
    if (retired !== undefined) await this.#deleteKeys(retired.range, retired.isGarbage);
  }

  async #deleteKeys(range: KeyRange, isGarbage: (key: Buffer) => boolean): Promise<void> {
    for (let { from } = range; this.#group.isInUse;) {
      const last = await this.#node.compactionSlots.run(() => this.#deleteSomeKeys({ from, to: range.to }, isGarbage));
      if (last === undefined) return;
      from = Buffer.concat([last, Buffer.of(0)]);
    }
  }

  /** Resolves with the last key that it has looked at. */
  async #deleteSomeKeys(range: KeyRange, isGarbage: (key: Buffer) => boolean): Promise<Buffer | undefined> {
    const { storage } = this.#group;
    const keys = await storage.someKeys(range, DELETES_PER_BATCH);
    if (keys.length === 0 || !this.#group.isInUse) return undefined;
    await this.#group.write((batch) => {
      for (const key of keys) if (isGarbage(key)) storage.dataBatch(batch).delete(key);
    });
    return keys.at(-1);
  }

  #stepEnded(): void {
    for (const resume of this.#afterStep.splice(0)) resume();
  }
}
