/**
 * Plays one round of a run with disasters. Clients of two accounts publish while streams and consumers are created,
 * moved and deleted, and snapshots of the disks are taken. Then all machines lose power, each disk meets its fate, and the
 * nodes start in any order while the clients carry on. An operator attends to the nodes until they are healthy.
 *
 * The power fails with or without relaxed syncs, and a disk is kept, rolled back, emptied, left unmounted, swapped or
 * gone with its machine. One node may crash during the rescue, and the operator sometimes works together with a
 * colleague.
 */
import type { Client } from '../clients/client.ts';
import { addConsumer, addStream, api, STREAM_NOT_FOUND, streamInfo, tryApi } from '../clients/jetstream.ts';
import type { Volume } from '../machine/volume.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { type Disk, Disks } from './disks.ts';
import type { DutyOperator } from './duty-operator.ts';
import type { Followers } from './followers.ts';
import { type Ack, type Ledger, pathOf } from './ledger.ts';
import { consumerPrefix, EXCUSES, ROUNDS, STRICT_ROUNDS, Verdict } from './verdict.ts';

/** Time for the cluster and its operator, after the last node has started. */
const RECOVERY_MS = 120_000;
/** The streams that each account has in every round, with their numbers of replicas. Only `B` is moved. */
const STREAMS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  app: { A: 3, B: 3, ONE: 1 },
  other: { A: 3 },
};

/** `unmounted`: the node starts with an empty disk, but its own still exists. `swapped`: it starts with another node's. */
export type Fate = 'kept' | 'rolledBack' | 'emptied' | 'unmounted' | 'swapped' | 'gone';

export interface Round {
  /** By node. */
  readonly fates: readonly Fate[];
  readonly startsAfterMs: readonly number[];
  /** True if a node fails at some moment of the first rescue. */
  readonly crashesInRescue: boolean;
  /** True if the nodes that run are restarted shortly before the last one starts. */
  readonly restartsEarly: boolean;
  readonly hasTwoOperators: boolean;
}

export interface Cast {
  readonly stage: Stage;
  readonly operator: DutyOperator;
  readonly ledger: Ledger;
  readonly followers: Followers;
  /** One for each account. */
  readonly clients: readonly Client[];
}

export class Disaster {
  readonly #cast: Cast;
  readonly #round: Round;
  readonly #isRelaxed: boolean;
  readonly #known = new Map<string, { readonly identity: string; readonly quorum: number }>();
  /** The streams that were created in this round, and may be deleted, by user. */
  readonly #passing = new Map<string, string[]>();
  #disasterMs = Infinity;
  #hasCrashed = false;
  /** True from the choice of a crash until its node runs again. The round must not end meanwhile. */
  #isCrashing = false;

  constructor(cast: Cast, round: Round, isRelaxed: boolean) {
    this.#cast = cast;
    this.#round = round;
    this.#isRelaxed = isRelaxed;
  }

