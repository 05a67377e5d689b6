/** Owns observing a state machine: reports each applied entry, and the state after it. */
import type { Entry, LogIndex, GroupStatus, PersistentPages, PageSink, StateMachine } from '../../../src/raft/index.ts';

export interface MachineWatch {
  applying(entry: Entry): void;
  applied(index: LogIndex, digest: number): void;
  restored(index: LogIndex, digest: number): void;
  statusChanged(status: GroupStatus): void;
}

export class WatchedMachine implements StateMachine {
  readonly #inner: StateMachine;
  readonly #watch: MachineWatch;

  constructor(inner: StateMachine, watch: MachineWatch) {
    this.#inner = inner;
    this.#watch = watch;
  }

  apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#watch.applying(entry);
      this.#inner.apply([entry]);
      this.#watch.applied(entry.index, this.#inner.digest());
    }
  }

  passed(index: LogIndex): void {
    this.#inner.passed?.(index);
  }

  statusChanged(status: GroupStatus): void {
    this.#watch.statusChanged(status);
    this.#inner.statusChanged(status);
  }

  async beforeHandover(): Promise<void> {
    await this.#inner.beforeHandover?.();
  }

  staysLeader(): void {
    this.#inner.staysLeader?.();
  }

  canProposeAgain(): void {
    this.#inner.canProposeAgain();
  }

  beforeHeartbeat(): void {
    this.#inner.beforeHeartbeat?.();
  }

  followersMayLag(): boolean {
    return this.#inner.followersMayLag?.() ?? false;
  }

  digest(): number {
    return this.#inner.digest();
  }

  beginCheckpoint(): void {
    this.#inner.beginCheckpoint();
  }

  writePages(sink: PageSink, maxBytes: number): boolean {
    return this.#inner.writePages(sink, maxBytes);
  }

  endCheckpoint(durable: boolean): void {
    this.#inner.endCheckpoint(durable);
  }

  get records(): StateMachine['records'] {
    return this.#inner.records;
  }

  get formerFormat(): StateMachine['formerFormat'] {
    return this.#inner.formerFormat;
  }

  takePersistentPages(): PersistentPages | undefined {
    return this.#inner.takePersistentPages?.();
  }

  async restore(checkpoint: Parameters<StateMachine['restore']>[0]): Promise<void> {
    await this.#inner.restore(checkpoint);
    this.#watch.restored(checkpoint.appliedIndex, this.#inner.digest());
  }

  close(): void {
    this.#inner.close();
  }
}
