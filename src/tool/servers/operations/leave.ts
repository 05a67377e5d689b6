/**
 * The commands `server step-down`, which moves a server's leaders to other servers, and `server drain`, which also
 * moves its clients and then stops it.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { command } from '../../command.ts';
import type { Context } from '../../context.ts';
import { ToolError } from '../../failure.ts';
import { duration, flag, nameArgument, optional } from '../../parameters/index.ts';
import { LEAVE_POLL_MS } from '../../time-limits.ts';
import { formatCount } from '../../units.ts';
import { documentOf, serverNamed, serverStatistics } from '../all-servers.ts';
import { PREFERENCE } from '../../streams/leader-preference.ts';
import { stepDown } from '../cluster.ts';

const SYSTEM_ACCOUNT = 'Needs a user of the system account.';

export const DRAIN = command({
  summary: 'Move the leaders and clients of a server to other servers, then stop it',
  details: `No request fails. If a service manager restarts the process, this is a restart. ${SYSTEM_ACCOUNT}`,
  parameters: {
    name: nameArgument('SERVER', 'Name of the server'),
    wait: duration('How long to wait until it has stopped'),
    force: flag('Skip the confirmation', { short: 'f' }),
  },
  examples: ['server drain n1 --force --user admin --password secret'],
  run: async ({ name, wait, force }, context) => {
    const { server } = serverNamed(await serverStatistics(context), name);
    await context.confirm(`Have ${server.name} stop?`, force);
    await documentOf(context, server, 'MILLRACE.DRAIN');
    if (wait !== undefined) await waitForEnd(server.id, server.name, wait, context);
    await context.output.document({ server: server.name, draining: wait === undefined }, () =>
      wait === undefined ? `${server.name} is draining.\n` : `${server.name} has stopped.\n`,
    );
  },
});

async function waitForEnd(id: string, name: string, timeoutMs: number, context: Context): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (performance.now() < deadline) {
    const isThere = await serverStatistics(context).then(
      (all) => all.some(({ server }) => server.id === id),
      // The draining server may have closed this connection.
      () => false,
    );
    if (!isThere) return;
    await delay(LEAVE_POLL_MS);
  }
  throw new ToolError(`${name} is still draining`);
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
