/** Tests that nothing kills a node that is still stopping. The tests of the manifests do the same for Kubernetes. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../scripts/manifest-inputs.ts';
import { LONGEST_STOP_MS } from '../../src/base/time-limits.ts';
import { STOP_TIMEOUT_MS } from '../../src/launcher/time-limits.ts';
import { load } from '../config/fixture.ts';

function limitMs(file: string, seconds: RegExp): number {
  return Number(seconds.exec(readFileSync(join(ROOT, file), 'utf8'))?.[1]) * 1000;
}

test('the launcher, Compose and the documented container allow the longest stop', () => {
  assert.ok(STOP_TIMEOUT_MS >= LONGEST_STOP_MS);
  assert.ok(limitMs('docker-compose.yml', /stop_grace_period: (\d+)s/) >= LONGEST_STOP_MS);
  assert.ok(limitMs('docs/docker.md', /--stop-timeout (\d+)/) >= LONGEST_STOP_MS);
});

test('the systemd unit allows the default drain and the longest stop', () => {
  const neededMs = load('').options.lameDuckDurationMs + LONGEST_STOP_MS;
  assert.ok(limitMs('deploy/systemd/millrace.service', /TimeoutStopSec=(\d+)/) >= neededMs);
});
