import assert from 'node:assert/strict';
import test from 'node:test';
import { UnavailableError } from '../../src/base/errors.ts';
import { AccountLocks } from '../../src/api/account-locks.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';
import { Random } from '../sim/random.ts';

test('changes of one account run one after another, even after a failed one; other accounts do not wait', async () => {
  const locks = new AccountLocks(new SimulatedRuntime(new VirtualTime(), new Random(1)));
  const order: string[] = [];
  let release: (() => void) | undefined;
  const first = locks.run('A', async () => {
    await new Promise<void>((resolve) => (release = resolve));
    order.push('first');
    throw new Error('refused');
  });
  const second = locks.run('A', () => Promise.resolve(order.push('second')));
  await locks.run('B', () => Promise.resolve(order.push('other')));
  release!();
  await assert.rejects(first, /refused/);
  await second;
  assert.deepEqual(order, ['other', 'first', 'second']);
});

test('a change that never ends times out, and the next one runs', async () => {
  const time = new VirtualTime();
  const locks = new AccountLocks(new SimulatedRuntime(time, new Random(1)));
  let begun: (() => void) | undefined;
  const beginning = new Promise<void>((resolve) => (begun = resolve));
  const stuck = locks.run('A', () => {
    begun!();
    return new Promise<never>(() => undefined);
  });
  const gaveUp = assert.rejects(stuck, (error) => error instanceof UnavailableError && !error.safeToRetry);
  const next = locks.run('A', () => Promise.resolve('done'));
  await beginning;
  await time.run(60_000);
  await gaveUp;
  assert.equal(await next, 'done');
});

test('concurrent changes only wait for those that must run in order, and vice versa', async () => {
  const locks = new AccountLocks(new SimulatedRuntime(new VirtualTime(), new Random(1)));
  const order: string[] = [];
  const releases: (() => void)[] = [];
  const held = (name: string) => async () => {
    await new Promise<void>((resolve) => releases.push(resolve));
    order.push(name);
  };
  const both = [locks.runConcurrently('A', held('one')), locks.runConcurrently('A', held('two'))];
  const alone = locks.run('A', () => Promise.resolve(order.push('alone')));
  const behind = locks.runConcurrently('A', () => Promise.resolve(order.push('behind')));
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(releases.length, 2, 'both have begun');
  releases[1]!();
  await both[1];
  releases[0]!();
  await Promise.all([...both, alone, behind]);
  assert.deepEqual(order, ['two', 'one', 'alone', 'behind']);
});
