/**
 * Permissions, compared with the simplest way to decide them: checking every subject that can be built from a few
 * tokens.
 */
import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import { trieOf } from '../../src/base/matching/subject-trie.ts';
import type { PermissionOptions } from '../../src/config/index.ts';
import { UserPermissions } from '../../src/server/rights/permissions.ts';
import { subjectMatches } from '../../src/protocol/index.ts';

/** `z` stands for all tokens that no pattern contains. */
const TOKENS = ['a', 'b', 'z'];
const MAX_TOKENS = 5;
const RUNS = Number(process.env['PERMISSION_CASES'] ?? 5_000);

const EVERY_SUBJECT: readonly string[] = (() => {
  const subjects: string[] = [];
  let longest = [''];
  for (let count = 1; count <= MAX_TOKENS; count++) {
    longest = longest.flatMap((start) => TOKENS.map((token) => (start === '' ? token : `${start}.${token}`)));
    subjects.push(...longest);
  }
  return subjects;
})();

/** Patterns are shorter than the longest subject, so that the subjects include every way to continue after `>`. */
const pattern = fc
  .tuple(fc.array(fc.constantFrom('a', 'b', '*'), { minLength: 0, maxLength: MAX_TOKENS - 2 }), fc.boolean())
  .filter(([tokens, open]) => tokens.length > 0 || open)
  .map(([tokens, open]) => [...tokens, ...(open ? ['>'] : [])].join('.'));
const patterns = fc.array(pattern, { maxLength: 4 });
const literal = fc.constantFrom(...EVERY_SUBJECT);

test('patterns cover a subject exactly if they match everything that it matches', async () => {
  await fc.assert(
    fc.property(patterns, pattern, (cover, subject) => {
      const expected = EVERY_SUBJECT.filter((each) => subjectMatches(subject, each)).every((each) =>
        cover.some((one) => subjectMatches(one, each)),
      );
      assert.equal(trieOf(cover).covers(subject), expected);
    }),
    { numRuns: sampleCount(RUNS) },
  );
});

test('a user can publish and receive exactly what is allowed and not denied', async () => {
  const rules = fc.record({ allow: fc.option(patterns, { nil: undefined }), deny: patterns });
  await fc.assert(
    fc.property(rules, rules, pattern, literal, (publish, subscribe, filter, subject) => {
      const options: PermissionOptions = { publish, subscribe, responses: undefined };
      const user = new UserPermissions(options);
      const isIn = (list: readonly string[], each: string): boolean => list.some((one) => subjectMatches(one, each));
      const may = ({ allow, deny }: typeof publish, each: string): boolean =>
        (allow === undefined || isIn(allow, each)) && !isIn(deny, each);
      assert.equal(user.mayPublish(subject), may(publish, subject));
      assert.equal(user.maySubscribe(subject, undefined), may(subscribe, subject));
      // An allowed subscription with wildcards must not deliver more than one without.
      if (!user.maySubscribe(filter, undefined)) return;
      for (const each of EVERY_SUBJECT) {
        if (!subjectMatches(filter, each)) continue;
        assert.equal(user.mayReceive?.(each, undefined) ?? true, may(subscribe, each), each);
      }
    }),
    { numRuns: sampleCount(RUNS) },
  );
});
