import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemoryPressure } from '../../src/base/memory/memory-pressure.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { documentText, LazyList } from '../../src/monitoring/document-text.ts';
import type { MonitoringSources } from '../../src/monitoring/index.ts';

function under(memoryPressure: MemoryPressure): Pick<MonitoringSources, 'readiness' | 'runtime'> {
  return {
    runtime: new SystemRuntime(),
    readiness: () => ({ missingListeners: [], jetStream: 'off', meta: 'standalone', assets: () => [], memoryPressure }),
  };
}

test('a document with lazy lists gets the text that JSON.stringify gives it', async () => {
  const stream = (name: string): object => ({
    name,
    none: undefined,
    empty: LazyList.of([], String),
    state: { tags: [name, {}] },
  });
  const document = (): object => ({ id: 'a"\n', data: { streams: LazyList.of(['x', 'y'], stream) }, total: [1, 2] });
  for (const indent of [0, 2]) {
    assert.equal(
      await documentText(document(), indent, under('normal')),
      JSON.stringify(document(), undefined, indent),
    );
  }
});

test('under memory pressure, a long document is given up before all of it is described', async () => {
  let described = 0;
  const document = (): object => ({
    list: LazyList.of(new Array(50).fill(0), () => String(++described).padEnd(100_000)),
  });
  assert.equal(await documentText(document(), 0, under('high')), undefined);
  assert.equal(described, 42);
  assert.ok((await documentText(document(), 0, under('normal')))!.length > 5_000_000);
});
