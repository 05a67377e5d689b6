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
const EMPTY = Buffer.alloc(0);

/** Returns a backlog that has received a large table. `handled`: each other frame, with the interests applied before it. */
function withTable(): { readonly backlog: FrameBacklog; readonly handled: [kind: number, applied: number][] } {
  const handled: [number, number][] = [];
  let applied = 0;
  const backlog = new FrameBacklog(
    'n2' as NodeId,
    {
      interest: (_from, { subject }) => {
        assert.equal(subject, `s.${applied++}`);
      },
      frame: (_from, kind) => handled.push([kind, applied]) > 0,
    },
    new ManualRuntime(),
  );
  const table = Array.from({ length: INTERESTS }, (_, at) => ({
    account: 'A',
    subject: `s.${at}`,
    queue: undefined,
    members: 1,
  }));
  assert.ok(backlog.receive(FRAME.interest, encodeInterests(table)));
  return { backlog, handled };
}

test('Raft and forwarded publishes overtake a large table of interest, and other traffic waits for it', async () => {
  const { backlog, handled } = withTable();
  const submissions = FRAME.traffic + TRAFFIC.submissions;
  for (const kind of [ROUTED, FRAME.raft, FRAME.request, submissions]) backlog.receive(kind, EMPTY);
  while (handled.length < 4) await nextTurn();
  assert.deepEqual(handled, [
    [FRAME.raft, 512],
    [submissions, 512],
    [ROUTED, INTERESTS],
    [FRAME.request, INTERESTS],
  ]);
});

test('the traffic that waits behind interest is bounded', () => {
  const { backlog, handled } = withTable();
  backlog.receive(ROUTED, Buffer.allocUnsafe(9 * 1024 * 1024));
  assert.deepEqual(handled, [[ROUTED, INTERESTS]]);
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
