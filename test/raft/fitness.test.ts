/** Tests how a node tells sickness from work, and how long it takes to be trusted again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { diagnose } from '../../src/raft/fitness/diagnosis.ts';
import { LinkMeter } from '../../src/raft/fitness/link-meter.ts';
import type { MachineReadings } from '../../src/raft/fitness/machine-meter.ts';
import { SickLeave } from '../../src/raft/fitness/sick-leave.ts';
import type { Ailment, Vitals } from '../../src/raft/fitness/vitals.ts';

const [N1, N2, N3] = ['n1', 'n2', 'n3'] as [NodeId, NodeId, NodeId];
const QUIET = { diskPeakMs: 0, diskMeanMs: 0, diskKibPerSecond: 0, tickDelayMs: 0 };
const WELL: MachineReadings = {
  ...QUIET,
  diskWaitMs: 0,
  slowDiskShare: 0,
  lateTicks: 0,
  lateTickShare: 0,
  lateTimeShare: 0,
  processorShare: 0,
};
const WELL_PEER: Vitals = {
  ...QUIET,
  clockMs: 0,
  lacksVote: false,
  wantsDiskProbe: false,
  isDiskPaused: false,
  lateBeats: [],
  unheard: [],
  reached: [],
  isRecovering: false,
  cutFrom: [],
};

const EXAMINED = { self: N1, stallMs: 2000, isSlownessLasting: true, lateBeats: [], unheard: [] };
const SLOW_DISK = { slowDiskShare: 0.8, diskMeanMs: 150 };
const LATE = { lateTicks: 8, lateTickShare: 1, lateTimeShare: 0.8, tickDelayMs: 2000 };
const lateBeatsOf = (...nodes: NodeId[]) => ({ lateBeats: nodes.map((node) => ({ node, count: 5, earlier: 0 })) });

const CASES: Record<string, readonly [own: Partial<MachineReadings>, peers: Partial<Vitals>, Ailment | undefined]> = {
  'its disk alone has paused': [{ diskWaitMs: 1999 }, {}, undefined],
  'its disk alone has stalled': [{ diskWaitMs: 2000 }, {}, 'diskStalled'],
  'its disk alone is slow': [SLOW_DISK, {}, 'diskSlow'],
  'one write takes long, where all disks limp': [
    { ...SLOW_DISK, diskWaitMs: 1500 },
    { diskPeakMs: 290, diskMeanMs: 140 },
    undefined,
  ],
  'its disk stalls for long, where all disks limp': [
    { diskWaitMs: 6000 },
    { diskPeakMs: 290, diskMeanMs: 140 },
    'diskStalled',
  ],
  'its disk is slow under the load that its peers carry too': [
    { ...SLOW_DISK, diskKibPerSecond: 9000 },
    { diskKibPerSecond: 9000 },
    'diskSlow',
  ],
  'its disk is slow because it moves far more': [{ ...SLOW_DISK, diskKibPerSecond: 50_000 }, {}, undefined],
  'the faster peers store nothing': [SLOW_DISK, { lacksVote: true }, undefined],
  'it is late, and gets little of a core': [{ ...LATE, processorShare: 0.03 }, {}, 'starved'],
  'it is late, and works all the time': [{ ...LATE, ...SLOW_DISK, processorShare: 0.9 }, lateBeatsOf(N1), undefined],
  'it is late on a machine that is overloaded for all': [LATE, { tickDelayMs: 900 }, undefined],
  'it has paused once': [{ ...LATE, lateTickShare: 1 / 8 }, {}, undefined],
  'only its beats are late': [{}, lateBeatsOf(N1), 'linksLate'],
  'all beats are late': [{}, lateBeatsOf(N1, N2, N3), undefined],
};

for (const [title, [own, peer, ailment]] of Object.entries(CASES)) {
  test(`a node is ${ailment === undefined ? 'fit' : 'unfit'} if ${title}`, () => {
    const peers = new Map([N2, N3].map((node) => [node, { ...WELL_PEER, ...peer }]));
    assert.equal(diagnose({ ...EXAMINED, machine: { ...WELL, ...own }, peers, overdueMs: () => 0 })?.ailment, ailment);
  });
}

test('a late node is fit if the vitals in which its peers look punctual predate most of its own delays', () => {
  const peers = new Map([N2, N3].map((node) => [node, WELL_PEER]));
  const machine = { ...WELL, ...LATE };
  const ailmentAt = (overdueMs: number) =>
    diagnose({ ...EXAMINED, machine, peers, overdueMs: () => overdueMs })?.ailment;
  assert.deepEqual([700, 1100].map(ailmentAt), ['starved', undefined]);
});

test('a drifting clock makes no beat late, one hold-up makes one late, and a growing queue most of them', () => {
  const count = (transitMs: (beat: number) => number): number => {
    const meter = new LinkMeter();
    for (let beat = 0; beat < 20; beat++) meter.beat(5000 + transitMs(beat));
    return meter.lateBeats;
  };
  const heldUp = (beat: number): number => (beat < 5 ? 0 : Math.max(0, 1000 - 100 * beat));
  assert.deepEqual([count((beat) => 25 * beat), count(heldUp), count((beat) => 30 * beat)], [0, 1, 17]);
});

test('a burst of late beats is forgotten within three minutes', () => {
  const meter = new LinkMeter();
  for (let beat = 0; beat < 30; beat++) meter.beat(100 * beat);
  const rememberedAfter = (seconds: number): number => {
    for (let beat = 0; beat < 10 * seconds; beat++) meter.beat(0);
    return meter.lateBeats + meter.earlierLateBeats;
  };
  assert.ok(rememberedAfter(10) > 0);
  assert.equal(rememberedAfter(170), 0);
});

test('each relapse doubles the time until a node is fit, and a long time without one resets it', () => {
  const leave = new SickLeave(silentLogger);
  let nowMs = 0;
  const secondsToRecover = (): number => {
    const sickAtMs = nowMs;
    leave.note({ ailment: 'diskStalled', betterPeers: [N2, N3] }, nowMs);
    while (leave.ailment !== undefined) leave.note(undefined, (nowMs += 1000));
    return (nowMs - sickAtMs) / 1000;
  };
  assert.deepEqual(Array.from({ length: 7 }, secondsToRecover), [30, 60, 120, 240, 480, 600, 600]);
  nowMs += 600_000;
  assert.equal(secondsToRecover(), 30);
});
