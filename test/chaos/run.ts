/**
 * `npm run chaos -- [options]`: three real nodes under publishers, workers, a bucket and MQTT devices, with one kind of
 * fault after the other, each on a new cluster. It prints tables of what the clients saw, and fails if a promise was
 * broken. Linux only; the faults of disks need root, and are left out otherwise.
 *
 *     --server PATH       any executable that reads the configuration of nats-server; default: this build
 *     --jetstream TEXT    more lines for the jetstream block, such as "sync_interval: always"
 *     --mqtt A,B          versions of the devices: 3.1.1, 5, or none; default: both, but none with --server
 *     --faults A,B        stop, kill, freeze, cut, power, blackout, flip; default: all
 *     --rounds 5          faults of each kind
 *     --seed 1            chooses the flipped bits
 */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { MILLRACE } from '../harness/server-process.ts';
import { runChaosTrial, type TrialResult } from './chaos-trial.ts';
import { type MqttVersion, PROTOCOL_LEVELS } from './devices.ts';
import { FAULTS } from './faults.ts';

const OWN_MOUNTS = 'MILLRACE_CHAOS_MOUNTS';
const BROKEN_PROMISES = ['lost', 'doubled', 'stale', 'undelivered', 'repeated'] as const;
const COLUMNS = [
  ...['Fault', 'Times', 'Acknowledged', 'Lost', 'Doubled', 'Stale reads', 'Undelivered', 'Delivered after its ack'],
  ...['Longest pause: publishes', 'deliveries'],
];
const BROKEN_TO_DEVICES = ['lost', 'doubled', 'reordered'] as const;
const DEVICE_COLUMNS = ['Fault', 'MQTT: acknowledged', 'Lost', 'QoS 2 doubled', 'Out of order', 'Longest pause'];

const { values } = parseArgs({
  options: {
    server: { type: 'string', default: MILLRACE },
    jetstream: { type: 'string', default: '' },
    mqtt: { type: 'string' },
    faults: { type: 'string', default: Object.keys(FAULTS).join(',') },
    rounds: { type: 'string', default: '5' },
    seed: { type: 'string', default: '1' },
  },
});

function count(option: 'rounds' | 'seed'): number {
  const text = values[option];
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} must be a whole number above 0, not "${text}"`);
  return Number(text);
}

function printRow(cells: readonly (string | number)[]): void {
  console.log(`| ${cells.join(' | ')} |`);
}

function printHead(columns: readonly string[]): void {
  printRow(columns);
  console.log(`${'|---'.repeat(columns.length)}|`);
}

function inSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function mqttVersions(): MqttVersion[] {
  const text = values.mqtt ?? (values.server === MILLRACE ? '3.1.1,5' : 'none');
  const versions = text === 'none' ? [] : text.split(',');
  if (versions.every((version) => version in PROTOCOL_LEVELS)) return versions as MqttVersion[];
  throw new Error(`--mqtt must be 3.1.1, 5, both or none, not "${text}"`);
}

function cellsOf(result: TrialResult): (string | number)[] {
  const pauses = [result.publishPauseMs, result.deliveryPauseMs].map(inSeconds);
  return [result.faults, result.acknowledged, ...BROKEN_PROMISES.map((figure) => result[figure]), ...pauses];
}

const faults = values.faults.split(',').map((name) => {
  const fault = FAULTS[name];
  if (fault === undefined) throw new Error(`the faults are ${Object.keys(FAULTS).join(', ')}, not "${name}"`);
  return fault;
});
const options = {
  binary: resolve(values.server),
  jetstream: values.jetstream,
  mqtt: mqttVersions(),
  rounds: count('rounds'),
  seed: count('seed'),
};
const isRoot = process.getuid?.() === 0;

// In a mount namespace of its own, the run leaves no mounted disk behind, however it ends.
if (isRoot && process.env[OWN_MOUNTS] === undefined && spawnSync('unshare', ['--mount', 'true']).status === 0) {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [OWN_MOUNTS]: '1' };
  process.exit(spawnSync('unshare', ['--mount', ...command], { stdio: 'inherit', env }).status ?? 1);
}

const remarks: string[] = [];
const deviceRows: (string | number)[][] = [];
printHead(COLUMNS);
for (const fault of faults) {
  if (fault.needs === 'volumes' && process.env[OWN_MOUNTS] === undefined) {
    remarks.push(`${fault.title}: left out, because it needs the right to mount file systems`);
    continue;
  }
  const result = await runChaosTrial(fault, options);
  printRow([fault.title, ...cellsOf(result)]);
  remarks.push(...result.remarks.map((remark) => `${fault.title}: ${remark}`));
  if (!result.hasRecovered || BROKEN_PROMISES.some((figure) => result[figure] > 0)) process.exitCode = 1;
  const { devices } = result;
  if (devices === undefined) continue;
  const broken = BROKEN_TO_DEVICES.map((figure) => devices[figure]);
  deviceRows.push([fault.title, devices.acknowledged, ...broken, inSeconds(devices.pauseMs)]);
  if (devices.acknowledged === 0 || broken.some((figure) => figure > 0)) process.exitCode = 1;
}
if (deviceRows.length > 0) {
  console.log();
  printHead(DEVICE_COLUMNS);
  for (const row of deviceRows) printRow(row);
}
for (const remark of remarks) console.log(`\n${remark}`);
