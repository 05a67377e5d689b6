/**
 * Knows which of a process's writes would survive a power cut, from the pages of its simulated volume. It holds the
 * node's storage to that: a synced write is durable with all earlier ones, a read returns the latest write, and a twin
 * that starts on what a power cut leaves finds every durable batch.
 */
import { silentLogger } from '../../../src/base/logger.ts';
import type { GroupId, LogIndex } from '../../../src/raft/index.ts';
import { openHardState, type StoredHardState } from '../../../src/storage/hard-state.ts';
import { type DiskBatch, type NodeStorage, openNodeStorage } from '../../../src/storage/index.ts';
import { UNREADABLE } from '../../../src/storage/key-value-disk.ts';
import * as keys from '../../../src/storage/keys.ts';
import { decodeChanges, readBatchHeader } from '../../../src/storage/log/batch-record.ts';
import type { OpenNodeStorageOptions } from '../../../src/storage/open-node-storage.ts';
import { openJson } from '../../../src/storage/sealed-value.ts';
import type { Process } from '../machine/process.ts';
import { SimulatedFiles } from '../machine/simulated-files.ts';
import { simulatedIndexes } from '../machine/simulated-index.ts';
import type { FileWrite, Volume } from '../machine/volume.ts';
import type { Complain } from '../models/checkers.ts';
import { privateOf } from '../probed.ts';
import type { Random } from '../random.ts';
import type { World } from '../world.ts';
import { InstantProcess } from './instant-process.ts';

const DATA_DIRECTORY = '/jetstream';
const AT_DATABASE_MARK = 4;
const HARD_STATE_KEY = keys.hardStateKey(0 as GroupId);

/** The data of all groups, by keys in latin1. */
type Content = Map<string, Buffer>;

interface Batch {
  readonly changes: [key: string, value: Buffer | undefined][];
  /** Its number in the node's journal. */
  counter: number;
  /** Undefined until the batch has reached a file. */
  isDurable?: () => boolean;
}

export class DiskLedger {
  readonly volume: Volume;
  /** Whether the node promises to sync before it answers. */
  readonly syncsAlways: boolean;
  readonly #world: World;
  readonly #options: OpenNodeStorageOptions;
  readonly #complain: Complain;
  /** The content that the durable batches leave. Undefined until a twin has read it, or if damage prevents that. */
  #durable: Content | undefined;
  #durableCounter: number;
  /** The batches after the durable ones, oldest first. */
  readonly #pending: Batch[] = [];
  /** The batch that has last changed each key. */
  readonly #changedBy = new Map<string, number>();
  readonly #termCounters = new Map<string, number>();
  /** The writes to the log since the last batch of the journal. Each says whether it is durable. */
  #cleanersWrites: (() => boolean)[] = [];
  /** The counter of the last batch whose write has ended. */
  #endedCounter = 0;

