import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test, type TestsStream } from 'node:test';
import { SkippedTests } from './skipped-tests.ts';

test('skipped tests are counted by reason, and only a missing tool counts as a lack', () => {
  const events = new EventEmitter();
  const skipped = new SkippedTests(events as unknown as Pick<TestsStream, 'on'>);
  events.emit('test:pass', { file: '/built/a.test.mjs' });
  events.emit('test:pass', { file: '/built/a.test.mjs', skip: 'an intended difference' });
  assert.equal(skipped.lacksSomething, false);

  for (const name of ['c', 'b', 'c']) events.emit('test:pass', { file: `/built/${name}.test.mjs`, skip: 'needs PEER' });
  assert.equal(skipped.lacksSomething, true);
  assert.deepEqual(skipped.lines(), ['      1  an intended difference', '      3  needs PEER']);
});
