/**
 * A replicated record of the latest jobs that redrives have put back into a stream. A redrive announces their message
 * ids, and each is marked in the same entry that stores its job. So no crash can leave it unknown whether a job was
 * stored, even if a worker has finished it since, and the duplicate window has passed.
 */
import { hash } from 'node:crypto';
import { ByteReader, ByteWriter } from '../../base/bytes/byte-cursors.ts';

/** An interrupted redrive leaves at most one page of 256 dead letters whose jobs are stored. */
const MAX_IDS = 4096;

/** `dropped`: a stream with interest retention gave the job a sequence, but had no consumer for it. */
const STATES = ['announced', 'stored', 'dropped'] as const;
export type RedriveState = (typeof STATES)[number];

export class RedriveRecord {
  /** By message id, as a byte string. Oldest first. */
  readonly #states = new Map<string, RedriveState>();

  stateOf(id: string): RedriveState | undefined {
    return this.#states.get(id);
  }

  announce(ids: readonly string[]): void {
    for (const id of ids) {
      const state = this.#states.get(id) ?? 'announced';
      this.#states.delete(id);
      this.#states.set(id, state);
    }
    for (const id of this.#states.keys()) {
      if (this.#states.size <= MAX_IDS) return;
      this.#states.delete(id);
    }
  }

  /** A message with this id has got a sequence. Returns false if that changes nothing. */
  arrived(id: string, isStored: boolean): boolean {
    if ((this.#states.get(id) ?? 'stored') === 'stored') return false;
    this.#states.set(id, isStored ? 'stored' : 'dropped');
    return true;
  }

  /** Changes whenever a redrive stores a job. */
  digest(): string {
    return hash('sha256', this.encode());
  }

  encode(): Buffer {
    const writer = new ByteWriter();
    for (const [id, state] of this.#states) {
      writer.sizedText(id);
      writer.u8(STATES.indexOf(state));
    }
    return writer.copy();
  }

  /** Replaces the record by that in `page`, which may be empty. */
  restore(page: Buffer): void {
    this.#states.clear();
    for (const reader = ByteReader.strict(page); !reader.isAtEnd;)
      this.#states.set(reader.sizedText(), STATES[reader.u8()]!);
  }
}
