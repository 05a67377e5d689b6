/** The command `server kick`, which disconnects one client. */
import { command } from '../../command.ts';
import { nameArgument, numberArgument } from '../../parameters/index.ts';
import { documentOf, serverNamed, serverStatistics } from '../all-servers.ts';

export const KICK = command({
  summary: 'Disconnect a client or a leaf node',
  details:
    'Most clients reconnect at once. To keep one out, remove its user and reload. Needs a user of the system account.',
  parameters: {
    name: nameArgument('SERVER', 'Name of the server that it is connected to'),
    cid: numberArgument('ID', 'Its id on that server, as in "server report connections"'),
  },
  examples: ['server kick n1 42 --user admin --password secret'],
  run: async ({ name, cid }, context) => {
    const { server } = serverNamed(await serverStatistics(context), name);
    await documentOf(context, server, 'KICK', { cid });
    await context.output.document(
      { server: server.name, cid },
      () => `${server.name} has disconnected client ${cid}.\n`,
    );
  },
});
