/**
 * A workload whose streams are compared with reference models. Its clients call a replica directly, so that a model
 * knows the exact moment of each request and delivery. Mirrors, sources, purges and changes of the configuration take
 * the usual way through the cluster.
 *
 * The models predict each answer to a publish, each consumer's state after every entry, and what a mirror or source
 * copies. Nothing may expire, fire or be redelivered early. Sources are added, replaced, removed and given new starts
 * under all faults, and may neither skip a message nor repeat one of a removed source. ../../sources/ also edits
 * sources between cuts of a leaf link, against a model of its own.
 *
 * In these runs checkpoints, blocks and the steps of a purge are tiny, so that a few seconds reach what takes millions
 * of messages in production. The inspector sets those sizes through `Machine.factories`.
 */
import { writeFields } from '../../../../src/base/config/field.ts';
import { STREAM_FIELDS } from '../../../../src/base/config/stream-fields.ts';
import { originsOf, type StreamConfig } from '../../../../src/stream/index.ts';
import { settledMembers } from '../../clients/jetstream.ts';
import type { Stage, Workload } from '../../stage.ts';
import { StreamClients } from './stream-clients.ts';
import type { ModelPlan } from './stream-plan.ts';
import { WatchedStream } from './watched-stream.ts';

/** Mean pause between two actions on a stream. A mirror or a stream with sources also gets the messages of others. */
const MEAN_PAUSE_MS = { origin: 10, taker: 30 };
const POLL_MS = 20;
/** Time limit for each step after the faults. After three attempts without an answer, a mirror waits for half a minute. */
const STEP_MS = 60_000;
/** Idle groups hibernate within this time. */
const SILENCE_MS = 2000;
/** Shares of the runs in which a power cut of all nodes is the last fault, and in which a node loses its disk at the end. */
const BLACKOUT_SHARE = 0.5;
const NEW_DISK_SHARE = 0.3;

export function modelledStreams(plan: ModelPlan): Workload {
  return async (stage) => {
    const streams: WatchedStream[] = [];
    const origin = (name: string) => streams.find((stream) => stream.name === name)!.reference;
    for (const config of plan.streams) {
      stage.inspector.watch(config.name, (first, log) => {
        streams.push(new WatchedStream(stage, plan, { config: first, log, origin }));
        return streams.at(-1)!;
      });
      await stage.addStream(config.name, requestOf(config));
    }
    const clients = streams.map((stream) => new StreamClients(stage, plan, stream));
    for (const [at, { name, config }] of streams.entries()) {
      stage.repeat(name, plan.paceMs ?? MEAN_PAUSE_MS[originsOf(config).length === 0 ? 'origin' : 'taker'], () => {
        clients[at]!.act();
        return Promise.resolve();
      });
    }
    return () => new Ending(stage, streams, clients).play(plan);
  };
}

function requestOf(config: StreamConfig): object {
  const duplicateWindowMs = Math.min(config.duplicateWindowMs, config.maxAgeMs || Infinity);
  return { duplicate_window: 0, ...writeFields(STREAM_FIELDS, { ...config, duplicateWindowMs }) };
}

/** After the faults, the streams must recover without help, and every replica must have the content of the model. */
class Ending {
  readonly #stage: Stage;
  readonly #streams: readonly WatchedStream[];
  readonly #clients: readonly StreamClients[];

  constructor(stage: Stage, streams: readonly WatchedStream[], clients: readonly StreamClients[]) {
    this.#stage = stage;
    this.#streams = streams;
    this.#clients = clients;
  }

  async play({ endsWithNewDisk }: ModelPlan): Promise<void> {
    const { world, random } = this.#stage;
    const mayFail = this.#stage.shape === undefined && this.#streams.every(({ config }) => config.storage === 'file');
    for (const node of world.nodes) node.setClock(0);
    if (mayFail && random.chance(BLACKOUT_SHARE)) {
      world.excuses.note('failure');
      for (const node of world.nodes) node.cutPower();
      for (const node of world.nodes) node.start();
    }
    await this.#settle();
    await this.#until('jobs run whose time has come', (clients) => clients.haveJobsRun);
    await this.#until('schedules and purges end, and what is due expires', (clients) => clients.quieten());
    for (const clients of this.#clients) clients.publish(1);
    await this.#until('clients are served', (clients) => clients.drain(), 2 * STEP_MS);
    await this.#checkContents();
    for (const stream of this.#streams) stream.checkEnd();
    const areEverywhere = this.#streams.every(({ replicas }) => replicas.length === world.nodes.length);
    if (mayFail && areEverywhere && (endsWithNewDisk ?? random.chance(NEW_DISK_SHARE)))
      await this.#replaceDiskWhileIdle();
  }

  /** Waits until each stream is on exactly the nodes that the catalogue names, and all of them take part. */
  async #settle(): Promise<void> {
    const { world, operator } = this.#stage;
    for (const stream of this.#streams) {
      const what = (): string => `${stream.name} has its replicas (${stream.describeReplicas()})`;
      await world.within(STEP_MS, what, async () => {
        const members = await settledMembers(operator.admin, stream.name);
        return members !== undefined && stream.isHeldBy(members);
      });
    }
  }

  /** The node must get its replicas back without any publish. */
  async #replaceDiskWhileIdle(): Promise<void> {
    const { world, random, history } = this.#stage;
    await world.sleep(SILENCE_MS);
    // If the leader remains, there is no election that would wake the group.
    const replicas = this.#streams.flatMap((stream) => stream.replicas);
    const node = world.node(random.pick(replicas.filter(({ handle }) => handle.status.role !== 'leader')).node);
    world.excuses.note('failure');
    node.cutPower();
    node.replaceDisk();
    node.start();
    const isWhole = ({ replicas: now }: WatchedStream): boolean =>
      now.some((replica) => replica.node === node.name && replica.instance.status.current);
    await world.within(STEP_MS, `the emptied ${node.name} has its replicas again`, () => this.#streams.every(isWhole));
    await this.#checkContents();
    history.count('disks replaced while idle');
  }

  async #checkContents(): Promise<void> {
    const { world } = this.#stage;
    for (const stream of this.#streams) {
      const what = (): string => `the replicas of ${stream.name} are equal (${stream.problem})`;
      await world.within(STEP_MS, what, () => stream.checkContents());
    }
  }

  /** Repeats `attempt` for the clients of all streams, until it succeeds for all of them at once. */
  async #until(what: string, attempt: (clients: StreamClients) => boolean, limitMs = STEP_MS): Promise<void> {
    const waiting = (): string => `${what} (${this.#clients.map((each) => each.describeWaiting()).join('; ')})`;
    await this.#stage.world.within(limitMs, waiting, () => this.#clients.map(attempt).every(Boolean), POLL_MS);
  }
}
