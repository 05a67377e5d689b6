/**
 * Tracks which worker has each unacknowledged message of a job queue, and when a message that got a nak is due again. A
 * message with neither a worker nor such a time waits for its ack wait.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes/byte-cursors.ts';

const NO_SEQS: ReadonlySet<number> = new Set();

export class Custody {
  readonly #holders = new Map<number, string>();
  /** The reverse of `#holders`. A worker has an entry only while it holds a message. */
  readonly #held = new Map<string, Set<number>>();
  /** Replicated time of the next attempt, by stream sequence. */
  readonly #retriesMs = new Map<number, number>();

  get size(): number {
    return this.#holders.size + this.#retriesMs.size;
  }

  holderOf(seq: number): string | undefined {
    return this.#holders.get(seq);
  }

  heldBy(worker: string): ReadonlySet<number> {
    return this.#held.get(worker) ?? NO_SEQS;
  }

  retryMsOf(seq: number): number | undefined {
    return this.#retriesMs.get(seq);
  }

  handOut(seq: number, worker: string): void {
    this.end(seq);
    this.#holders.set(seq, worker);
    const held = this.#held.get(worker);
    if (held === undefined) this.#held.set(worker, new Set<number>().add(seq));
    else held.add(seq);
  }

  giveBack(seq: number, retryMs: number): void {
    this.release(seq);
    this.#retriesMs.set(seq, retryMs);
  }

  /** Message `seq` no longer counts for its worker. */
  release(seq: number): void {
    const worker = this.#holders.get(seq);
    if (worker === undefined) return;
    this.#holders.delete(seq);
    const held = this.#held.get(worker)!;
    held.delete(seq);
    if (held.size === 0) this.#held.delete(worker);
  }

  cancelRetry(seq: number): void {
    this.#retriesMs.delete(seq);
  }

  /** Message `seq` begins another attempt, or is no longer pending. */
  end(seq: number): void {
    this.release(seq);
    this.cancelRetry(seq);
  }

  clone(): Custody {
    const copy = new Custody();
    for (const [seq, worker] of this.#holders) copy.handOut(seq, worker);
    for (const [seq, retryMs] of this.#retriesMs) copy.giveBack(seq, retryMs);
    return copy;
  }

  encode(writer: ByteWriter): void {
    writer.varint(this.#holders.size);
    for (const [seq, worker] of this.#holders) {
      writer.varint(seq);
      writer.sizedText(worker);
    }
    writer.varint(this.#retriesMs.size);
    for (const [seq, retryMs] of this.#retriesMs) {
      writer.varint(seq);
      writer.signed(retryMs);
    }
  }

  static decode(reader: ByteReader): Custody {
    const custody = new Custody();
    for (let left = reader.varint(); left > 0; left--) custody.handOut(reader.varint(), reader.sizedText());
    for (let left = reader.varint(); left > 0; left--) custody.giveBack(reader.varint(), reader.signed());
    return custody;
  }
}
