/**
 * The command `stream cluster balance`, which moves leaders until all servers lead about the same number of streams.
 */
import type { StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import type { ApiClient } from '../connection/index.ts';
import { describe } from '../failure.ts';
import { flag } from '../parameters/index.ts';
import { stepDownBody } from './leader-preference.ts';

interface Move {
  readonly stream: string;
  readonly from: string;
  readonly to: string;
}

export const BALANCE = command({
  summary: 'Distribute the leaders of streams evenly over the servers',
  parameters: { dryRun: flag('Only print which leaders would move') },
  examples: ['stream cluster balance --dry-run', 'stream cluster balance'],
  run: async ({ dryRun }, context) => {
    const api = await context.api();
    const moves = balancingMoves(await context.listToShow<StreamInfo>('STREAM.LIST', 'streams'));
    for (const move of moves) {
      const failure = dryRun ? undefined : await carryOut(api, move);
      if (failure !== undefined) context.note(`${move.stream} stays with ${move.from}: ${failure}`);
      context.complained ||= failure !== undefined;
    }
    await context.output.document(moves, () =>
      moves.length === 0
        ? 'The leaders are balanced.\n'
        : moves.map(({ stream, from, to }) => `${stream}: ${from} -> ${to}\n`).join(''),
    );
  },
});

/** Moves one leader. Returns the error if that fails, so that the other streams are still moved. */
async function carryOut(api: ApiClient, { stream, to }: Move): Promise<string | undefined> {
  try {
    await api.request<object>(`STREAM.LEADER.STEPDOWN.${stream}`, stepDownBody(to, undefined));
    return undefined;
  } catch (error) {
    return describe(error);
  }
}

/** Plans moves from servers with many leaders to the replica on the server with the fewest. */
export function balancingMoves(streams: readonly Pick<StreamInfo, 'config' | 'cluster'>[]): readonly Move[] {
  const placed = streams.flatMap(({ config, cluster }) => {
    if (cluster?.leader === undefined) return [];
    const others = (cluster.replicas ?? [])
      .filter(({ offline, current }) => !offline && current)
      .map(({ name }) => name);
    return [{ stream: config.name, leader: cluster.leader, others }];
  });
  const leads = new Map(placed.flatMap(({ leader, others }) => [leader, ...others]).map((server) => [server, 0]));
  for (const { leader } of placed) leads.set(leader, leads.get(leader)! + 1);
  const moves: Move[] = [];
  for (const { stream, leader, others } of placed) {
    const least = others.reduce<string | undefined>(
      (best, server) => (best === undefined || leads.get(server)! < leads.get(best)! ? server : best),
      undefined,
    );
    if (least === undefined || leads.get(leader)! - leads.get(least)! < 2) continue;
    leads.set(leader, leads.get(leader)! - 1);
    leads.set(least, leads.get(least)! + 1);
    moves.push({ stream, from: leader, to: least });
  }
  return moves;
}
