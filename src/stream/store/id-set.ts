/** A set of subject ids: a sorted list while they are few, and beyond that one bit for each possible id. */
const MAX_LISTED = 1024;

/** Subject ids that can be read in ascending order. */
export interface Ids {
  readonly size: number;
  has(id: number): boolean;
  /** The lowest id at or above `from`; -1 if there is none. */
  next(from: number): number;
}

export class IdSet implements Ids {
  size = 0;
  #listed: number[] = [];
  /** Replaces the list. */
  #words: Int32Array | undefined;
  /** Position in the list after the last result of `next`, where the following one usually is. */
  #hint = 0;

  get memoryBytes(): number {
    return this.#words?.byteLength ?? this.size * Float64Array.BYTES_PER_ELEMENT;
  }

  add(id: number): void {
    if (this.has(id)) return;
    if (++this.size > MAX_LISTED && this.#words === undefined) {
      for (const listed of this.#listed.splice(0)) this.#setBit(listed);
      this.#setBit(id);
    } else if (this.#words !== undefined) this.#setBit(id);
    else this.#listed.splice(this.#positionOf(id), 0, id);
  }

  delete(id: number): void {
    if (!this.has(id)) return;
    this.size--;
    if (this.#words === undefined) this.#listed.splice(this.#positionOf(id), 1);
    else this.#words[id >>> 5]! &= ~(1 << (id & 31));
  }

  has(id: number): boolean {
    const words = this.#words;
    if (words !== undefined) return id >>> 5 < words.length && (words[id >>> 5]! & (1 << (id & 31))) !== 0;
    const at = this.#positionOf(id);
    return at < this.#listed.length && this.#listed[at] === id;
  }

  next(from: number): number {
    if (this.#words !== undefined) return nextBit(this.#words, from);
    const listed = this.#listed;
    const hint = this.#hint;
    const at = hint > 0 && hint <= listed.length && listed[hint - 1] === from - 1 ? hint : this.#positionOf(from);
    this.#hint = at + 1;
    return at < listed.length ? listed[at]! : -1;
  }

  /** A scan asks for each message, so this search takes no callback. */
  #positionOf(id: number): number {
    const listed = this.#listed;
    let low = 0;
    let high = listed.length;
    if (high === 0 || listed[high - 1]! < id) return high;
    if (listed[0]! >= id) return 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (listed[middle]! < id) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #setBit(id: number): void {
    let words = this.#words;
    if (words === undefined || id >>> 5 >= words.length) {
      words = new Int32Array(1 + (id >>> 5) + (id >>> 7));
      if (this.#words !== undefined) words.set(this.#words);
      this.#words = words;
    }
    words[id >>> 5]! |= 1 << (id & 31);
  }
}

function nextBit(words: Int32Array, from: number): number {
  let word = from >>> 5;
  if (word >= words.length) return -1;
  let bits = words[word]! & (-1 << (from & 31));
  while (bits === 0) {
    if (++word === words.length) return -1;
    bits = words[word]!;
  }
  return (word << 5) | (31 - Math.clz32(bits & -bits));
}
