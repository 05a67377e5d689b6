/**
 * Finds the keys that a backup has missed. A backup reads its stream up to a sequence, and a key that is replaced before
 * its turn moves beyond that. Keys are known by the ids of their subjects, which stay the same while a key exists.
 */
import type { Seq } from '../../../base/brand.ts';
import { nextSlice } from '../../../base/concurrency/slices.ts';
import { IdSet, type StoredMessage, type StreamIndex, type StreamReader } from '../../../stream/index.ts';

/** More than publishers add in a turn, so that a search reaches the stream's end. */
const SEQS_PER_SLICE = 16_384;

export class MissedKeys {
  readonly #stream: StreamReader;
  /** The keys of which the archive has a value that was the latest at some time during the backup. */
  readonly #saved = new IdSet();

  constructor(stream: StreamReader) {
    this.#stream = stream;
  }

  /** Call it for each message of the archive, in the turn in which it was read. */
  saved({ seq, buffer, subjectStart, headersStart }: StoredMessage): void {
    const { index } = this.#stream;
    if (index?.lastSeqOfSubject(buffer, subjectStart, headersStart) === seq) this.#saved.add(index.subjectIdOf(seq));
  }

  /**
   * Offers `save` the messages after `lastSeq` in order, until it has one of each key that is not saved yet. `save`
   * resolves with false if the message was removed meanwhile. Its successor then follows later. Keys that are created
   * from now on are left out, or a fast publisher would make the backup endless.
   */
  async makeUp(lastSeq: Seq, save: (seq: Seq) => Promise<boolean>): Promise<void> {
    const missed = new IdSet();
    await this.#search(lastSeq, (id) => {
      if (!this.#saved.has(id)) missed.add(id);
      return undefined;
    });
    if (missed.size === 0) return;
    const take = async (id: number, seq: Seq): Promise<boolean> => {
      if (await save(seq)) missed.delete(id);
      return missed.size > 0;
    };
    await this.#search(lastSeq, (id, seq) => (missed.has(id) ? take(id, seq) : undefined));
  }

  /** Visits the live messages after `lastSeq`, up to the stream's moving end, or until a visit resolves with false. */
  async #search(lastSeq: Seq, visit: (id: number, seq: Seq) => Promise<boolean> | undefined): Promise<void> {
    const stream = this.#stream;
    let seq = lastSeq;
    const nextId = (index: StreamIndex): number => index.subjectIdOf((seq = index.nextLive((seq + 1) as Seq)));
    for (let count = 1; ; count++) {
      if (count % SEQS_PER_SLICE === 0) await nextSlice(stream.runtime);
      const id = stream.index === undefined ? await stream.query(nextId) : nextId(stream.index);
      if (id < 0) return;
      const visiting = visit(id, seq);
      if (visiting !== undefined && !(await visiting)) return;
    }
  }
}
