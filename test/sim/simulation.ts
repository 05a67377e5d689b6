/**
 * Runs one random simulation from start to end. The cluster starts, the workloads begin, drills time a change of
 * leader, and storms of faults follow each other, or a minority falls sick. Then everything must work.
 */
import { BALANCING_PERIOD_MS } from '../../src/jetstream/time-limits.ts';
import { answerPlanOf, askForAnswers } from './answers/answers.ts';
import { playBurst } from './bursts.ts';
import { checkCauses } from './causes/causes.ts';
import { type DisasterPlan, disasterPlanOf, simulateDisasters } from './disasters/disasters.ts';
import { playRandomCell } from './disk-faults/sweep.ts';
import { Drills } from './drills.ts';
import { playEpilogue } from './epilogue/epilogue.ts';
import { Storm } from './faults.ts';
import { withAllFaulty } from './faulty.ts';
import type { History } from './history.ts';
import { withoutThreadPool } from './machine/thread-pool.ts';
import { drawRarities, settingsFor } from './one-world.ts';
import { FAULTS, type Plan, PLAN_KINDS, type PlanKind, planOf, WORKLOADS } from './plan.ts';
import { withSmallLimits } from './probed.ts';
import { Random } from './random.ts';
import { playTrialPeriod } from './rare/trial-period.ts';
import { RareEvents } from './rare/rare-events.ts';
import { replayScenarios } from './replayed-scenarios.ts';
import { isDiskFailure, type ServerNode } from './server-node.ts';
import { SickRun, tagNodes } from './sick/sick-run.ts';
import { Stage } from './stage.ts';
import { modelledStreams } from './workloads/modelled/modelled-streams.ts';
import { loadOptionalCode, World } from './world.ts';

const MAX_FAULTS_PER_STORM = 4;
/** The workloads run without faults at first, so that there is something to lose. */
const CALM_MS = 400;
/** Rare events end with the last storm, or this long after the last one could have begun. */
const RARE_AFTERMATH_MS = 2000;

export type Kind = PlanKind | 'disasters' | 'scenarios' | 'answers' | 'disks' | 'bursts';
export const KINDS: readonly Kind[] = [...PLAN_KINDS, 'disasters', 'scenarios', 'answers', 'disks', 'bursts'];
const OF_ODD_SEEDS: readonly Kind[] = ['clients', 'answers', 'clients', 'scenarios'];
const OF_EVEN_SEEDS = KINDS.filter((kind) => !OF_ODD_SEEDS.includes(kind));

/** The default mix. */
export function kindOfSeed(seed: number): Kind {
  const kinds = seed % 2 === 0 ? OF_EVEN_SEEDS : OF_ODD_SEEDS;
  return kinds[Math.floor(seed / 2) % kinds.length]!;
}

export interface RunOptions {
  /** Replace parts of the seed's plan. Only the kinds of plan.ts have one. */
  readonly changes?: Partial<Plan> | undefined;
  /** The same for a run with disasters. */
  readonly disaster?: Partial<DisasterPlan> | undefined;
  /** Called before the first event. */
  readonly prepare?: (world: World, plan: object) => void;
}

export async function simulate(kind: Kind, seed: number, options: RunOptions = {}): Promise<History> {
  const { changes, disaster, prepare } = options;
  const turn = Math.floor(seed / (2 * OF_ODD_SEEDS.length));
  if (kind === 'scenarios') return replayScenarios({ seed, turn }, prepare);
  if (kind === 'disks') return playRandomCell(seed, prepare);
  if (kind === 'bursts') return (await playBurst(seed, prepare)).history;
  if (kind === 'answers') {
    const plan = answerPlanOf(seed, turn);
    const world = new World(plan);
    prepare?.(world, plan);
    await withRarities(plan, () => world.run(() => askForAnswers(new Stage(world), plan)));
    return world.history;
  }
  if (kind === 'disasters') {
    const plan = { ...disasterPlanOf(seed), ...disaster };
    let history: History;
    const { smallLimits = [] } = changes?.isPlain ? {} : drawRarities(new Random(seed).fork());
    await withRarities({ seed, smallLimits }, async () => {
      history = await simulateDisasters(plan, {
        isPlain: changes?.isPlain,
        prepare: (world) => prepare?.(world, { ...plan, smallLimits }),
      });
    });
    return history!;
  }
  const plan = planOf(kind, seed, changes);
  const world = new World({ ...plan, ...settingsFor(plan) });
  world.network.delayMs = plan.delayMs;
  for (const node of world.nodes) {
    node.volume.syncMs = plan.syncMs;
    node.turnMs = plan.turnMs ?? 0;
    if (plan.clockDrift > 0) node.clockRate = 1 + plan.clockDrift * world.random.pick([-1, 0, 1]);
    if (plan.clocksBehindMs > 0) node.setClock(-plan.clocksBehindMs);
  }
  prepare?.(world, plan);
  const rare = new RareEvents(world, new Random(seed).fork().fork(), plan.rareEvents ?? []);
  const run = () => world.run(() => play(new Stage(world, plan.firstSeq, plan.shape), plan, rare));
  await withRarities(plan, () => withAllFaulty(rare.changes, run));
  return world.history;
}

