/**
 * Owns one simulated run of a work queue with dead letters. The dead-letter stream is missing at first, then full for
 * a while, and its duplicate window is shorter than an election. Faults strike the leaders of both streams.
 */
import type { NodeId, Seq } from '../../../src/base/brand.ts';
import type { DeadLetterPort } from '../../../src/consumer/index.ts';
import type { GroupId, LogIndex } from '../../../src/raft/index.ts';
import { emptyStoredMessage, type StreamConfig } from '../../../src/stream/index.ts';
import { consumerConfig } from '../../consumer/configs.ts';
import { plainStreamConfig } from '../../harness/stream-config.ts';
import { encodeMessages } from '../../stream/stream-fixture.ts';
import { AccountNetwork } from './account-network.ts';
import { PromiseChecker } from '../models/checkers.ts';
import { DeadLetterModel, MAX_DELIVER, type Job, type Letter } from './dead-letter-model.ts';
import { DeadLetterNetwork } from './dead-letter-network.ts';
import { EventLog } from './event-log.ts';
import { FaultInjector } from './fault-injector.ts';
import { SimulatedNetwork } from '../../storage/simulated-network.ts';
import { FAULTS } from './plan.ts';
import { Random } from '../random.ts';
import type { ReceivedMessage } from './recording-outlet.ts';
import { ScarceTime } from './scarce-time.ts';
import { SimulatedNode, type NodeSurroundings, type OpenStream, type StreamSpec } from './simulated-node.ts';
import { VirtualTime } from '../virtual-time.ts';

const NODES = ['n1', 'n2', 'n3'] as NodeId[];
const DISK_PACE = { minMs: 1, maxMs: 8 };
const FAULTY_MS = 2000;
const SETTLE_LIMIT_MS = 120_000;
const WORKER = 'worker';
const PULL = { headers: Buffer.alloc(0), body: Buffer.from('{"batch":20,"expires":50000000}') };
const ACK_PREFIX_BYTES = `$JS.ACK.JOBS.${WORKER}.`.length;
const JOBS: readonly Job[] = ['good', 'good', 'term', 'term', 'nak', 'silent'];
const ANSWERS = { good: '+ACK', term: '+TERM', nak: '-NAK', silent: undefined } as const;
const DEAD_LETTER = { prefix: 'dead', onMaxDeliver: true, onTerm: true };

export interface DeadLetterRunOptions {
  readonly seed: number;
  /** Plants a bug between the consumers and the route of their dead letters. */
  readonly port?: (port: DeadLetterPort) => DeadLetterPort;
}

export class DeadLetterRun {
  readonly #time = new VirtualTime();
  readonly #log = new EventLog(() => this.#time.nowMs);
  readonly #model = new DeadLetterModel();
  readonly #nodes: SimulatedNode[] = [];
  readonly #lastApplied = new Map<GroupId, LogIndex>();
  readonly #random: Random;
  readonly #queue: StreamSpec;
  readonly #target: StreamSpec;
  readonly #letters: DeadLetterNetwork;
  readonly #faults: FaultInjector;
  #isFaulty = true;
  #lastId = 0;

  constructor({ seed, port = (same) => same }: DeadLetterRunOptions) {
    const random = (this.#random = new Random(seed * 7919));
    const spec = (group: number, config: Partial<StreamConfig>): StreamSpec => ({
      group: group as GroupId,
      config: plainStreamConfig({ numReplicas: NODES.length, duplicateWindowMs: 100, ...config }),
      firstLeader: NODES[group % NODES.length]!,
    });
    this.#queue = spec(10, { name: 'JOBS', subjects: ['jobs.>'], retention: 'workqueue' });
    this.#target = spec(11, {
      name: 'DEAD',
      subjects: ['dead.>'],
      acceptsDeadLetters: true,
      discard: 'new',
      maxMsgs: 5,
    });
    const network = new SimulatedNetwork(this.#time, random.fork());
    this.#letters = new DeadLetterNetwork(network, this.#nodes);
    const shared = this.#surroundings(network);
    const deadLetters: NodeSurroundings['deadLetters'] = (node, runtime) => port(this.#letters.portOf(node, runtime));
    for (const id of NODES)
      this.#nodes.push(new SimulatedNode(id, { ...shared, deadLetters, random: random.fork() }, 1));
    this.#faults = new FaultInjector({
      nodes: this.#nodes,
      network,
      random: random.fork(),
      log: this.#log,
      scarceTime: new ScarceTime(this.#time, random.fork()),
      faults: ['crash', 'stall', ...FAULTS.filter(() => random.chance(0.5))],
      diskPace: DISK_PACE,
      streams: shared.streams.length,
      hasMemory: false,
      lastApplied: ({ spec: { group } }) => this.#lastApplied.get(group)!,
      memoryLost: () => undefined,
      majorityLost: () => undefined,
    });
  }

