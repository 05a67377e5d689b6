/** The command `server profile`, which records where a running server spends its CPU time. */
import { writeFile } from 'node:fs/promises';
import { msToNanos } from '../../base/time/go-duration.ts';
import { command } from '../command.ts';
import { ToolError } from '../failure.ts';
import type { Column } from '../output/index.ts';
import { duration, nameArgument, optional, text, withDefault } from '../parameters/index.ts';
import { connectedServer, documentOf, serverNamed, serverStatistics } from './all-servers.ts';

interface Share {
  readonly name: string;
  readonly share: number;
}

interface Profile {
  readonly profile: string | null;
  readonly error?: string;
  /** Missing from nats-server. */
  readonly millrace?: { readonly busy: number; readonly functions: readonly Share[] };
}

const percent = (share: number): string => `${(share * 100).toFixed(1)}%`;

const COLUMNS: readonly Column<Share>[] = [
  { title: 'Function', cell: ({ name }) => name },
  { title: 'Own time', align: 'right', cell: ({ share }) => percent(share) },
];

export const PROFILE = command({
  summary: 'Record where a server spends its CPU time',
  details:
    'Prints the busiest functions, and writes the whole profile in the format of pprof. Needs a user of the system account.',
  parameters: {
    name: optional(nameArgument('SERVER', 'Name of the server (default: the one that you are connected to)')),
    duration: withDefault(duration('How long to record, at most 15s'), 5000, '5s'),
    output: text('Write the profile to this file (default: SERVER-cpu.pprof)', { placeholder: 'FILE' }),
  },
  examples: ['server profile n1 --duration 1s --user admin --password secret'],
  run: async ({ name, duration: durationMs, output: file }, context) => {
    const server =
      name === undefined ? await connectedServer(context) : serverNamed(await serverStatistics(context), name).server;
    const request = { name: 'cpu', duration: msToNanos(durationMs) };
    const timeoutMs = durationMs + context.settings.timeoutMs;
    const { profile, error, millrace } = await documentOf<Profile>(context, server, 'PROFILEZ', request, timeoutMs);
    if (profile === null) throw new ToolError(`${server.name}: ${error}`);
    // The server chooses its name, which must not lead out of this directory.
    const path = file ?? `${server.name.replace(/[^\w-]/g, '_')}-cpu.pprof`;
    await writeFile(path, Buffer.from(profile, 'base64'));
    const { output } = context;
    await output.document({ server: server.name, file: path, ...millrace }, () => {
      const written = `The profile is in ${path}.\n`;
      if (millrace === undefined) return written;
      const table = output.table(COLUMNS, millrace.functions, 'No function ran.');
      return `${server.name} was busy for ${percent(millrace.busy)} of the time.\n\n${table}\n${written}`;
    });
  },
});
