/**
 * Tests the acks that a cluster repeats, holds back or passes on. They must count for the epoch of the consumer that
 * has asked for them, and not after a reset or for another consumer of the same name.
 */
import assert from 'node:assert/strict';
import type { Client } from '../clients/client.ts';
import {
  ackConfirmed,
  api,
  type ConsumerInfo,
  type Delivery,
  fetch,
  isWorkedOff,
  NS_PER_MS,
  settledMembers,
} from '../clients/jetstream.ts';
import { isolate } from '../faults.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const JOBS = 6;
const CONSUMER = 'JOBS.w';
/** Longer than any scenario, so that a message comes again only after a nak. */
const ACK_WAIT = { ack_wait: 600_000 * NS_PER_MS };
/** By then every replica has applied what the leader has done. */
const RECORDED_MS = 400;
const WAYS = ['reset', 'created again'] as const;

/** A stream with three replicas, and a consumer that is younger than its messages. */
class Site {
  readonly stage: Stage;
  readonly leader: ServerNode;
  readonly follower: ServerNode;
  /** In a cluster of five: a node without a replica. */
  readonly outsider: ServerNode;
  /** A client of the other follower, which no scenario disturbs. */
  readonly admin: Client;
  readonly #config: object;

  static async open(stage: Stage, config: object = {}): Promise<Site> {
    const { admin } = stage.operator;
    await stage.addStream('JOBS', {});
    for (let count = 0; count < JOBS; count++) await admin.request('JOBS', 'job');
    await stage.addConsumer(CONSUMER, { ...ACK_WAIT, ...config });
    return new Site(stage, await stage.eventually('JOBS is settled', () => settledMembers(admin, 'JOBS')), config);
  }

  private constructor(stage: Stage, members: readonly string[], config: object) {
    const [leader, follower, other] = members.map((name) => stage.world.node(name));
    this.stage = stage;
    this.leader = leader!;
    this.follower = follower!;
    this.outsider = stage.world.nodes.find(({ name }) => !members.includes(name))!;
    this.admin = this.clientAt(other!);
    this.#config = { durable_name: 'w', ack_policy: 'explicit', ...ACK_WAIT, ...config };
  }

  clientAt(node: ServerNode): Client {
    return this.stage.client('worker', { node, stays: true });
  }

  async take(worker: Client, batch = JOBS): Promise<Delivery[]> {
    const deliveries = await fetch(this.stage.world, worker, { consumer: CONSUMER, batch, expiresMs: 3000 });
    assert.equal(deliveries.length, batch);
    return deliveries;
  }

