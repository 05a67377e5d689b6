/** Tests that the files of accounts follow their claims, also on a disk that fails or stalls. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { encodeAccount } from '@nats-io/jwt';
import { createAccount } from '@nats-io/nkeys';
import { ClaimsDirectory } from '../../src/auth/operator/claims-directory.ts';
import { ClaimsWriter } from '../../src/auth/operator/claims-writer.ts';
import { CLAIMS_RETRY_MS, CLAIMS_WRITE_TIMEOUT_MS } from '../../src/auth/time-limits.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

/** A writer whose writes the test ends itself. */
function steppedWriter() {
  const [runtime, events] = [new ManualRuntime(), [] as string[]];
  const writes: { account: string; succeed: () => void; fail: (error: Error) => void }[] = [];
  const log = (_: object, event: string): void => void events.push(event);
  const writer = new ClaimsWriter({
    runtime,
    logger: { ...silentLogger, info: log, error: log },
    write: (account) => new Promise((succeed, fail) => writes.push({ account, succeed, fail })),
  });
  const endWrite = async (error?: Error): Promise<string> => {
    const { account, succeed, fail } = writes.shift()!;
    if (error === undefined) succeed();
    else fail(error);
    await nextTurn();
    return account;
  };
  return { runtime, events, writes, writer, endWrite };
}

test('a failed write is reported once, and retried until it succeeds', async () => {
  const { runtime, events, writer, endWrite } = steppedWriter();
  const written = writer.changed('A');
  for (let attempt = 0; attempt < 3; attempt++) {
    await endWrite(new Error('no space left'));
    runtime.advance(CLAIMS_RETRY_MS);
  }
  await endWrite();
  assert.deepEqual([await written, ...writer.unwritten()], [false]);
  assert.deepEqual(events, ['account.claimsNotKept', 'account.claimsKept']);
});

test('a stalled write keeps no caller waiting, and each changed account is written once after it', async () => {
  const { runtime, writes, writer, endWrite } = steppedWriter();
  const early = [writer.changed('A'), writer.changed('B')];
  runtime.advance(CLAIMS_WRITE_TIMEOUT_MS);
  const results = await Promise.all([...early, writer.changed('A'), writer.changed('A')]);
  assert.deepEqual(results, [false, false, false, false]);
  assert.deepEqual([await endWrite(), await endWrite(), await endWrite(), ...writes], ['A', 'B', 'A']);
});

test('a write confirms only the changes that were made before it began', async () => {
  const { writer, endWrite } = steppedWriter();
  const results = [writer.changed('A'), writer.changed('A')];
  await endWrite();
  await endWrite(new Error('no space left'));
  assert.deepEqual(await Promise.all(results), [true, false]);
});

test('reading outdated files again takes back neither new claims nor a deletion', async () => {
  const [path, account] = [temporaryDirectory('claims'), createAccount().getPublicKey()];
  const open = () => new ClaimsDirectory(path, 0, { runtime: new ManualRuntime(), logger: silentLogger });
  const directory = open();
  assert.equal(await directory.save(account, 'old'), true);
  const obstacles = ['new', 'deleted.new'].map((suffix) => join(path, `${account}.jwt.${suffix}`));
  for (const obstacle of obstacles) mkdirSync(obstacle);

  assert.equal(await directory.save(account, 'new'), false);
  directory.read();
  assert.equal(directory.get(account), 'new');
  const deleted = directory.delete(account, { forever: false });
  directory.read();
  assert.deepEqual([directory.get(account), await deleted], [undefined, false]);

  for (const obstacle of obstacles) rmdirSync(obstacle);
  assert.equal(await directory.delete(account, { forever: false }), true);
  assert.deepEqual([open().accounts(), open().wasDeleted(account, 'new')], [[], true]);
});

test('reading the files again takes one that was replaced by newer claims than the unwritten ones', async (t) => {
  const [path, key] = [temporaryDirectory('claims'), createAccount()];
  const claimsAt = (now: number): Promise<string> => {
    t.mock.timers.reset();
    t.mock.timers.enable({ apis: ['Date'], now });
    return encodeAccount('A', key, {});
  };
  const [older, pushed, newer] = [await claimsAt(1e12), await claimsAt(1e12 + 1000), await claimsAt(1e12 + 2000)];
  const directory = new ClaimsDirectory(path, 0, { runtime: new ManualRuntime(), logger: silentLogger });
  const account = key.getPublicKey();
  mkdirSync(join(path, `${account}.jwt.new`));
  assert.equal(await directory.save(account, pushed), false);
  const inForce = [older, newer].map((jwt) => {
    writeFileSync(join(path, `${account}.jwt`), jwt);
    directory.read();
    return directory.get(account);
  });
  assert.deepEqual(inForce, [pushed, newer]);

  // An operator who pushes earlier claims again leaves the newer file as it is.
  assert.equal(await directory.save(account, older), false);
  directory.read();
  assert.equal(directory.get(account), older);
});

test('a deletion does not destroy a file that the server has not read yet', async () => {
  const [path, account] = [temporaryDirectory('claims'), createAccount().getPublicKey()];
  const directory = new ClaimsDirectory(path, 0, { runtime: new ManualRuntime(), logger: silentLogger });
  const file = join(path, `${account}.jwt`);
  writeFileSync(file, 'unread');
  assert.equal(await directory.delete(account, { forever: false }), true);
  assert.equal(readFileSync(file, 'utf8'), 'unread');
});