  constructor(world: World, { storage, volume, process }: { storage: NodeStorage; volume: Volume; process: Process }) {
    this.volume = volume;
    this.#world = world;
    const { syncInterval } = privateOf(storage, '#options') as { syncInterval: 'always' | number };
    this.syncsAlways = syncInterval === 'always';
    const { node, durableCounter } = storage;
    const place = { directory: DATA_DIRECTORY, node, clusterName: world.clusterName, encryption: world.encryption };
    this.#options = { ...place, runtime: process, logger: silentLogger, bootstrap: false };
    this.#complain = (violation) => {
      if (!volume.isDamaged) world.history.violation(`the disk of ${node}: ${violation}`);
    };
    this.#durableCounter = durableCounter;
    void this.#recover(volume.copy()).then((found) => (this.#durable = found?.content));
    this.#intercept(storage);
  }

  /** Number of the last batch that is durable with all before it. */
  get durableCounter(): number {
    this.#advance();
    return this.#durableCounter;
  }

  /** False if damage hides what the disk holds. */
  get isKnown(): boolean {
    return this.#durable !== undefined;
  }

  hardState(group: GroupId): StoredHardState | undefined {
    return openHardState(group, this.#value(keys.hardStateKey(group)));
  }

  /** The batch in which this process has stored a new term; 0 if it has not. */
  counterOfTerm(group: GroupId, term: number): number {
    return this.#termCounters.get(`${group}/${term}`) ?? 0;
  }

  record(group: GroupId, index: LogIndex): Buffer | undefined {
    return this.#value(keys.entryKey(group, index));
  }

  /** The last entry that the group's checkpoint covers. */
  checkpointIndex(group: GroupId): number {
    const key = keys.rootKey(group);
    const value = this.#value(key);
    return ((value && openJson(key, value)) as { index: number } | undefined)?.index ?? 0;
  }

  /** Starts a twin on what a power cut would leave now. It must find a state that this process has written. */
  async rehearsePowerCut(random: Random): Promise<void> {
    const least = this.durableCounter;
    if (this.#durable === undefined || this.volume.isDamaged) return;
    const [expected, later] = [new Map(this.#durable), [...this.#pending]];
    const found = await this.#recover(this.volume.afterPowerCut(random, random.pick([0, 0.5])));
    if (found === undefined) return;
    this.#world.history.count('power cuts rehearsed');
    if (found.counter < least) this.#complain(`a power cut would leave batch ${found.counter}, not ${least}`);
    if (found.hasGaps) this.#complain('a power cut would leave a gap in the journal');
    for (const batch of later) if (batch.counter <= found.counter) fold(expected, batch);
    for (const key of new Set([...expected.keys(), ...found.content.keys()])) {
      if (isSame(expected.get(key), found.content.get(key))) continue;
      this.#complain(`after a power cut, ${hex(key)} would not be as batch ${found.counter} has left it`);
      return;
    }
  }

  /** Opens a copy of the volume as a starting node does. Undefined if that fails. */
  async #recover(copy: Volume): Promise<{ content: Content; counter: number; hasGaps: boolean } | undefined> {
    const runtime = new InstantProcess(this.#world.time);
    const files = new SimulatedFiles(copy, runtime);
    try {
      const devices = { files, indexes: simulatedIndexes(files) };
      const { disk, startCounter, gaps } = await openNodeStorage({ ...this.#options, runtime, devices });
      const content: Content = new Map();
      for await (const [key, value] of disk.entries(keys.GROUPS_RANGE)) content.set(key.toString('latin1'), value);
      return { content, counter: startCounter, hasGaps: gaps.length > 0 };
    } catch (error) {
      this.#complain(`it would not open after a power cut: ${String(error)}`);
      return undefined;
    } finally {
      runtime.stop();
    }
  }

  #value(key: Buffer): Buffer | undefined {
    this.#advance();
    return this.#durable?.get(key.toString('latin1'));
  }

  #advance(): void {
    while (this.#pending[0]?.isDurable?.() === true) {
      const batch = this.#pending.shift()!;
      if (this.#durable !== undefined) fold(this.#durable, batch);
      this.#durableCounter = batch.counter;
    }
  }

  /** Call it with each write to the volume. It finds a batch by the key of its journal record. */
  reachedFile({ path, buffers, isDurable }: FileWrite): void {
    // While the latest batches are still in their files: the cleaner may remove a segment.
    this.#advance();
    const [head] = buffers;
    if (!path.endsWith('.log') || head === undefined) return;
    const header = readBatchHeader(head, head.readUInt32BE(AT_DATABASE_MARK));
    if (header?.headBytes !== head.length) return;
    const sealed = decodeChanges(head)?.findLast(({ kind, key }) => kind === 'put' && isJournalKey(key));
    const batch = sealed && this.#pending.find(({ counter }) => counter === keys.counterOfJournalKey(sealed.key));
    // A start drops all that follows an unfinished write, even if that was only the cleaner's.
    const writes = [...this.#cleanersWrites, isDurable];
    this.#cleanersWrites = batch === undefined ? writes.filter((isDone) => !isDone()) : [];
    if (batch !== undefined) batch.isDurable = () => writes.every((isDone) => isDone());
  }

  #intercept({ disk }: NodeStorage): void {
    const batches = new WeakMap<DiskBatch, Batch>();
    const [begin, write, get] = [disk.batch.bind(disk), disk.write.bind(disk), disk.get.bind(disk)];
    disk.batch = () => {
      const real = begin();
      batches.set(real, recorded(real));
      return real;
    };
    disk.write = async (real, sync) => {
      const batch = batches.get(real)!;
      this.#pending.push(batch);
      for (const [key, value] of batch.changes) this.#changed(key, value, batch.counter);
      await write(real, sync);
      this.#endedCounter = batch.counter;
      if (sync && this.durableCounter < batch.counter) {
        this.#complain(
          `batch ${batch.counter} is called durable, and a power cut could take all after ${this.#durableCounter}`,
        );
      }
    };
    disk.get = async (key) => {
      const endedCounter = this.#endedCounter;
      const value = await get(key);
      if (value === UNREADABLE && this.volume.faultyReads > 0) return value;
      const name = key.toString('latin1');
      const isSettled = (this.#changedBy.get(name) ?? 0) <= endedCounter;
      if (isGroupKey(key) && isSettled && this.isKnown && !isSame(value, this.#latest(name))) {
        this.#complain(`a read of ${hex(name)} has not returned the latest write`);
      }
      return value;
    };
  }

  #changed(key: string, value: Buffer | undefined, counter: number): void {
    this.#changedBy.set(key, counter);
    if (key.length !== HARD_STATE_KEY.length || key.charCodeAt(key.length - 1) !== HARD_STATE_KEY.at(-1)) return;
    const group = keys.groupOfKey(Buffer.from(key, 'latin1'));
    const term = openHardState(group, value)?.hardState.term;
    const isNew = this.isKnown && term !== this.hardState(group)?.hardState.term;
    if (isNew && !this.#termCounters.has(`${group}/${term}`)) this.#termCounters.set(`${group}/${term}`, counter);
  }

  #latest(key: string): Buffer | undefined {
    const batch = this.#pending.find(({ counter }) => counter === this.#changedBy.get(key));
    return batch === undefined ? this.#durable!.get(key) : batch.changes.findLast(([each]) => each === key)![1];
  }
}

/** Returns the changes that `real` gets from now on. */
function recorded(real: DiskBatch): Batch {
  const batch: Batch = { changes: [], counter: 0 };
  const [put, remove] = [real.put.bind(real), real.delete.bind(real)];
  real.put = (key, value, facts) => {
    if (isGroupKey(key)) batch.changes.push([key.toString('latin1'), value]);
    else if (isJournalKey(key)) batch.counter = keys.counterOfJournalKey(key);
    put(key, value, facts);
  };
  real.delete = (key, smallBytes) => {
    if (isGroupKey(key)) batch.changes.push([key.toString('latin1'), undefined]);
    remove(key, smallBytes);
  };
  return batch;
}

function fold(content: Content, { changes }: Batch): void {
  for (const [key, value] of changes) {
    if (value === undefined) content.delete(key);
    else content.set(key, value);
  }
}

const isGroupKey = (key: Buffer): boolean => key[0] === keys.GROUPS_RANGE.from[0];
const isJournalKey = (key: Buffer): boolean => key.readUInt16BE(0) === keys.JOURNAL_RANGE.from.readUInt16BE(0);
const isSame = (a: Buffer | undefined, b: Buffer | undefined): boolean => (a && b ? a.equals(b) : a === b);
const hex = (key: string): string => Buffer.from(key, 'latin1').toString('hex');
