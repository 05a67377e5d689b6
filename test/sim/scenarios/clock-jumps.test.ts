/** Tests that no message expires early, whenever a clock is set while its server runs, or most clocks are right. */
import assert from 'node:assert/strict';
import { SECOND_TIER } from '../../harness/seeds.ts';
import { api, NS_PER_MS, streamInfo } from '../clients/jetstream.ts';
import { day, type Day } from '../disasters/day.ts';
import { isolate } from '../faults.ts';
import type { ServerNode } from '../server-node.ts';

const DAY_MS = 86_400_000;
const AGE_MS = 60_000;
/** Monotonic clocks drift by a hundredth, and a message has its time before its publish is answered. */
const LEAST_MS = 0.97 * AGE_MS;
/** The time in which a node notices a jump, and stores it. An earlier crash makes it a jump while the node was down. */
const NOTICE_MS = 500;
/** A leader looks at its clock at least once in this time. */
const CHECK_MS = 11_000;
const FIVE = { nodes: 5, ...SECOND_TIER };
const STREAMS = { AGING: { max_age: AGE_MS * NS_PER_MS }, TIMED: { allow_msg_ttl: true } };

/** Publishes messages that expire by `max_age` and by their own time to live, and watches them by the true time. */
class Expiries {
  readonly #day: Day;
  readonly #sent: { readonly stream: string; readonly seq: number; readonly atMs: number }[] = [];

  constructor(day: Day) {
    this.#day = day;
  }

  static async create(day: Day): Promise<Expiries> {
    for (const [name, config] of Object.entries(STREAMS)) {
      await day.stage.addStream(name, { ...config, num_replicas: day.nodes.length, duplicate_window: 1e9 });
    }
    const expiries = new Expiries(day);
    await expiries.publish();
    return expiries;
  }

  async publish(): Promise<void> {
    const { stage, client } = this.#day;
    for (const stream of Object.keys(STREAMS)) {
      const headers = stream === 'TIMED' ? { 'Nats-TTL': `${AGE_MS}ms` } : {};
      await stage.eventually(`${stream} stores`, async () => {
        const atMs = stage.world.nowMs;
        const { seq } = JSON.parse((await client.request(stream, 'x', { headers }))?.payload || '{}') as {
          seq?: number;
        };
        return seq !== undefined && seq > 0 && this.#sent.push({ stream, seq, atMs }) > 0;
      });
    }
  }

  /** Resolves with the number of messages that are left. */
  async check(): Promise<number> {
    const { stage, client } = this.#day;
    let left = 0;
    for (const name of Object.keys(STREAMS)) {
      const { state } = await stage.eventually(`${name} answers`, () => streamInfo(client, name));
      const young = this.#sent.filter(({ stream, atMs }) => stream === name && stage.world.nowMs - atMs < LEAST_MS);
      const first = young[0]?.seq ?? Infinity;
      assert.ok(state.first_seq <= first && state.messages >= young.length, `${name} has expired ${first} early`);
      left += state.messages;
    }
    return left;
  }

