/**
 * Reads all that the node stores, again and again, so that damage is mended while other replicas and backups still have
 * the data. A *pass* takes the files of the index, the groups in the order of their numbers, and what was set aside.
 *
 * One begins at each interval, and is paced to take at most half of it. Another follows each start, after the rest of an
 * unfinished one, and each finding, because damage seldom comes alone.
 */
import { isClosedStorage, StorageError, UnavailableError } from '../../base/errors.ts';
import { pause } from '../../base/runtime.ts';
import { nextSlice } from '../../base/concurrency/slices.ts';
import { US_PER_MS } from '../../base/time/units.ts';
import type { NodeStorage, ScrubProgress, SetAsideStore } from '../../storage/index.ts';
import type { Group } from '../group/group.ts';
import type { GroupHost } from '../group/group-host.ts';
import { DataCheck } from '../group/upkeep/data-check.ts';
import { SCRUB_NAP_MS, SCRUB_NOTE_MS, SCRUB_OPENING_MS } from '../time-limits.ts';
import type { GroupId, LogIndex, ScrubStatus } from '../types.ts';

/** However long the interval is, a pass reads 1 MiB a second. */
const MIN_BYTES_PER_MS = (1024 * 1024) / 1000;
/** It reads this much faster at its beginning, so that a small store is through in seconds. */
const HURRY = { bytes: 32 * 1024 * 1024, factor: 4 };
/** After a finding it reads much faster, until this many bytes were whole: more damage is likely. */
const ALARM = { bytes: 1024 * 1024 * 1024, factor: 32 };
/** A step counts as this many bytes at least, so that thousands of tiny groups are paced too. */
const MIN_STEP_BYTES = 8 * 1024;
const STEPS_PER_GROUP = 2;
const FIRST_ENTRY = 1 as LogIndex;

export interface ScrubberOptions {
  readonly host: GroupHost<Group>;
  readonly storage: NodeStorage;
  readonly setAside: SetAsideStore;
  readonly group: (id: GroupId) => Group | undefined;
  /** 0: no passes. */
  readonly intervalMs: () => number;
}

interface Pass {
  readonly begunMs: number;
  /** The groups that are left, in order, each with its next entry. */
  readonly groups: Map<GroupId, LogIndex>;
  isIndexRead: boolean;
  /** About how much it has to read. */
  readonly bytes: number;
}

