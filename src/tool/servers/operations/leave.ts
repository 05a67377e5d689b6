/**
 * The commands `server step-down`, which moves a server's leaders to other servers, and `server drain`, which also
 * moves its clients and then stops it.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import { MAX_NAMED_STREAMS } from '../../../base/text/excerpt.ts';
import { command } from '../../command.ts';
import type { Context } from '../../context.ts';
import { ToolError } from '../../failure.ts';
import { harmlessLine } from '../../output/index.ts';
import { duration, flag, nameArgument, optional } from '../../parameters/index.ts';
import { LEAVE_POLL_MS } from '../../time-limits.ts';
import { formatCount, formatCountOf } from '../../units.ts';
import { type AnsweringServer, documentOf, serverNamed, serverStatistics, type Statistics } from '../all-servers.ts';
import { PREFERENCE } from '../../streams/leader-preference.ts';
import { stepDown } from '../cluster.ts';

const SYSTEM_ACCOUNT = 'Needs a user of the system account.';

export const DRAIN = command({
  summary: 'Move the leaders and clients of a server to other servers, then stop it',
  details: `Clients move to other nodes first. If a service manager restarts the process, this is a restart. ${SYSTEM_ACCOUNT}`,
  parameters: {
    name: nameArgument('SERVER', 'Name of the server'),
    wait: duration('How long to wait until it has stopped'),
    force: flag('Skip the confirmation', { short: 'f' }),
  },
  examples: ['server drain n1 --force --user admin --password secret'],
  run: async ({ name, wait, force }, context) => {
    const { server } = serverNamed(await serverStatistics(context), name);
    const unreplicated = await nameUnreplicated(server, context);
    await context.confirm(`Have ${server.name} stop?`, force);
    const deadlineMs = performance.now() + (wait ?? 0);
    // The server must know of the wait before it begins to close connections.
    const reportsEnd = wait === undefined ? undefined : askForEnd(server, await context.connect(), wait, context);
    await documentOf(context, server, 'MILLRACE.DRAIN');
    if (reportsEnd !== undefined && !(await reportsEnd)) await watchFromOthers(server, deadlineMs, context);
    await context.output.document({ server: server.name, draining: wait === undefined, unreplicated }, () =>
      wait === undefined ? `${server.name} is draining.\n` : `${server.name} has stopped.\n`,
    );
  },
});

interface NamedStream {
  readonly account: string;
  readonly stream: string;
}

/** Tells the user which streams of a cluster stop with this server, and returns them. */
async function nameUnreplicated(server: AnsweringServer, context: Context): Promise<readonly NamedStream[]> {
  // The list is only advice, and must not keep a server from being drained.
  const { total, streams } = await documentOf<{ total: number; streams: NamedStream[] }>(
    context,
    server,
    'MILLRACE.UNREPLICATED',
  ).catch(() => ({ total: 0, streams: [] }));
  if (total === 0) return [];
  const names = streams.slice(0, MAX_NAMED_STREAMS).map(({ account, stream }) => `${account} > ${stream}`);
  const rest = total > names.length ? `, and ${formatCount(total - names.length)} more` : '';
  const what = `${server.name} has the only replica of ${formatCountOf(total, 'stream')}`;
  context.note(harmlessLine(`${what}, which will be unavailable until it is back: ${names.join(', ')}${rest}`));
  return streams;
}

/** Resolves with true when the server says that it has stopped, which it can do only for its own clients. */
async function askForEnd(
  server: AnsweringServer,
  { info }: NatsConnection,
  timeoutMs: number,
  context: Context,
): Promise<boolean> {
  if (info?.server_id !== server.id) return false;
  return documentOf(context, server, 'MILLRACE.STOPPED', { cid: info.client_id }, timeoutMs).then(
    () => true,
    () => false,
  );
}

/** Resolves when the other servers have lost their links to this one. A closed connection proves nothing. */
async function watchFromOthers({ id, name }: AnsweringServer, deadlineMs: number, context: Context): Promise<void> {
  let connection = await context.connect();
  let { servers } = context.settings;
  let all: readonly Statistics[] | undefined;
  try {
    do {
      try {
        if (connection.isClosed()) {
          // The first server may be the draining one, which would close each new connection too.
          servers = [...servers.slice(1), ...servers.slice(0, 1)];
          connection = await context.openAnother(false, servers);
        }
        all = await serverStatistics(context, connection);
      } catch {
        all = undefined;
      }
      const sameNamed = all?.find(({ server }) => server.name === name);
      const isLinked = all?.some(({ statsz }) => statsz.routes?.some((route) => route.name === name));
      // A service manager may have started it again already.
      if (sameNamed === undefined ? isLinked === false : sameNamed.server.id !== id) return;
      await delay(LEAVE_POLL_MS);
    } while (performance.now() < deadlineMs);
  } finally {
    if (connection !== (await context.connect())) await connection.close();
  }
  throw new ToolError(
    all === undefined
      ? `no server answers, so it is not known whether ${name} has stopped`
      : `${name} is still draining`,
  );
}

export const STEP_DOWN = command({
  summary: 'Move all leaders of a server to other servers; without SERVER, only the leader of the cluster',
  details: `The server continues as a follower. "stream cluster balance" moves leaders back. ${SYSTEM_ACCOUNT}`,
  parameters: { name: optional(nameArgument('SERVER', 'Name of the server')), ...PREFERENCE },
  examples: ['server step-down --user admin --password secret', 'server step-down n1 --user admin --password secret'],
  run: async ({ name, preferred, placementTags }, context) => {
    if (name === undefined) {
      await stepDown(context, preferred, placementTags);
      return;
    }
    const { server } = serverNamed(await serverStatistics(context), name);
    const result = await documentOf<{ led: number; moved: number }>(context, server, 'MILLRACE.STEPDOWN');
    await context.output.document(result, () => {
      const { led, moved } = result;
      return `${server.name} handed over ${formatCount(moved)} of ${formatCount(led)} groups that it led.\n`;
    });
    if (result.moved < result.led)
      throw new ToolError(`${result.led - result.moved} groups have no other server that can lead them`);
  },
});
