/**
 * A workload with a work queue whose consumer changes while workers use it: its filter, its limits and its pauses. The
 * workers pull and answer in all ways. Every job is done, none comes back after a confirmed ack, no pull gets more than
 * it has asked for, and the stream republishes only what it has stored.
 */
import type { Client } from '../clients/client.ts';
import { ackConfirmed, addConsumer, api, deliveryOf, NS_PER_MS, streamInfo } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const CONSUMER = 'DISPATCH.crew';
const FILTERS = [['dispatch.a'], ['dispatch.b', 'dispatch.c'], ['dispatch.a', 'dispatch.b'], []];
const JOB_SETTINGS = [
  {},
  { 'millrace.order_by': 'subject' },
  { 'millrace.order_by': 'subject', 'millrace.max_per_key': '2' },
  { 'millrace.max_per_worker': '2', 'millrace.release_after_disconnect': '300ms' },
  { 'millrace.rate': '50/s', 'millrace.nak_delay': '50ms', 'millrace.max_delayed': '2' },
];
const OTHER_ANSWERS = ['-NAK', `-NAK {"delay": ${80 * NS_PER_MS}}`, '-NAK 50ms', '+WPI'];
const PULL_MS = 400;
/** Every second ack is sampled, so one of this many is. */
const SAMPLED_AMONG = 30;

export const dispatch: Workload = async (stage) => {
  const { world, random, operator } = stage;
  const republish = { src: 'dispatch.*', dest: 'echo.{{wildcard(1)}}' };
  await stage.addStream('DISPATCH', { subjects: ['dispatch.*'], retention: 'workqueue', republish });
  const settings = { ack_wait: 800 * NS_PER_MS, sample_freq: '50', metadata: random.pick(JOB_SETTINGS) };
  await stage.addConsumer(CONSUMER, settings);
  const publishes = new PublishHistory(stage, 'DISPATCH');
  const [foreman, crew] = [stage.client('foreman'), new Crew(stage, publishes)];
  const [echoed, events] = [new Set<string>(), new Set<string>()];
  foreman.subscribe('echo.*', ({ headers, payload }) => {
    echoed.add(publishes.seen({ seq: Number(/Nats-Sequence: (\d+)/.exec(headers)?.[1]), payload }).id);
  });
  foreman.subscribe('$JS.EVENT.*.CONSUMER.*.DISPATCH.crew', ({ subject }) => events.add(subject.split('.')[4]!));
  const workers = [stage.client('hand'), stage.client('hand')];
  let wasCalm = false;
  await foreman.connected();
  await world.sleep(50);
  const loads = [
    stage.repeat('dispatching', 150, () => {
      wasCalm ||= world.isCalm;
      return publishes.publish(foreman, `dispatch.${random.pick(['a', 'b', 'c'])}`);
    }),
    stage.repeat('changing the crew', 700, async () => {
      const pause_until = new Date(world.time.wallUs / 1000 + 300).toJSON();
      if (random.chance(0.2)) await api(foreman, `CONSUMER.PAUSE.${CONSUMER}`, { pause_until });
      else
        await addConsumer(foreman, CONSUMER, {
          ...settings,
          filter_subjects: random.pick(FILTERS),
          max_ack_pending: random.pick([2, 100]),
        });
    }),
    ...workers.map((worker) => stage.repeat(worker.name, 100, () => crew.pull(worker))),
  ];
  return async () => {
    for (const isOver of loads) await isOver();
    await stage.eventually('DISPATCH is worked off', async () => {
      // A change that had no answer may come late, and a wrong clock makes a pause long.
      await api(foreman, `CONSUMER.PAUSE.${CONSUMER}`, {});
      await addConsumer(foreman, CONSUMER, settings);
      await Promise.all(workers.map((worker) => crew.pull(worker)));
      return (await streamInfo(operator.admin, 'DISPATCH'))?.state.messages === 0;
    });
    const undone = publishes.acknowledged().find(({ id }) => !crew.ackedMs.has(id));
    stage.history.check(undone === undefined, () => `${undone?.id} has left its queue without an ack`);
    const silent = publishes.acknowledged().findLast(({ id }) => !echoed.has(id));
    if (silent !== undefined && foreman.hasStayed)
      world.excuses.judge('missing republish', silent.sentMs, `${silent.id} was not republished`);
    // An answer that comes after its ack wait causes no advisory, so only a calm run must have them all.
    if (!wasCalm) return;
    for (const event of crew.expectedEvents) stage.history.check(events.has(event), () => `no advisory says ${event}`);
  };
};

class Crew {
  /** When an ack of each job was confirmed; Infinity if one was only sent. */
  readonly ackedMs = new Map<string, number>();
  /** The advisories and metrics that its answers must have caused. */
  readonly expectedEvents = new Set<string>();
  readonly #stage: Stage;
  readonly #publishes: PublishHistory;

  constructor(stage: Stage, publishes: PublishHistory) {
    this.#stage = stage;
    this.#publishes = publishes;
  }

  async pull(worker: Client): Promise<void> {
    const { world, random, history, faultsAreOver } = this.#stage;
    await worker.connected();
    const [inbox, sentMs] = [worker.newInbox(), world.nowMs];
    const request = {
      batch: faultsAreOver ? 50 : random.integer(1, 5),
      ...(!faultsAreOver && random.chance(0.3) && { max_bytes: random.pick([20, 400]) }),
      ...random.pick([
        { no_wait: true },
        { no_wait: true, expires: PULL_MS * NS_PER_MS },
        { expires: PULL_MS * NS_PER_MS, idle_heartbeat: 100 * NS_PER_MS },
      ]),
    };
    const got = { messages: 0, bytes: 0 };
    const unsubscribe = worker.subscribe(inbox, (message) => {
      if (message.status !== 0) return;
      got.messages++;
      got.bytes += message.subject.length + message.reply.length + message.headers.length + message.payload.length;
      const isWithin = got.messages <= request.batch && got.bytes <= (request.max_bytes ?? Infinity);
      history.check(isWithin, () => `the pull ${JSON.stringify(request)} has got ${JSON.stringify(got)}`);
      void this.#work(worker, message, sentMs);
    });
    worker.publish(`$JS.API.CONSUMER.MSG.NEXT.${CONSUMER}`, JSON.stringify(request), { reply: inbox });
    await world.sleep(random.pick([PULL_MS / 4, PULL_MS + 50]));
    unsubscribe();
  }

  async #work(worker: Client, message: Message, pulledMs: number): Promise<void> {
    const { world, random, history, faultsAreOver } = this.#stage;
    const { id } = this.#publishes.seen(deliveryOf(message));
    history.check(
      pulledMs <= (this.ackedMs.get(id) ?? Infinity),
      () => `${id} is delivered after its ack was confirmed`,
    );
    if (!faultsAreOver && random.chance(0.3)) {
      const answer = random.pick(OTHER_ANSWERS);
      if (answer === '-NAK') this.expectedEvents.add('MSG_NAKED');
      worker.publish(message.reply, answer);
      return;
    }
    if (!this.ackedMs.has(id)) this.ackedMs.set(id, Infinity);
    if (random.chance(0.3)) worker.publish(message.reply, random.pick(['+ACK', '+TERM done', '']));
    else if (await ackConfirmed(worker, message)) this.ackedMs.set(id, Math.min(world.nowMs, this.ackedMs.get(id)!));
    if (this.ackedMs.size > SAMPLED_AMONG) this.expectedEvents.add('ACK');
    history.count('jobs dispatched');
  }
}