  /** With right clocks, no message stays much longer than it should. */
  async expireOnTime(): Promise<void> {
    const { world } = this.#day.stage;
    await world.sleep(this.#sent.at(-1)!.atMs + 1.1 * AGE_MS - world.nowMs);
    assert.equal(await this.check(), 0, 'messages expire late');
  }

  /** The time before a restart may not count, and a stream's time may run a tenth slow. */
  async outlast(): Promise<void> {
    const isEmpty = async (): Promise<boolean> => (await this.check()) === 0;
    await this.#day.stage.world.within(1.25 * AGE_MS, 'all messages expire', isEmpty, 2000);
  }
}

async function restart(day: Day, nodes: readonly ServerNode[], how: 'stop' | 'crash'): Promise<void> {
  if (how === 'stop') await Promise.all(nodes.map((node) => day.stop(node)));
  else await day.stage.world.sleep(NOTICE_MS);
  day.cutPower(nodes);
  day.start(nodes);
  await day.healthy();
}

async function lead({ stage, client }: Day, node: ServerNode): Promise<void> {
  for (const name of Object.keys(STREAMS)) {
    await stage.eventually(`${node.name} leads ${name}`, async () => {
      if ((await streamInfo(client, name))?.cluster?.leader === node.name) return true;
      await api(client, `STREAM.LEADER.STEPDOWN.${name}`, { placement: { preferred: node.name } });
      return false;
    });
  }
}

for (const how of ['stop', 'crash'] as const) {
  day(`quiet streams outlast a jump that a ${how} follows at once`, { nodes: 1 }, async (day) => {
    const expiries = await Expiries.create(day);
    await restart(day, day.nodes, how);
    day.nodes[0].setClock(30 * DAY_MS);
    await restart(day, day.nodes, how);
    await expiries.outlast();
  });

  day(`a ${how} after a corrected jump makes no message older`, { nodes: 1 }, async (day) => {
    const expiries = await Expiries.create(day);
    day.nodes[0].setClock(30 * DAY_MS);
    await expiries.publish();
    day.nodes[0].setClock(0);
    await restart(day, day.nodes, how);
    await expiries.outlast();
  });
}

day('no power cut separates the first entry after a jump from its step', { nodes: 1 }, async (day) => {
  const [node] = day.nodes;
  const expiries = await Expiries.create(day);
  for (let round = 1; round <= 6; round++) {
    node.setClock(round * DAY_MS);
    for (const stream of Object.keys(STREAMS)) day.client.publish(stream, 'x');
    await day.stage.world.sleep(round * 0.4 * node.volume.syncMs);
    node.cutPower();
    // The node then forgets the jump that it has stored, so only the log can tell.
    node.setClock(0);
    node.start();
    await day.healthy();
    await expiries.publish();
    await expiries.check();
  }
});

day('a follower whose clock has jumped restarts, leads, and hands over', {}, async (day) => {
  const [first, wrong, third] = day.nodes;
  const expiries = await Expiries.create(day);
  await lead(day, first);
  wrong.setClock(30 * DAY_MS);
  await expiries.publish();
  await restart(day, [wrong], 'crash');
  await lead(day, wrong);
  await expiries.publish();
  await lead(day, third);
  await expiries.outlast();
});

day('the time in which a server was down counts, also after a jump', { nodes: 1 }, async (day) => {
  const expiries = await Expiries.create(day);
  day.nodes[0].setClock(30 * DAY_MS);
  await day.stage.world.sleep(1000);
  await expiries.publish();
  day.cutPower();
  await day.stage.world.sleep(AGE_MS);
  day.start();
  await day.healthy();
  assert.equal(await expiries.check(), 0);
});

day('quiet streams expire on a machine that starts with its clock behind each time', { nodes: 1 }, async (day) => {
  const [node] = day.nodes;
  const expiries = await Expiries.create(day);
  for (let round = 1; round <= 2; round++) {
    day.cutPower();
    node.setClock(-30 * DAY_MS);
    await day.stage.world.sleep(AGE_MS / 2);
    day.start();
    await day.healthy();
    node.setClock(0);
    await day.stage.world.sleep(0.75 * AGE_MS);
  }
  assert.equal(await expiries.check(), 0);
});

day('a follower takes the entries that it gets after an outage for no jump', {}, async (day) => {
  const { world } = day.stage;
  const [first, second, absent] = day.nodes;
  day.client = day.stage.client('admin', { node: first });
  const expiries = await Expiries.create(day);
  await lead(day, first);
  await day.stop(absent);
  await expiries.publish();
  await world.sleep(10_000);
  await expiries.publish();
  day.cutPower([first, second]);
  await world.sleep(AGE_MS / 2);
  absent.start();
  await world.sleep(3000);
  day.start([first, second]);
  await day.healthy();
  await lead(day, absent);
  await expiries.expireOnTime();
});

day('a server that starts behind counts its downtime once its clock is set', { nodes: 1 }, async (day) => {
  const [node] = day.nodes;
  const expiries = await Expiries.create(day);
  day.cutPower();
  node.setClock(-30 * DAY_MS);
  await day.stage.world.sleep(AGE_MS);
  await restart(day, day.nodes, 'crash');
  node.setClock(0);
  await day.stage.world.sleep(CHECK_MS);
  assert.equal(await expiries.check(), 0);
});

day('a message that is stored before the clock is set does not age by the downtime', { nodes: 1 }, async (day) => {
  const [node] = day.nodes;
  const expiries = await Expiries.create(day);
  day.cutPower();
  node.setClock(-30 * DAY_MS);
  await day.stage.world.sleep(2 * AGE_MS);
  await restart(day, day.nodes, 'crash');
  await expiries.publish();
  await restart(day, day.nodes, 'crash');
  node.setClock(0);
  await expiries.outlast();
});

day('a wrong jump that follows a jump back is no correction', { nodes: 1 }, async (day) => {
  const expiries = await Expiries.create(day);
  for (const errorMs of [-DAY_MS, 30 * DAY_MS]) {
    day.nodes[0].setClock(errorMs);
    await day.stage.world.sleep(NOTICE_MS);
  }
  await expiries.outlast();
});

for (const errorMs of [30 * DAY_MS, -30 * DAY_MS]) {
  day(
    `one clock of three that is wrong by ${errorMs / DAY_MS} days from its start changes nothing`,
    {},
    async (day) => {
      const { world } = day.stage;
      const [, wrong, third] = day.nodes;
      const expiries = await Expiries.create(day);
      await day.stop(wrong);
      wrong.setClock(errorMs);
      await restart(day, [wrong], 'crash');
      await lead(day, wrong);
      await day.stop(third);
      await world.sleep(5000);
      await expiries.publish();
      const { state } = await day.stage.eventually('AGING answers', () => streamInfo(day.client, 'AGING'));
      assert.ok(Math.abs(Date.parse(state.last_ts) - world.time.wallUs / 1000) < 1000, `it is not ${state.last_ts}`);
      assert.deepEqual([day.hasLogged('clock.overruled'), third.logged.has('clock.stepped')], [true, false]);
      await expiries.expireOnTime();
    },
  );
}

day('a node that was down learns the jump that it has missed', {}, async (day) => {
  const [, , absent] = day.nodes;
  const expiries = await Expiries.create(day);
  await day.stop(absent);
  for (const node of day.nodes) node.setClock(30 * DAY_MS);
  await restart(day, [absent], 'crash');
  await lead(day, absent);
  await expiries.outlast();
});

day('a node whose start puts most clocks ahead sees that as a jump', {}, async (day) => {
  const [first, second] = day.nodes;
  const expiries = await Expiries.create(day);
  await day.stop(second);
  for (const node of [first, second]) node.setClock(30 * DAY_MS);
  await restart(day, [second], 'crash');
  await lead(day, second);
  await expiries.outlast();
});

day('a follower that stood still takes that for no jump', {}, async (day) => {
  const [first, frozen] = day.nodes;
  day.client = day.stage.client('admin', { node: first });
  const expiries = await Expiries.create(day);
  await lead(day, first);
  await day.stage.world.sleep(3000);
  await expiries.publish();
  frozen.freeze(AGE_MS / 4);
  await expiries.publish();
  await day.stage.world.sleep(AGE_MS / 4);
  await lead(day, frozen);
  await expiries.expireOnTime();
});

day('two nodes of five count their downtime once a third is back, but not for new messages', FIVE, async (day) => {
  const { world } = day.stage;
  const pair = (await day.create('S', 1, { max_age: AGE_MS * NS_PER_MS, duplicate_window: 1e9 })).slice(1);
  day.client = day.stage.client('admin', { node: pair[0]! });
  const leftAfter = async (whileFew: () => Promise<void>): Promise<number> => {
    await Promise.all(day.nodes.map((node) => day.stop(node)));
    await world.sleep(2 * AGE_MS);
    day.start(pair);
    await whileFew();
    await world.sleep(3000);
    day.start();
    await world.sleep(3000);
    return (await day.stage.eventually('S answers', () => streamInfo(day.client, 'S'))).state.messages;
  };
  assert.equal(await leftAfter(() => Promise.resolve()), 0);
  const storeAndRestart = async (): Promise<void> => {
    await day.fill('S', 1);
    day.cutPower(pair);
    day.start(pair);
  };
  assert.equal(await leftAfter(storeAndRestart), 1);
});

day("a mirror whose clock was wrong for a moment keeps its origin's later messages", { nodes: 1 }, async (day) => {
  const { world } = day.stage;
  const mirror = { name: 'M', mirror: { name: 'S' }, subjects: [], max_age: 10_000 * NS_PER_MS, num_replicas: 1 };
  await day.create('S', 1, { num_replicas: 1 });
  await day.create('M', 0, mirror);
  // The origin stays quiet meanwhile, so its times are those of a site whose clock is right.
  day.nodes[0].setClock(DAY_MS);
  assert.ok(await api(day.client, 'STREAM.UPDATE.M', { ...mirror, description: 'edited' }));
  day.nodes[0].setClock(0);
  await world.sleep(20_000);
  await day.fill('S', 1);
  await world.sleep(5000);
  assert.equal((await streamInfo(day.client, 'M'))?.state.messages, 1);
  await world.sleep(6000);
  assert.equal((await streamInfo(day.client, 'M'))?.state.messages, 0);
});

day("a promoted mirror keeps the messages from before a jump of its origin's clock", { nodes: 1 }, async (day) => {
  const [node] = day.nodes;
  const config = { name: 'M', max_age: AGE_MS * NS_PER_MS, duplicate_window: 1e9, num_replicas: 1 };
  const count = async () => (await day.stage.eventually('M answers', () => streamInfo(day.client, 'M'))).state.messages;
  await day.create('S', 2, { num_replicas: 1 });
  node.setClock(30 * DAY_MS);
  await day.fill('S', 1);
  node.setClock(0);
  await day.create('M', 0, { ...config, mirror: { name: 'S' }, subjects: [] });
  assert.ok(await api(day.client, 'STREAM.UPDATE.M', { ...config, subjects: ['M'] }));
  await day.stage.world.sleep(AGE_MS / 4);
  assert.equal(await count(), 3);
  await day.fill('M', 1);
  await restart(day, day.nodes, 'crash');
  assert.equal(await count(), 4);
  await day.stage.world.sleep(1.25 * AGE_MS);
  assert.equal(await count(), 0);
});

for (const nodes of [1, 3]) {
  day(`clocks jump at drawn moments, with R${nodes}`, { nodes, ...(nodes > 1 && SECOND_TIER) }, async (day) => {
    const { world, random } = day.stage;
    const expiries = await Expiries.create(day);
    const [anyNode, anyEnd] = [() => random.pick(day.nodes), () => random.pick(['stop', 'crash'] as const)];
    const behind = new Set<ServerNode>();
    const jump = (): void => {
      const errorMs = random.pick([0, -1, 1, 1]) * DAY_MS * (1 + 30 * random.next());
      for (const node of random.pick([[anyNode()], [anyNode()], day.nodes])) {
        node.setClock(errorMs);
        if (errorMs < 0) behind.add(node);
        else behind.delete(node);
      }
    };
    const events = [
      () => expiries.publish(),
      () => restart(day, [anyNode()], anyEnd()),
      () => restart(day, day.nodes, anyEnd()),
      () => (nodes > 1 ? lead(day, anyNode()) : world.sleep(100)),
      () => world.sleep(random.pick([100, 3000, 12_000])),
    ];
    /** One node is away while clocks jump, its own among them. */
    const absence = async (): Promise<void> => {
      const [node, awayMs] = [anyNode(), random.pick([300, 5000])];
      const heal = isolate(world, random.chance(0.5) ? [node] : []);
      if (random.chance(0.5)) node.freeze(awayMs);
      else if (random.chance(0.7)) node.cutPower();
      world.time.schedule(random.next() * awayMs, jump);
      await Promise.all([expiries.publish(), world.sleep(awayMs).then(heal)]);
      node.start();
      await lead(day, node);
    };
    if (nodes > 1) events.push(absence, absence);
    for (let round = 0; round < 12; round++) {
      const event = random.pick(events);
      // A jump during a restart could come while the node is down.
      const isRestart = event === events[1] || event === events[2];
      if (isRestart) jump();
      else world.time.schedule(random.next() * 20, jump);
      await Promise.all([event(), world.sleep(20)]);
      if (event === events[2] || (isRestart && nodes === 1)) {
        // A cluster that starts before its last write trusts the correction of its clocks, so that must be right.
        for (const node of behind) node.setClock(0);
        behind.clear();
        await world.sleep(NOTICE_MS);
      }
      await expiries.check();
    }
    await expiries.outlast();
  });
}
