/** Tests the checkers of the durability run with made-up histories. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Findings } from '../trial.ts';
import { clientsServed, countersKept, readInOrder, repetitionsRecognised, replicasKept } from './durability.ts';

const IDS = [1, 2, 3, 4, 5, 6, 7, 8];
/** One publisher has the odd messages, and another the even ones. Each message's sequence is its id. */
const ACKS = new Map(IDS.map((id) => [id, { seq: id, publisher: id % 2 }]));

const copy = (ids: number[], seqs = ids) => ({ ids, seqs });
const broken = ({ promises = {} }: Findings): string[] =>
  Object.keys(promises).filter((key) => promises[key]!.length > 0);
const kept = (copies: Record<string, ReturnType<typeof copy>>): Findings =>
  replicasKept(ACKS, ['n1', 'n2'], new Map(Object.entries(copies)));

test('losses count at the start, in the middle or at the end of their own publisher, and for the worst copy', () => {
  const copies = { n1: copy([1, 4, 5, 6]), n2: copy([1, 4, 5, 6, 8]) };
  const findings = clientsServed(ACKS, ['n1', 'n2'], new Map(Object.entries(copies)));
  assert.deepEqual(findings.figures, {
    'acknowledged messages': 8,
    'lost at the start': 1,
    'lost in the middle': 1,
    'lost at the end': 1,
    'the worst client misses': 4,
  });
  assert.deepEqual(broken(findings), ['no acknowledged message is lost', 'all clients get the same']);
  assert.equal(clientsServed(ACKS, [], new Map()).figures!['lost at the start'], 8);
  assert.deepEqual(kept(copies).figures, { 'the worst replica lacks': 4 });
  assert.deepEqual(broken(kept(copies)), ['the replicas are equal']);
});

test('replicas may have a message without an answer, but none twice or at another sequence, and all must answer', () => {
  const both = (ids: number[], seqs = ids): Findings => kept({ n1: copy(ids, seqs), n2: copy(ids, seqs) });
  assert.deepEqual(broken(both([...IDS, 9])), []);
  assert.deepEqual(broken(both([...IDS, 9, 9], [...IDS, 9, 10])), ['no message is stored twice']);
  assert.deepEqual(broken(both(IDS.toReversed(), IDS)), ['messages have their acknowledged sequence']);
  assert.deepEqual(broken(kept({ n1: copy(IDS) })), ['every replica can be read alone']);
});

test('a reader must not skip, repeat or miss a message, and a repetition must get the first sequence', () => {
  const isSound = (ids: number[]): boolean => broken(readInOrder(ACKS, new Map([['n1', copy(ids)]]))).length === 0;
  assert.deepEqual([IDS, IDS.toSpliced(2, 1), [1, ...IDS], IDS.slice(0, -1)].map(isSound), [true, false, false, false]);
  assert.equal(broken(repetitionsRecognised(ACKS, [{ id: 3, seq: 3 }])).length, 0);
  assert.equal(broken(repetitionsRecognised(ACKS, [{ id: 3, seq: 9 }])).length, 1);
});

test('two updates of one revision, and a counter that ends too low, break the promises of a bucket', () => {
  const first = { key: 'a', basis: 0, revision: 1, value: 1 };
  const after = (basis: number, value: number, final: number): string[] =>
    broken(countersKept([{ key: 'a', basis, revision: 5, value }, first], new Map([['a', final]])));
  assert.deepEqual(after(3, 3, 4), []);
  assert.deepEqual(after(0, 1, 1), ['each revision has one winner']);
  assert.deepEqual(after(1, 2, 1), ['no update is lost']);
});
