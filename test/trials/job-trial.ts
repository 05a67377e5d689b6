/**
 * Owns the trial of a job queue with order by key, retries and dead letters. Jobs are published in parts. While the
 * workers are busy with each part, a leader or a process of workers is killed and started again, and the consumer is
 * edited all the time. At the end, the dead letters are redriven, also under kills.
 */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, jetstream, jetstreamManager, RetentionPolicy } from '@nats-io/jetstream';
import type { ConsumerConfig, JetStreamClient, JetStreamManager } from '@nats-io/jetstream';
import { connect, nanos, type NatsConnection } from '@nats-io/transport-node';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { Random } from '../sim/random.ts';
import { checkJobs } from './job-checks.ts';
import {
  ACK_WAIT_MS,
  CONSUMER,
  DEAD_STREAM,
  drawJobs,
  isPoison,
  JOB_STREAM,
  MAX_DELIVER,
  MAX_PER_WORKER,
  type Job,
} from './jobs.ts';
import type { TrialReport } from './trial-report.ts';
import { WorkerProcess } from './worker-process.ts';

const WORKERS_PER_PROCESS = 4;
const PUBLISHERS = 64;
const TIMEOUT_MS = 2000;
const EDIT_PAUSE_MS = 400;
/** Dead letters that one call of a redrive sends back. They are few, so that kills come between and within calls. */
const REDRIVEN_PER_CALL = 2;
/** The trial gives up if the workers finish no job for this long. */
const STANDSTILL_MS = 60_000;
/** The kills in their order: the leader of a stream, or a process of workers. */
const VICTIMS = [JOB_STREAM, 'workers', JOB_STREAM, DEAD_STREAM, 'workers'] as const;

export interface JobTrialOptions {
  readonly jobs: number;
  readonly keys: number;
  readonly workers: number;
  readonly kills: number;
  readonly plain: boolean;
  readonly unlimited: boolean;
}

export async function runJobTrial(options: JobTrialOptions): Promise<TrialReport> {
  const servers = await startServers({ nodes: 3 });
  const processes = Array.from({ length: Math.ceil(options.workers / WORKERS_PER_PROCESS) }, (_, at) => {
    const workers = Math.min(WORKERS_PER_PROCESS, options.workers - at * WORKERS_PER_PROCESS);
    return new WorkerProcess({ path: join(servers.directory, `journal-${at}`), workers, urls: servers.urls });
  });
  const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 50 });
  try {
    const manager = await jetstreamManager(connection, { timeout: TIMEOUT_MS, checkAPI: false });
    const js = jetstream(connection, { timeout: TIMEOUT_MS });
    return await new JobTrial({ servers, processes, connection, manager, js }).run(options);
  } finally {
    await Promise.allSettled(processes.map((each) => each.kill()));
    await connection.close();
    await servers.stop('SIGKILL');
  }
}

function consumerConfig({ plain, unlimited }: JobTrialOptions): Partial<ConsumerConfig> {
  return {
    durable_name: CONSUMER,
    ack_policy: AckPolicy.Explicit,
    ack_wait: nanos(ACK_WAIT_MS),
    max_deliver: unlimited ? -1 : MAX_DELIVER,
    metadata: {
      ...(!plain && { 'millrace.order_by': 'subject' }),
      'millrace.dead_letter': 'dead',
      'millrace.max_per_worker': String(MAX_PER_WORKER),
      'millrace.nak_delay': '10ms,50ms',
      'millrace.max_delayed': '1000',
      'millrace.release_after_disconnect': '2s',
    },
  };
}

interface Parts {
  readonly servers: Servers;
  readonly processes: readonly WorkerProcess[];
  readonly connection: NatsConnection;
  readonly manager: JetStreamManager;
  readonly js: JetStreamClient;
}

