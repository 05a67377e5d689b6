/** Tests that errors repeat only a bounded part of their input. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restoreFailed } from '../../src/base/api/api-errors.ts';
import { excerpt } from '../../src/base/text/excerpt.ts';
import { parseGoTime } from '../../src/base/time/go-time.ts';

const FILLS = ['x', 'é', '€', '😀', '"', '\u0000', '\ud800'];
const jsonBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

test('a text that fits is its own excerpt', () => {
  for (const text of ['', 'x'.repeat(256), 'é'.repeat(128)]) assert.equal(excerpt(text), text);
});

test('an excerpt keeps both ends, and fits its limit with all escapes', () => {
  for (const fill of FILLS) {
    for (const count of [257, 100_000]) {
      const shortened = excerpt(`<${fill.repeat(count)}>`);
      assert.match(shortened, /^<.+\.\.\..+>$/);
      assert.ok(jsonBytes(shortened) <= 256 + jsonBytes(''), JSON.stringify(fill));
    }
  }
});

test('errors about long input stay below 4 KiB, and keep their reason', () => {
  for (const long of FILLS.map((fill) => fill.repeat(100_000))) {
    const [time, error] = [parseGoTime(long), restoreFailed(`${long} is no name`)];
    assert.ok(!time.ok && time.error.endsWith('as "2006"') && jsonBytes(time) < 4096);
    assert.ok(error.description.endsWith('is no name') && jsonBytes(error) < 4096);
  }
});
