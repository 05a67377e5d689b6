/** Tests that the monotonic clock of a real process counts a suspend, but no change of the system clock. */
import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { NodeClock } from '../../src/base/time/node-clock.ts';

const HOUR_MS = 3_600_000;
const ON_LINUX = { skip: process.platform !== 'linux' && 'only Linux leaves a suspend out' };

test('the monotonic clock counts the time by which both the system clock and the uptime leap', ON_LINUX, (context) => {
  const [runtime, now, uptime] = [new SystemRuntime(), Date.now, os.uptime];
  const hours = { system: 0, uptime: 0 };
  context.mock.method(Date, 'now', () => now() + hours.system * HOUR_MS);
  context.mock.method(os, 'uptime', () => uptime() + hours.uptime * 3600);
  syncBuiltinESMExports();
  const counted = (system: number, up: number): number => {
    const beforeMs = runtime.monotonicMs();
    hours.system += system;
    hours.uptime += up;
    return Math.round((runtime.monotonicMs() - beforeMs) / HOUR_MS);
  };
  assert.deepEqual([counted(5, 0), counted(-9, 0), counted(2, 2), counted(7, 3), counted(1, 900)], [0, 0, 2, 3, 1]);
  assert.equal(Math.round(new NodeClock(runtime).suspendedMs() / HOUR_MS), 6);
});
