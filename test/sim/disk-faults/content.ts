/** Stores what the readers of the sweep will ask for: one marked message for each kind of reader, among others. */
import assert from 'node:assert/strict';
import { Device } from '../clients/device.ts';
import { type Delivery, fetch, NS_PER_MS, outcomeOf, type PubAck } from '../clients/jetstream.ts';
import { createStream } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import type { Target } from './cells.ts';
import { MARK } from './injection.ts';

export const JOBS = 9;
export const MARKED_JOB = 4;
export const MARKED = [`S:${MARKED_JOB}`, 'KV_B:2', 'COUNT:1', 'PLAN:1', '$MQTT_msgs:2', '$MQTT_rmsgs:1'];
export const COUNTED = 41;
/** The streams whose messages are hit. */
export const READ_STREAMS = ['S', 'KV_B', 'COUNT', 'PLAN', '$MQTT_msgs', '$MQTT_rmsgs'];
export const DYING = { ack_wait: 3_600_000 * NS_PER_MS, metadata: { 'millrace.dead_letter': 'dead' } };
/** The schedule is due when the fault has begun. */
const SCHEDULE = { 'Nats-Schedule': '@every 10s', 'Nats-Schedule-Target': 'plan.due' };

/** Large records stay as they are, and smaller ones are packed. Tiny ones lie in the index. */
const PAYLOAD_BYTES: Partial<Record<Target, number>> = { pack: 900, 'small record': 0 };
const LARGE_BYTES = 6000;

export class Content {
  readonly #stage: Stage;
  readonly #bytes: number;
  /** Subscribed, and then away while its messages are stored. */
  readonly sleeper: Device;
  readonly sleeperGot: string[] = [];
  /** The jobs that a worker holds, and will give up. */
  held: readonly Delivery[] = [];

  constructor(stage: Stage, target: Target) {
    this.#stage = stage;
    this.#bytes = PAYLOAD_BYTES[target] ?? LARGE_BYTES;
    const filters = [{ topic: 'news', qos: 1 }] as const;
    const receive = ({ payload }: { payload: string | Buffer }): number => this.sleeperGot.push(String(payload));
    this.sleeper = new Device(stage.world, 'sleeper', { version: 5, filters, receive });
  }

  payload(name: string, isMarked: boolean): string {
    return `${name} `.padEnd(this.#bytes, '.') + (isMarked ? MARK : '');
  }

  job(number: number): string {
    // Small records at the end of a stream wait for more before they are packed.
    return this.payload(`job${number}`, number === MARKED_JOB).padEnd(number === JOBS ? LARGE_BYTES : 0, '.');
  }

  async createStreams(): Promise<void> {
    const stage = this.#stage;
    const create = (name: string, config: object) =>
      createStream(stage, name, { num_replicas: stage.world.nodes.length, ...config });
    const bucket = { max_msgs_per_subject: 5, deny_delete: true, allow_rollup_hdrs: true, discard: 'new' };
    await create('S', { subjects: ['s.*'], allow_direct: true });
    await create('KV_B', { subjects: ['$KV.B.>'], allow_direct: true, ...bucket });
    await create('COUNT', { subjects: ['count'], allow_msg_counter: true });
    await create('PLAN', { subjects: ['plan.*'], allow_msg_schedules: true, allow_direct: true });
    await stage.addConsumer('S.dying', DYING);
    await stage.eventually('the device has subscribed', () => this.sleeper.isSubscribed);
    this.sleeper.stop();
  }

  async store(): Promise<void> {
    const { world, operator } = this.#stage;
    const publisher = new Device(world, 'publisher', { version: 5 });
    for (let number = 1; number <= JOBS; number++)
      await this.#publish(`s.${number}`, this.job(number), { Key: number % 2 });
    await this.#publish('$KV.B.key', this.payload('old', false));
    await this.#publish('$KV.B.key', this.payload('new', true));
    await this.#publish('$KV.B.other', this.payload('other', false));
    await this.#publish('count', '', { 'Nats-Incr': `+${COUNTED}`, Note: this.payload('count', true) });
    for (const [at, topic] of ['news', 'news', 'news', 'kept'].entries()) {
      await new Promise<void>((stored) => {
        publisher.publish(topic, this.payload(`${topic}${at + 1}`, at % 2 === 1), 1, stored, {
          retain: topic === 'kept',
        });
      });
    }
    publisher.stop();
    this.held = await fetch(world, operator.admin, { consumer: 'S.dying', batch: JOBS, expiresMs: 1000 });
    await this.#publish('plan.rule', this.payload('planned', true), SCHEDULE);
  }

  async #publish(subject: string, payload: string, headers?: Record<string, string | number>): Promise<void> {
    const answer = await this.#stage.operator.admin.request(subject, payload, headers && { headers });
    assert.equal(outcomeOf<PubAck>(answer).kind, 'done', `${subject}: ${answer?.payload}`);
  }
}
