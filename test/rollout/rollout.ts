/**
 * Plays one seed of a rollout: leaders step down and three real nodes restart in turn, while applications on the
 * official JavaScript client read and work. It judges what the library returns, not what goes over the wire.
 *
 * A seed restarts each node once and has all leaders step down twice. Each time, calls of `keys()`, `watch()` and
 * `history()`, object gets and ordered consumers are under way, and consumers have just been reset or recreated under
 * slow workers.
 */
import { askMonitor } from '../../src/launcher/monitor.ts';
import { exceptionsInLog } from '../harness/logged-exceptions.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { Random } from '../sim/random.ts';
import { Application } from './application.ts';
import { Model } from './model.ts';
import { historyOf, RECORDING_HOLD_UPS, type NodeHistory } from './node-history.ts';
import { Operator } from './operator.ts';
import { Outages } from './outages.ts';
import { describeOperation, NODES, planRollout, type NodeName, type Operation, type Step } from './plan.ts';
import { queueOf } from './queues.ts';
import { Reader } from './readers.ts';
import { Verdict } from './verdict.ts';

export interface RolloutOptions {
  readonly seed: number;
  /** Path of the servers' executable. This build by default. */
  readonly server?: string | undefined;
  /** Gets the steps, the library's notifications, the excuses, and the servers' logs if the seed fails. */
  readonly log?: ((text: string) => void) | undefined;
}

/** A drain would otherwise wait for ten seconds before it sends its clients away. */
const CONFIG = 'lame_duck_grace_period: 100ms\nlame_duck_duration: 30s';

export async function playRollout({ seed, server, log }: RolloutOptions): Promise<Verdict> {
  const random = new Random(seed);
  const steps = planRollout(random);
  const cluster = { nodes: NODES.length, config: CONFIG, env: RECORDING_HOLD_UPS };
  const servers = await startServers({ ...cluster, ...(server && { binary: server }) });
  const verdict = new Verdict(log);
  const rollout = new Rollout(servers, random, verdict);
  try {
    verdict.note(verdict.during);
    await rollout.setUp();
    for (const [at, step] of steps.entries()) {
      verdict.during = `step ${at + 1}, ${describeOperation(step.operation)}`;
      verdict.note(verdict.during);
      await rollout.play(step, at + 1);
      verdict.checked.add('steps');
    }
    verdict.during = 'all steps';
    rollout.judge();
  } catch (error) {
    verdict.find('no progress', withCauses(error));
  } finally {
    await rollout.close();
    for (const node of servers.nodes) {
      for (const exception of exceptionsInLog(await node.log())) verdict.find('logged exception', exception);
    }
    if (verdict.findings.length > 0) for (const node of servers.nodes) log?.(`${node.name}:\n${await node.log()}`);
    await servers.stop('SIGKILL');
  }
  return verdict;
}

/** Returns the findings of a seed, and the command that plays it again. */
export function describeFailure({ seed, server }: RolloutOptions, { findings }: Verdict): string {
  const executable = server ?? process.env['MILLRACE'];
  const command = `npm run rollout -- --first ${seed} --verbose${executable ? ` --server ${executable}` : ''}`;
  return [`Seed ${seed} has failed:`, ...findings.map(({ text }) => `  ${text}`), `Replay it with: ${command}`].join(
    '\n',
  );
}

class Rollout {
  readonly #verdict: Verdict;
  readonly #servers: Servers;
  readonly #model = new Model();
  readonly #operator: Operator;
  readonly #outages: Outages;
  /** An application stays to the end, and moves to another node when its own stops. */
  readonly #applications: Application[] = [];
  /** The watcher and the ordered consumer of each application. */
  readonly #followers: Reader[] = [];

  constructor(servers: Servers, random: Random, verdict: Verdict) {
    this.#verdict = verdict;
    this.#servers = servers;
    this.#outages = new Outages(verdict, () => historiesOf(servers));
    this.#operator = new Operator(servers, this.#model, random);
  }

  async setUp(): Promise<void> {
    await this.#operator.connect({ kind: 'stepDown' });
    await this.#operator.createData();
  }

  async play({ operation, calls, queues: plans, writes }: Step, number: number): Promise<void> {
    const [operator, verdict] = [this.#operator, this.#verdict];
    const applicationAt = (node: NodeName): Application => this.#applications.find((each) => each.node === node)!;
    this.#outages.beginStep(Date.now());
    await operator.connect(operation);
    await this.#placeApplications(operation);
    const queues = plans.map((plan, at) =>
      queueOf(`step${number}-${at + 1}`, plan, { operator, verdict, applicationAt }),
    );
    await Promise.all(queues.map((queue) => queue.prepare()));
    const leaders = await operator.leaders();

    const readers = calls.map(({ call, node }) => new Reader(call, applicationAt(node), this.#model, verdict));
    await Promise.race(readers.filter((_, at) => calls[at]!.call === 'keys').map((reader) => reader.begun));
    verdict.checked.add('calls under way at an operation', readers.filter((reader) => !reader.hasEnded).length);
    await Promise.all([
      this.#carryOut(operation, leaders),
      operator.write(writes),
      ...queues.map((queue) => queue.duringOperation()),
    ]);
    verdict.note('the operation is over');

    await Promise.all([...readers, ...queues, ...this.#followers].map((each) => each.judge(this.#outages)));
    // A reader can have all earlier writes, and yet have stalled since.
    await operator.write(1);
    await Promise.all(this.#followers.map((reader) => reader.judge()));
    await this.#outages.judgeElections();
  }

  judge(): void {
    this.#outages.judgeRollout();
  }

  async close(): Promise<void> {
    await Promise.all([this.#operator, ...this.#applications].map((each) => each.close()));
  }

  async #carryOut(operation: Operation, leaders: ReadonlyMap<string, string>): Promise<void> {
    if (operation.kind === 'stepDown') return this.#operator.stepDown(leaders);
    const restart = this.#operator.restart(operation.node, operation.signal);
    const moves = this.#applications.filter((each) => each.losesNode).map((each) => each.moveDuring(restart));
    const [stop] = await Promise.all([restart, ...moves]);
    await this.#outages.judgeStop(stop);
  }

  /** Starts an application at each node that has none, and waits until its readers have caught up. */
  async #placeApplications(operation: Operation): Promise<void> {
    for (const application of this.#applications) application.beginStep(operation);
    const vacant = this.#servers.nodes.filter(({ name }) => !this.#applications.some(({ node }) => node === name));
    const followers: Reader[] = [];
    for (const node of vacant) {
      const application = await Application.start(node, this.#verdict, this.#outages);
      this.#applications.push(application);
      application.beginStep(operation);
      for (const kind of ['watcher', 'follower'] as const) {
        followers.push(new Reader(kind, application, this.#model, this.#verdict));
      }
    }
    this.#followers.push(...followers);
    await Promise.all(followers.map((reader) => reader.judge()));
  }
}

/** A hold-up is recorded when it ends, so the hold-ups are read last, after each running node has answered. */
async function historiesOf({ nodes }: Servers): Promise<NodeHistory[]> {
  const read = (): Promise<NodeHistory[]> =>
    Promise.all(nodes.map(async (node) => historyOf(node.name, await node.log())));
  const before = await read();
  await Promise.all(nodes.map((node) => askMonitor(node.monitorPort, '/varz')));
  return (await read()).map((history, at) => ({ ...history, changes: before[at]!.changes }));
}

function withCauses(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : `${error.message} (${withCauses(error.cause)})`;
}
