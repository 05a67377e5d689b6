/** The group of `server` commands, and the command `server ping`. */
import { setTimeout as delay } from 'node:timers/promises';
import { command, group } from '../command.ts';
import { count, duration, withDefault } from '../parameters/index.ts';
import { formatDuration } from '../units.ts';
import { CHECKS } from './checks/index.ts';
import { CLUSTER } from './cluster.ts';
import { VERIFIED_BACKUP } from '../backup/index.ts';
import { ACCOUNT_RESTORE } from '../restore/index.ts';
import { INFO } from './info.ts';
import { MAPPINGS } from './mappings.ts';
import { ACKNOWLEDGE_LOSS } from './operations/acknowledge-loss.ts';
import { KICK } from './operations/kick.ts';
import { DRAIN, STEP_DOWN } from './operations/leave.ts';
import { CONFIG } from './operations/reload.ts';
import { PEER_REMOVE } from './operations/remove.ts';
import { RESCUE } from './operations/rescue.ts';
import { SET_ASIDE } from './operations/set-aside.ts';
import { VERIFY } from './operations/verify.ts';
import { PROFILE } from './profile.ts';
import { REPORT, WATCH } from './reports/index.ts';
import { LS, REQUEST } from './system.ts';

const PING = command({
  summary: 'Measure how long the server takes to answer',
  parameters: {
    count: withDefault(count('How often', { short: 'n' }), 5),
    interval: withDefault(duration('Time between two requests'), 200, '200ms'),
  },
  examples: ['server ping', 'server ping --count 10 --interval 1s'],
  run: async ({ count, interval }, context) => {
    const connection = await context.connect();
    const times: number[] = [];
    for (let i = 0; i < count; i++) {
      if (i > 0) await delay(interval);
      const begin = performance.now();
      await connection.flush();
      times.push(performance.now() - begin);
      await context.output.say(`${connection.getServer()}: ${formatDuration(times.at(-1)!)}`);
    }
    const average = times.reduce((sum, time) => sum + time, 0) / count;
    const document = {
      server: connection.getServer(),
      count,
      min_ms: Math.min(...times),
      avg_ms: average,
      max_ms: Math.max(...times),
    };
    await context.output.document(document, () => {
      return `min ${formatDuration(document.min_ms)}, average ${formatDuration(average)}, max ${formatDuration(document.max_ms)}\n`;
    });
  },
});

export const SERVER = group({
  summary: 'Show, check and operate servers',
  commands: {
    info: INFO,
    ping: PING,
    check: CHECKS,
    ls: LS,
    report: REPORT,
    watch: WATCH,
    request: REQUEST,
    profile: PROFILE,
    kick: KICK,
    config: CONFIG,
    drain: DRAIN,
    'step-down': STEP_DOWN,
    'peer-remove': { ...PEER_REMOVE, examples: ['server peer-remove n3 --force --user admin --password secret'] },
    backup: VERIFIED_BACKUP,
    restore: { ...ACCOUNT_RESTORE, examples: ['server restore ./backup', 'server restore ./backup --dry-run'] },
    verify: VERIFY,
    rescue: RESCUE,
    'set-aside': SET_ASIDE,
    'acknowledge-loss': ACKNOWLEDGE_LOSS,
    mappings: MAPPINGS,
    cluster: CLUSTER,
  },
  aliases: {
    rtt: 'ping',
    list: 'ls',
    req: 'request',
    rep: 'report',
    stepdown: 'step-down',
    raft: 'cluster',
    mapping: 'mappings',
    'stream-check': 'verify',
    'consumer-check': 'verify',
  },
  examples: ['server info', 'server check'],
});
