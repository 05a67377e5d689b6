import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PageSink } from '../../src/raft/index.ts';
import { DEDUPE_PAGES, DedupeWindow } from '../../src/stream/publish/dedupe-window.ts';
import { pageNumber } from '../../src/stream/store/page-tracker.ts';
import { checkpoint, openFixture } from './stream-fixture.ts';

function write(window: DedupeWindow, pages: Map<string, Buffer>): void {
  const sink: PageSink = {
    put: (key, value) => pages.set(key.toString('hex'), value),
    delete: (key) => pages.delete(key.toString('hex')),
  };
  assert.ok(window.pages.write(sink, { left: Infinity }));
  window.pages.end(true);
}

function restored(pages: ReadonlyMap<string, Buffer>, head: number): DedupeWindow {
  const window = new DedupeWindow();
  for (const key of [...pages.keys()].sort()) {
    assert.ok(window.restorePage(pageNumber(Buffer.from(key, 'hex'))!, pages.get(key)!));
  }
  window.restoreHead(head);
  return window;
}

const find = (window: DedupeWindow, id: string): number => window.find(Buffer.from(id), 0, id.length);
const add = (window: DedupeWindow, id: string, seq: number): void => {
  window.add(Buffer.from(id), 0, id.length, seq, seq * 10);
};

test('message ids are known until they expire', () => {
  const window = new DedupeWindow();
  for (let seq = 1; seq <= 2_000; seq++) add(window, `id-${seq}`, seq);
  window.expire(15_000);
  assert.equal(window.size, 500);
  assert.equal(find(window, 'id-1500'), 0);
  assert.equal(find(window, 'id-1501'), 1501);
  assert.equal(find(window, 'id-2000'), 2000);
});

test('at the limit of ids, each new one displaces the oldest, in memory and in checkpoints', () => {
  const limit = 700;
  const window = new DedupeWindow(limit);
  const pages = new Map<string, Buffer>();
  for (let seq = 1; seq <= 3_000; seq++) {
    add(window, `id-${seq}`, seq);
    assert.equal(window.held, Math.min(seq, limit));
    if (seq % 1_000 !== 0) continue;
    window.pages.freeze();
    write(window, pages);
  }
  assert.equal(pages.size, 2);
  for (const each of [window, restored(pages, window.head)]) {
    assert.deepEqual([each.size, find(each, 'id-2300'), find(each, 'id-2301')], [limit, 0, 2301]);
  }
  add(window, 'id-2300', 3_001);
  assert.deepEqual([find(window, 'id-2300'), find(window, 'id-2301')], [3001, 0]);
});

test('a message id that was removed can be added again, and then expires with its new message', () => {
  const window = new DedupeWindow();
  for (let seq = 1; seq <= 600; seq++) add(window, `id-${seq}`, seq);
  window.forget(550);
  window.forget(599);
  window.forget(1_000);
  assert.deepEqual([find(window, 'id-550'), find(window, 'id-551'), find(window, 'id-599')], [0, 551, 0]);
  add(window, 'id-550', 601);
  const pages = new Map<string, Buffer>();
  window.pages.freeze();
  write(window, pages);
  window.expire(5_600);
  for (const each of [window, restored(pages, window.head)]) {
    assert.deepEqual([find(each, 'id-550'), find(each, 'id-560'), find(each, 'id-599')], [601, 0, 0]);
    each.forgetBelow(601);
    assert.deepEqual([find(each, 'id-600'), find(each, 'id-550')], [0, 601]);
    each.forgetBelow(Infinity);
    add(each, 'id-550', 602);
    assert.deepEqual([each.size, find(each, 'id-550')], [1, 602]);
  }
});

test('a checkpoint contains the ids that expire while it is written, because the entries after it may need them', () => {
  const window = new DedupeWindow();
  const pages = new Map<string, Buffer>();
  for (let seq = 1; seq <= 1_000; seq++) add(window, `id-${seq}`, seq);
  window.expire(1_000);
  window.pages.freeze();
  const { head } = window;
  window.expire(4_000);
  for (let seq = 1_001; seq <= 1_100; seq++) add(window, `id-${seq}`, seq);
  write(window, pages);
  const copy = restored(pages, head);
  assert.equal(copy.size, 900);
  assert.equal(find(copy, 'id-100'), 0);
  assert.equal(find(copy, 'id-101'), 101);
  assert.equal(find(copy, 'id-1001'), 0);
});

test('pages of the duplicate window are deleted once all their ids have expired', () => {
  const window = new DedupeWindow();
  const pages = new Map<string, Buffer>();
  for (let round = 0; round < 20; round++) {
    for (let i = 1; i <= 300; i++) add(window, `id-${round}-${i}`, round * 300 + i);
    window.expire(round * 3_000 - 3_000);
    window.pages.freeze();
    write(window, pages);
    const copy = restored(pages, window.head);
    assert.equal(copy.size, window.size);
    assert.equal(find(copy, `id-${round}-1`), round * 300 + 1);
  }
  assert.ok(pages.size <= 4, `${pages.size} pages`);
});

test('many ids that expire together are forgotten at once, and freed over the next entries', () => {
  const window = new DedupeWindow();
  for (let seq = 1; seq <= 30_000; seq++) add(window, `id-${seq}`, seq);
  const full = window.memoryBytes;
  window.expire(299_000);
  assert.deepEqual([window.size, window.held, find(window, 'id-20000')], [100, 30_000 - 4096, 0]);
  add(window, 'id-20000', 30_001);
  for (let entry = 0; entry < 7; entry++) window.expire(299_000);
  assert.deepEqual([window.held, find(window, 'id-20000'), find(window, 'id-30000')], [101, 30_001, 30_000]);
  assert.ok(window.memoryBytes < full / 10, `${window.memoryBytes} of ${full} bytes`);
});

test('the leader of an idle stream proposes one entry that frees its expired ids', async () => {
  const { submit, group, runtime, machine, stream } = await openFixture({ duplicateWindowMs: 120_000 });
  submit(Array.from({ length: 2000 }, (_, i) => ({ subject: 'a', headers: { 'Nats-Msg-Id': `id-${i}` } })));
  const pages = new Map<string, Buffer>();
  const idPagesAfter = async (ms: number): Promise<number> => {
    await group.run();
    runtime.advance(ms);
    await group.run();
    await checkpoint(machine, pages);
    return [...pages.keys()].filter((key) => key.charCodeAt(0) === DEDUPE_PAGES).length;
  };
  assert.deepEqual([await idPagesAfter(119_000), await idPagesAfter(3000), await idPagesAfter(600_000)], [4, 0, 0]);
  assert.deepEqual([group.entries.size, stream.state().messages], [2, 2000]);
});