  async play(): Promise<void> {
    const { stage, operator, ledger, followers, clients } = this.#cast;
    const { world, history } = stage;
    for (const client of clients) await this.#createStreams(client);
    await followers.create();
    const hadNewDisk = world.nodes.some(({ starts, volume }) => starts[0]!.volume.id !== volume.id);
    const load = [...clients, clients[0]!].flatMap(({ user }) => this.#publish(user));
    load.push(...clients.map(({ user }) => this.#reshape(user)));
    const snapshots = await this.#takeSnapshots();
    const written = world.nodes.map(({ volume }) => volume.copy());
    for (const node of world.nodes) node.cutPower();
    const before = ledger.takeAcks();
    this.#disasterMs = world.nowMs;
    const disks = await this.#dealFates(snapshots, written, before);
    await Promise.all([this.#startNodes(), ...load]);
    const rescues = operator.rescues;
    await this.#recover(before.filter((ack) => disks.holdersOf(ack).length > 0));

    const facts = { disks, disasterMs: this.#disasterMs, isRelaxed: this.#isRelaxed, known: this.#known };
    const verdict = new Verdict({ ...this.#cast, ...facts, before, since: ledger.takeAcks() });
    history.count(operator.rescues > rescues ? 'rounds with a command' : 'rounds without a command');
    if (operator.rescues > rescues) this.#judgeCommand(verdict, hadNewDisk);
    await verdict.judge();
    followers.sequencesGivenAgain(verdict.givenAgain.get('APP/A') ?? []);
    await followers.check();
    history.count(ROUNDS);
    for (const excuse of verdict.excuses) history.count(`excuse: ${EXCUSES[excuse]}`);
    if (verdict.excuses.size === 0) history.count(STRICT_ROUNDS);
    operator.endShift();
    if (operator.gone.size > 0) return;
    const what = (): string => `the replicas agree (${stage.operator.problem})`;
    await stage.eventually(what, () => stage.operator.replicasAgree());
  }

  /** A cluster that has all its disks needs no operator, with two exceptions. */
  #judgeCommand(verdict: Verdict, hadNewDisk: boolean): void {
    const { stage, operator } = this.#cast;
    if (operator.givenUp.size > 0 || this.#round.fates.some((fate) => fate === 'emptied' || fate === 'gone')) return;
    if (verdict.hasTwoHistories && !this.#isRelaxed) verdict.excuses.add('twoHistories');
    // A disk that is younger than a stream looks emptied, even if the stream was only about to move there.
    else if (hadNewDisk) verdict.excuses.add('youngDisk');
    else stage.history.violation('all disks are there, but an operator was needed');
  }

  async #createStreams(client: Client): Promise<void> {
    const { stage, ledger } = this.#cast;
    for (const [name, replicas] of Object.entries(STREAMS[client.user]!)) {
      await stage.eventually(`${name} exists`, async () => {
        return (await streamInfo(client, name)) ?? (await addStream(client, name, { num_replicas: replicas }));
      });
      const { identity } = await ledger.lineageOf(client, name);
      this.#known.set(pathOf(client, name), { identity, quorum: name === 'A' ? 2 : 1 });
      await stage.eventually(`${name} stores`, () => ledger.publish(client, name));
    }
    this.#passing.set(client.user, []);
  }

  /** Repeats `step` with random pauses until the disaster. Some clients carry on until the last node starts. */
  async #repeat(client: Client, longestPauseMs: number, step: (isAfter: boolean) => Promise<unknown>): Promise<void> {
    const { world, random } = this.#cast.stage;
    const carriesOnMs = random.chance(0.5) ? 0 : Math.max(...this.#round.startsAfterMs);
    const isOver = (): boolean => world.nowMs - this.#disasterMs >= carriesOnMs;
    while (!isOver()) {
      await world.sleep((world.nowMs < this.#disasterMs ? longestPauseMs : 1500) * random.next());
      if (client.isConnected && !isOver()) await step(world.nowMs >= this.#disasterMs);
    }
    client.close();
  }

  #publish(user: string): Promise<void> {
    const { stage, ledger } = this.#cast;
    const client = stage.client('publisher', { user });
    return this.#repeat(client, stage.random.pick([60, 400, 4000]), async () => {
      const stream = stage.random.pick([...Object.keys(STREAMS[user]!), ...this.#passing.get(user)!]);
      // Programs create their stream whenever it seems to be missing.
      if (!(await ledger.publish(client, stream))) void addStream(client, 'A', { num_replicas: 3 });
    });
  }

  /** Changes streams and consumers, so that snapshots and histories differ in more than messages. */
  #reshape(user: string): Promise<void> {
    const { stage, ledger } = this.#cast;
    const { world, random } = stage;
    const [client, passing] = [stage.client('admin', { user }), this.#passing.get(user)!];
    const someStream = (): string => random.pick(['A', ...passing]);
    const someConsumer = (stream: string): string =>
      `${stream}.${consumerPrefix(pathOf(client, stream))}${random.below(2)}`;
    const changes = {
      create: async () => {
        const name = `NEW${Math.round(world.nowMs)}`;
        if (!(await addStream(client, name, { num_replicas: random.pick([1, 3, 3]) }))) return;
        // A stream without messages loses every comparison, also one with the data of another stream.
        if (world.nowMs >= this.#disasterMs && random.chance(0.5)) return;
        passing.push(name);
        await ledger.publish(client, name);
      },
      delete: async () => {
        for (const name of passing.splice(random.below(passing.length + 1), 1)) await ledger.delete(client, name);
      },
      addConsumer: () => addConsumer(client, someConsumer(someStream()), {}),
      deleteConsumer: () => api(client, `CONSUMER.DELETE.${someConsumer(someStream())}`),
      move: () => api(client, 'STREAM.PEER.REMOVE.B', { peer: random.pick(world.nodes).name }),
      scale: async () => {
        const info = await streamInfo(client, 'B');
        if (info) await api(client, 'STREAM.UPDATE.B', { ...info.config, num_replicas: random.pick([1, 2, 3, 3]) });
      },
    };
    const choices: (() => Promise<unknown>)[] = [changes.create, ...Object.values(changes)];
    return this.#repeat(client, 1500, () => random.pick(choices)());
  }

  async #takeSnapshots(): Promise<Map<ServerNode, { readonly volume: Volume; readonly atMs: number }>> {
    const { world, random, history } = this.#cast.stage;
    const snapshots = new Map<ServerNode, { volume: Volume; atMs: number }>();
    const apartMs = random.pick([0, 0, 100, 1500]);
    await world.sleep(2000 * random.next());
    for (const node of random.shuffled(world.nodes)) {
      history.note(node.name.toUpperCase(), 'has its disk copied');
      snapshots.set(node, { volume: node.volume.copy(), atMs: world.nowMs });
      if (apartMs > 0) await world.sleep(apartMs * random.next());
    }
    await world.sleep(4000 * random.next());
    return snapshots;
  }

  /** `written`: by node, its disk with all that it had written, synced or not. */
  async #dealFates(
    snapshots: ReadonlyMap<ServerNode, { readonly volume: Volume; readonly atMs: number }>,
    written: readonly Volume[],
    acks: readonly Ack[],
  ): Promise<Disks> {
    const { stage, operator, ledger } = this.#cast;
    const { nodes } = stage.world;
    const own = nodes.map(({ volume }) => volume);
    const disks: Disk[] = [];
    for (const [at, node] of nodes.entries()) {
      const [fate, snapshot] = [this.#round.fates[at]!, snapshots.get(node)!];
      stage.history.note(node.name.toUpperCase(), `has its disk ${fate}`);
      if (fate === 'rolledBack') node.volume = snapshot.volume;
      const volume = fate === 'emptied' || fate === 'gone' ? undefined : node.volume;
      const held = volume === undefined ? new Set<string>() : await ledger.heldBy(node.name, volume);
      const mayLack = volume !== undefined && (fate === 'rolledBack' || this.#isRelaxed);
      const had = mayLack ? await ledger.heldBy(node.name, written[at]!) : [];
      const lost = new Set([...had].filter((payload) => !held.has(payload)));
      // Of the writes without a sync, a power cut leaves some first ones.
      const keptUntilMs = this.#isRelaxed
        ? acks.findLast(({ payload }) => held.has(payload))?.sentMs
        : this.#disasterMs;
      disks.push({
        node,
        volume,
        held,
        lost,
        completeUntilMs: fate === 'rolledBack' ? snapshot.atMs : (keptUntilMs ?? 0),
      });
      if (fate === 'unmounted' || fate === 'swapped') operator.misplace(node);
      if (fate === 'emptied' || fate === 'unmounted') node.replaceDisk();
      if (fate === 'swapped') node.volume = own[(at + 1) % nodes.length]!.copy();
      if (fate === 'gone') operator.gone.add(node);
    }
    return new Disks(disks);
  }

  async #startNodes(): Promise<void> {
    const { stage, operator } = this.#cast;
    const { startsAfterMs, restartsEarly, crashesInRescue, hasTwoOperators } = this.#round;
    operator.hasColleague = hasTwoOperators;
    const start = async (node: ServerNode): Promise<void> => {
      // The log only times a fault here. No check depends on it.
      node.onLog = (event) => {
        if (event === 'rescue.begun' && crashesInRescue && !this.#hasCrashed)
          void this.#crash().then(() => (this.#isCrashing = false));
      };
      const afterMs = startsAfterMs[stage.world.nodes.indexOf(node)]!;
      await stage.world.sleep(afterMs);
      if (restartsEarly && afterMs === Math.max(...startsAfterMs)) {
        const running = operator.present.filter(({ isRunning }) => isRunning);
        for (const other of running) other.kill();
        for (const other of running) other.start();
      }
      node.start();
    };
    await Promise.all(operator.present.map(start));
  }

  async #crash(): Promise<void> {
    const { stage, operator } = this.#cast;
    const { world, random } = stage;
    this.#hasCrashed = true;
    this.#isCrashing = true;
    await world.sleep(random.pick([10, 100, 1000]) * random.next());
    const node = random.pick(operator.present);
    const { isRunning: wasRunning } = node;
    if (!wasRunning) return;
    if (this.#isRelaxed || random.chance(0.5)) node.kill();
    else node.cutPower();
    await world.sleep(random.pick([100, 5000]) * random.next());
    if (!node.isRunning) node.start();
  }

  /** Waits until all nodes are healthy, and each stream of which a disk held a message stores again or is unknown. */
  async #recover(held: readonly Ack[]): Promise<void> {
    const { stage, operator, ledger, clients } = this.#cast;
    const { world, random } = stage;
    const allServe = async (): Promise<boolean> => {
      for (const path of new Set(held.map((ack) => ack.path))) {
        const stream = path.split('/')[1]!;
        const client = clients.find((each) => pathOf(each, stream) === path)!;
        operator.problem = `${path} stores no message`;
        if (await ledger.publish(client, stream)) continue;
        const info = await tryApi(client, `STREAM.INFO.${stream}`);
        if (info.kind !== 'refused' || info.error?.err_code !== STREAM_NOT_FOUND) return false;
      }
      return true;
    };
    await world.within(
      RECOVERY_MS,
      () => `all nodes are healthy (${operator.problem})`,
      async () => {
        await world.sleep(2000 * random.next());
        return (await operator.attend()) && (await allServe()) && !this.#isCrashing;
      },
    );
    for (const node of world.nodes) node.onLog = undefined;
  }
}
