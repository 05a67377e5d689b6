/** Tests the order in which the frames of a node are handled while much of its interest waits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import { FrameBacklog } from '../../src/cluster/frame-backlog.ts';
import { FRAME } from '../../src/cluster/links.ts';
import { TRAFFIC } from '../../src/cluster/types.ts';
import { encodeInterests } from '../../src/cluster/wire/link-frames.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const INTERESTS = 2_000;
const ROUTED = FRAME.traffic + TRAFFIC.routedMessages;
const SUBMISSIONS = FRAME.traffic + TRAFFIC.submissions;
const EMPTY = Buffer.alloc(0);
const TABLE = Array.from({ length: INTERESTS }, (_, at) => ({
  account: 'A',
  subject: `s.${at}`,
  queue: undefined,
  members: 1,
}));

/** Returns a backlog that has received a large table. `handled`: each other frame, with the interests applied before it. */
function withTable(): {
  readonly backlog: FrameBacklog;
  readonly handled: [kind: number, applied: number][];
  readonly pauses: boolean[];
} {
  const pauses: boolean[] = [];
  const handled: [number, number][] = [];
  let applied = 0;
  const backlog = new FrameBacklog(
    'n2' as NodeId,
    {
      interest: (_from, { subject }) => {
        assert.equal(subject, `s.${applied++}`);
      },
      frame: (_from, kind) => handled.push([kind, applied]) > 0,
      pauseTraffic: (_from, isPaused) => pauses.push(isPaused),
    },
    new ManualRuntime(),
  );
  assert.ok(backlog.receive(FRAME.interest, encodeInterests(TABLE)));
  return { backlog, handled, pauses };
}

test('Raft and forwarded publishes overtake a large table of interest, and other traffic waits for it', async () => {
  const { backlog, handled } = withTable();
  for (const kind of [ROUTED, FRAME.raft, FRAME.request, SUBMISSIONS]) backlog.receive(kind, EMPTY);
  while (handled.length < 4) await nextTurn();
  assert.deepEqual(handled, [
    [FRAME.raft, 512],
    [SUBMISSIONS, 512],
    [ROUTED, INTERESTS],
    [FRAME.request, INTERESTS],
  ]);
});

test('the link is not read while too much traffic waits behind interest', async () => {
  const { backlog, handled, pauses } = withTable();
  backlog.receive(ROUTED, Buffer.allocUnsafe(5 * 1024 * 1024));
  assert.deepEqual([handled, pauses], [[], [true]]);
  while (backlog.isWaiting) await nextTurn();
  assert.deepEqual([handled, pauses], [[[ROUTED, INTERESTS]], [true, false]]);
});

/** Returns a backlog whose listener takes one byte of routed messages per turn. `handled`: the first bytes, as text. */
function withBurst(): { readonly backlog: FrameBacklog; readonly handled: string[] } {
  const handled: string[] = [];
  const frame = (_from: NodeId, kind: number, body: Buffer, mayWait: boolean): boolean | Buffer => {
    const end = kind === ROUTED && mayWait ? 1 : body.length;
    handled.push(body.toString('latin1', 0, end));
    return end === body.length || body.subarray(end);
  };
  const handlers = { frame, interest: () => undefined, pauseTraffic: () => undefined };
  const backlog = new FrameBacklog('n2' as NodeId, handlers, new ManualRuntime());
  backlog.receive(ROUTED, Buffer.from('abc'));
  return { backlog, handled };
}

test('only Raft overtakes a frame that waits for the sockets to flush', async () => {
  const { backlog, handled } = withBurst();
  backlog.receive(FRAME.interest, encodeInterests(TABLE));
  backlog.receive(SUBMISSIONS, Buffer.from('first'));
  backlog.receive(FRAME.reply, Buffer.from('reply'));
  backlog.receive(FRAME.raft, Buffer.from('raft'));
  while (!handled.includes('c')) await nextTurn();
  // Only interest is in its way now, but it must not overtake the earlier publish.
  backlog.receive(SUBMISSIONS, Buffer.from('second'));
  while (backlog.isWaiting) await nextTurn();
  assert.deepEqual(handled, ['a', 'raft', 'b', 'c', 'first', 'reply', 'second']);
});

test('when the link breaks, the rest of an interrupted frame is handled at once, and only once', async () => {
  const { backlog, handled } = withBurst();
  backlog.close();
  assert.deepEqual(handled, ['a', 'bc']);
  await nextTurn();
  assert.deepEqual(handled, ['a', 'bc']);
});

test('when the link breaks, waiting traffic is handled and waiting interest is dropped', async () => {
  const { backlog, handled } = withTable();
  backlog.receive(ROUTED, EMPTY);
  backlog.close();
  await nextTurn();
  backlog.receive(FRAME.raft, EMPTY);
  assert.deepEqual(handled, [
    [ROUTED, 512],
    [FRAME.raft, 512],
  ]);
});

test('malformed interest that had to wait is reported with a later frame', async () => {
  const { backlog } = withTable();
  assert.ok(backlog.receive(FRAME.interest, Buffer.from([0xff])));
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  assert.equal(backlog.receive(FRAME.raft, EMPTY), false);
});
