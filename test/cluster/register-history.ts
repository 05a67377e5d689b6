/**
 * Records what concurrent clients did to the keys of a bucket, and checks whether one order of all operations explains
 * the results.
 *
 * Every write of a key has its own revision, so only the order of revisions is possible. The history is linearizable if
 * no operation comes in that order before one that had ended when it began, and no read shows a revision whose write
 * had not begun yet.
 */

/** An operation that wrote or read a revision of a key. `end` is Infinity for a write without an answer. */
export interface Operation {
  /** `read`: a get, or a refused write whose error names the current revision. */
  readonly kind: 'write' | 'read';
  readonly key: string;
  /** The node to which the client is connected. */
  readonly node: number;
  readonly begin: number;
  readonly end: number;
  /** For a write, undefined if it was refused or not answered. For a read, 0 if the key has no value. */
  readonly revision: number | undefined;
  /** The value written, different for every write. */
  readonly value?: string;
  /** The revision that the key had to have before this write. */
  readonly expected?: number;
}

/** The final content of the bucket: every revision of every key, in order. */
export type Stored = readonly { readonly key: string; readonly revision: number; readonly value: string }[];

/** Describes all results that no order explains. An empty list means that the history is linearizable. */
export function violations(operations: readonly Operation[], stored: Stored): string[] {
  const writes = new Map(operations.flatMap((each) => (each.value === undefined ? [] : [[each.value, each] as const])));
  const found = [...wrongWrites(operations, stored, writes)];
  const complete = operations.map((operation) => {
    if (operation.kind !== 'write' || operation.revision !== undefined) return operation;
    return { ...operation, revision: stored.find(({ value }) => value === operation.value)?.revision };
  });
  const began = new Map(stored.map(({ revision, value }) => [revision, writes.get(value)?.begin ?? 0]));
  for (const operation of complete) {
    const { kind, revision, end } = operation;
    if (kind === 'write' || revision === undefined || revision === 0) continue;
    if (!began.has(revision)) found.push(`${shown(operation)}: no client wrote it`);
    else if (began.get(revision)! > end) found.push(`${shown(operation)}: its write began later`);
  }
  for (const key of new Set(complete.map((each) => each.key))) {
    const ofKey = complete.filter((each) => each.key === key && each.revision !== undefined);
    found.push(...outOfOrder(ofKey));
  }
  return [...new Set(found)];
}

/**
 * Finds writes that were acknowledged but not stored, were stored twice, or replaced another revision than expected.
 */
function* wrongWrites(
  operations: readonly Operation[],
  stored: Stored,
  writes: ReadonlyMap<string, Operation>,
): Generator<string> {
  const byRevision = new Map(stored.map((each) => [each.revision, each]));
  for (const operation of operations) {
    const { kind, revision, value, key } = operation;
    if (kind !== 'write' || revision === undefined) continue;
    const there = byRevision.get(revision);
    if (there?.value !== value || there?.key !== key) yield `${shown(operation)}: not what is stored`;
  }
  const last = new Map<string, number>();
  const seen = new Set<string>();
  for (const { key, revision, value } of stored) {
    const expected = writes.get(value)?.expected;
    const before = last.get(key) ?? 0;
    if (seen.has(value)) yield `${key}@${revision}: ${value} is stored twice`;
    if (expected !== undefined && expected !== before) {
      yield `${key}@${revision}: follows ${before} instead of ${expected}`;
    }
    seen.add(value);
    last.set(key, revision);
  }
}

/** Finds operations with an older revision than one that had ended before they began. */
function* outOfOrder(operations: readonly Operation[]): Generator<string> {
  const byBegin = [...operations].sort((a, b) => a.begin - b.begin);
  const byEnd = [...operations].sort((a, b) => a.end - b.end);
  let ended = 0;
  let newest: Operation | undefined;
  for (const operation of byBegin) {
    for (; ended < byEnd.length && byEnd[ended]!.end < operation.begin; ended++) {
      if (newest === undefined || byEnd[ended]!.revision! > newest.revision!) newest = byEnd[ended];
    }
    const floor = newest === undefined ? 0 : newest.revision! + (operation.kind === 'write' ? 1 : 0);
    if (operation.revision! < floor) yield `${shown(operation)}: after ${shown(newest!)} had ended`;
  }
}

function shown({ kind, key, node, revision, value, begin, end }: Operation): string {
  const what = value === undefined ? '' : ` ${value}`;
  return `${kind} of ${key}@${revision}${what} through node ${node} at ${begin.toFixed(1)}-${end.toFixed(1)}`;
}
