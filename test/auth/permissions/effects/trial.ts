/**
 * One run of the tester of effects, on a simulated hub with an auth callout, and a site with users of its own. It takes
 * random steps, and judges what each has done to streams, jobs and sessions.
 */
import assert from 'node:assert/strict';
import { connect, knock, LASTING, login, type ProbeSettings } from '../../../mqtt/probe.ts';
import type { Client } from '../../../sim/clients/client.ts';
import { addConsumer, addStream, type Delivery, fetch } from '../../../sim/clients/jetstream.ts';
import type { History } from '../../../sim/history.ts';
import { Random } from '../../../sim/random.ts';
import type { ServerNode } from '../../../sim/server-node.ts';
import { Stage } from '../../../sim/stage.ts';
import { World } from '../../../sim/world.ts';
import { ADMIN, PLAIN, SERVICE } from '../generator.ts';
import type { Users } from '../model.ts';
import { type Asset, assetsOf, type Request } from './assets.ts';
import { serveCallout } from './callout-service.ts';
import {
  type Actor,
  ACTORS,
  AUTH,
  CONFIGURED,
  hubOptions,
  JOB_SUBJECTS,
  randomUsers,
  SITE_HOST,
  siteSettings,
  usersAt,
} from './cast.ts';

const STEPS = 40;
/** A site links within this time, and a hub notices that one has failed. */
const LINK_MS = 4000;
const FAILED_SITE_MS = 15_000;
const WILL_DELAY_S = 3;
/** Each of these streams republishes `copy.<its name>.…` below a prefix that has services. */
const COPIERS = { JS: '$JS', MQTT: '$MQTT', PARTNER: 'partner' };

/** The ways in which a user can have a request sent. Only the first is its own publish. */
const WAYS: Record<string, (client: Client, request: Request, ownJob: string) => Promise<void> | void> = {
  itself: (client, { subject, payload }) => {
    client.publish(subject, payload, { reply: client.newInbox() });
  },
  'the confirmation of an ack': (client, { subject }, ownJob) => {
    client.publish(ownJob, '+ACK', { reply: subject });
  },
  'the answer to a publish': (client, { subject }) => {
    client.publish('note', '', { reply: subject });
  },
  'a direct get': async (client, { subject, payload }) => {
    await client.request('note', payload);
    client.publish('$JS.API.DIRECT.GET.NOTES.note', '', { reply: subject });
  },
  'a pull request': async (client, { subject, payload }) => {
    await client.request('note', payload);
    client.publish('$JS.API.CONSUMER.MSG.NEXT.NOTES.w', '{"no_wait":true,"batch":100}', { reply: subject });
  },
  'a republished copy': (client, { subject, payload }) => {
    const [name, prefix] = Object.entries(COPIERS).find(([, each]) => subject.startsWith(each))!;
    client.publish(`copy.${name}${subject.slice(prefix.length)}`, payload);
  },
  'an answer to itself': (client, { subject, payload }) => {
    client.subscribe(SERVICE, ({ reply }) => {
      client.publish(reply, payload);
    });
    client.publish(SERVICE, '', { reply: subject });
  },
};

/** Every third seed has a cluster as its hub. */
export async function runEffectTrial(seed: number): Promise<History> {
  const users = randomUsers(new Random(seed));
  const world = new World({ seed, nodes: seed % 3 === 0 ? 3 : 1, ...hubOptions(users) });
  await world.run(() => new EffectTrial(new Stage(world), users).run());
  return world.history;
}

class EffectTrial {
  readonly #stage: Stage;
  readonly #random: Random;
  readonly #users: Users;
  readonly #site: ServerNode;
  readonly #admin: Client;
  readonly #assets: readonly Asset[];
  /** The requests that would destroy each asset that exists. */
  readonly #intact = new Map<Asset, Request[]>();
  /** The ack subject of a job that every user may acknowledge. */
  #ownJob = '';
  #count = 0;

  constructor(stage: Stage, users: Users) {
    const { world } = stage;
    this.#stage = stage;
    this.#random = stage.random;
    this.#users = users;
    this.#site = world.addOutsider('site', SITE_HOST, siteSettings(users, world.nodes[0]!.host));
    this.#admin = stage.client(ADMIN, { user: ADMIN });
    this.#assets = assetsOf(stage, this.#admin);
  }

