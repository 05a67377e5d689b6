import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import { SendWindow } from '../../src/router/nodes/send-window.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

const MIB = 1024 * 1024;
const READERS = 256;

class Sender {
  pauses = 0;
  pause(): void {
    this.pauses++;
  }
  resume(): void {
    this.pauses--;
  }
}

function setUp() {
  const time = new VirtualTime();
  const runtime = new SimulatedRuntime(time, new Random(1));
  const echoes: ((isAnswered: boolean) => void)[] = [];
  const link = {
    pendingBytes: 0,
    isResponsive: true,
    echo: () => new Promise<boolean>((settle) => echoes.push(settle)),
  };
  const { unparsed } = new MemoryBudget(1024 * MIB).shares;
  const window = new SendWindow(link, { runtime, maxPendingBytes: 16 * MIB, unparsed });
  /** Sends one message that causes this much output. */
  const send = (outputMiB: number, sender = new Sender()): Sender => {
    window.add((outputMiB * MIB) / READERS - 128, READERS, sender);
    return sender;
  };
  const answerAll = async (isAnswered = true): Promise<void> => {
    for (const settle of echoes.splice(0)) settle(isAnswered);
    await new Promise(setImmediate);
  };
  return { time, runtime, link, unparsed, window, echoes, send, answerAll };
}

test('a full window pauses the sender of a burst, but not a bystander with one small message', async () => {
  const { send, answerAll } = setUp();
  const [sender, bystander] = [send(32), send(0.3)];
  assert.deepEqual([sender.pauses, bystander.pauses], [1, 0]);
  await answerAll();
  assert.equal(sender.pauses, 0);
  send(32, sender);
  assert.equal(send(0.3, bystander).pauses, 0, 'its allowance is renewed');
  assert.equal(send(0.3, bystander).pauses, 1);
});

test('a crowd of small senders is paused when it has overdrawn the window', () => {
  const { send, window } = setUp();
  const crowd = Array.from({ length: 1000 }, () => send(0.25));
  assert.equal(crowd.filter(({ pauses }) => pauses === 0).length, (3 * 32) / 0.25 - 1);
  assert.ok(window.isOverdrawn);
});

test('an overdraft from large first messages or from a queue of the server takes no allowance away', async () => {
  const { send, window, answerAll } = setUp();
  const connection = (connectionId: number): Sender => Object.assign(new Sender(), { connectionId });
  for (let id = 1; id <= 40; id++) send(50, connection(id));
  for (let at = 0; at < 1000; at++) window.add(4096, READERS, undefined);
  const bystander = send(0.3, connection(41));
  assert.deepEqual([bystander.pauses, window.isOverdrawn], [0, false]);
  await answerAll();
  assert.equal(send(0.3, bystander).pauses, 0, 'a confirmation renews the allowance');
  assert.equal(send(0.3, bystander).pauses, 1, 'the window is still full');
});

test('no further connection is paused when the input of the paused ones fills its share', () => {
  const { send, unparsed } = setUp();
  const connection = (connectionId: number): Sender => Object.assign(new Sender(), { connectionId });
  unparsed.charge(unparsed.limitBytes / 2);
  assert.equal(send(32, connection(1)).pauses, 1);
  unparsed.charge(unparsed.limitBytes / 4);
  assert.deepEqual([send(32, connection(2)).pauses, send(32).pauses], [0, 1]);
});

test('paused senders continue in their order, and only as many at once as have room', async () => {
  const { send, answerAll, time } = setUp();
  const senders = [send(32), send(16), send(16), send(16)];
  const pauses = (): number[] => senders.map((sender) => sender.pauses);
  await answerAll();
  // The third answer makes room for the first sender, and the fourth for two more.
  assert.deepEqual(pauses(), [0, 0, 0, 1]);
  await time.run(10);
  assert.deepEqual(pauses(), [0, 0, 0, 0], 'room that the others leave unused goes to the next');
});

test('the stand-ins of one connection share its allowance and its pause', () => {
  const { send } = setUp();
  send(32);
  const standIns = Array.from({ length: 5 }, () => send(0.3, Object.assign(new Sender(), { connectionId: 7 })));
  assert.deepEqual(
    standIns.map(({ pauses }) => pauses),
    [0, 1, 0, 0, 0],
  );
});

test('a node that keeps confirming in time keeps its window, however long the burst lasts', async () => {
  const { send, answerAll, time } = setUp();
  for (let round = 0; round < 100; round++) {
    const sender = send(32);
    await time.run(450);
    assert.equal(sender.pauses, 1);
    await answerAll();
  }
});

test('a stall of the sending node does not count against the other one', async () => {
  const { send, time, runtime, link } = setUp();
  const sender = send(32);
  link.isResponsive = false;
  runtime.stall(5000);
  await time.run(5500);
  assert.equal(sender.pauses, 1);
  await time.run(500);
  assert.equal(sender.pauses, 0);
});

test('a lifted window keeps few calls open, repeats those that fail, and returns when the node has caught up', async () => {
  const { send, time, echoes, answerAll } = setUp();
  const sender = send(32);
  await time.run(2100);
  for (let at = 0; at < 1000; at++) send(32, sender);
  assert.deepEqual([sender.pauses, echoes.length], [0, 32]);
  await answerAll(false);
  await time.run(300);
  await answerAll();
  assert.equal(send(32, sender).pauses, 0, 'most of the output is still unconfirmed');
  await answerAll();
  assert.equal(send(32, sender).pauses, 1);
});

test('the limit on bytes holds although the window is lifted, until the link breaks', async () => {
  const { window, link, time } = setUp();
  const publisher = new Sender();
  window.lift();
  link.pendingBytes = 17 * MIB;
  assert.ok(window.holdIfCongested(publisher) && window.holdIfCongested(publisher));
  await time.run(5000);
  assert.equal(publisher.pauses, 1);
  window.close();
  assert.equal(publisher.pauses, 0);
});

test('output that no pause holds back keeps the window full, and paused senders still continue in their order', async () => {
  const { send, window, echoes } = setUp();
  const flood = (): void => {
    window.add((16 * MIB) / READERS - 128, READERS, undefined);
  };
  for (let count = 0; count < 4; count++) flood();
  const [small, large] = [send(1), send(10)];
  const pauses: string[] = [];
  for (let count = 0; count < 3; count++) {
    echoes.shift()!(true);
    await new Promise(setImmediate);
    flood();
    pauses.push(`${small.pauses} ${large.pauses}`);
  }
  assert.deepEqual(pauses, ['0 1', '0 1', '0 0']);
});

test('consumers that have overdrawn a window continue although other output keeps it full', async () => {
  const { send, window, echoes } = setUp();
  for (const outputMiB of [32, 32]) window.add((outputMiB * MIB) / READERS - 128, READERS, undefined);
  send(64);
  assert.ok(window.isOverdrawn);
  echoes.shift()!(true);
  await new Promise(setImmediate);
  assert.ok(!window.isOverdrawn);
});
