import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import { SubjectOwners } from '../../src/cluster/catalogue/subject-owners.ts';
import { subjectsCollide } from '../../src/base/matching/subjects.ts';

const token = fc.constantFrom('a', 'b', '*', 'c');
const subject = fc
  .tuple(fc.array(token, { minLength: 1, maxLength: 4 }), fc.boolean())
  .map(([tokens, open]) => [...tokens, ...(open ? ['>'] : [])].join('.'));
const subjects = fc.array(subject, { maxLength: 4 });
const owner = fc.constantFrom('A', 'B', 'C', 'D');

test('an owner is found exactly if a comparison of all subjects finds one, also after subjects were removed', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(owner, subjects), { maxLength: 12 }), subjects, owner, (changes, wanted, ignored) => {
      const index = new SubjectOwners();
      const current = new Map<string, readonly string[]>();
      for (const [name, next] of changes) {
        index.remove(name, current.get(name) ?? []);
        index.add(name, next);
        current.set(name, next);
      }
      const colliding = [...current].filter(
        ([name, own]) => name !== ignored && own.some((one) => wanted.some((other) => subjectsCollide(one, other))),
      );
      const found = index.find(wanted, (name) => name !== ignored);
      assert.equal(found !== undefined, colliding.length > 0);
      if (found !== undefined) assert.ok(colliding.some(([name]) => name === found));
    }),
    { numRuns: sampleCount(3000) },
  );
});

test('subjects chosen to make the search slow are found to collide instead of blocking the event loop', () => {
  const index = new SubjectOwners();
  for (let i = 0; i < 20_000; i++) index.add('A', [`a${i}.x`]);
  const isA = (name: string): boolean => name === 'A';
  assert.equal(index.find(['*.y'], isA), undefined);
  const many = Array.from({ length: 20_000 }, (_, i) => `*.b${i}`);
  assert.equal(index.find(many, isA), 'A');
});

test('a subject may have any number of tokens', () => {
  const index = new SubjectOwners();
  const long = Array.from({ length: 100_000 }, () => 'a').join('.');
  index.add('A', [long]);
  assert.equal(
    index.find(['a.>'], () => true),
    'A',
  );
  assert.equal(
    index.find([long], () => true),
    'A',
  );
  index.remove('A', [long]);
  assert.equal(
    index.find(['>'], () => true),
    undefined,
  );
});
