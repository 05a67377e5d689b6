/**
 * Times changes of leader in a simulated run. In a healthy cluster, a stream's leader hands over or fails, and the
 * clients on every other node must soon get their next acknowledgement, and their next delivery to a default
 * `consume()`.
 *
 * The leader steps down, stops, is killed, loses power, freezes or is cut off. A planned change may take 0.5 s and fail
 * no publish, and any other 2.5 s.
 */
import type { Client } from './clients/client.ts';
import { DefaultConsume } from './clients/default-consume.ts';
import { api, settledMembers } from './clients/jetstream.ts';
import type { Trouble } from './excuses.ts';
import { isolate } from './faults.ts';
import type { ServerNode } from './server-node.ts';
import type { Stage } from './stage.ts';
import { PublishHistory } from './workloads/publish-history.ts';

const STREAM = 'TIMED';
const BEAT_MS = 100;
/** Allows for two elections in a row, and is shorter than the silence after which a link is given up. */
export const FAILOVER_MS = 2500;
export const HANDOVER_MS = 500;

interface Drill {
  readonly limitMs: number;
  /** No publish may fail, except in a failure. */
  readonly trouble: Trouble;
  /** Returns the repair. */
  begin(stage: Stage, leader: ServerNode): () => Promise<unknown> | undefined;
}

function failure(begin: Drill['begin']): Drill {
  return { limitMs: FAILOVER_MS, trouble: 'failure', begin };
}

function restart(node: ServerNode): () => undefined {
  return () => {
    node.start();
  };
}

export const DRILLS = {
  stepDown: {
    limitMs: HANDOVER_MS,
    trouble: 'handover',
    begin({ operator }) {
      const done = api(operator.admin, `STREAM.LEADER.STEPDOWN.${STREAM}`);
      return () => done;
    },
  },
  stop: {
    limitMs: HANDOVER_MS,
    trouble: 'restart',
    begin(stage, leader) {
      leader.beginStop(stage.random.pick(['stop', 'lameDuck']));
      return () => stage.eventually(`${leader.name} has stopped`, () => !leader.isRunning).then(restart(leader));
    },
  },
  kill: failure((_stage, leader) => {
    leader.kill();
    return restart(leader);
  }),
  powerCut: failure((_stage, leader) => {
    leader.cutPower();
    return restart(leader);
  }),
  freeze: failure(({ world }, leader) => {
    leader.freeze(2 * FAILOVER_MS);
    const thawed = world.sleep(2 * FAILOVER_MS);
    return () => thawed;
  }),
  blackHole: failure(({ world }, leader) => {
    const mend = isolate(world, [leader]);
    return (): undefined => {
      mend();
    };
  }),
} satisfies Record<string, Drill>;

export type DrillName = keyof typeof DRILLS;

/** A client that stays on one node. */
interface Probe {
  readonly client: Client;
  /** When the latest of its acknowledged messages was sent, and the latest of those that it has received. */
  ackedSentMs: number;
  receivedSentMs: number;
}

export class Drills {
  readonly #stage: Stage;
  readonly #publishes: PublishHistory;
  readonly #probes: readonly Probe[];

  private constructor(stage: Stage) {
    this.#stage = stage;
    this.#publishes = new PublishHistory(stage, STREAM);
    this.#probes = stage.world.nodes.map((node) => ({
      client: stage.client('probe', { node, stays: true }),
      ackedSentMs: -1,
      receivedSentMs: -1,
    }));
  }

  static async setUp(stage: Stage): Promise<Drills> {
    const drills = new Drills(stage);
    await stage.addStream(STREAM, { subjects: ['timed.*'] });
    await Promise.all(drills.#probes.map((probe) => drills.#consume(probe)));
    return drills;
  }

  run(name: DrillName): Promise<void> {
    return this.#stage.world.excuses.during(DRILLS[name].trouble, () => this.#time(name));
  }

  async #time(name: DrillName): Promise<void> {
    const stage = this.#stage;
    const { world, history } = stage;
    const drill: Drill = DRILLS[name];
    const isPlanned = drill.trouble !== 'failure';
    await stage.healthy();
    await stage.eventually('every probe works', () => this.#beat(this.#probes, world.nowMs));
    const [leader] = await stage.eventually('TIMED is settled', () => settledMembers(stage.operator.admin, STREAM));
    const probes = this.#probes.filter(({ client }) => name === 'stepDown' || client.node.name !== leader);
    // Publishes are in flight at the moment of the fault.
    const inFlight = this.#beat(probes, Infinity, isPlanned);
    await world.sleep(3 * stage.random.next());
    history.note('DRILL', name, { leader });
    const repair = drill.begin(stage, world.node(leader!));
    const beganMs = world.nowMs;
    await inFlight;
    // A handover takes a moment, in which the old leader still serves.
    const sinceMs = isPlanned ? world.nowMs : beganMs;
    while (!(await this.#beat(probes, sinceMs, isPlanned))) {
      if (world.nowMs - beganMs <= drill.limitMs) continue;
      history.violation(`${drill.limitMs} ms after the leader's ${name}, ${this.#lacking(probes, sinceMs)}`);
      return;
    }
    history.measure(`pause after ${name}`, world.nowMs - beganMs);
    await repair();
  }

  /** Checks after the faults that no worker is left waiting. */
  async finish(): Promise<void> {
    const sinceMs = this.#stage.world.nowMs;
    const what = (): string => this.#lacking(this.#probes, sinceMs);
    await this.#stage.eventually(what, () => this.#beat(this.#probes, sinceMs));
  }

  async #consume(probe: Probe): Promise<void> {
    const { client } = probe;
    const consumer = `${STREAM}.${client.name}`;
    await this.#stage.addConsumer(consumer, { filter_subject: `timed.${client.name}` });
    await client.connected();
    new DefaultConsume(this.#stage.world, client, consumer, (delivery) => {
      probe.receivedSentMs = Math.max(probe.receivedSentMs, this.#publishes.seen(delivery).sentMs);
      client.publish(delivery.reply, '+ACK');
    });
  }

  /** Publishes through each probe that lacks an answer, and waits for one beat. Returns true if none lacks one then. */
  async #beat(probes: readonly Probe[], sinceMs: number, mustSucceed = false): Promise<boolean> {
    const { world, history } = this.#stage;
    const lacks = (probe: Probe): boolean => Math.min(probe.ackedSentMs, probe.receivedSentMs) < sinceMs;
    for (const probe of probes.filter((each) => lacks(each) && each.client.isConnected)) {
      void this.#publishes
        .publish(probe.client, `timed.${probe.client.name}`)
        .then(({ id, state, attempts, sentMs }) => {
          if (state === 'acknowledged' && attempts === 1) probe.ackedSentMs = Math.max(probe.ackedSentMs, sentMs);
          else history.check(!mustSucceed, () => `${id} failed in a planned change of leader`);
        });
    }
    await world.sleep(BEAT_MS);
    return !probes.some(lacks);
  }

  #lacking(probes: readonly Probe[], sinceMs: number): string {
    const nodes = (sentMs: 'ackedSentMs' | 'receivedSentMs'): string[] =>
      probes.filter((probe) => probe[sentMs] < sinceMs).map(({ client }) => client.node.name);
    const unacked = nodes('ackedSentMs');
    return unacked.length > 0
      ? `a publisher on ${unacked.join(', ')} has no acknowledgement`
      : `a default consume() on ${nodes('receivedSentMs').join(', ')} has no delivery`;
  }
}
