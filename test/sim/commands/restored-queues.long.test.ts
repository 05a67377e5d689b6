/** A queue removes what its source acknowledges. So after a restore, the source must store all that the queue delivers. */
import assert from 'node:assert/strict';
import { addConsumer, api, storedPayloads } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { Crew, Trial } from './killed-command.ts';

const SERVER = { nodes: 1, jetstream: 'domain: hub' };
/** Within this time a source finds its origin, stores the messages and confirms them. */
const COPIED_MS = 5000;
/** The same after it has failed to find the origin. */
const RETRIED_MS = 40_000;
const USERS_CONSUMER = { consumer: { name: 'own', deliver_subject: 'own' } };
/** Such a source is not notified when its origin is replaced. */
const EXTERNAL = { external: { api: '$JS.hub.API' } };
const SOURCES = {
  'a source': {},
  'an external source': EXTERNAL,
  "a source with a user's consumer": USERS_CONSUMER,
  "an external source with a user's consumer": { ...EXTERNAL, ...USERS_CONSUMER },
};

/** The queue OUTBOX, and the stream CENTRAL, which sources it. */
class Outbox {
  readonly #stage: Stage;
  readonly #crew: Crew;
  readonly #trial: Trial;
  readonly #backup: string;
  readonly #source: object;

  constructor(stage: Stage, source: object) {
    this.#stage = stage;
    this.#crew = new Crew(stage);
    this.#trial = new Trial(stage, 0);
    this.#backup = this.#trial.directory();
    this.#source = source;
  }

  async create(retention: string): Promise<void> {
    await createStream(this.#stage, 'OUTBOX', { retention });
    if (!('consumer' in this.#source)) return;
    const config = { ack_policy: 'flow_control', deliver_subject: 'own' };
    assert.ok(await addConsumer(this.#stage.operator.admin, 'OUTBOX.own', config));
  }

  async central(call: 'CREATE' | 'UPDATE', room: number): Promise<void> {
    const sources = [{ name: 'OUTBOX', ...this.#source }];
    await this.call(`STREAM.${call}.CENTRAL`, { name: 'CENTRAL', sources, discard: 'new', max_msgs: room });
    await this.#stage.world.sleep(COPIED_MS);
  }

  async call(call: string, body?: object): Promise<void> {
    assert.ok(await api(this.#stage.operator.admin, call, body), call);
  }

  async publish(count: number): Promise<void> {
    await this.#crew.fill(this.#stage.operator.admin, 'OUTBOX', count);
    await this.#stage.world.sleep(COPIED_MS);
  }

  async backUp(command = 'stream backup --consumers'): Promise<void> {
    await this.#trial.run(`${command} OUTBOX ${this.#backup}`);
  }

  async restore(): Promise<void> {
    await this.call('STREAM.DELETE.OUTBOX');
    await this.#trial.run(`stream restore ${this.#backup}`);
  }

  /** Messages that wait for room are backed up and purged. A later one passes, and then the queue is restored. */
  async undoPurge(backup?: string): Promise<void> {
    await this.central('CREATE', 2);
    await this.publish(2);
    await this.publish(5);
    await this.backUp(backup);
    await this.call('STREAM.PURGE.OUTBOX');
    await this.central('UPDATE', 100);
    await this.publish(1);
    await this.restore();
    await this.publish(1);
  }

  /** Each message that was ever published must be in one of the streams. */
  async assertAllIn(...streams: string[]): Promise<void> {
    await this.#stage.world.sleep(RETRIED_MS);
    const held = await Promise.all(streams.map((stream) => storedPayloads(this.#stage.operator.admin, stream)));
    assert.deepEqual(new Set(held.flat()), new Set(this.#crew.stored.get('OUTBOX')));
  }
}

for (const [kind, source] of Object.entries(SOURCES)) {
  for (const retention of ['workqueue', 'interest']) {
    scenario(`${kind} stores the purged messages of a restored ${retention} stream`, SERVER, async (stage) => {
      const outbox = new Outbox(stage, source);
      await outbox.create(retention);
      await outbox.undoPurge();
      await outbox.assertAllIn('CENTRAL');
    });
  }

  scenario(
    `${kind} stores the new messages of a queue that was restored to an earlier state`,
    SERVER,
    async (stage) => {
      const outbox = new Outbox(stage, source);
      await outbox.create('workqueue');
      await outbox.central('CREATE', 100);
      await outbox.publish(2);
      await outbox.backUp();
      await outbox.publish(3);
      await outbox.restore();
      await outbox.publish(5);
      await outbox.assertAllIn('CENTRAL');
    },
  );

  scenario(`${kind} stores all messages of a queue that was created again`, SERVER, async (stage) => {
    const outbox = new Outbox(stage, source);
    await outbox.create('workqueue');
    await outbox.central('CREATE', 100);
    await outbox.publish(3);
    await outbox.call('STREAM.DELETE.OUTBOX');
    await outbox.create('workqueue');
    await outbox.publish(5);
    await outbox.assertAllIn('CENTRAL');
  });
}

scenario('a work queue that is restored without consumers keeps what its source has passed', SERVER, async (stage) => {
  const outbox = new Outbox(stage, {});
  await outbox.create('workqueue');
  await outbox.undoPurge('stream backup');
  await outbox.assertAllIn('CENTRAL', 'OUTBOX');
});
