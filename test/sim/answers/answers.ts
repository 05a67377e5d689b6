/**
 * A run that asks for exact answers, from a cluster or a single server with small limits and under the checkers of
 * causes. The models know the common cases in depth. The conformance scenarios know the reference server's answer to each
 * option and each mistake, and random programs show that no crash or change of leader alters an answer. Since a hundred
 * streams come and go meanwhile, the census at the end finds whatever one of them leaves behind.
 *
 * The advisories must account for every stream and consumer. No answer may wait for a timer, except the refusal of a
 * direct get: a follower first catches up, which can take a heartbeat.
 */
import { join } from 'node:path';
import { HEARTBEAT_MS } from '../../../src/base/time-limits.ts';
import type { RawClient, Reply } from '../../rig/raw-client.ts';
import { checkCauses } from '../causes/causes.ts';
import { checkAtRest } from '../epilogue/at-rest.ts';
import { checkCensus } from '../epilogue/census.ts';
import { checkHousekeeping } from '../epilogue/housekeeping.ts';
import { checkUnfinishedWork } from '../epilogue/unfinished-work.ts';
import { NodeProgram } from '../machine/node-program.ts';
import { streamOf } from '../machine/simulated-door.ts';
import type { Complain } from '../models/checkers.ts';
import { drawRarities, SMALL_CHECKPOINTS } from '../one-world.ts';
import type { Plan } from '../plan.ts';
import { Random } from '../random.ts';
import { restart } from '../scenario.ts';
import { type ServerNode, STORE_DIRECTORY } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { CLIENT_PORT } from '../world.ts';
import { followAdvisories } from './advisories.ts';
import { createByUpdates } from './detours.ts';
import type * as Questioner from './questioner.ts';

/** Clusters and single servers take turns, and so many runs of either play every scenario. */
const RUNS_PER_ROUND = { cluster: 12, single: 6 };
const PROGRAMS = 4;
/**
 * The scenarios expect that leaders stay, and that a publish doesn't overtake a subscription on its way to another node,
 * as it may while that node works off a large table of them. Some count on the real windows of flow control.
 */
const UNSETTLING_LIMITS = /push-target|BALANCING|INTERESTS_PER_TURN/;
/** No answer waits for a heartbeat or for the retry of a call, which would hide a forgotten step. */
export const PROMPT_MS = 80;
/** A call waits for the publishes before it, and under small limits each of them is committed alone. */
const COMMIT_MS = 2;
/** Captures the name of the stream. */
const DIRECT_GET = /\.DIRECT\.GET\./;
const UNDISTURBED = `jetstream { store_dir: "${STORE_DIRECTORY}" }, authorization { user: app, password: secret }`;

const program = new NodeProgram<typeof Questioner>(join(import.meta.dirname, 'questioner.ts'));

export interface AnswerPlan extends Pick<Plan, 'seed' | 'nodes' | 'checkpoints' | 'smallLimits'> {
  /** Chooses the scenarios. */
  readonly share: number;
}

/** `turn` counts the runs of this kind. */
export function answerPlanOf(seed: number, turn: number): AnswerPlan {
  const random = new Random(~seed).fork();
  return {
    seed,
    nodes: turn % 2 === 0 ? 3 : 1,
    share: Math.floor(turn / 2),
    checkpoints: random.pick([{ afterEntries: 4, trailingEntries: 1, packBytes: 2048 }, ...SMALL_CHECKPOINTS]),
    smallLimits: drawRarities(random).smallLimits.filter((limit) => !UNSETTLING_LIMITS.test(limit)),
  };
}

export async function askForAnswers(stage: Stage, plan: AnswerPlan): Promise<void> {
  const { world } = stage;
  stage.inspector.attach(plan.checkpoints);
  checkCauses(world, { seed: plan.seed, keepsCommits: true });
  for (const node of world.nodes) node.start();
  await stage.healthy();
  const questioner = program.start({ world, process: world.clients });
  await compareRandomPrograms(stage, questioner);
  const checkAdvisories = await followAdvisories(stage);
  await playScenarios(stage, questioner, plan);
  await checkAdvisories();
  stage.dismissClients();
  await checkAtRest(stage, false);
  await checkHousekeeping(stage, false);
  await checkUnfinishedWork(stage);
  await checkCensus(stage, 'exact');
}

function connectTo({ world }: Stage, { logIn }: typeof Questioner, { host }: ServerNode): Promise<RawClient> {
  return logIn(streamOf(world.network.connect(world.clients, `${host}:${CLIENT_PORT}`)));
}

async function compareRandomPrograms(stage: Stage, questioner: typeof Questioner): Promise<void> {
  const { world, random, history } = stage;
  const single = world.addOutsider('undisturbed', '192.0.2.50', UNDISTURBED);
  single.start();
  await stage.eventually('the undisturbed server is ready', () => single.logged.has('Server is ready'));
  const comparison = {
    nodes: world.nodes.length,
    connect: () => connectTo(stage, questioner, random.pick(world.nodes)),
    crash: () => restart(stage, random.chance(0.5) ? world.nodes : [random.pick(world.nodes)]),
    undisturbed: await connectTo(stage, questioner, single),
  };
  for (let left = PROGRAMS; left > 0; left--) {
    const seed = random.below(2 ** 30);
    history.note('PROGRAM', String(seed));
    await questioner.compare(seed, comparison);
    history.count('programs compared');
  }
  single.kill();
}

async function playScenarios(stage: Stage, questioner: typeof Questioner, { nodes, share }: AnswerPlan): Promise<void> {
  const { world, random, history } = stage;
  const runs = RUNS_PER_ROUND[nodes > 1 ? 'cluster' : 'single'];
  const fitting = questioner.SCENARIOS.filter((each) => !(nodes > 1 ? each.singleServerOnly : each.clusterOnly));
  for (const scenario of fitting.filter((_, at) => at % runs === share % runs)) {
    const [node, complain] = [random.pick(world.nodes), history.complainAbout(`"${scenario.title}"`)];
    history.note('SCENARIO', `at ${node.name}: ${scenario.title}`);
    const client = await connectTo(stage, questioner, node);
    expectPromptAnswers(client, stage, complain);
    if (random.chance(0.4)) createByUpdates(client);
    await questioner.play(scenario, client).catch((error: unknown) => {
      complain(String(error));
    });
    client.close();
    history.count('conformance scenarios');
  }
}

function expectPromptAnswers(client: RawClient, { world }: Stage, complain: Complain): void {
  const [publish, request] = [client.publish.bind(client), client.request.bind(client)];
  let unanswered = 0;
  client.publish = (...message) => {
    unanswered++;
    publish(...message);
  };
  client.request = async (subject, ...rest) => {
    const [askedMs, queuedMs] = [world.nowMs, unanswered * COMMIT_MS];
    const replies = await request(subject, ...rest);
    const tookMs = world.nowMs - askedMs;
    unanswered = 0;
    if (replies.length > 0 && tookMs > queuedMs + limitMsOf(subject, replies[0]!))
      complain(`${subject} has taken ${tookMs.toFixed(0)} ms`);
    return replies;
  };
}

function limitMsOf(subject: string, { headers }: Reply): number {
  if (subject.includes('.MSG.NEXT.')) return Infinity;
  if (!DIRECT_GET.test(subject) || !headers.startsWith('NATS/1.0 503')) return PROMPT_MS;
  // A follower catches up before it refuses, and without `allow_direct` only a heartbeat tells it the last commit.
  return PROMPT_MS + HEARTBEAT_MS;
}