async function withRarities({ seed, smallLimits = [] }: Pick<Plan, 'seed' | 'smallLimits'>, run: () => Promise<void>) {
  await loadOptionalCode();
  await withoutThreadPool(new Random(seed), () => withSmallLimits(smallLimits, run));
}

async function play(stage: Stage, plan: Plan, rare: RareEvents): Promise<void> {
  const { world, history } = stage;
  stage.inspector.attach(plan.checkpoints);
  if (!plan.isPlain) checkCauses(world, { seed: plan.seed, keepsCommits: true });
  if (plan.hasOlderNode === true) playTrialPeriod(stage, CALM_MS + plan.durationMs / 2);
  for (const node of world.nodes) {
    node.onLog = (event, { error, msg, term, stream }) => {
      const isElection = event === 'group.leader' && Number(term) > 1;
      // A stream that is created while the disk of its first leader pauses elects another one.
      const isLasting = typeof stream !== 'string' || stage.streams.includes(stream);
      if (isElection && isLasting) world.excuses.judge('change of leader', world.nowMs, `${node.name} logged ${event}`);
      const isUpset = event === 'peer.down' || isElection;
      history.check(!world.isCalm || !isUpset, () => `${node.name} logged ${event} without any fault`);
      history.check(!String(msg).includes('(Pending Bytes)'), () => `${node.name} has overrun a client`);
      // These faults must heal by Raft's own rules. A rescue would hide that they don't.
      history.check(event !== 'rescue.begun', () => `${node.name} has begun a rescue`);
      const hasLostGroup = event === 'group.failed' || (event === 'stream.notOpened' && !isDiskFailure(String(error)));
      history.check(!hasLostGroup, () => `${node.name} logged ${event}: ${String(error)}`);
    };
  }
  rare.attach();
  if (plan.ailments !== undefined) tagNodes(world.nodes);
  for (const node of world.nodes) node.start();
  // The balancer may move leaders once it has measured their load.
  world.clients.after(BALANCING_PERIOD_MS, () => {
    world.excuses.begin('handover');
  });
  await stage.healthy();
  const drills = plan.drills && (await Drills.setUp(stage));
  const workloads = plan.workloads.map((name) => WORKLOADS[name]);
  if (plan.streams.length > 0) workloads.push(modelledStreams(plan));
  const checks = await Promise.all(workloads.map((start) => start(stage)));
  world.isCalm = plan.isCalm === true;
  // A run with sick nodes has terms of its own.
  world.excuses.areNeeded = plan.ailments === undefined;
  for (const name of plan.drills ?? []) await drills?.run(name);
  if (plan.ailments === undefined) await rage(stage, plan, rare);
  else checks.push(await new SickRun(stage, plan, plan.ailments).play());

  world.isCalm = false;
  stage.endFaults();
  const endedMs = world.nowMs;
  await Promise.all([drills?.finish(), stage.healthy(), ...checks.map((check) => check())]);
  if (plan.streams.length === 0) history.measure('recovery', world.nowMs - endedMs);
  world.excuses.areNeeded = false;
  await playEpilogue(stage, plan);
  history.measure('run', world.nowMs);
}

/** The faults of a storm overlap. The next storm begins when they have ended. */
async function rage(stage: Stage, plan: Plan, rare: RareEvents): Promise<void> {
  const { faults, faultScale, durationMs, lullsMs, streams } = plan;
  const { world, random } = stage;
  await world.sleep(CALM_MS);
  const endMs = world.nowMs + durationMs;
  const storm = new Storm(stage, faultScale, plan.damage);
  rare.isOn = true;
  // Memory streams keep their messages only if their nodes restart one at a time.
  if (streams.every(({ storage }) => storage === 'file')) rare.restart = (node) => void storm.withNode(restart, [node]);
  // An operator's step may wait for a healthy cluster, which rare events would put off for ever.
  world.clients.after(durationMs + RARE_AFTERMATH_MS, () => (rare.isOn = false));
  if (faults.length === 0) await world.sleep(durationMs);
  while (faults.length > 0 && world.nowMs < endMs) {
    const names = Array.from({ length: random.integer(1, MAX_FAULTS_PER_STORM + 1) }, () => random.pick(faults));
    await Promise.all(names.map((name) => storm.strike(name, FAULTS[name])));
    if (lullsMs !== undefined) await world.sleep(random.pick(lullsMs));
  }
  rare.isOn = false;
}

function restart(node: ServerNode): Promise<void> {
  node.kill();
  node.start();
  return Promise.resolve();
}
