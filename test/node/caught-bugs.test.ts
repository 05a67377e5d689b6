/** A bug reaches the log although the code that caught it continues. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { fallBackTo, reportIfBug, settleAll } from '../../src/base/caught-bugs.ts';
import { InvariantError, StorageError, UnavailableError } from '../../src/base/errors.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { LOG_PERIOD_MS } from '../../src/base/time-limits.ts';
import { logCaughtBugs } from '../../src/node/signals.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

/** Returns a list that collects the first line of each stack that is logged. */
function loggedBugs(context: TestContext, runtime = new ManualRuntime()): string[] {
  const bugs: string[] = [];
  const error = ({ stack }: Record<string, unknown>): void => {
    bugs.push(String(stack).split('\n')[0]!);
  };
  context.after(logCaughtBugs(runtime, { ...silentLogger, error }));
  return bugs;
}

test('an ordinary failure is not logged, unless a bug caused it', (context) => {
  const bugs = loggedBugs(context);
  reportIfBug(new UnavailableError('leadershipLost', 'the term is over'));
  reportIfBug(new StorageError('STORAGE_READ', 'the read failed', { cause: new Error('EIO') }));
  reportIfBug(undefined);
  reportIfBug(new StorageError('STORAGE_READ', 'the read failed', { cause: new RangeError('offset') }));
  reportIfBug(new InvariantError('order'));
  assert.deepEqual(bugs, ['RangeError: offset', 'InvariantError: order']);
});

test('after a bug, the caller continues as after any other failure', async (context) => {
  const bugs = loggedBugs(context);
  assert.equal(await Promise.reject(new TypeError('one')).catch(fallBackTo(false)), false);
  const [first, second] = await settleAll([Promise.resolve(1), Promise.reject(new TypeError('two'))]);
  assert.deepEqual([first?.status, second?.status], ['fulfilled', 'rejected']);
  assert.deepEqual(bugs, ['TypeError: one', 'TypeError: two']);
});

test('a bug that repeats is logged at a bounded rate, and hides no other', (context) => {
  const runtime = new ManualRuntime();
  const bugs = loggedBugs(context, runtime);
  for (let count = 0; count < 1000; count++) reportIfBug(new TypeError('often'));
  reportIfBug(new TypeError('once'));
  runtime.advance(LOG_PERIOD_MS);
  reportIfBug(new TypeError('often'));
  assert.deepEqual(bugs.slice(9), ['TypeError: often', 'TypeError: once', 'TypeError: often']);
});
