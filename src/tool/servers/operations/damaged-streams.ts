/** The part of `server rescue` for streams whose only replica is damaged. Each is continued by the server that has it. */
import type { Context } from '../../context.ts';
import { isNoResponders, ToolError } from '../../failure.ts';
import type { Column } from '../../output/index.ts';
import { formatCount, formatCountOf } from '../../units.ts';
import { type AnsweringServer, documentOf, serversToAsk } from '../all-servers.ts';

interface Damaged {
  readonly server: AnsweringServer;
  readonly group: number;
  readonly account: string;
  readonly stream: string;
  readonly damage: string;
}

interface Salvaged extends Damaged {
  readonly messages: number;
  readonly consumers: number;
  readonly lost: string;
  readonly exactThrough: number;
  readonly renumbered: number;
  /** The disk has returned everything after all, so the server has changed and counted nothing. */
  readonly isWhole?: true;
}

const NAMES: readonly Column<Damaged>[] = [
  { title: 'Account', cell: ({ account }) => account },
  { title: 'Stream', cell: ({ stream }) => stream },
  { title: 'Server', cell: ({ server }) => server.name },
];
const PLAN: readonly Column<Damaged>[] = [...NAMES, { title: 'Damage', cell: ({ damage }) => damage }];
const RESULT: readonly Column<Salvaged>[] = [
  ...NAMES,
  { title: 'Messages', align: 'right', cell: ({ messages, isWhole }) => (isWhole ? 'all' : formatCount(messages)) },
  { title: 'Consumers', align: 'right', cell: ({ consumers, isWhole }) => (isWhole ? 'all' : formatCount(consumers)) },
  { title: 'Renumbered', align: 'right', cell: ({ renumbered }) => formatCount(renumbered) },
  { title: 'Lost', cell: lossOf },
];
const CONSEQUENCES =
  'Each keeps its intact messages. After the damage they get new sequences, and some that were removed or acknowledged may come back.\n';

export async function findDamagedStreams(context: Context): Promise<Damaged[]> {
  const ask = async (server: AnsweringServer): Promise<Damaged[]> => {
    try {
      const { streams } = await documentOf<{ streams: Damaged[] }>(context, server, 'MILLRACE.DAMAGED');
      return streams.map((stream) => ({ ...stream, server }));
    } catch (error) {
      // nats-server doesn't have the request.
      if (error instanceof ToolError && isNoResponders(error.cause)) return [];
      throw error;
    }
  };
  return (await Promise.all((await serversToAsk(context, { isQuiet: true })).map(ask))).flat();
}

export async function continueDamagedStreams(
  damaged: readonly Damaged[],
  { dryRun, wait, force }: { readonly dryRun: boolean; readonly wait: number; readonly force: boolean },
  context: Context,
): Promise<void> {
  const { output } = context;
  const plan = (): string => output.table(PLAN, damaged, '') + CONSEQUENCES;
  if (dryRun) {
    await output.document({ damaged: damaged.map(withServerName) }, plan);
    return;
  }
  if (!force) context.note(plan());
  await context.confirm(`Continue ${formatCountOf(damaged.length, 'damaged stream')} with what is left?`, force);
  const salvaged: Salvaged[] = [];
  for (const stream of damaged) {
    const { server, group } = stream;
    salvaged.push({ ...(await documentOf<Salvaged>(context, server, 'MILLRACE.SALVAGE', { group }, wait)), ...stream });
  }
  await output.document({ salvaged: salvaged.map(withServerName) }, () => output.table(RESULT, salvaged, ''));
}

function withServerName(stream: Damaged): object {
  return { ...stream, server: stream.server.name };
}

function lossOf({ lost, exactThrough, isWhole }: Salvaged): string {
  if (isWhole) return 'nothing';
  return `${lost === '' ? '' : `${lost}, and `}perhaps some after ${formatCount(exactThrough)}`;
}
