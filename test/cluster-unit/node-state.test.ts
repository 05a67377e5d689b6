import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { StorageError } from '../../src/base/errors.ts';
import { EMPTY_NODE_STATE, fileState } from '../../src/cluster/node-state.ts';
import { StateKeeper } from '../../src/cluster/state-keeper.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { nodeId } from './link-harness.ts';

const unexpected = (error: Error): never => {
  throw error;
};

async function withFile(body: (path: string) => Promise<void>): Promise<void> {
  const directory = temporaryDirectory('state');
  await body(join(directory, 'cluster-state'));
}

test("a node's state is read back as it was last saved", () =>
  withFile(async (path) => {
    const keeper = await StateKeeper.open(fileState(path), unexpected);
    assert.deepEqual(keeper.state, EMPTY_NODE_STATE);
    const promised = { round: 3, node: nodeId('n2') };
    const formed = { id: 'g', voters: [nodeId('n1')], learners: [] };
    await Promise.all([keeper.update({ promised }), keeper.update({ formed })]);
    const again = await StateKeeper.open(fileState(path), unexpected);
    assert.deepEqual(again.state, { ...EMPTY_NODE_STATE, promised, formed });
    assert.deepEqual(await readdir(join(path, '..')), ['cluster-state', 'cluster-state.copy']);
  }));

test('the copy is used if the state file is damaged or missing, and only then', () =>
  withFile(async (path) => {
    const promised = { round: 1, node: nodeId('n1') };
    await (await StateKeeper.open(fileState(path), unexpected)).update({ promised });
    const first = await readFile(path);
    for (const damage of [() => writeFile(path, 'x'), () => writeFile(path, ''), () => rm(path)]) {
      await damage();
      assert.deepEqual((await StateKeeper.open(fileState(path), unexpected)).state.promised, promised);
    }
    await (await StateKeeper.open(fileState(path), unexpected)).update({ promised: { ...promised, round: 2 } });
    // Simulates an older version that did not write the copy.
    await writeFile(`${path}.copy`, first);
    assert.equal((await StateKeeper.open(fileState(path), unexpected)).state.promised?.round, 2);
    await rm(path);
    assert.equal((await StateKeeper.open(fileState(path), unexpected)).state.promised?.round, 2);
  }));

test("a single flipped bit in a node's state file and its copy is detected", () =>
  withFile(async (path) => {
    const keeper = await StateKeeper.open(fileState(path), unexpected);
    await keeper.update({ promised: { round: 1, node: nodeId('n1') } });
    const intact = await readFile(path);
    for (let i = 0; i < intact.length * 8; i++) {
      const damaged = Buffer.from(intact);
      damaged[i >> 3]! ^= 1 << (i & 7);
      await writeFile(path, damaged);
      await writeFile(`${path}.copy`, damaged);
      await assert.rejects(StateKeeper.open(fileState(path), unexpected), { code: 'STORAGE_CORRUPT' });
    }
  }));

test("if a node's state can't be saved, that is fatal, and later changes fail too", () =>
  withFile(async (path) => {
    const errors: Error[] = [];
    const gone = fileState(join(path, 'no-such-directory', 'cluster-state'));
    const keeper = await StateKeeper.open({ ...gone, load: () => Promise.resolve(undefined) }, (error) => {
      errors.push(error);
    });
    const promised = { round: 1, node: nodeId('n1') };
    await assert.rejects(keeper.update({ promised }), StorageError);
    await assert.rejects(keeper.update({ promised }), { code: 'STORAGE_WRITE' });
    assert.equal(errors.length, 2);
  }));
