/** The naive model: lists of the acknowledged writes, from which follows what each reading call must return. */

export interface Revision {
  readonly revision: number;
  readonly key: string;
  readonly operation: 'PUT' | 'DEL' | 'PURGE';
  readonly value: string;
}

export function revisionText({ revision, key, operation, value }: Revision): string {
  return `${revision} ${operation} ${key}=${value}`;
}

export class BucketModel {
  readonly name: string;
  readonly history: number;
  /** By revision. A write whose acknowledgement has not arrived leaves a hole. */
  readonly #writes: Revision[] = [];

  constructor(name: string, history: number) {
    this.name = name;
    this.history = history;
  }

  get lastRevision(): number {
    return this.#writes.length;
  }

  written(write: Revision): void {
    this.#writes[write.revision - 1] = write;
  }

  /** The expected result of `keys()`. */
  keys(): string[] {
    return this.latest().flatMap(({ key, operation }) => (operation === 'PUT' ? [key] : []));
  }

  /** The first entries of a new `watch()`: the last revision of each key. */
  latest(): Revision[] {
    return this.#kept(1);
  }

  /** The expected result of `history()`. */
  all(): Revision[] {
    return this.#kept(this.history);
  }

  /** The entries that a `watch()` gets after it has seen `revision`. */
  since(revision: number): Revision[] {
    return this.#writes.slice(revision);
  }

  #kept(perKey: number): Revision[] {
    const byKey = new Map<string, Revision[]>();
    for (const write of this.#writes) {
      const earlier = write.operation === 'PURGE' ? [] : (byKey.get(write.key) ?? []);
      byKey.set(write.key, [...earlier, write].slice(-perKey));
    }
    return [...byKey.values()].flat().sort((a, b) => a.revision - b.revision);
  }
}

export class Model {
  /** Large, with many deleted keys. It is filled once, so each listing has one right answer. */
  readonly catalog = new BucketModel('catalog', 5);
  /** Written during each operation. Its history is so long that a watcher never finds a revision gone. */
  readonly settings = new BucketModel('settings', 64);
  /** The sequence and payload of each message in the stream of events. */
  readonly events: string[] = [];
  objectDigest = '';
}
