import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError, StorageError } from '../../src/base/errors.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { exceptionsInFields, exceptionsInLog } from './logged-exceptions.ts';

test('lines that report a bug are told from lines that report a failure outside the server', () => {
  const bugs = [
    '[1] [WRN] api request failed error="TypeError: Cannot read properties of undefined"',
    '[1] [ERR] group.failed error="RangeError [ERR_OUT_OF_RANGE]: offset"',
    '[1] [FTL] Uncaught failure stack="Error: anything"',
  ];
  const others = [
    '[1] [WRN] account.notResolved error="TypeError: fetch failed"',
    '[1] [WRN] api request failed error="UnavailableError: no leader"',
  ];
  assert.deepEqual(exceptionsInLog([...others, ...bugs].join('\n')), bugs);
});

test('a bug among the fields of a call is found as an error, as a cause, and as text', () => {
  const failure = new StorageError('STORAGE_WRITE', 'disk full');
  const wrapped = new StorageError('STORAGE_READ', 'reading', { cause: new RangeError('offset') });
  const fields = { failure, wrapped, error: new InvariantError('no term'), reason: 'TypeError: x', index: 1 };
  assert.deepEqual(exceptionsInFields(fields), [
    'reading: RangeError: offset',
    'InvariantError: no term',
    'TypeError: x',
  ]);
});

test('a component that logs a bug makes its test fail', (t) => {
  const deferred: (() => void)[] = [];
  const nextTick = t.mock.method(process, 'nextTick', (task: () => void) => void deferred.push(task));
  silentLogger.child({}).debug({ error: new TypeError('x is undefined') }, 'request.failed');
  nextTick.mock.restore();
  assert.throws(deferred[0]!, /request\.failed.*\nTypeError: x is undefined/);
});
