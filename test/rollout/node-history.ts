/** Reads from a node's log which leaders it has seen, and when the test's timer in it was held up (hold-ups.cjs). */
import { join } from 'node:path';
import type { GroupStatus } from '../../src/raft/index.ts';
import type { Period } from './period.ts';

const PRELOAD = `--require ${JSON.stringify(join(import.meta.dirname, 'hold-ups.cjs'))}`;
/** The environment that makes a node record its hold-ups. */
export const RECORDING_HOLD_UPS = { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${PRELOAD}` };

const HOLD_UP = /^held up from (\d+) until (\d+)$/gm;
const LEADER_CHANGE = /^\[(\d+)\] (\S+ \S+) \S+ group\.leader (.*)$/gm;

export interface LeaderChange {
  readonly pid: number;
  readonly atMs: number;
  /** The group's stream, or else its name. */
  readonly group: string;
  /** Undefined if the node knows no leader now. */
  readonly leader: string | undefined;
  readonly role: GroupStatus['role'];
}

export interface NodeHistory {
  readonly node: string;
  /** Oldest first. */
  readonly changes: readonly LeaderChange[];
  readonly holdUps: readonly Period[];
}

export function historyOf(node: string, log: string): NodeHistory {
  const changes = Array.from(log.matchAll(LEADER_CHANGE), ([, pid, time, text]): LeaderChange => {
    const fields = new Map(text!.split(' ').map((field) => field.split('=') as [string, string]));
    return {
      pid: Number(pid),
      atMs: Date.parse(time!),
      group: fields.get('stream') ?? fields.get('name')!,
      leader: fields.get('leader'),
      role: fields.get('role') as LeaderChange['role'],
    };
  });
  const holdUps = Array.from(log.matchAll(HOLD_UP), ([, from, until]) => ({
    fromMs: Number(from),
    untilMs: Number(until),
  }));
  return { node, changes, holdUps };
}
