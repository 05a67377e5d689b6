/** Tests restoring a stream from incomplete, damaged or no pages. The test in model.test.ts covers complete ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StorageError } from '../../src/base/errors.ts';
import { checkpoint, openFixture, readAll, sortedPages, type Fixture, nthEntry } from './stream-fixture.ts';

async function saved(fixture: Fixture): Promise<Map<string, Buffer>> {
  const pages = new Map<string, Buffer>();
  await checkpoint(fixture.machine, pages);
  return pages;
}

function restore(fixture: Fixture, pages: ReadonlyMap<string, Buffer>): Promise<void> {
  return fixture.machine.restore({ appliedIndex: nthEntry(1), pages: sortedPages(pages) });
}

async function filled(): Promise<Fixture> {
  const fixture = await openFixture();
  fixture.submit([
    { subject: 'a', payload: '1' },
    { subject: 'b', payload: '22' },
    { subject: 'a', payload: '3' },
  ]);
  await fixture.group.run();
  return fixture;
}

const isCorrupt = (error: unknown): boolean => error instanceof StorageError && error.code === 'STORAGE_CORRUPT';

test('a stream restored from a checkpoint without pages is empty', async () => {
  const fixture = await filled();
  const digest = (await openFixture()).machine.digest();
  await restore(fixture, new Map());
  assert.equal(fixture.stream.state().messages, 0);
  assert.equal(fixture.stream.state().lastSeq, 0);
  assert.equal(fixture.machine.digest(), digest);
});

test('restoring a checkpoint replaces the previous content of a stream', async () => {
  const target = await openFixture();
  await target.publish('old', {}, 'gone');
  const source = await filled();
  await target.group.continueLog(source.group);
  await restore(target, await saved(source));
  assert.deepEqual(readAll(target.stream), ['1 a 1', '2 b 22', '3 a 3']);
  assert.equal(target.machine.digest(), source.machine.digest());
});

test('readers see the old content during a restore, and after one that failed', async () => {
  const target = await openFixture();
  await target.publish('old', {}, 'still here');
  const before = target.stream.state();
  const pages = await saved(await filled());
  async function* watched(): AsyncGenerator<readonly [Buffer, Buffer]> {
    for await (const page of sortedPages(pages)) {
      assert.deepEqual(readAll(target.stream), ['1 old still here']);
      assert.deepEqual(target.stream.state(), before);
      yield page;
    }
    throw new StorageError('STORAGE_CORRUPT', 'the last page');
  }
  const restored = target.machine.restore({ appliedIndex: nthEntry(1), pages: watched() });
  await assert.rejects(restored, isCorrupt);
  assert.deepEqual(readAll(target.stream), ['1 old still here']);
});

test('a checkpoint page that is missing, cut short or unknown is reported as corruption', async () => {
  const pages = await saved(await filled());
  for (const key of pages.keys()) {
    if (key.startsWith('@') || key.startsWith('!')) continue;
    const without = new Map(pages);
    without.delete(key);
    await assert.rejects(
      restore(await openFixture(), without),
      isCorrupt,
      `without ${Buffer.from(key, 'latin1').toString('hex')}`,
    );
    if (key === ' ') continue;
    const cut = new Map(pages).set(key, pages.get(key)!.subarray(0, -1));
    await assert.rejects(
      restore(await openFixture(), cut),
      isCorrupt,
      `cut ${Buffer.from(key, 'latin1').toString('hex')}`,
    );
  }
  await assert.rejects(restore(await openFixture(), new Map(pages).set('?', Buffer.alloc(3))), isCorrupt);
});

test('a checkpoint writes only pages that have changed', async () => {
  const fixture = await filled();
  await saved(fixture);
  const pages = await saved(fixture);
  assert.deepEqual([...pages.keys()].sort(), [' ', '@k']);
});
