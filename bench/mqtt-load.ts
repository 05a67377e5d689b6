/** Runs the MQTT load generator (mqtt-load.c). Importing this file compiles it. */
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { temporaryDirectory } from '../test/harness/temporary-directory.ts';

const EXECUTABLE = join(temporaryDirectory('bench'), 'mqtt-load');
execFileSync('gcc', ['-O2', '-o', EXECUTABLE, join(import.meta.dirname, 'mqtt-load.c')]);

export interface Flow {
  readonly qos: 0 | 1;
  readonly publishers: number;
  readonly subscribers: number;
  /** Messages of each publisher without PUBACK. */
  readonly inFlight: number;
  readonly warmSeconds: number;
  readonly seconds: number;
}

/** `rate`: deliveries per second. `count`: published messages. @throws unless each came once */
export async function runFlow(ports: readonly number[], flow: Flow): Promise<{ rate: number; count: number }> {
  const { qos, publishers, subscribers, inFlight, warmSeconds, seconds } = flow;
  const args = ['flow', ports.join(), qos, publishers, subscribers, inFlight, warmSeconds, seconds].map(String);
  const { stdout } = await promisify(execFile)(EXECUTABLE, args);
  const result = JSON.parse(stdout) as { rate: number; count: number; missing: number };
  if (result.missing > 0) throw new Error(`${result.missing} deliveries are missing`);
  if (result.missing < 0) throw new Error(`${-result.missing} deliveries were repeated, as QoS 1 allows after a stall`);
  return result;
}

export interface Devices {
  readonly count: number;
  readonly clean: boolean;
  /** Retained messages that each device gets when it subscribes. */
  readonly retained?: number;
  /** Time for all devices to connect and subscribe, in each round. */
  readonly limitSeconds: number;
}

export interface Round {
  readonly seconds: number;
  /** Attempts that the broker refused or closed. */
  readonly refused: number;
}

/** Calls `use` once all devices have subscribed. It and `reconnect` reject if they have not within the time limit. */
export async function withDevices<T>(
  ports: readonly number[],
  { count, clean, limitSeconds, retained = 0 }: Devices,
  use: (reconnect: () => Promise<Round>) => Promise<T>,
): Promise<T> {
  const args = ['devices', ports.join(), count, Number(clean), limitSeconds, retained].map(String);
  const child = spawn(EXECUTABLE, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'exit');
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const round = async (outcome: string): Promise<Round> => {
    const line = await lines.next();
    if (line.done === true) throw new Error('the load generator has ended');
    const result = JSON.parse(line.value) as Round & { ready: number };
    if (result.ready === count) return result;
    throw new Error(`only ${result.ready} ${outcome} after ${limitSeconds} s, ${result.refused} refused`);
  };
  try {
    await round('had first connected');
    return await use(() => {
      child.stdin.write('\n');
      return round('were back');
    });
  } finally {
    child.kill();
    await ended;
  }
}
