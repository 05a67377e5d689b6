import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Logins } from '../../src/tool/backup/logins.ts';
import type { Context } from '../../src/tool/context.ts';
import { brokenLineOf } from '../../src/tool/json-text.ts';

test('the line of a mistake is found, whether or not JSON.parse tells a position', () => {
  const lines = JSON.stringify({ a: [1, { b: 'c', d: null }, []], e: { f: true } }, null, 2).split('\n');
  for (const at of lines.keys()) {
    for (const mistake of ['?', '"open', '// comment'])
      assert.equal(brokenLineOf(lines.toSpliced(at, 0, mistake).join('\r\n')), at + 1, `${mistake} at ${at}`);
    if (at > 0) assert.equal(brokenLineOf(`${lines.slice(0, at).join('\n')}\n`), at);
  }
});

test('broken logins are refused with their line or field, and without their secrets', async () => {
  const refusalOf = (content: string): Promise<unknown> =>
    Logins.read(undefined, { io: { env: { MILLRACE_LOGINS: content } } } as unknown as Context).catch(
      (error: unknown) => (error as Error).message,
    );
  assert.equal(
    await refusalOf('{ "logins": [\n{ "password": "secret" },\n] }'),
    'MILLRACE_LOGINS is not JSON: there is a mistake in line 3, or just before it',
  );
  assert.equal(
    await refusalOf('{ "logins": [{}, { "password": 1234 }] }'),
    'MILLRACE_LOGINS: "password" of login 2: expected a text in quotes',
  );
});
