import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import { trieOf, trieOfLists } from '../../src/base/matching/subject-trie.ts';
import {
  hasWildcards,
  isSubjectSubset,
  isValidSubject,
  SubjectMatcher,
  subjectsCollide,
  widestFilters,
} from '../../src/base/matching/subjects.ts';

const token = fc.constantFrom('a', 'b', 'é', 'a*');
const wild = fc.oneof(token, fc.constant('*'));
const pattern = fc
  .tuple(fc.array(wild, { maxLength: 4 }), fc.boolean())
  .map(([tokens, open]) => (open || tokens.length === 0 ? [...tokens, '>'] : tokens).join('.'));
const literal = fc.array(token, { minLength: 1, maxLength: 5 }).map((tokens) => tokens.join('.'));

test('a trie of patterns matches a subject exactly if one of its patterns does', async () => {
  await fc.assert(
    fc.property(fc.array(pattern, { maxLength: 8 }), literal, (patterns, subject) => {
      const bytes = Buffer.from(`..${subject}..`);
      const one = patterns.some((each) => new SubjectMatcher([each]).matches(bytes, 2, bytes.length - 2));
      assert.equal(trieOf(patterns).matches(subject), one, `${patterns.join(' ')}: ${subject}`);
    }),
    { numRuns: sampleCount(3000) },
  );
});

test('a trie finds exactly the patterns that include a filter, and those that collide with it', async () => {
  await fc.assert(
    fc.property(fc.array(pattern, { maxLength: 8 }), pattern, (patterns, filter) => {
      const trie = trieOfLists(patterns.map((each) => [each, each] as const));
      assert.deepEqual(
        trie.including(filter).flat().sort(),
        patterns.filter((each) => isSubjectSubset(filter, each)).sort(),
      );
      assert.deepEqual(
        trie.colliding(filter).flat().sort(),
        patterns.filter((each) => subjectsCollide(filter, each)).sort(),
      );
    }),
    { seed: 1, numRuns: sampleCount(2000) },
  );
});

test('a long filter matches a subject exactly if one of its patterns does', async () => {
  const others = Array.from({ length: 20 }, (_, at) => `other.${at}`);
  await fc.assert(
    fc.property(fc.array(pattern, { maxLength: 4 }), literal, (patterns, subject) => {
      const bytes = Buffer.from(subject);
      const isMatched = patterns.some((each) => subjectsCollide(each, subject));
      assert.equal(new SubjectMatcher([...others, ...patterns]).matches(bytes, 0, bytes.length), isMatched);
    }),
    { numRuns: sampleCount(2000) },
  );
});

test('the widest filters are those that no other one includes, each once', async () => {
  await fc.assert(
    fc.property(fc.array(pattern, { maxLength: 8 }), (patterns) => {
      const isWidest = (each: string) => patterns.every((other) => other === each || !isSubjectSubset(each, other));
      assert.deepEqual(widestFilters(patterns), [...new Set(patterns)].filter(isWidest));
    }),
    { numRuns: sampleCount(2000) },
  );
});

test('a subject is valid, and has wildcards, as its tokens say', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.constantFrom('', 'a', '*', '>', '>a', 'a>', '**', 'a b', '\n'), { maxLength: 4 }),
      (tokens) => {
        const isValid = (each: string, at: number) => /^\S+$/.test(each) && (each !== '>' || at === tokens.length - 1);
        assert.equal(isValidSubject(tokens.join('.')), tokens.length > 0 && tokens.every(isValid));
        assert.equal(hasWildcards(tokens.join('.')), tokens.includes('*') || tokens.includes('>'));
      },
    ),
    { numRuns: sampleCount(2000) },
  );
});

test('a filter with ten thousand subjects matches exactly those', () => {
  const matcher = new SubjectMatcher(Array.from({ length: 10_000 }, (_, i) => `a.${i}.${i % 2 === 0 ? '*' : 'x'}`));
  const matches = (subject: string): boolean => matcher.matches(Buffer.from(subject), 0, Buffer.byteLength(subject));
  assert.deepEqual(['a.9998.y', 'a.9999.x', 'a.9999.y', 'a.10000.x', 'a.5', ''].map(matches), [
    true,
    true,
    false,
    false,
    false,
    false,
  ]);
});