  async run(): Promise<void> {
    await this.#setUp();
    const steps = [
      ...Array.from({ length: 5 }, () => this.#request.bind(this)),
      ...Array.from({ length: 3 }, () => this.#intrusion.bind(this)),
      this.#jobs.bind(this),
      this.#will.bind(this),
    ];
    for (let step = 0; step < STEPS; step++) await this.#random.pick(steps)();
  }

  async #setUp(): Promise<void> {
    const stage = this.#stage;
    const admin = this.#admin;
    for (const node of [...stage.world.nodes, this.#site]) node.start();
    await stage.healthy();
    serveCallout(stage.client(AUTH, { user: AUTH }), this.#users);
    const streams: Record<string, object> = {
      NOTES: { subjects: ['note'], allow_direct: true },
      JOBS: { subjects: ['job.*'], num_replicas: stage.world.nodes.length },
    };
    for (const [name, prefix] of Object.entries(COPIERS))
      streams[name] = { subjects: [`copy.${name}.>`], republish: { src: `copy.${name}.>`, dest: `${prefix}.>` } };
    for (const [name, config] of Object.entries(streams))
      await stage.eventually(`${name} exists`, () => addStream(admin, name, config));
    await stage.eventually('the consumer exists', () => addConsumer(admin, 'NOTES.w', {}));
    await admin.request('note', 'job');
    this.#ownJob = (await fetch(stage.world, admin, { consumer: 'NOTES.w', batch: 1, expiresMs: 1000 }))[0]!.reply;
    await (await connect(stage, 'first', login(ADMIN))).disconnect();
    await stage.world.sleep(LINK_MS);
  }

  /** Whichever way it takes, a request has its effect only if the user could have sent it. */
  async #request(): Promise<void> {
    const asset = this.#random.pick(this.#assets);
    if (!this.#intact.has(asset)) this.#intact.set(asset, await asset.create());
    const request = this.#random.pick(this.#intact.get(asset)!);
    // A site doesn't know the hub's imports. For those, the permissions of the link are the limit.
    const actor = this.#random.pick(
      CONFIGURED.filter(({ home }) => home === 'hub' || !request.subject.startsWith('partner.')),
    );
    const [way, send] = this.#random.pick(Object.entries(WAYS));
    const client = await this.#client(actor);
    await send(client, request, this.#ownJob);
    await this.#stage.world.sleep(500);
    client.close();
    const isPermitted = this.#users.mayPublish({ user: actor.id, isBrokered: false }, request.subject);
    const hasEffect = !(await asset.exists());
    if (hasEffect) this.#intact.delete(asset);
    assert.ok(isPermitted || !hasEffect, `${actor.id} has ${asset.effect} without permission, by ${way}`);
    assert.ok(hasEffect || !isPermitted || way !== 'itself', `${actor.id} has not ${asset.effect}`);
  }

  /** Each job has a single attempt, which only a worker that may read it uses. Workers come first, then the admin. */
  async #jobs(): Promise<void> {
    const { world } = this.#stage;
    const consumer = `JOBS.${this.#name('w')}`;
    const config = { deliver_policy: 'new', ack_wait: 1e9, max_deliver: this.#random.pick([1, 1, -1]) };
    await this.#stage.eventually('the consumer exists', () => addConsumer(this.#admin, consumer, config));
    const open = new Map(Array.from({ length: 6 }, () => [this.#name('job'), this.#random.pick(JOB_SUBJECTS)]));
    for (const [job, subject] of open) await this.#admin.request(subject, job);
    const work = async (client: Client, mayRead: (subject: string) => boolean, forMs: number): Promise<void> => {
      const received = ({ payload, subject, attempt, reply }: Delivery): void => {
        assert.ok(mayRead(subject), `${client.name} reads ${subject} without permission`);
        assert.ok(open.delete(payload), `${payload} is delivered twice`);
        assert.ok(attempt === 1, `an attempt of ${payload} was used up`);
        client.publish(reply, '+ACK');
      };
      for (const untilMs = world.nowMs + forMs; world.nowMs < untilMs && open.size > 0;)
        await fetch(world, client, { consumer, batch: this.#random.pick([1, 1, 4]), expiresMs: 500, received });
    };
    const workers = [this.#random.pick(CONFIGURED), this.#random.pick(CONFIGURED)];
    await Promise.all(
      workers.map(async (actor) => {
        const client = await this.#client(actor);
        await work(client, (subject) => this.#mayTake(actor, subject), 3000);
        client.close();
      }),
    );
    const left = [...open];
    await work(this.#admin, () => true, 8000);
    assert.ok(open.size === 0, `${[...open.keys()].join()} was used up without a worker`);
    // A hub can't tell the workers of a site apart, so they may be offered the same job for a while.
    if (workers.some(({ home }) => home === 'site')) return;
    for (const [job, subject] of left)
      assert.ok(!workers.some((actor) => this.#mayTake(actor, subject)), `${job} waits although a worker may read it`);
  }

  #mayTake({ id }: Actor, subject: string): boolean {
    return this.#users.mayReceive(id, subject);
  }

  /** Another user connects with the id of an absent device. It may cost that only messages which it may read itself. */
  async #intrusion(): Promise<void> {
    const stage = this.#stage;
    const owner = this.#random.pick(ACTORS);
    const sameNamed = ACTORS.filter(({ name }) => name === owner.name);
    const intruder = this.#random.pick(this.#random.chance(0.7) ? sameNamed : ACTORS);
    const filter = this.#random.pick(['lamp.*', 'door.*', '*.*']);
    if (!this.#users.maySubscribe(owner.id, filter)) return;
    const clientId = this.#name('device');
    const device = await connect(stage, clientId, { ...this.#settings(owner), ...LASTING });
    await device.subscribe({ [filter.replace('.', '/').replaceAll('*', '+')]: 1 });
    await device.disconnect();
    const sender = await connect(stage, 'sender', login(ADMIN));
    for (const subject of PLAIN) await sender.publish(subject.replace('.', '/'), subject, { qos: 1 });
    await sender.disconnect();
    const guest = knock(stage, clientId, { ...this.#settings(intruder), ...LASTING, clean: this.#random.chance(0.3) });
    const isAdmitted = (await guest.next('connack')).reasonCode === 0;
    assert.ok(isAdmitted || intruder !== owner, `${owner.id} is refused its own session`);
    await guest.drain();
    guest.wire.close();
    await stage.world.sleep(500);
    const mayRead = ({ id }: Actor): string[] => PLAIN.filter((subject) => this.#users.mayRead(id, filter, subject));
    if (isAdmitted) {
      const lost = mayRead(owner).filter((subject) => !mayRead(intruder).includes(subject));
      assert.ok(lost.length === 0, `${intruder.id} has cost ${owner.id} the messages ${lost.join()}`);
    } else {
      const back = await connect(stage, clientId, { ...this.#settings(owner), ...LASTING });
      const got = (await back.drain()).map(({ payload }) => payload.toString());
      assert.deepEqual(got, mayRead(owner), `the session of ${owner.id} has changed`);
      await back.disconnect();
    }
    await this.#admin.request('$MQTT.API.SESSION.DELETE', JSON.stringify({ client_id: clientId }));
  }

  /** A will is published unless its user's own server has removed that user, whichever server does the work. */
  async #will(): Promise<void> {
    const { world } = this.#stage;
    const actor = this.#random.pick(CONFIGURED);
    const subject = this.#random.pick(PLAIN);
    if (!this.#users.mayPublish({ user: actor.id, isBrokered: true }, subject)) return;
    const payload = this.#name('will');
    let copies = 0;
    const unsubscribe = this.#admin.subscribe(subject, (message) => (copies += Number(message.payload === payload)));
    const properties = { willDelayInterval: WILL_DELAY_S };
    const will = { topic: subject.replace('.', '/'), payload: Buffer.from(payload), qos: 1 as const, properties };
    const device = await connect(this.#stage, payload, { ...this.#settings(actor), ...LASTING, will });
    const rights = this.#users.get(actor.id)!;
    const isRemoved = this.#random.chance(0.3);
    if (isRemoved) this.#users.delete(actor.id);
    if (isRemoved) this.#reload();
    else if (actor.home === 'site') this.#site.kill();
    device.wire.close();
    await world.sleep(FAILED_SITE_MS);
    unsubscribe();
    assert.ok(copies > 0 || isRemoved, `the will of ${actor.id} is dropped`);
    assert.ok(copies === (isRemoved ? 0 : 1), `the will of ${actor.id} is published without permission, or twice`);
    this.#users.set(actor.id, rights);
    if (isRemoved) this.#reload();
    else if (actor.home === 'site') this.#site.start();
    await world.sleep(LINK_MS);
  }

  #reload(): void {
    for (const node of [...this.#stage.world.nodes, this.#site])
      node.reload((config) =>
        config.replace(/users: .* # (hub|site)/, (_, home: Actor['home']) => usersAt(home, this.#users)),
      );
  }

  #settings({ id, name, home }: Actor): ProbeSettings {
    return { ...login(name), node: this.#nodeOf(home), ...(home === 'callout' && { password: Buffer.from(id) }) };
  }

  async #client({ name, home }: Actor): Promise<Client> {
    const client = this.#stage.client(name, { user: name, node: this.#nodeOf(home), stays: true });
    await client.connected();
    return client;
  }

  #nodeOf(home: Actor['home']): ServerNode {
    return home === 'site' ? this.#site : this.#random.pick(this.#stage.world.nodes);
  }

  #name(kind: string): string {
    return `${kind}-${++this.#count}`;
  }
}
