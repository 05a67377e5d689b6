/** Comparing subjects with wildcards, checked against the definition for a small set of literal subjects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import {
  hasWildcards,
  isLiteralSubject,
  isSubjectSubset,
  isValidSubject,
  SubjectMatcher,
  subjectsCollide,
} from '../../src/base/matching/subjects.ts';

/** All literal subjects of up to four tokens. The patterns use two of the three tokens. */
const WORLD = literals(['a', 'b', 'zz'], 4);

function literals(alphabet: readonly string[], length: number): string[] {
  if (length === 0) return [];
  const shorter = literals(alphabet, length - 1);
  const longest = shorter.filter((subject) => subject.split('.').length === length - 1);
  const grown = length === 1 ? alphabet : longest.flatMap((head) => alphabet.map((token) => `${head}.${token}`));
  return [...shorter, ...grown];
}

/** Returns the subjects that a pattern matches, determined with a regular expression. */
function selected(pattern: string): Set<string> {
  const tokens = pattern.split('.').map((token) => (token === '*' ? '[^.]+' : token === '>' ? '.+' : token));
  const expression = new RegExp(`^${tokens.join('\\.')}$`);
  return new Set(WORLD.filter((subject) => expression.test(subject)));
}

const pattern = fc
  .tuple(fc.array(fc.constantFrom('a', 'b', '*'), { maxLength: 2 }), fc.constantFrom('a', 'b', '*', '>'))
  .map(([head, last]) => [...head, last].join('.'));

test('two subjects collide if some literal subject matches both', async () => {
  await fc.assert(
    fc.property(pattern, pattern, (a, b) => {
      const common = [...selected(a)].some((subject) => selected(b).has(subject));
      assert.equal(subjectsCollide(a, b), common, `${a} and ${b}`);
    }),
  );
});

test('a subject is a subset of another one if that matches everything that it matches', async () => {
  await fc.assert(
    fc.property(pattern, pattern, (a, b) => {
      const covered = [...selected(a)].every((subject) => selected(b).has(subject));
      assert.equal(isSubjectSubset(a, b), covered, `${a} of ${b}`);
    }),
  );
});

test('a matcher gives the same results as the definition, wherever the subject is in a buffer', async () => {
  await fc.assert(
    fc.property(fc.array(pattern, { minLength: 1, maxLength: 3 }), fc.constantFrom(...WORLD), (patterns, subject) => {
      const matcher = new SubjectMatcher(patterns);
      const buffer = Buffer.from(`x.${subject}.y`);
      const expected = patterns.some((one) => selected(one).has(subject));
      assert.equal(matcher.matches(buffer, 2, buffer.length - 2), expected, `${patterns.join(' ')} ${subject}`);
    }),
  );
});

test('a subject has non-empty tokens without white space, and > only at the end', () => {
  for (const subject of ['a', 'a.b', '*', '>', 'a.*.>', '$JS.x', 'a*b', 'ü.x']) {
    assert.ok(isValidSubject(subject), subject);
  }
  for (const subject of ['', '.', 'a.', '.a', 'a..b', 'a b', 'a\tb', '>.a', 'a.>.b', 'a\r\nb']) {
    assert.equal(isValidSubject(subject), false, subject);
  }
});

test('a wildcard must be a whole token', () => {
  assert.ok(hasWildcards('a.*') && hasWildcards('>') && hasWildcards('a.*.b'));
  assert.equal(hasWildcards('a*.b>'), false);
  assert.ok(isLiteralSubject('a.b*'));
  assert.equal(isLiteralSubject('a.*'), false);
});
