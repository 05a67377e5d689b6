import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Findings, report } from '../../src/tool/servers/checks/findings.ts';
import { judge, type Held } from '../../src/tool/servers/operations/verify.ts';
import type { Context } from '../../src/tool/context.ts';

/** Returns the output and the exit code. */
async function rendered(
  findings: Findings,
  format: 'nagios' | 'prometheus' | 'json' | 'text',
): Promise<readonly [string, number | undefined]> {
  let printed = '';
  const context = {
    exitCode: undefined as number | undefined,
    output: { json: false, write: (text: string) => Promise.resolve(void (printed += text)) },
  };
  await report(
    'stream',
    findings,
    { format, namespace: 'nats_server_check', outfile: undefined },
    context as unknown as Context,
  );
  return [printed, context.exitCode];
}

describe('the result of a check', () => {
  const measure = { name: 'lag', help: 'Messages behind', value: 12, warning: 10, critical: 100 };

  test('is one line for Nagios with the measurements after a bar, and an exit code', async () => {
    const findings = new Findings('ORDERS');
    findings.atMost(measure, (value) => `${value} behind | n2`);
    assert.deepEqual(await rendered(findings, 'nagios'), ['WARNING ORDERS Warn:12 behind / n2 | lag=12;10;100\n', 1]);
    findings.criticals.push('no leader');
    assert.equal((await rendered(findings, 'nagios'))[1], 2);
  });

  test('is a Prometheus metric for each number and one for the status, with exit code 0', async () => {
    const findings = new Findings('a "b"');
    findings.atLeast({ ...measure, value: 200, warning: undefined }, (value) => `${value} messages`);
    const [text, code] = await rendered(findings, 'prometheus');
    assert.equal(code, 0);
    assert.match(text, /^nats_server_check_stream_lag\{item="a \\"b\\""\} 200$/m);
    assert.match(text, /^nats_server_check_stream_status_code\{item="a \\"b\\"",status="OK"\} 0$/m);
    assert.equal(text.match(/^# TYPE \S+ gauge$/gm)?.length, 2);
  });

  test('a check that can not run is critical', async () => {
    const findings = new Findings('ORDERS');
    findings.failure = 'stream not found (10059)';
    assert.deepEqual(await rendered(findings, 'text'), [
      'stream ORDERS: CRITICAL\n  critical: stream not found (10059)\n',
      2,
    ]);
  });
});

describe('replicas are compared', () => {
  const replica = (server: string, digests: Held['digests'], more: Partial<Held> = {}): Held => ({
    server,
    group: 7,
    identity: 'S-R2F',
    account: 'A',
    stream: 'ORDERS',
    members: ['n1', 'n2'],
    current: true,
    repairing: false,
    digests,
    ...more,
  });
  const verdict = (...held: Held[]): string => {
    const [one] = judge(held);
    return `${one!.verdict}: ${one!.detail}`;
  };

  test('at the last log index that they have in common', () => {
    const first = replica('n1', [
      [64, 1, 5],
      [128, 2, 6],
      [140, 3, 7],
    ]);
    const behind = replica('n2', [
      [64, 1, 5],
      [128, 2, null],
    ]);
    assert.equal(verdict(first, behind), 'equal: at entry 128');
    assert.match(verdict(first, { ...behind, configDiffers: true }), /^incomplete: its configuration differs/);
    assert.equal(verdict(first, replica('n2', [[128, 9, 6]])), 'different: at entry 128');
    assert.equal(verdict(first, replica('n2', [[128, 2, 9]])), 'different: at entry 128');
    assert.equal(verdict(first, replica('n2', [[192, 2, 6]])), 'open: it changes too fast to compare');
  });

  test('a missing replica, or one that is catching up, is reported as incomplete', () => {
    assert.equal(verdict(replica('n1', [[64, 1, 5]])), 'incomplete: n2 did not answer');
    const repairing = replica('n2', [], { repairing: true });
    assert.equal(verdict(replica('n1', [[64, 1, 5]]), repairing), 'incomplete: n2 is catching up');
  });
});
