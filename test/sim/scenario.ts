/** Declares tests that play one written sequence of events on simulated servers, and has the steps that they share. */
import assert from 'node:assert/strict';
import type { RunningNode } from '../../src/node/assembly/planned-stop.ts';
import type { CheckpointPolicy } from '../../src/raft/index.ts';
import { test } from '../harness/computing-test.ts';
import { isInSample } from '../harness/seeds.ts';
import { addStream, readStream, settledMembers, streamInfo } from './clients/jetstream.ts';
import type { History } from './history.ts';
import { privateOf } from './probed.ts';
import type { ServerNode } from './server-node.ts';
import { Stage } from './stage.ts';
import type { PublishHistory } from './workloads/publish-history.ts';
import { World, type WorldOptions } from './world.ts';

const SHOWN_LINES = 60;
/** The first tier plays one of this many scenarios. */
const SAMPLE_EVERY = 8;

/** `replay`: the command that repeats the run. */
export function assertNoViolation(history: History, replay = ''): void {
  if (history.violations.length === 0) return;
  assert.fail([...history.lines().slice(-SHOWN_LINES), '', ...history.violations, replay].join('\n'));
}

export interface ScenarioOptions extends Omit<WorldOptions, 'seed'> {
  /** Attaches the inspector, with these changes to the policy for checkpoints. */
  readonly inspected?: Partial<CheckpointPolicy>;
  /** Called before the nodes start. */
  readonly prepare?: (world: World) => void;
  /** Time that the cluster may take to form, and a fifth of the time for the whole scenario. */
  readonly patienceMs?: number;
  /** A reason not to run, as in node:test. A slow scenario takes it from `SECOND_TIER`. */
  readonly skip?: string | false;
  /**
   * True: random runs don't play it (replayed-scenarios.ts), because it costs too much, renames the cluster, or counts
   * on its timing.
   */
  readonly isTestOnly?: boolean;
}

export interface Scenario {
  readonly title: string;
  readonly options: ScenarioOptions;
  readonly script: (stage: Stage) => Promise<void>;
}

/** While this is set, scenarios are collected in it, and are no tests. */
let collected: Scenario[] | undefined;

/** Declares a test whose `script` runs on a healthy cluster. `SIM_SEED` chooses other timings for it. */
export function scenario(title: string, options: ScenarioOptions, script: Scenario['script']): void {
  if (collected !== undefined) collected.push({ title, options, script });
  else if (isInSample(title, SAMPLE_EVERY)) {
    test(title, options, async () => {
      const world = new World({ ...options, seed: Number(process.env['SIM_SEED'] ?? 1) });
      await playScenario(world, { title, options, script });
      assertNoViolation(world.history);
    });
  }
}

/** Returns the scenarios that `load` declares. */
export async function collectScenarios(load: () => Promise<unknown>): Promise<Scenario[]> {
  const scenarios = (collected = []);
  await load();
  collected = undefined;
  return scenarios;
}

/** `beforeStart` may attach further checkers. */
export function playScenario(world: World, { options, script }: Scenario, beforeStart?: () => void): Promise<void> {
  const { inspected, prepare, patienceMs } = options;
  const play = async (): Promise<void> => {
    const stage = new Stage(world);
    if (inspected !== undefined) stage.inspector.attach(inspected);
    prepare?.(world);
    beforeStart?.();
    for (const node of world.nodes) node.start();
    if (patienceMs === undefined) await stage.healthy();
    else await world.within(patienceMs, 'the cluster forms', () => stage.operator.areHealthy(), 1000);
    await script(stage);
  };
  return world.run(play, patienceMs && 5 * patienceMs);
}

export async function createStream(
  stage: Stage,
  name: string,
  config: object = {},
  client = stage.operator.admin,
): Promise<void> {
  await stage.eventually(`${name} is created`, () => addStream(client, name, config));
}

/** Resolves with the stream's leader, once all its replicas are up to date. */
export async function leaderOf(stage: Stage, stream: string): Promise<ServerNode> {
  const [leader] = await stage.eventually(`${stream} is settled`, () => settledMembers(stage.operator.admin, stream));
  return stage.world.node(leader!);
}

/** Kills the nodes at once. Resolves when they run again and all nodes are healthy. */
export async function restart(stage: Stage, nodes: readonly ServerNode[]): Promise<void> {
  for (const node of nodes) node.kill();
  await stage.world.sleep(200);
  for (const node of nodes) node.start();
  await stage.healthy();
}

export async function restartLeader(stage: Stage, stream: string): Promise<void> {
  const leader = await stage.eventually(`${stream} has a leader`, async () => {
    return (await streamInfo(stage.operator.admin, stream))?.cluster?.leader;
  });
  await restart(stage, [stage.world.node(leader)]);
}

/** Returns a list to which the name of each call is added that the node's process makes from now on. */
export function watchCalls(node: ServerNode): string[] {
  const { calls } = (privateOf(node.server!, '#node') as RunningNode).cluster;
  const [made, call] = [[] as string[], calls.call.bind(calls)];
  calls.call = (to, name, ...rest) => {
    made.push(name);
    return call(to, name, ...rest);
  };
  return made;
}

/** Holds up the next API call about `subject` that the node sends to another. Resolves with the function that sends it. */
export function holdCall(node: ServerNode, subject: string): Promise<() => void> {
  const { calls } = (privateOf(node.server!, '#node') as RunningNode).cluster;
  const call = calls.call.bind(calls);
  return new Promise((held) => {
    calls.call = async (to, name, question, timeoutMs) => {
      if (name === 'api' && (question as { subject: string }).subject.includes(subject)) {
        calls.call = call;
        await new Promise<void>(held);
      }
      return call(to, name, question, timeoutMs);
    };
  });
}

export interface PublishRun {
  readonly messages: number;
  readonly inFlight: number;
  /** Called after each acknowledgement with the number so far. */
  readonly onAck?: (count: number) => void;
}

/** Publishes to the subject that has the name of the publishes's stream, until that many messages are acknowledged. */
export async function publishAll(stage: Stage, publishes: PublishHistory, run: PublishRun): Promise<void> {
  let [begun, acknowledged] = [0, 0];
  const publish = async (): Promise<void> => {
    while (begun++ < run.messages) {
      await stage.eventually(
        'a publish',
        async () => (await publishes.publish(stage.operator.admin, publishes.stream)).seq,
      );
      run.onAck?.(++acknowledged);
    }
  };
  await Promise.all(Array.from({ length: run.inFlight }, publish));
}

/** Waits until the stream has this many messages, and returns their sequences and payloads. */
export async function contentOf(stage: Stage, stream: string, messages: number): Promise<[number, string][]> {
  const { world, operator } = stage;
  await stage.eventually(`${stream} holds ${messages} messages`, async () => {
    const held = (await streamInfo(operator.admin, stream))?.state.messages ?? -1;
    assert.ok(held <= messages, `${stream} holds ${held} messages`);
    return held === messages;
  });
  const content = await stage.eventually(`${stream} is read`, () => readStream(world, operator.admin, stream));
  return content.map(({ seq, payload }) => [seq, payload]);
}
