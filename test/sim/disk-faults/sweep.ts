/**
 * Plays one cell of the sweep of disk faults. While an intact copy exists, every reader must get every message in the
 * end. Otherwise the log must name exactly what is lost, and the command in it must let the readers continue.
 *
 * An operator runs the rescue whenever `/healthz` advises it, which a fault that passes must never cause.
 *
 * The simulated index has no files, so ../../storage/index-faults.ts damages LevelDB's under real processes. In the
 * storms of other runs, the fault `readErrors` lets all reads of the log fail or hang for a while, on one node or on
 * all.
 */
import assert from 'node:assert/strict';
import type { StreamLabel } from '../../../src/cluster/types.ts';
import type { GroupId, LogIndex } from '../../../src/raft/index.ts';
import { api, streamInfo } from '../clients/jetstream.ts';
import { runCommand, urlOf } from '../commands/simulated-tool.ts';
import type { History } from '../history.ts';
import { Random } from '../random.ts';
import { playScenario, type Scenario, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { World } from '../world.ts';
import { type Cell, CELLS, isAmong, PASSING_FAULTS, READ_FAULTS, READ_WHILE_RUNNING, titleOf } from './cells.ts';
import { Content, MARKED, MARKED_JOB, READ_STREAMS } from './content.ts';
import { inject } from './injection.ts';
import { type Label, type Reader, READERS, type Scene } from './readers.ts';

const PASSING_MS = 4000;
/** Longer than any reader waited before version 0.6, and than a read may hang. */
const AWAY_MS = 12_000;
/** A fault of all nodes outlasts the time limit of a read, and the survey that leads to an advice. */
const EVERYWHERE_MS = 30_000;
/** An operator gives a message up after this time. Workers get later ones before that. */
const PATIENCE_MS = 25_000;
const DEADLINE_MS = 120_000;
const ATTEMPT_PAUSE_MS = 1000;

function scenarioOf(cell: Cell): Scenario {
  const nodes = cell.role === 'single server' ? 1 : 3;
  const options = { nodes, mqtt: '', inspected: { packBytes: 16_384 }, isTestOnly: true };
  return { title: titleOf(cell), options, script: (stage) => new Trial(stage, cell).run() };
}

export function testCell(cell: Cell): void {
  const { title, options, script } = scenarioOf(cell);
  scenario(title, options, script);
}

/** A random run. Half of them hit the only copy, which the storms of other runs can't do permanently. */
export async function playRandomCell(seed: number, prepare?: (world: World, plan: object) => void): Promise<History> {
  const random = new Random(seed);
  const isSingle = random.chance(0.5);
  const cell = random.pick(CELLS.filter(({ role }) => (role === 'single server') === isSingle));
  const played = scenarioOf(cell);
  const world = new World({ ...played.options, seed });
  await playScenario(world, played, () => prepare?.(world, cell));
  world.history.count('disk faults played');
  return world.history;
}

class Trial implements Scene {
  readonly stage: Stage;
  readonly content: Content;
  readonly client;
  readonly #cell: Cell;
  readonly #faulty: ServerNode;
  /** `#faulty`, or all nodes. */
  readonly #hit: readonly ServerNode[];
  #hasFaultEnded = false;
  /** The messages that the log has named as lost or unreadable. `STREAM:*`: a salvage can't name them. */
  readonly #named = new Set<Label>();
  readonly #commands = new Set<string>();

  constructor(stage: Stage, cell: Cell) {
    this.stage = stage;
    this.#cell = cell;
    this.#faulty = stage.world.nodes[0]!;
    this.#hit = cell.role === 'all nodes' ? stage.world.nodes : [this.#faulty];
    this.content = new Content(stage, cell.target);
    this.client = stage.client('reader', { node: this.#faulty });
  }

  isNamed(label: Label): boolean {
    const mayBeHit = MARKED.includes(label) || isAmong(['zeros', 'short', 'missing'], this.#cell.fault);
    return this.#named.has(label) || (this.#mayLose && mayBeHit && this.#named.has(label.replace(/\d+$/, '*')));
  }

  isSalvaged(stream: string): boolean {
    return this.#named.has(`${stream}:*`);
  }

  /** True if no intact copy of the messages that the fault hits may be left. */
  get #mayLose(): boolean {
    const { role, fault, target } = this.#cell;
    const hitsMessages = target === 'tail' || READ_WHILE_RUNNING.includes(target);
    return role === 'single server' && hitsMessages && !isAmong(['passing error', 'hang'], fault);
  }

  async run(): Promise<void> {
    const { world, inspector } = this.stage;
    const { moment, role } = this.#cell;
    const [, behind, whole] = world.nodes;
    await this.#prepare();
    const { host } = inspector.processes.find(({ node }) => node === this.#faulty.name)!;
    const isS = (id: GroupId): boolean => (host.stored.describe(id)?.label as StreamLabel | undefined)?.name === 'S';
    const group = [...host.groups()].find(({ id }) => isS(id))!.id;
    for (const node of this.#hit) node.onLog = this.#noteLog;
    if (role === 'leader with a peer away') {
      whole!.kill();
      world.clients.after(AWAY_MS, whole!.start.bind(whole));
    }
    for (const node of this.#hit) {
      if (moment !== 'while running') node.kill();
      inject(node.volume, this.#cell, group);
    }
    this.#endFaultInTime();
    behind?.start();
    await world.within(DEADLINE_MS, 'the streams serve', () => this.#serves(), ATTEMPT_PAUSE_MS);
    await this.#read();
    await this.#checkAftermath();
  }

  /** Leaves the messages on the disks, and in no cache. Unless it is hit, the second node is down and lacks them. */
  async #prepare(): Promise<void> {
    const { stage, content } = this;
    const { world } = stage;
    const [, second, whole] = world.nodes;
    const behind = this.#cell.role === 'all nodes' ? undefined : second;
    const holders = world.nodes.filter((node) => node !== behind);
    const leader = this.#cell.role === 'follower' ? whole! : this.#faulty;
    await content.createStreams();
    if (behind !== undefined) await stop(stage, behind);
    await this.#moveLeaders(leader);
    await content.store();
    // Damage to the very last writes before a crash looks like an unfinished write (docs/guarantees.md).
    await world.sleep(1000);
    await stage.operator.admin.request('plan.later');
    if (this.#cell.moment === 'at a second start') {
      for (const node of this.#hit) node.kill();
      this.#supervise();
      await world.sleep(1500);
    }
    if (this.#cell.target === 'tail') return;
    // The first start packs the records, and the second one finds them packed.
    for (let round = this.#cell.target === 'pack' ? 2 : 1; round > 0; round--) {
      await Promise.all(holders.map((node) => stop(stage, node)));
      for (const node of holders) node.start();
      await world.sleep(2500);
    }
    await this.#moveLeaders(leader);
  }

  async #moveLeaders({ name }: ServerNode): Promise<void> {
    const { admin } = this.stage.operator;
    if (this.stage.world.nodes.length === 1) return;
    const move = async (stream: string): Promise<boolean> => {
      if ((await streamInfo(admin, stream))?.cluster?.leader === name) return true;
      await api(admin, `STREAM.LEADER.STEPDOWN.${stream}`, { placement: { preferred: name } });
      return false;
    };
    await Promise.all(
      READ_STREAMS.map((stream) => this.stage.eventually(`${name} leads ${stream}`, () => move(stream))),
    );
  }

  /** A hang ends only where no other replica could serve meanwhile. */
  #endFaultInTime(): void {
    const { fault, role, target } = this.#cell;
    const blocksAll = role === 'single server' || !READ_WHILE_RUNNING.includes(target);
    const end = (): void => {
      for (const { volume } of this.#hit) volume.readFaults.clear();
      this.#hasFaultEnded = true;
    };
    if (role === 'all nodes' && PASSING_FAULTS.includes(fault)) this.stage.world.clients.after(EVERYWHERE_MS, end);
    else if (fault === 'passing error' || fault === 'misread') this.stage.world.clients.after(PASSING_MS, end);
    else if (fault === 'hang' && blocksAll) this.stage.world.clients.after(AWAY_MS, end);
  }

  readonly #noteLog = (event: string, { stream, sequences, giveUpWith }: Readonly<Record<string, unknown>>): void => {
    if (event === 'stream.salvaged' || event === 'stream.endUncertain') this.#named.add(`${String(stream)}:*`);
    if (event !== 'messages.lost' && event !== 'messages.unreadable') return;
    this.stage.history.check(
      this.#mayLose || event !== 'messages.lost',
      () => `${String(stream)} has an intact copy of the lost ${String(sequences)}`,
    );
    if (!this.#mayLose) return;
    for (const [first = 0, last = first] of String(sequences)
      .split(',')
      .map((range) => range.split('-').map(Number))) {
      for (let seq = first; seq <= last; seq++) this.#named.add(`${String(stream)}:${seq}`);
    }
    if (typeof giveUpWith === 'string') this.#commands.add(giveUpWith);
  };

  #supervise(): void {
    for (const node of this.#hit) node.start();
  }

  /** Readers begin at once, unless the fault has met the start of every replica. */
  async #serves(): Promise<boolean> {
    const { role, moment } = this.#cell;
    const isHealthy = await this.#operate();
    return isHealthy || (role !== 'single server' && (role !== 'all nodes' || moment === 'while running'));
  }

  /**
   * Acts as the supervisor, and as an operator who runs the rescue whenever `/healthz` asks for it. That operator knows
   * only that no disk is lost. Resolves with true if the nodes that are hit are healthy.
   */
  async #operate(): Promise<boolean> {
    const { operator, history } = this.stage;
    this.#supervise();
    if (await operator.areHealthy(this.#hit)) return true;
    const { problem } = operator;
    if (!problem.includes('server rescue') || problem.includes('if their disks are lost')) return false;
    const when = this.#hasFaultEnded ? 'has passed' : 'will pass';
    history.check(!PASSING_FAULTS.includes(this.#cell.fault), () => `the fault ${when}, but ${problem}`);
    await this.#run('millrace server rescue', 'operator');
    return false;
  }

  async #run(command: string, user: string): Promise<void> {
    const { world } = this.stage;
    const words = command.replace('millrace ', '').replaceAll("'", '');
    const { code, text } = await runCommand(world, `${words} --force --server ${urlOf(world, user)}`);
    assert.equal(code, 0, `${command}: ${text}`);
  }

  async #read(): Promise<void> {
    const { world, history } = this.stage;
    const readers = Object.entries(READERS).map(([name, create]) => ({ name, reader: create(this) }));
    const lacking = ({ wanted, got }: Reader): Label[] =>
      [...wanted]
        .filter(([label, payload]) => !got.includes(payload) && !this.#isExcused(label))
        .map(([label]) => label);
    const open = (): string[] =>
      readers.flatMap(({ name, reader }) => lacking(reader).map((label) => `${name} lacks ${label}`));
    let isOver = false;
    const keepTrying = async (reader: Reader): Promise<void> => {
      while (!isOver && lacking(reader).length > 0) {
        await reader.attempt?.();
        await world.sleep(ATTEMPT_PAUSE_MS);
      }
    };
    for (const { reader } of readers) void keepTrying(reader);
    const beganMs = world.nowMs;
    const isDone = async (): Promise<boolean> => {
      await this.#operate();
      if (world.nowMs - beganMs > PATIENCE_MS) await this.#giveUp();
      return open().length === 0;
    };
    await world.within(DEADLINE_MS, () => open().join(', '), isDone, ATTEMPT_PAUSE_MS);
    isOver = true;
    for (const { name, reader } of readers) {
      const positions = [...new Set(reader.got)].map((payload) => [...reader.wanted.values()].indexOf(payload));
      const isInOrder = positions.every((position, at) => at === 0 || position > positions[at - 1]!);
      history.check(reader.isOrdered !== true || isInOrder, () => `${name} has got ${positions.join()}`);
    }
  }

  /** The older value of a key goes with the command that gives up the newer one. */
  #isExcused(label: Label): boolean {
    return this.#mayLose && (this.isNamed(label) || (label === 'KV_B:1' && this.isNamed('KV_B:2')));
  }

  async #giveUp(): Promise<void> {
    for (const command of this.#commands) {
      this.#commands.delete(command);
      await this.#run(command, 'app');
    }
  }

  async #checkAftermath(): Promise<void> {
    const { world, operator, inspector } = this.stage;
    const { target, fault, role, moment } = this.#cell;
    // A file that was removed stays readable while it is open, and the readers of a follower's streams are elsewhere.
    const mustBeMet = moment === 'while running' && fault !== 'missing' && role !== 'follower';
    assert.ok(!mustBeMet || this.#faulty.logged.has('record.damaged'), 'a reader has met the fault');
    if (target === 'tail' && isAmong(READ_FAULTS, fault))
      assert.ok(this.#faulty.volume.faultyReads > 0, 'the start has met the fault');
    if (this.#mayLose) {
      const named = [...this.#named].filter((label) => label.startsWith('S:'));
      if (target === 'record' && isAmong(['lasting error', 'flip', 'zeros'], fault))
        assert.deepEqual(named, [`S:${MARKED_JOB}`]);
      return;
    }
    // The faulty node is whole again, although its bad sectors stay.
    await world.within(
      DEADLINE_MS,
      () => operator.problem,
      async () => {
        return (await this.#operate()) && (await operator.areHealthy()) && (await operator.replicasAgree());
      },
      ATTEMPT_PAUSE_MS,
    );
    for (const { host, node } of inspector.processes) {
      const isWhole = async (): Promise<boolean> => {
        const checks = [...host.groups()].map(({ id }) =>
          host
            .care(id)!
            .checkRecords(1 as LogIndex, Infinity)
            .catch(() => undefined),
        );
        return (await Promise.all(checks)).every((check) => check?.damaged.length === 0);
      };
      await world.within(DEADLINE_MS, `${node} is mended`, isWhole, ATTEMPT_PAUSE_MS);
    }
  }
}

async function stop(stage: Stage, node: ServerNode): Promise<void> {
  node.beginStop('stop');
  await stage.eventually(`${node.name} has stopped`, () => !node.isRunning);
}