  async beginEpoch(way: (typeof WAYS)[number]): Promise<void> {
    if (way === 'reset') {
      assert.ok(await api(this.admin, `CONSUMER.RESET.${CONSUMER}`, { seq: 1 }));
      return;
    }
    assert.ok(await api(this.admin, `CONSUMER.DELETE.${CONSUMER}`));
    assert.ok(await api(this.admin, `CONSUMER.CREATE.${CONSUMER}`, { stream_name: 'JOBS', config: this.#config }));
  }

  async awaitOtherLeader(): Promise<void> {
    await this.stage.eventually('another node leads', async () => {
      const info = await api<{ cluster: { leader?: string } }>(this.admin, 'STREAM.INFO.JOBS');
      return (info?.cluster.leader ?? this.leader.name) !== this.leader.name;
    });
  }

  /** Every job is with a worker, and none was given back. */
  async assertAllInWork(): Promise<void> {
    const { world } = this.stage;
    await world.sleep(3000);
    const info = await api<ConsumerInfo>(this.admin, `CONSUMER.INFO.${CONSUMER}`);
    assert.equal(info?.num_ack_pending, JOBS);
    assert.deepEqual(await fetch(world, this.admin, { consumer: CONSUMER, batch: 1, expiresMs: 100 }), []);
  }

  async assertWorkedOff(): Promise<void> {
    await this.stage.eventually('all jobs are done', () => isWorkedOff(this.admin, CONSUMER));
  }
}

/** Answers the deliveries with each kind of ack that changes a message. */
function answer(worker: Client, deliveries: readonly Delivery[]): void {
  const kinds = ['+ACK', '', '+TERM', '+NXT', '-NAK', '+ACK'];
  for (const [at, { reply }] of deliveries.entries()) worker.publish(reply, kinds[at]);
}

for (const way of WAYS) {
  for (const ack_policy of ['explicit', 'all']) {
    scenario(`repeated acks of policy ${ack_policy} miss a consumer that was ${way}`, { nodes: 3 }, async (stage) => {
      const site = await Site.open(stage, { ack_policy });
      const worker = site.clientAt(site.follower);
      answer(worker, await site.take(worker));
      await stage.world.sleep(50);
      await site.beginEpoch(way);
      await site.take(worker);
      site.leader.beginStop('stop');
      await site.assertAllInWork();
    });
  }

  scenario(`a slow worker's acks miss a consumer that was ${way}, also when repeated`, { nodes: 3 }, async (stage) => {
    const site = await Site.open(stage);
    const worker = site.clientAt(site.follower);
    const held = await site.take(worker);
    await site.beginEpoch(way);
    await site.take(worker, 1);
    answer(worker, held.slice(1));
    await stage.world.sleep(50);
    await site.take(worker, JOBS - 1);
    await stage.world.sleep(RECORDED_MS);
    site.leader.kill();
    await site.assertAllInWork();
  });

  scenario(`acks that have waited for a leader miss a consumer that was ${way}`, { nodes: 3 }, async (stage) => {
    const site = await Site.open(stage);
    const worker = site.clientAt(site.follower);
    const held = await site.take(worker);
    const mend = isolate(stage.world, [site.follower]);
    await stage.world.sleep(2000);
    answer(worker, held);
    const confirmation = worker.request(held[0]!.reply, '+ACK', { timeoutMs: 10_000 });
    await site.beginEpoch(way);
    await site.take(site.admin);
    mend();
    assert.equal(await confirmation, undefined);
    await site.assertAllInWork();
  });

  scenario(`acks that a deposed leader passes on miss a consumer that was ${way}`, { nodes: 3 }, async (stage) => {
    const site = await Site.open(stage);
    const worker = site.clientAt(site.leader);
    const held = await site.take(worker);
    await stage.world.sleep(RECORDED_MS);
    const mend = isolate(stage.world, [site.leader]);
    answer(worker, held);
    await site.awaitOtherLeader();
    await site.beginEpoch(way);
    await site.take(site.admin);
    mend();
    await stage.healthy();
    await site.assertAllInWork();
  });

  scenario(`a consumer that was ${way} gets the acks that were lost with its leader`, { nodes: 5 }, async (stage) => {
    const site = await Site.open(stage);
    await site.beginEpoch(way);
    const worker = site.clientAt(site.outsider);
    const held = await site.take(worker);
    await stage.world.sleep(RECORDED_MS);
    site.leader.cutPower();
    const confirmations = await Promise.all(held.map((each) => worker.request(each.reply, '+ACK')));
    assert.ok(confirmations.every((each) => each?.status === 0));
    await site.assertWorkedOff();
  });
}

scenario('acks on a stalled link miss a reset consumer when their node leads again', { nodes: 5 }, async (stage) => {
  const { world } = stage;
  const site = await Site.open(stage);
  const worker = site.clientAt(site.outsider);
  const held = await site.take(worker);
  const mend = world.network.cut(site.outsider.host, site.leader.host);
  answer(worker, held);
  assert.ok(await api(site.admin, 'STREAM.LEADER.STEPDOWN.JOBS'));
  await site.awaitOtherLeader();
  await site.beginEpoch('reset');
  await site.take(site.admin);
  assert.ok(await api(site.admin, 'STREAM.LEADER.STEPDOWN.JOBS', { placement: { preferred: site.leader.name } }));
  await stage.eventually(
    'it leads again',
    async () => (await settledMembers(site.admin, 'JOBS'))?.[0] === site.leader.name,
  );
  mend();
  await site.assertAllInWork();
});

scenario('a reset consumer gets the acks that its deposed leader passes on', { nodes: 3 }, async (stage) => {
  const site = await Site.open(stage);
  await site.beginEpoch('reset');
  const worker = site.clientAt(site.leader);
  const held = await site.take(worker);
  await stage.world.sleep(RECORDED_MS);
  const mend = isolate(stage.world, [site.leader]);
  for (const { reply } of held) worker.publish(reply);
  await site.awaitOtherLeader();
  mend();
  await site.assertWorkedOff();
});

scenario('a reset consumer gets the waiting acks of a worker that has changed nodes', { nodes: 3 }, async (stage) => {
  const site = await Site.open(stage);
  await site.beginEpoch('reset');
  const held = await site.take(site.clientAt(site.leader));
  await stage.world.sleep(RECORDED_MS);
  site.leader.kill();
  const worker = site.clientAt(site.follower);
  assert.ok((await Promise.all(held.map((each) => ackConfirmed(worker, each)))).every(Boolean));
  await site.assertWorkedOff();
});

scenario('a handover loses no ack of a node that knows nothing of the consumer', { nodes: 5 }, async (stage) => {
  const site = await Site.open(stage);
  const [worker, held] = [site.clientAt(site.outsider), await site.take(site.admin)];
  stage.world.network.delayMs = 10;
  void api(site.admin, 'STREAM.LEADER.STEPDOWN.JOBS');
  for (const { reply } of held) {
    worker.publish(reply);
    await stage.world.sleep(20);
  }
  await site.awaitOtherLeader();
  await site.assertWorkedOff();
});

for (const known of [0, 1]) {
  scenario(
    `a moved worker's acks count if they wait on a node that knows ${known} deliveries`,
    { nodes: 5 },
    async (stage) => {
      const site = await Site.open(stage);
      await site.beginEpoch('created again');
      const worker = site.clientAt(site.outsider);
      const own = known === 0 ? [] : await site.take(worker, known);
      const held = [...own, ...(await site.take(site.clientAt(site.leader), JOBS - known))];
      await stage.world.sleep(RECORDED_MS);
      site.follower.kill();
      site.leader.beginStop('stop');
      await stage.world.within(20_000, 'the leader has stopped', () => !site.leader.isRunning);
      await stage.world.sleep(1000);
      for (const { reply } of held) worker.publish(reply);
      await stage.world.sleep(1000);
      site.leader.start();
      await site.assertWorkedOff();
    },
  );
}

scenario(
  'acks that a node without a replica repeats miss a consumer that was created again',
  { nodes: 5 },
  async (stage) => {
    const site = await Site.open(stage);
    answer(site.clientAt(site.outsider), await site.take(site.admin));
    await stage.world.sleep(50);
    await site.beginEpoch('created again');
    await site.take(site.admin);
    await stage.world.sleep(RECORDED_MS);
    site.leader.kill();
    await site.assertAllInWork();
  },
);

scenario('an ack that a deposed leader passes on proves its unrecorded delivery', { nodes: 3 }, async (stage) => {
  const site = await Site.open(stage);
  const worker = site.clientAt(site.leader);
  await stage.world.sleep(RECORDED_MS);
  const held = await site.take(worker, 1);
  const mend = isolate(stage.world, [site.leader]);
  for (const { reply } of [...held, ...(await site.take(worker, JOBS - 1))]) worker.publish(reply);
  await site.awaitOtherLeader();
  mend();
  await site.assertWorkedOff();
});

scenario("a moved worker's ack counts for a reset consumer whose only node has paused", { nodes: 3 }, async (stage) => {
  const { world, operator } = stage;
  await createStream(stage, 'JOBS', { num_replicas: 1 });
  await operator.admin.request('JOBS', 'job');
  await stage.addConsumer(CONSUMER, { ...ACK_WAIT, max_deliver: 1 });
  assert.ok(await api(operator.admin, `CONSUMER.RESET.${CONSUMER}`, { seq: 1 }));
  const leader = world.node((await settledMembers(operator.admin, 'JOBS'))![0]!);
  const [first, second] = world.nodes.flatMap((node) =>
    node === leader ? [] : stage.client('worker', { node, stays: true }),
  );
  const [job] = await fetch(world, first!, { consumer: CONSUMER, batch: 1, expiresMs: 1000 });
  leader.freeze(2000);
  await world.sleep(1500);
  second!.publish(job!.reply);
  await stage.eventually('the job is done', () => isWorkedOff(second!, CONSUMER));
});
