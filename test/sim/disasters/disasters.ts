/** Draws a plan of disasters from a seed, and simulates it: one or two rounds (disaster.ts), or a run of crashes. */
import { checkCauses } from '../causes/causes.ts';
import type { History } from '../history.ts';
import { Random } from '../random.ts';
import { Stage } from '../stage.ts';
import { World } from '../world.ts';
import { crashOften } from './crash-run.ts';
import { Disaster, type Fate, type Round } from './disaster.ts';
import { DutyOperator } from './duty-operator.ts';
import { Followers } from './followers.ts';
import { Ledger } from './ledger.ts';

const CRASHES_IN_A_RUN = 50;
const MAX_RUN_MS = 3_600_000;
export const OTHER_ACCOUNT = 'OTHER { jetstream: enabled, users: [{ user: other, password: secret }] }';

const OUTCOMES: readonly (readonly Fate[])[] = [
  ['kept'],
  ['rolledBack'],
  ['rolledBack', 'rolledBack', 'kept'],
  ['emptied', 'emptied', 'kept'],
  ['gone', 'gone', 'kept'],
  ['unmounted', 'swapped', 'kept'],
  ['kept', 'rolledBack', 'emptied', 'gone'],
];

export interface DisasterPlan {
  readonly seed: number;
  readonly nodes: 1 | 3 | 5;
  readonly delayMs: number;
  readonly syncMs: number;
  readonly syncInterval: 'always' | '1s' | '2m';
  /** Empty in a run of crashes. */
  readonly rounds: readonly Round[];
}

export function disasterPlanOf(seed: number): DisasterPlan {
  const random = new Random(~seed).fork();
  const timing = { seed, delayMs: random.pick([0.1, 0.5, 4]), syncMs: random.pick([0.3, 2, 8]) };
  if (random.chance(0.04)) {
    return { ...timing, nodes: random.pick([1, 1, 3]), syncInterval: random.pick(['1s', '2m']), rounds: [] };
  }
  const nodes = random.chance(0.3) ? 5 : 3;
  const first = roundOf(nodes, random);
  return {
    ...timing,
    nodes,
    syncInterval: random.pick(['always', 'always', 'always', '1s', '2m'] as const),
    rounds: first.fates.includes('gone') || random.chance(0.7) ? [first] : [first, roundOf(nodes, random)],
  };
}

function roundOf(nodes: number, random: Random): Round {
  const incidents = { crashesInRescue: random.chance(0.4), hasTwoOperators: random.chance(0.3) };
  if (random.chance(0.2)) {
    // A majority of old disks serves for a while, before the newer ones return.
    const isOld = random.shuffled(Array.from({ length: nodes }, (_, at) => at < nodes / 2));
    const fates = isOld.map((old): Fate => (old ? 'rolledBack' : 'kept'));
    const startsAfterMs = isOld.map((old) => (old ? 0 : random.integer(3000, 15_000)));
    return { ...incidents, fates, startsAfterMs, restartsEarly: random.chance(0.3) };
  }
  const [possible, spreadMs] = [random.pick(OUTCOMES), random.pick([0, 100, 2000, 15_000])];
  const fates = Array.from({ length: nodes }, () => random.pick(possible));
  // Some disk must have data.
  if (!fates.some((fate) => fate !== 'emptied' && fate !== 'gone')) fates[random.integer(0, nodes)] = 'kept';
  const startsAfterMs = fates.map(() => Math.round(spreadMs * random.next()));
  return { ...incidents, fates, startsAfterMs, restartsEarly: false };
}

export async function simulateDisasters(
  plan: DisasterPlan,
  { isPlain, prepare }: { readonly isPlain?: boolean | undefined; readonly prepare?: (world: World) => void } = {},
): Promise<History> {
  const world = new World({ ...plan, jetstream: `sync_interval: "${plan.syncInterval}"`, accounts: OTHER_ACCOUNT });
  world.network.delayMs = plan.delayMs;
  for (const node of world.nodes) node.volume.syncMs = plan.syncMs;
  prepare?.(world);
  await world.run(async () => {
    const stage = new Stage(world);
    if (!isPlain) checkCauses(world, { seed: plan.seed, keepsCommits: false });
    for (const node of world.nodes) node.start();
    await stage.healthy();
    const [ledger, clients] = [new Ledger(stage), ['app', 'other'].map((user) => stage.client(user, { user }))];
    const followers = new Followers(stage, ledger, clients[0]!);
    const cast = { stage, operator: new DutyOperator(stage), ledger, followers, clients };
    if (plan.rounds.length === 0) await crashOften(cast, CRASHES_IN_A_RUN);
    for (const round of plan.rounds) await new Disaster(cast, round, plan.syncInterval !== 'always').play();
  }, MAX_RUN_MS);
  return world.history;
}