export class Scrubber {
  readonly #options: ScrubberOptions;
  readonly #startMs: number;
  /** Undefined until the note of the last process is read. */
  #progress: ScrubProgress | undefined;
  #pass: Pass | undefined;
  #lastBegunMs = -Infinity;
  #isWanted = true;
  /** The time at which the bytes read so far are within the pace. */
  #paidMs = 0;
  #hurriedBytes = 0;
  #alarmedBytes = 0;
  #notedMs: number;
  #working: Promise<void> | undefined;
  #isStopped = false;
  /** Damage that nothing can mend now is reported once. */
  readonly #damagedCheckpoints = new WeakSet<Group>();
  readonly #damagedArchives = new Set<number>();

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#startMs = this.#notedMs = options.host.runtime.monotonicMs();
  }

  get status(): Pick<ScrubStatus, 'passedUs' | 'overdueMs'> {
    const { host, intervalMs } = this.#options;
    const nowUs = host.runtime.wallUs();
    const { sinceUs, passedUs } = this.#progress ?? { sinceUs: nowUs };
    const lateMs = (nowUs - (passedUs ?? sinceUs)) / US_PER_MS - 2 * intervalMs();
    return { passedUs, overdueMs: intervalMs() === 0 ? 0 : Math.max(0, lateMs) };
  }

  /** Call it whenever damage is found that was not known. */
  damageFound(): void {
    this.#isWanted = true;
    this.#alarmedBytes = ALARM.bytes;
  }

  /** Call it about once a second. */
  review(): void {
    const isDue = this.#isWanted || this.#pass !== undefined || this.#isIntervalOver();
    if (this.#working !== undefined || this.#isOff || !isDue) return;
    this.#working = this.#work()
      .catch((error: unknown) => {
        // The next pass may fare better. If none does, the passes become overdue. A stop keeps the position.
        if (!isClosedStorage(error)) this.#pass = undefined;
        this.#options.host.readFailed(error);
      })
      .finally(() => (this.#working = undefined));
  }

  /** Resolves when the scrubber no longer uses the storage. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#working;
    if (this.#pass !== undefined) await this.#note();
  }

  get #isOff(): boolean {
    return this.#isStopped || this.#options.intervalMs() === 0;
  }

  #isIntervalOver(): boolean {
    return this.#options.host.runtime.monotonicMs() - this.#lastBegunMs >= this.#options.intervalMs();
  }

  /** Continues the pass as far as it goes now. A group that is not ready stays in it for the next review. */
  async #work(): Promise<void> {
    const { host, storage } = this.#options;
    this.#progress ??= (await storage.scrubNote?.read()) ?? { sinceUs: host.runtime.wallUs() };
    // A group that is never ready must not keep the others from their next pass.
    if (this.#pass === undefined || this.#isIntervalOver()) this.#pass = this.#begin();
    const pass = this.#pass;
    if (!pass.isIndexRead) await this.#readIndex(pass);
    for (const id of pass.groups.keys()) if (await this.#readGroup(id, pass)) pass.groups.delete(id);
    if (pass.groups.size > 0) return;
    await this.#readArchives(pass);
    this.#pass = undefined;
    if (!this.#isWanted) this.#alarmedBytes = 0;
    this.#progress = { sinceUs: this.#progress.sinceUs, passedUs: host.runtime.wallUs() };
    host.logger.debug({ ms: Math.round(host.runtime.monotonicMs() - pass.begunMs) }, 'scrub.passed');
    await this.#note();
  }

  #begin(): Pass {
    const { host, storage } = this.#options;
    const next = this.#lastBegunMs === -Infinity ? this.#progress!.next : undefined;
    const ids = storage.groups().filter((id) => id >= (next?.group ?? 0));
    const groups = new Map(ids.map((id) => [id, id === next?.group ? next.index : FIRST_ENTRY]));
    // The part before `next` was read by an earlier process, and may have been damaged since.
    this.#isWanted = next !== undefined;
    this.#hurriedBytes = HURRY.bytes;
    this.#lastBegunMs = host.runtime.monotonicMs();
    const bytes = (storage.disk.usage?.().fileBytes ?? 0) + groups.size * STEPS_PER_GROUP * MIN_STEP_BYTES;
    return { begunMs: this.#lastBegunMs, groups, isIndexRead: false, bytes };
  }

  async #readIndex(pass: Pass): Promise<void> {
    const { host, storage } = this.#options;
    for await (const { bytes, mended } of storage.disk.verifyIndex?.() ?? []) {
      if (mended !== undefined) {
        host.logger.error({ file: mended }, 'index.damagedFileMended');
        host.damageFound(1);
        host.metrics.recordRepaired();
      }
      await this.#pace(bytes, pass);
    }
    pass.isIndexRead = true;
  }

  /** Resolves with false if the group is not ready. */
  async #readGroup(id: GroupId, pass: Pass): Promise<boolean> {
    const { host, storage } = this.#options;
    const group = this.#options.group(id);
    // A stored group that stays closed belongs to no stream, or has reported its damage.
    if (group === undefined)
      return !storage.hasGroup(id) || host.runtime.monotonicMs() - this.#startMs > SCRUB_OPENING_MS;
    if (group.storage.storage === 'memory') return true;
    if (group.core.repairing) return false;
    if (this.#damagedCheckpoints.has(group)) return this.#mendCheckpoint(group);
    try {
      for await (const step of new DataCheck(group.upkeep).steps(pass.groups.get(id)!)) {
        if (step.isCheckpointDamaged === true) return this.#checkpointDamaged(group);
        pass.groups.set(id, step.next);
        this.#progress = { ...this.#progress!, next: { group: id, index: step.next } };
        // Damage seldom ends where a step does, so the search goes on at once until it finds intact records.
        await this.#pace(step.bytes, step.damaged.length === 0 ? pass : undefined);
      }
      return true;
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      return false;
    }
  }

  #checkpointDamaged(group: Group): boolean {
    const { host } = this.#options;
    host.logger.error({ group: group.id, isAlone: group.members.isAlone }, 'group.checkpointDamaged');
    host.damageFound(1);
    this.#damagedCheckpoints.add(group);
    return this.#mendCheckpoint(group);
  }

  /**
   * A follower gives up its state and gets the leader's, but only while the group can do without its vote. Returns true
   * if no other replica can help.
   */
  #mendCheckpoint(group: Group): boolean {
    const { host } = this.#options;
    const { members, status } = group;
    if (members.isAlone) return true;
    if (group.isReplacing) return false;
    if (group.isLeader) group.perform({ kind: 'transferLeadership' });
    else if (status.current && status.leader !== undefined && members.all.every((node) => host.isAlive(node))) {
      this.#damagedCheckpoints.delete(group);
      host.metrics.recordRepaired();
      group.perform({ kind: 'rebuild' });
    }
    return false;
  }

  async #readArchives(pass: Pass): Promise<void> {
    const { host, setAside } = this.#options;
    for await (const { id, bytes, isDamaged } of setAside.verify()) {
      if (isDamaged && !this.#damagedArchives.has(id)) {
        this.#damagedArchives.add(id);
        host.logger.error({ id }, 'setAside.damaged');
        host.damageFound(1);
      }
      await this.#pace(bytes, pass);
    }
  }

  /** Waits until the pace of `pass` allows the next step. @throws {StorageError} STORAGE_CLOSED */
  async #pace(bytes: number, pass: Pass | undefined): Promise<void> {
    const { host, intervalMs } = this.#options;
    const { runtime } = host;
    host.metrics.scrubbed(bytes);
    const countedBytes = Math.max(bytes, MIN_STEP_BYTES);
    const factor = this.#alarmedBytes > 0 ? ALARM.factor : this.#hurriedBytes > 0 ? HURRY.factor : 1;
    const minBytesPerMs = MIN_BYTES_PER_MS * factor;
    const bytesPerMs = pass === undefined ? Infinity : Math.max(minBytesPerMs, (2 * pass.bytes) / intervalMs());
    this.#hurriedBytes = Math.max(0, this.#hurriedBytes - countedBytes);
    this.#alarmedBytes = Math.max(0, this.#alarmedBytes - countedBytes);
    // The time of the step itself counts, but a longer delay is not made up for in a burst.
    this.#paidMs = Math.max(this.#paidMs, runtime.monotonicMs() - SCRUB_NAP_MS);
    this.#paidMs += countedBytes / bytesPerMs;
    if (runtime.monotonicMs() - this.#notedMs >= SCRUB_NOTE_MS) await this.#note();
    await nextSlice(runtime);
    // Short naps, so that a stop need not wait.
    while (!this.#isOff && this.#paidMs > runtime.monotonicMs()) await pause(runtime, SCRUB_NAP_MS);
    if (this.#isOff) throw new StorageError('STORAGE_CLOSED', 'the scrubber was stopped');
  }

  async #note(): Promise<void> {
    this.#notedMs = this.#options.host.runtime.monotonicMs();
    await this.#options.storage.scrubNote?.write(this.#progress!);
  }
}
