/** Tests that a backup equals its stream at one sequence, however much the stream changes while it is read. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { archivedMessages } from '../../src/tool/backup/archive-content.ts';
import { keptMessages } from '../../src/tool/backup/chain-content.ts';
import { readBackup } from '../../src/tool/backup/chain-files.ts';
import { PATIENT } from '../harness/patience.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { BackupStage, chainNames } from './backup-stage.ts';
import { commandLine } from './command-line.ts';

/** More data than the server sends without an acknowledgement. */
const KEYS = 3000;
const VALUE_BYTES = 4096;
const HOT_KEYS = 20;
const REMOVALS = 1_000_000;
const IN_FLIGHT = 50_000;
const skip = process.env['TARGET'] !== undefined && 'needs Millrace';

const millrace = commandLine();
const stage = new BackupStage(millrace);
const root = temporaryDirectory('cut');

/** A bucket that remembers the key of each sequence. It is the only writer. */
class Bucket {
  readonly keys: string[] = [];

  async put(keys: readonly string[], valueBytes = 0): Promise<void> {
    const client = await stage.client();
    for (const key of keys) this.keys.push(key);
    for (const key of keys.slice(0, -1)) client.publish(key, valueBytes === 0 ? '' : randomBytes(valueBytes));
    await client.request(keys.at(-1)!, '', PATIENT);
  }

  /** The sequences that were live when the bucket ended at `lastSeq`. */
  liveAt(lastSeq: number): number[] {
    const latest = new Map<string, number>();
    for (let seq = 1; seq <= lastSeq; seq++) latest.set(this.keys[seq - 1]!, seq);
    return [...latest.values()].sort((a, b) => a - b);
  }
}

const keysOf = (count: number, name: (at: number) => string): string[] =>
  Array.from({ length: count }, (_, at) => name(at));

/** Makes the tool a slow reader: it writes each chunk only after `step`. */
function beforeEachChunk(context: TestContext, step: () => Promise<void>): void {
  const { open } = fs.promises;
  context.mock.method(fs.promises, 'open', async (path: string, flags: string) => {
    const handle = await open(path, flags);
    const writeFile = handle.writeFile.bind(handle);
    if (path.endsWith('.s2.part')) handle.writeFile = (data) => step().then(() => writeFile(data));
    return handle;
  });
  syncBuiltinESMExports();
  context.after(() => {
    context.mock.restoreAll();
    syncBuiltinESMExports();
  });
}

test(
  'a bucket with hot keys and a million removals is restored as it was at one sequence',
  { skip },
  async (context) => {
    const directory = join(root, 'busy');
    const bucket = new Bucket();
    const hot = (at: number): string => `B.hot.${at % HOT_KEYS}`;
    await stage.output('stream add B --subjects "B.>" --max-msgs-per-subject 1');
    await bucket.put(
      keysOf(KEYS, (at) => `B.${at}`),
      VALUE_BYTES,
    );
    for (let done = 0; done < REMOVALS; done += IN_FLIGHT)
      await bucket.put(keysOf(IN_FLIGHT, (at) => (at % 100 === 0 ? `B.cold.${done + at}` : hot(at))));
    let next = 0;
    beforeEachChunk(context, () =>
      bucket.put([...keysOf(10, () => `B.${(next += 7) % KEYS}`), ...keysOf(HOT_KEYS, hot)], VALUE_BYTES),
    );

    for (const parts of [2, 3]) {
      // The increment, too, is larger than the server's window.
      await bucket.put(
        keysOf(KEYS, (at) => `B.${at}`),
        VALUE_BYTES,
      );
      await bucket.put(keysOf(HOT_KEYS, hot));
      await stage.output(`server backup ${directory}`);
      const backup = await readBackup(join(directory, 'B'));
      assert.deepEqual([chainNames(directory), backup.parts.length], ['B', parts]);
      const { state } = backup.parts.at(-1)!;
      const saved: number[] = [];
      for await (const messages of keptMessages(join(directory, 'B'), backup)) {
        for (const { seq, subject } of messages) assert.equal(subject.toString(), bucket.keys[seq - 1]);
        saved.push(...messages.map(({ seq }) => seq));
      }
      assert.deepEqual(saved, bucket.liveAt(state.last_seq));
      const restored = await stage.output(`stream restore ${directory}/B --name COPY --subjects copy --json`);
      const { messages, last_seq: lastSeq } = (JSON.parse(restored) as { state: typeof state }).state;
      assert.deepEqual([messages, lastSeq], [saved.length, state.last_seq]);
      await stage.output('stream rm COPY --force');
    }
    await stage.removeAll();
  },
);

test('a stream that only grows needs no increment to complete its backup', { skip }, async (context) => {
  const directory = join(root, 'growing');
  const log = new Bucket();
  await stage.add('LOG');
  await log.put(
    keysOf(KEYS, () => 'LOG'),
    VALUE_BYTES,
  );
  beforeEachChunk(context, () =>
    log.put(
      keysOf(100, () => 'LOG'),
      VALUE_BYTES,
    ),
  );
  assert.match(await stage.output(`server backup ${directory}`), /^LOG +3,000$/m);
  assert.equal((await readBackup(join(directory, 'LOG'))).parts.length, 1);
  await stage.removeAll();
});

for (const history of [1, 3]) {
  test(`a standard archive has a current value of each key, with a history of ${history}`, { skip }, async () => {
    const [name, client, bucket] = [`STANDARD${history}`, await stage.client(), new Bucket()];
    const keys = keysOf(200, (at) => `${name}.${at}`);
    await stage.output(`stream add ${name} --subjects ${name}.* --max-msgs-per-subject ${history}`);
    for (let round = 0; round < history; round++) await bucket.put(keys, VALUE_BYTES);
    const current = bucket.liveAt(bucket.keys.length)[0]!;
    const chunks = client.subscribe(`chunks.${name}`);
    const request = { deliver_subject: chunks.getSubject(), chunk_size: 64 * 1024, window_size: 64 * 1024 };
    await client.request(`$JS.API.STREAM.SNAPSHOT.${name}`, JSON.stringify(request), PATIENT);
    // All keys are replaced after each chunk, which no reader could catch up with, and a new one is added.
    async function* archive(): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        if (chunk.data.length === 0) return;
        yield chunk.data;
        for (let round = 0; round < history; round++)
          await bucket.put([...keys, `${name}.new${bucket.keys.length}`], VALUE_BYTES);
        chunk.respond();
      }
    }
    const saved = new Set<string>();
    for await (const some of archivedMessages(archive(), name)) {
      for (const { seq, subject } of some) if (seq >= current) saved.add(subject.toString());
    }
    assert.deepEqual(
      keys.filter((key) => !saved.has(key)),
      [],
    );
    await stage.removeAll();
  });
}
