/** The command `server peer-remove`, which removes a server and waits until the cluster no longer needs its disk. */
import { setTimeout as delay } from 'node:timers/promises';
import { MAX_NAMED_STREAMS } from '../../../base/text/excerpt.ts';
import { command } from '../../command.ts';
import type { Context } from '../../context.ts';
import { ToolError } from '../../failure.ts';
import { argument, flag, toggle } from '../../parameters/index.ts';
import { REMOVAL_POLL_MS, REMOVAL_REPORT_MS, REMOVAL_TIMEOUT_MS } from '../../time-limits.ts';
import { formatAge, formatBytes, formatCountOf } from '../../units.ts';
import { askLeader, documentOf, serverStatistics, type AnsweringServer } from '../all-servers.ts';
import { askUnsettled, type Unsettled, type UnsettledStream } from './unsettled.ts';

export const PEER_REMOVE = command({
  summary: 'Remove a server from the cluster, and wait until its replicas have moved to other servers',
  details:
    'Keep the server running meanwhile. The command succeeds when the server may be stopped and its disk deleted. After an interruption, run it again. Needs a user of the system account.',
  parameters: {
    peer: argument('SERVER', 'Name of the server'),
    wait: toggle('Wait until the replicas have moved (default); --no-wait only starts the removal'),
    force: flag('Skip the confirmation', { short: 'f' }),
  },
  examples: ['server cluster peer-remove n3 --user admin --password secret --force'],
  run: async ({ peer, wait = true, force }, context) => {
    await context.confirm(`Remove ${peer} from the cluster? It must not be started again with its data.`, force);
    const before = wait ? await look(peer, context) : undefined;
    if (before !== undefined) refuseIfNeeded(peer, before);
    const answer = before?.removed === true ? { success: true } : await askLeader(context, 'SERVER.REMOVE', { peer });
    const end = before === undefined ? undefined : await waitForMoves(before.node ?? peer, context);
    await context.output.document({ ...answer, disk_needed: end === undefined }, () => summary(peer, end));
  },
});

interface Look extends Unsettled {
  /** The server that is being removed. Undefined: it does not answer. */
  readonly server: AnsweringServer | undefined;
}

async function look(node: string, context: Context): Promise<Look | undefined> {
  const servers = (await serverStatistics(context)).map(({ server }) => server);
  const storing = servers.filter(({ jetstream }) => jetstream !== false);
  const unsettled = await askUnsettled(context, storing, { node });
  return unsettled && { ...unsettled, server: servers.find(({ name }) => name === unsettled.node) };
}

/** A running server stays a member if one of its streams has nowhere to go. A lost one is removed all the same. */
function refuseIfNeeded(node: string, { server, removed, streams }: Look): void {
  const homeless = streams.filter(({ obstacle }) => obstacle?.kind === 'noPlace');
  if (server === undefined || removed === true || homeless.length === 0) return;
  throw new ToolError(
    `${node} was not removed, because no other server can take ${describe(homeless)}. Add a server, or give these streams fewer replicas`,
  );
}

/** Returns the state in which no stream needs the node. @throws {ToolError} if the streams stop moving */
async function waitForMoves(node: string, context: Context): Promise<Look> {
  const beginMs = performance.now();
  let [movingMs, reportedMs] = [beginMs, -Infinity];
  let removedAt = Infinity;
  let wasFree = false;
  for (;;) {
    const state = await look(node, context);
    const nowMs = performance.now();
    if (state?.removed === false && state.index > removedAt) {
      throw new ToolError(`${node} has restarted and joined the cluster again. Keep its disk, and repeat this command`);
    }
    if (state?.removed === true) removedAt = Math.min(removedAt, state.index);
    const isFree = state?.removed === true && state.total === 0 && state.votes !== true;
    // A stream that was being created during the removal appears a moment later, so one look is not enough.
    if (isFree && wasFree) return state;
    wasFree = isFree;
    const streams = state?.removed === true ? state.streams : [];
    if (isFree || streams.some(({ obstacle }) => obstacle === undefined)) movingMs = nowMs;
    const stranded = state?.server === undefined ? streams.filter(({ members }) => members.join() === node) : [];
    if (stranded.length > 0 && stranded.length === state?.total) {
      throw new ToolError(
        `${node} was removed, but it is offline and has the only replica of ${describe(stranded)}. Start it and repeat this command, or delete these streams and restore them from a backup`,
      );
    }
    if (nowMs - movingMs > REMOVAL_TIMEOUT_MS) {
      const what = streams.length > 0 ? `it still holds ${describe(streams)}` : 'the cluster has not confirmed that';
      throw new ToolError(`${node} is being removed, but ${what}. Keep its disk, and repeat this command later`);
    }
    if (state !== undefined && state.total > 0 && nowMs - reportedMs >= REMOVAL_REPORT_MS) {
      reportedMs = nowMs;
      context.note(`${formatAge(nowMs - beginMs)}: ${await progress(node, state, context)}`);
    }
    await delay(REMOVAL_POLL_MS);
  }
}

async function progress(node: string, { server, total, streams }: Look, context: Context): Promise<string> {
  // The size is a courtesy: a server that is too busy to tell it must not end the wait.
  const held = server && (await documentOf<{ bytes?: number }>(context, server, 'JSZ').catch(() => undefined));
  const size = held?.bytes === undefined ? '' : ` with ${formatBytes(held.bytes)}`;
  return `${node} still holds ${formatCountOf(total, 'stream')}${size}: ${describe(streams)}`;
}

function describe(streams: readonly UnsettledStream[]): string {
  const named = streams
    .slice(0, MAX_NAMED_STREAMS)
    .map(({ stream, obstacle }) => (obstacle === undefined ? stream : `${stream} (${obstacle.reason})`));
  return `${named.join(', ')}${streams.length > named.length ? ' and more' : ''}`;
}

/** `end` undefined: the moves were not followed. */
function summary(node: string, end: Look | undefined): string {
  const removed = `${node} is no longer part of the cluster.\n`;
  if (end === undefined) return `${removed}Keep it running, with its disk, until its streams have moved.\n`;
  const { dispensable = 0 } = end;
  const short =
    dispensable === 0 ? '' : `Until a server is added, ${formatCountOf(dispensable, 'stream')} will lack a replica.\n`;
  return `${removed}${short}The other servers have all its data: you can stop ${node} and delete its disk.\n`;
}