class JobTrial {
  readonly #parts: Parts;
  readonly #random = new Random(2);
  readonly #kills = { leaders: 0, workers: 0 };
  #edits = 0;
  #isEditing = true;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async run(options: JobTrialOptions): Promise<TrialReport> {
    const { processes } = this.#parts;
    const jobs = drawJobs(options.jobs, options.keys);
    await this.#createQueue(options);
    for (const each of processes) each.start();
    const editing = this.#keepEditing(options);
    const startOf = (part: number): number => Math.floor((jobs.length * part) / options.kills);
    for (let part = 0; part < options.kills; part++) {
      const [start, end] = [startOf(part), startOf(part + 1)];
      const killAt = start + Math.floor((this.#random.next() * (end - start)) / 2);
      await Promise.all([this.#publish(jobs.slice(start, end)), this.#killAt(killAt, VICTIMS[part % VICTIMS.length]!)]);
    }
    this.#isEditing = false;
    await editing;
    await this.#finished(jobs.length);
    const deadLetters = await this.#deadLetters();
    await Promise.all([this.#redrive(), this.#killLeader(JOB_STREAM).then(() => this.#killLeader(DEAD_STREAM))]);
    await this.#finished(jobs.length + deadLetters.length);
    const left = (await this.#messagesIn(JOB_STREAM)) + (await this.#messagesIn(DEAD_STREAM));
    for (const each of processes) await each.kill();
    const hands = processes.flatMap((each) => each.hands());
    return {
      figures: {
        jobs: jobs.length,
        'poison jobs': jobs.filter(isPoison).length,
        'kills of leaders': this.#kills.leaders,
        'kills of processes with workers': this.#kills.workers,
        'edits of the consumer': this.#edits,
        deliveries: hands.length,
        naks: hands.filter(({ answer }) => answer === 'nak').length,
        'jobs held by a worker when it was killed': hands.filter(({ answer }) => answer === undefined).length,
        'dead letters': deadLetters.length,
      },
      violations: checkJobs({ jobs, hands, deadLetters, left }),
    };
  }

  async #createQueue(options: JobTrialOptions): Promise<void> {
    const { streams, consumers } = this.#parts.manager;
    const dead = { name: DEAD_STREAM, subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } };
    const queue = { name: JOB_STREAM, subjects: ['jobs.*.*'], retention: RetentionPolicy.Workqueue };
    for (const config of [dead, queue]) await waitFor(config.name, () => streams.add({ ...config, num_replicas: 3 }));
    await waitFor('the consumer', () => consumers.add(JOB_STREAM, consumerConfig(options)));
  }

  /** Narrows and widens the filter, and changes the ack wait and the limits. It ends with the first configuration. */
  async #keepEditing(options: JobTrialOptions): Promise<void> {
    const random = new Random(3);
    const edit = (config: object): Promise<unknown> =>
      waitFor('an edit', () =>
        this.#ask(`CONSUMER.CREATE.${JOB_STREAM}.${CONSUMER}`, { stream_name: JOB_STREAM, config }),
      );
    const first = consumerConfig(options);
    while (this.#isEditing) {
      this.#edits++;
      const limits = {
        ...(!options.plain && random.chance(0.5) && { 'millrace.max_per_key': '1' }),
        ...(random.chance(0.3) && { 'millrace.rate': '2000/s' }),
      };
      const filter = random.pick(['', '', 'jobs.0.*', 'jobs.1.*']);
      await edit({
        ...first,
        filter_subject: filter,
        ack_wait: nanos(ACK_WAIT_MS * random.pick([1, 2])),
        metadata: { ...first.metadata, ...limits },
      });
      await delay(EDIT_PAUSE_MS, undefined, { ref: false });
    }
    await edit(first);
  }

  async #redrive(): Promise<void> {
    const call = (): Promise<unknown> =>
      this.#ask(`CONSUMER.REDRIVE.${JOB_STREAM}.${CONSUMER}`, { count: REDRIVEN_PER_CALL });
    while ((await this.#messagesIn(DEAD_STREAM)) > 0) await waitFor('a redrive', call);
  }

  async #ask(operation: string, body: object): Promise<object> {
    const answer = await this.#parts.connection.request(`$JS.API.${operation}`, JSON.stringify(body), {
      timeout: TIMEOUT_MS,
    });
    const { error, problems = [] } = answer.json<{ readonly error?: object; readonly problems?: readonly object[] }>();
    if (error !== undefined || problems.length > 0) throw new Error(answer.string());
    return answer;
  }

  async #messagesIn(stream: string): Promise<number> {
    return (await waitFor(stream, () => this.#parts.manager.streams.info(stream))).state.messages;
  }

  /** The order of a key is that of the stream, so a repeated publish may come after later ones. */
  async #publish(jobs: readonly Job[]): Promise<void> {
    const unpublished = jobs.values();
    const publisher = async (): Promise<void> => {
      for (const job of unpublished) {
        const publish = () =>
          this.#parts.js.publish(`jobs.${job.key % 2}.${job.key}`, JSON.stringify(job), { msgID: `${job.id}` });
        await waitFor(`the publish of job ${job.id}`, publish);
      }
    };
    await Promise.all(Array.from({ length: PUBLISHERS }, publisher));
  }

  /** Waits until `count` jobs have left the queue, or the workers stand still. Returns how many have left it. */
  async #finished(count: number): Promise<number> {
    let finished = 0;
    const advances = async (): Promise<boolean> => {
      const before = finished;
      const { state } = await this.#parts.manager.streams.info(JOB_STREAM);
      finished = state.last_seq - state.messages;
      return finished > before;
    };
    while (finished < count) if (!(await waitFor('progress', advances, STANDSTILL_MS).catch(() => false))) break;
    return finished;
  }

  async #killAt(finishedJobs: number, victim: (typeof VICTIMS)[number]): Promise<void> {
    const { processes } = this.#parts;
    const finished = await this.#finished(finishedJobs);
    if (finished < finishedJobs) throw new Error(`the workers stand still after ${finished} jobs`);
    console.log(
      `${Math.round(process.uptime())} s: ${finished} jobs finished; killing ${victim === 'workers' ? victim : `the leader of ${victim}`}`,
    );
    if (victim === 'workers') {
      const workers = this.#random.pick(processes);
      await workers.kill();
      workers.start();
      this.#kills.workers++;
      return;
    }
    await this.#killLeader(victim);
  }

  async #killLeader(victim: string): Promise<void> {
    const { servers, manager } = this.#parts;
    const leader = servers.byName(
      await waitFor('a leader', async () => (await manager.streams.info(victim)).cluster?.leader),
    );
    await leader.kill('SIGKILL');
    leader.start();
    await leader.ready();
    this.#kills.leaders++;
  }

  /** Returns the ids of the jobs in the dead-letter stream. */
  async #deadLetters(): Promise<number[]> {
    const { streams } = this.#parts.manager;
    const { state } = await waitFor('the dead letters', () => streams.info(DEAD_STREAM));
    const ids: number[] = [];
    for (let seq = 1; seq <= state.last_seq; seq++) {
      const letter = await waitFor(
        `dead letter ${seq}`,
        async () => (await streams.getMessage(DEAD_STREAM, { seq })) ?? false,
      );
      ids.push(letter.json<Job>().id);
    }
    return ids;
  }
}
