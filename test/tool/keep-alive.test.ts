import assert from 'node:assert/strict';
import { test } from 'node:test';
import { S2Decoder, S2Encoder } from '../../src/archive/index.ts';
import { keptAlive } from '../../src/tool/import/keep-alive.ts';

test('while the source of an import is silent, the server gets chunks that add nothing to the archive', async () => {
  let resume = (): void => undefined;
  async function* slowSource(): AsyncGenerator<Buffer> {
    const encoder = new S2Encoder();
    for (const text of ['first', 'second']) {
      await new Promise<void>((resolve) => (resume = resolve));
      yield encoder.encodeNow(Buffer.from(text), undefined);
    }
  }
  const decoder = new S2Decoder();
  const received: string[] = [];
  for await (const chunk of keptAlive(slowSource(), 1)) {
    assert.ok(chunk.length > 0, 'an empty chunk would end the restore');
    received.push([...decoder.blocks(chunk)].join(''));
    resume();
  }
  assert.deepEqual(received, ['', 'first', '', 'second']);
  assert.ok(decoder.atBoundary);
});