  #surroundings(network: SimulatedNetwork): Omit<NodeSurroundings, 'random'> {
    const ignore = (): void => undefined;
    return {
      time: this.#time,
      network,
      account: new AccountNetwork(network, this.#nodes),
      log: this.#log,
      diskPace: DISK_PACE,
      promises: new PromiseChecker(this.#log.complain),
      voters: NODES,
      streams: [this.#queue, this.#target],
      checkpoints: this.#random.pick([{ afterEntries: 30, trailingEntries: 4, packBytes: 4096 }, {}]),
      interference: {},
      watch: (_node, { group }) => ({
        applying: ignore,
        applied: (index) =>
          this.#lastApplied.set(group, Math.max(index, this.#lastApplied.get(group) ?? 0) as LogIndex),
        restored: ignore,
        statusChanged: ignore,
      }),
      inbox: () => ({
        message: (_to, message) => {
          this.#work(message);
        },
        flowAsked: ignore,
        published: ignore,
      }),
      linkChanged: (node, up) => {
        for (const other of this.#nodes) if (other.id !== node) other.host?.linkChanged(node, up);
      },
    };
  }

  /** Resolves with the violations, the latest events, and the number of dead letters. */
  async run(): Promise<{ violations: readonly string[]; recent: readonly string[]; letters: number }> {
    await this.#begin();
    await this.#time.run(FAULTY_MS);
    this.#isFaulty = false;
    this.#faults.heal();
    this.#repeat([100, 101], () => {
      this.#faults.revive();
    });
    await this.#until('the queue is empty', () => this.#leaderOf(this.#queue)?.instance.state().messages === 0);
    let letters: Letter[] | undefined;
    await this.#until('the dead letters can be read', () => (letters = this.#readLetters()) !== undefined);
    for (const violation of this.#model.check(letters ?? [])) this.#log.complain(violation);
    return { violations: this.#log.violations, recent: this.#log.recent, letters: letters?.length ?? 0 };
  }

  async #begin(): Promise<void> {
    const random = this.#random;
    this.#time.schedule(0, () => {
      for (const node of this.#nodes) node.start();
    });
    await this.#until('both streams have leaders', () =>
      [this.#queue, this.#target].every((each) => this.#leaderOf(each)),
    );
    const jobs = { deadLetter: DEAD_LETTER, nakDelaysMs: [], maxDelayed: 0, releaseAfterDisconnectMs: 0 };
    const config = consumerConfig({
      name: WORKER,
      durableName: WORKER,
      ackPolicy: 'explicit',
      ackWaitMs: 100,
      maxDeliver: MAX_DELIVER,
      jobs,
    });
    const { consumers } = this.#leaderOf(this.#queue)!;
    this.#time.schedule(0, () => void consumers.create(config, 'create'));
    await this.#until('the consumer exists', () => consumers.info(WORKER) !== undefined);
    const listedMs = random.integer(100, 500);
    const roomyMs = this.#time.nowMs + listedMs + random.integer(0, 400);
    this.#time.schedule(listedMs, () => {
      this.#letters.list(this.#target);
    });
    this.#repeat([10, 40], () => {
      if (this.#isFaulty) this.#publish();
      this.#atLeader(this.#queue, (open) => open.consumers.pull(WORKER, { ...PULL, reply: `inbox.${++this.#lastId}` }));
      if (this.#time.nowMs > roomyMs) this.#liftLimit();
    });
    this.#repeat([50, 350], () => {
      if (this.#isFaulty) this.#faults.strike();
    });
  }

  #publish(): void {
    const job = this.#random.pick(JOBS);
    const payload = `${job} ${++this.#lastId}`;
    const messages = encodeMessages([{ subject: `jobs.${job}`, payload }]);
    this.#atLeader(this.#queue, ({ instance }) => {
      instance.submit({
        messages,
        count: 1,
        settle: (outcome) => {
          if (outcome.kind === 'applied') this.#model.published(payload, outcome.firstSeq);
        },
      });
    });
  }

  #work({ payload: job, reply }: ReceivedMessage): void {
    const kind = job.split(' ')[0] as Job;
    const answer = ANSWERS[kind];
    if (answer === undefined) return;
    if (kind === 'good') this.#model.done(job);
    if (kind === 'term') this.#model.terminated(job);
    const [subject, payload] = [Buffer.from(reply), Buffer.from(answer)];
    const ack = { subject, start: ACK_PREFIX_BYTES, end: subject.length, open: false, reply: '' };
    this.#time.schedule(this.#random.integer(1, 20), () => {
      this.#atLeader(this.#queue, ({ consumers }) =>
        consumers.ack(WORKER, { ...ack, payload, payloadStart: 0, payloadEnd: payload.length }),
      );
    });
  }

  #liftLimit(): void {
    this.#atLeader(this.#target, ({ instance }) => {
      if (instance.configRevision > 1) return;
      const config = { ...instance.config, maxMsgs: -1 };
      // If leadership is lost meanwhile, the next call asks the new leader.
      instance.execute({ op: 'configure', config, revision: 2 }).catch(() => undefined);
    });
  }

  /** Undefined: the target has no leader, or a message has to be loaded first. */
  #readLetters(): Letter[] | undefined {
    const instance = this.#leaderOf(this.#target)?.instance;
    if (instance === undefined) return undefined;
    const letters: Letter[] = [];
    const view = emptyStoredMessage();
    for (let seq = 1; seq <= instance.state().lastSeq; seq++) {
      if (instance.read(seq as Seq, view, () => undefined) !== 'message') return undefined;
      const { buffer, subjectStart, headersStart, payloadStart, end } = view;
      const text = (from: number, to: number): string => buffer.toString('utf8', from, to);
      letters.push({
        subject: text(subjectStart, headersStart),
        headers: text(headersStart, payloadStart),
        payload: text(payloadStart, end),
      });
    }
    return letters;
  }

  /** The leader that has applied all that any replica has applied. */
  #leaderOf({ group }: StreamSpec): OpenStream | undefined {
    const isCurrent = ({ handle: { status } }: OpenStream): boolean =>
      status.ready && status.lastApplied >= (this.#lastApplied.get(group) ?? 0);
    return this.#nodes.flatMap(({ streams }) => streams.get(group) ?? []).find(isCurrent);
  }

  /** Clients reach any node that believes that it leads. */
  #atLeader({ group }: StreamSpec, task: (open: OpenStream) => unknown): void {
    const leaders = this.#nodes
      .flatMap(({ streams }) => streams.get(group) ?? [])
      .filter(({ handle }) => handle.status.ready);
    const open = this.#random.pick<OpenStream | undefined>(leaders);
    open?.whenAwake(() => void task(open));
  }

  #repeat(pauseMs: readonly [min: number, max: number], task: () => void): void {
    this.#time.schedule(this.#random.integer(...pauseMs), () => {
      task();
      this.#repeat(pauseMs, task);
    });
  }

  async #until(what: string, condition: () => boolean): Promise<void> {
    const held = await this.#time.runUntil(() => this.#log.violations.length > 0 || condition(), SETTLE_LIMIT_MS);
    if (!held) this.#log.complain(`not within ${SETTLE_LIMIT_MS} ms: ${what}`);
  }
}
