/** Runs one suite on each adapter to the operating system and on its simulated twin, so that they can't drift apart. */
import assert from 'node:assert/strict';
import { readdirSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { exists, replaceDurably } from '../../../src/base/files/durable-files.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { type Runtime, SystemRuntime } from '../../../src/base/runtime.ts';
import { LinkFailure } from '../../../src/cluster/link-failures.ts';
import type { Caller, Endpoint, Outlet } from '../../../src/cluster/transport/endpoint.ts';
import { GrpcEndpoint } from '../../../src/cluster/transport/grpc-endpoint.ts';
import { encodeNodes } from '../../../src/cluster/wire/link-frames.ts';
import { type StoreDevices, systemDevices } from '../../../src/storage/index.ts';
import { firstEntries } from '../../../src/storage/key-value-disk.ts';
import { describe, nodeId } from '../../cluster-unit/link-harness.ts';
import { test } from '../../harness/computing-test.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { Random } from '../random.ts';
import { assertNoViolation } from '../scenario.ts';
import { World } from '../world.ts';
import { SimulatedEndpoint } from './simulated-endpoint.ts';
import { SimulatedFiles } from './simulated-files.ts';
import { simulatedIndexes } from './simulated-index.ts';
import { File, Volume } from './volume.ts';

interface Adapters extends StoreDevices {
  /** An empty directory. */
  readonly directory: string;
  readonly runtime: Runtime;
  readonly host: string;
  readonly port: number;
  readonly newEndpoint: () => Endpoint;
  /** Makes the oldest table of an index unreadable, which nothing may have read yet. Returns the cure. */
  readonly failTable: (index: string) => () => void;
}

/** LevelDB opens a table when it first needs it, and a link to itself can't be opened. */
function failRealTable(index: string): () => void {
  const tables = readdirSync(index).filter((name) => name.endsWith('.ldb'));
  const path = join(index, tables.sort()[0]!);
  renameSync(path, `${path}.away`);
  symlinkSync(path, path);
  return () => {
    renameSync(`${path}.away`, path);
  };
}

function onBoth(title: string, suite: (adapters: Adapters) => Promise<void>): void {
  test(`${title} (real)`, async () => {
    const [directory, runtime] = [temporaryDirectory('twins'), new SystemRuntime()];
    const names = { node: nodeId('n1'), clusterName: '', listen: { host: '127.0.0.1', port: 0 } };
    const newEndpoint = (): Endpoint => new GrpcEndpoint({ ...names, runtime, logger: silentLogger });
    await suite({ ...systemDevices, directory, runtime, ...names.listen, newEndpoint, failTable: failRealTable });
  });
  test(`${title} (simulated)`, async () => {
    const world = new World({ seed: 1, nodes: 0 });
    const { clients: runtime, network } = world;
    const volume = new Volume();
    const files = new SimulatedFiles(volume, runtime);
    const newEndpoint = (): Endpoint => new SimulatedEndpoint(network, runtime);
    const failTable = () => {
      volume.failsIndexRead = () => true;
      return () => (volume.failsIndexRead = undefined);
    };
    const devices = { files, indexes: simulatedIndexes(files), failTable };
    await world.run(() => suite({ ...devices, directory: '/', runtime, host: runtime.host, port: 1, newEndpoint }));
    assertNoViolation(world.history);
  });
}

onBoth('files are written, cut and read across pages', async ({ files, directory }) => {
  const path = join(directory, 'file');
  const file = await files.open(path, 'create');
  assert.equal(await file.write([Buffer.alloc(3000, 'a'), Buffer.alloc(3000, 'b')], 100), 6000);
  assert.equal(file.writeNow([Buffer.from('end')], 9000), 3);
  await file.truncate(5000);
  await file.truncate(5002);
  await file.syncData();
  const read = Buffer.alloc(10, '?');
  assert.equal(await file.read(read, 4998), 4);
  assert.equal(read.toString(), 'bb\0\0??????');
  await file.close();
  assert.equal(
    (await files.readFile(path)).toString(),
    `${'\0'.repeat(100)}${'a'.repeat(3000)}${'b'.repeat(1900)}\0\0`,
  );
  assert.equal((await files.readUncached(path, 3099, 2)).toString(), 'ab');
  assert.equal((await files.readUncached(path, 4999, 9000)).toString(), 'b\0\0');
  await assert.rejects(files.open(path, 'create'), { code: 'EEXIST' });
  const reader = await files.open(path, 'read');
  await assert.rejects(reader.write([read], 0), { code: 'EBADF' });
  await reader.close();
});

onBoth('names are made, replaced, linked and removed', async ({ files, directory }) => {
  const inner = join(directory, 'a', 'b');
  await files.makeDirectory(inner);
  await replaceDurably(files, join(inner, 'one'), 'a longer text');
  await files.link(join(inner, 'one'), join(inner, 'two'));
  await replaceDurably(files, join(inner, 'one'), 'short');
  files.touchNow(join(inner, 'three'));
  assert.deepEqual((await files.list(inner)).sort(), ['one', 'three', 'two']);
  const sizes = await Promise.all(['one', 'two'].map(async (name) => (await files.stat(join(inner, name))).size));
  assert.deepEqual(sizes, [5, 13]);
  await assert.rejects(files.list(join(inner, 'one')), { code: 'ENOTDIR' });
  await files.remove(join(directory, 'a'));
  await files.remove(inner);
  assert.equal(await exists(files, inner), false);
  await assert.rejects(files.open(join(inner, 'one'), 'read'), { code: 'ENOENT' });
  assert.equal(await files.spaceOf(inner), undefined);
});

onBoth('the copy of an index has what was flushed before it was made', async ({ indexes, directory }) => {
  const [copy, restored] = [join(directory, 'copy'), join(directory, 'restored')];
  const index = await indexes.open(join(directory, 'db'), { create: true });
  assert.equal(await indexes.restore(copy, restored), false);
  for (const value of ['first', 'second', 'third']) {
    const batch = index.batch();
    batch.put(Buffer.of(1), Buffer.from(value));
    await index.write(batch, false);
    await index.flush();
    if (value === 'first') await assert.rejects(index.copyTo(copy, 0), { code: 'STORAGE_FULL' });
    if (value !== 'third') await index.copyTo(copy, Infinity);
  }
  await index.close();
  assert.equal(await indexes.restore(copy, restored), true);
  const again = await indexes.open(restored, { create: false });
  assert.equal(String(await again.get(Buffer.of(1))), 'second');
  await again.close();
});

onBoth('an index keeps its keys in order, and reads a short listing at once', async ({ indexes, directory }) => {
  const path = join(directory, 'db');
  await assert.rejects(indexes.open(path, { create: false }), { code: 'INDEX_DAMAGED' });
  const index = await indexes.open(path, { create: true });
  const batch = index.batch();
  for (const key of [0x90, 3, 1, 2, 0xf0]) batch.put(Buffer.of(key), Buffer.from(`${key}`));
  batch.delete(Buffer.of(2));
  await index.write(batch, false);
  const listed: string[] = [];
  for await (const [, value] of index.entries({ from: Buffer.of(1), to: Buffer.of(0xf0) })) {
    const removal = index.batch();
    removal.delete(Buffer.of(0x90));
    await index.write(removal, true);
    listed.push(value.toString());
  }
  assert.deepEqual(listed, ['1', '3', '144']);
  await index.compact();
  await index.close();
  await assert.rejects(indexes.open(path, { create: true }), { code: 'INDEX_DAMAGED' });
  const again = await indexes.open(path, { create: false });
  assert.deepEqual(await again.getMany([Buffer.of(3), Buffer.of(0x90)]), [Buffer.from('3'), undefined]);
  await again.close();
});

for (const [count, valueBytes] of [
  [2001, 1],
  [101, 8192],
] as const) {
  onBoth(`a listing of ${count} keys holds no snapshot while its caller works`, async ({ indexes, directory }) => {
    const index = await indexes.open(join(directory, 'db'), { create: true });
    // Each key is the least one after the key before it.
    const keys = Array.from({ length: count }, (_, at) => Buffer.concat([Buffer.of(1)], 1 + at));
    const range = { from: Buffer.of(1), to: Buffer.of(2) };
    const batch = index.batch();
    for (const key of keys) batch.put(key, Buffer.alloc(valueBytes));
    await index.write(batch, false);
    const listed: Buffer[] = [];
    for await (const [key] of index.entries(range)) {
      if (listed.push(key) > 1) continue;
      const removal = index.batch();
      removal.delete(keys.pop()!);
      await index.write(removal, false);
      // This waits until all iterators are closed.
      await index.compact();
    }
    for await (const key of index.keys(range)) listed.push(key);
    const lengthOf = ({ length }: Buffer): number => length;
    assert.deepEqual(listed.map(lengthOf), [...keys, ...keys].map(lengthOf));
    await index.close();
  });
}

for (const [pageEnd, count, valueBytes] of [
  ['its range', 3, 1],
  ['its number of items', 1500, 1],
  ['its size', 100, 8192],
] as const) {
  onBoth(`a listing yields nothing of a page with a failed read, which ends by ${pageEnd}`, async (adapters) => {
    const { indexes, directory, failTable } = adapters;
    const path = join(directory, 'db');
    const keyOf = (table: number, at: number): Buffer => Buffer.of(table, at >> 8, at & 0xff);
    const written = await indexes.open(path, { create: true });
    for (const table of [1, 2]) {
      const batch = written.batch();
      for (let at = 0; at < count; at++) batch.put(keyOf(table, at), Buffer.alloc(valueBytes));
      await written.write(batch, false);
      await written.flush();
    }
    await written.close();
    const index = await indexes.open(path, { create: false });
    const cure = failTable(path);
    const [range, failed] = [{ from: Buffer.of(1), to: Buffer.of(3) }, { code: 'STORAGE_READ' }];
    await assert.rejects(index.entries(range)[Symbol.asyncIterator]().next(), failed);
    await assert.rejects(index.keys(range)[Symbol.asyncIterator]().next(), failed);
    await assert.rejects(index.get(keyOf(1, 0)), failed);
    await assert.rejects(index.getMany([keyOf(2, 0), keyOf(1, 0)]), failed);
    assert.throws(() => index.getNow(keyOf(1, 0)), failed);
    cure();
    assert.equal((await firstEntries(index, range, Infinity)).length, 2 * count);
    await index.close();
  });
}

onBoth('an endpoint answers, refuses, and carries packets in order until one side ends', async (adapters) => {
  const { newEndpoint, runtime, host } = adapters;
  const [called, caller] = [newEndpoint(), newEndpoint()];
  const events: string[] = [];
  const heard = async (...expected: string[]): Promise<void> => {
    while (events.length < expected.length) await new Promise<void>((resolve) => runtime.after(1, resolve));
    assert.deepEqual(events.splice(0), expected);
  };
  let outlet: Outlet | undefined;
  const challenges: string[] = [];
  const demand = (proof: string | undefined, challenge: string): void => {
    if (proof === challenge) challenges.push(challenge);
    else throw new LinkFailure('prove it', { code: 'challenge', challenge });
  };
  const port = await called.listen(host, adapters.port, {
    greeted: ({ proof }, { challenge }) => {
      demand(proof, challenge);
      return encodeNodes([describe('n1', '')]);
    },
    attached: ({ secret, proof }, { challenge }) => {
      demand(proof, challenge);
      if (secret !== 'right') throw new LinkFailure('refused', { code: 'leftBehind', clusterId: 'A', level: 7 });
      return { welcome: describe('n1', ''), open: (opened) => (outlet = opened), ended: () => events.push('left') };
    },
  });
  const settings = {
    protocol: 1,
    oldestProtocol: 1,
    cluster: '',
    from: describe('n2', ''),
    to: '',
    link: 0,
    session: 1,
  };
  const hello = (secret: string): Caller => ({
    hello: { ...settings, secret },
    prove: (proof) => ({ ...settings, secret, proof }),
  });
  const attach = (secret: string) =>
    caller.attach(`${host}:${port}`, hello(secret), {
      welcomed: ({ node }) => events.push(`welcomed by ${node}`),
      packet: (packet) => events.push(packet.toString()),
      ended: ({ message, code, clusterId, level }) => events.push(`ended: ${[message, code, clusterId, level].join()}`),
    });
  try {
    assert.equal((await caller.greet(`${host}:${port}`, hello('')))[0]?.node, 'n1');
    attach('wrong');
    await heard('ended: refused,leftBehind,A,7');
    attach('right');
    await heard('welcomed by n1');
    for (const text of ['one', 'two']) outlet!.write(Buffer.from(text), () => undefined);
    outlet!.end(new LinkFailure('enough', { code: 'tooOld' }));
    await heard('one', 'two', 'ended: enough,tooOld,,0');
    const intake = attach('right');
    await heard('welcomed by n1');
    intake.pause(true);
    for (const text of ['three', 'four', 'five']) outlet!.write(Buffer.from(text), () => undefined);
    // A call takes longer than the packets that were written before it.
    await caller.greet(`${host}:${port}`, hello(''));
    assert.ok(events.length <= 1, `a paused stream has delivered ${events.join()}`);
    intake.pause(false);
    await heard('three', 'four', 'five');
    intake.cancel();
    await heard('left');
    assert.equal(new Set(challenges).size, 5, 'each connection has its own challenge');
    const stubborn = { ...hello(''), prove: () => hello('').hello };
    await assert.rejects(caller.greet(`${host}:${port}`, stubborn), /prove it/);
  } finally {
    called.stop();
  }
});

test('writes to a connection that was reset fail, whether they wait for room or come later', async () => {
  const world = new World({ seed: 1, nodes: 0 });
  const { clients, network } = world;
  await world.run(async () => {
    network.listen(clients, 1, (socket) => {
      socket.pause();
    });
    const socket = network.connect(clients, `${clients.host}:1`);
    const write = (bytes: number): Promise<Error | undefined> =>
      new Promise((done) => {
        socket.write(Buffer.alloc(bytes), done);
      });
    const waiting = write(1024 * 1024);
    await world.sleep(10);
    network.reset(clients.host, clients.host);
    for (const error of await Promise.all([waiting, write(1)])) assert.match(String(error), /EPIPE/);
  });
  assertNoViolation(world.history);
});

test('a power cut keeps what was synced, and any pages of the rest', () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 50; seed++) {
    const file = new File();
    file.write([Buffer.alloc(3 * 4096, 'a')], 0, 3 * 4096);
    const synced = file.beginSync();
    file.write([Buffer.alloc(2 * 4096, 'b')], 4096, 2 * 4096);
    synced();
    file.losePower(new Random(seed));
    outcomes.add([0, 1, 2].map((page) => file.content().toString('latin1', page * 4096, page * 4096 + 1)).join(''));
  }
  assert.deepEqual([...outcomes].sort(), ['aaa', 'aab', 'aba', 'abb']);
});
