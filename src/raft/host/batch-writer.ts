/**
 * Owns a host's writes to disk: one batch at a time, with all ready writes of all groups. While one batch is written,
 * the next one is collected (group commit).
 */
import { StorageError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { Group } from '../group/group.ts';
import type { GroupWrite } from '../group/group-disk.ts';
import type { HostMetrics } from '../host-metrics.ts';
import type { NodeStorage } from '../storage/node-storage.ts';
import type { WriteBatch } from '../storage/write-batch.ts';

/** Most bytes of one batch. Groups that don't fit wait for the next one. */
const MAX_BATCH_BYTES = 8 * 1024 * 1024;

type Writes = readonly (readonly [Group, GroupWrite])[];

export interface BatchWriterOptions {
  readonly runtime: Runtime;
  readonly metrics: HostMetrics;
  /** Called when `writes` are on disk, before the next batch starts. */
  readonly written: (writes: Writes) => void;
  /** Called when a write has ended, and the next one may start. */
  readonly free: () => void;
}

export class BatchWriter {
  readonly #storage: NodeStorage;
  readonly #options: BatchWriterOptions;
  readonly #waiting = new Set<Group>();
  #writing = false;
  /** Callers of `exclusively` that wait for the disk, oldest first. */
  readonly #queued: (() => void)[] = [];

  constructor(storage: NodeStorage, options: BatchWriterOptions) {
    this.#storage = storage;
    this.#options = options;
  }

  /** Adds a group that has something to write. */
  add(group: Group): void {
    this.#waiting.add(group);
  }

  /**
   * Starts the next batch if the disk is free. Groups that only keep memory storage need no batch: their writes are
   * complete at once.
   */
  write(): void {
    if (this.#writing || this.#waiting.size === 0) return;
    const batch = this.#storage.begin();
    const writes: [Group, GroupWrite][] = [];
    for (const group of this.#waiting) {
      if (batch.bytes >= MAX_BATCH_BYTES) break;
      this.#waiting.delete(group);
      if (group.isInUse && group.needsDisk) writes.push([group, group.collect(batch)]);
    }
    if (!batch.isEmpty) void this.#commit(batch, writes);
    else for (const [group, write] of writes) group.written(write);
  }

  async #commit(batch: WriteBatch, writes: Writes): Promise<void> {
    const { runtime, metrics, written, free } = this.#options;
    const startMs = runtime.monotonicMs();
    this.#writing = true;
    try {
      await this.#storage.commit(batch);
      metrics.wrote((runtime.monotonicMs() - startMs) / 1000, batch.bytes);
      // The groups must be told before the next batch starts, or they would take that one for written.
      written(writes);
    } catch (error) {
      // The storage has already reported its own failures to the host.
      if (!(error instanceof StorageError)) throw error;
    }
    this.#release();
    free();
  }

  /** With a sync interval: makes all earlier writes durable. */
  syncIfDue(): void {
    if (!this.#storage.needsSync) return;
    void this.exclusively(() => this.#storage.commit(this.#storage.begin(), true)).catch(() => undefined);
  }

  /** Runs one write at a time. LevelDB would queue concurrent writes and block a thread for each. */
  async exclusively(run: () => Promise<void>): Promise<void> {
    if (this.#writing) await new Promise<void>((resolve) => this.#queued.push(resolve));
    this.#writing = true;
    try {
      await run();
    } finally {
      this.#release();
      // Groups that asked to write meanwhile were refused, and may not ask again by themselves.
      if (this.#waiting.size > 0) this.#options.free();
    }
  }

  /** Hands the disk to the next caller of `exclusively`, so that busy groups can't keep it from that caller. */
  #release(): void {
    const next = this.#queued.shift();
    if (next === undefined) this.#writing = false;
    else next();
  }

  async whenWritten(): Promise<void> {
    if (this.#storage.failure === undefined) await this.exclusively(() => Promise.resolve());
  }
}
