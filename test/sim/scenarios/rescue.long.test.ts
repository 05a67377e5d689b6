/** Tests the worst days of a cluster: lost and rolled-back disks, its founding, and the rescue with and without an operator. */
import assert from 'node:assert/strict';
import type { RescueReport } from '../../../src/cluster/index.ts';
import { RescueSteps } from '../../../src/cluster/rescue/steps.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { faulty, sound, withFaulty } from '../faulty.ts';
import { addConsumer, api, STREAM_NOT_FOUND, streamInfo, tryApi } from '../clients/jetstream.ts';
import { COMMAND, day, LONG_MS } from '../disasters/day.ts';
import { createStream } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';

const resultsOf = ({ streams }: RescueReport): unknown[] =>
  streams.map(({ stream, node, state, lastSeq }) => [stream, node, state, lastSeq]);

for (const [order, delayMs] of [
  ['first', 0],
  ['last', 3000],
  ['a minute late', 60_000],
] as const) {
  day(
    `two of three disks are emptied, and the data starts ${order}: no second cluster, and one command`,
    delayMs > 0 ? THIRD_TIER : {},
    async (day) => {
      const {
        stage,
        nodes: [a, b, kept],
      } = day;
      await day.create('S', 20);
      const { identity } = await day.ledger.lineageOf(day.client, 'S');
      day.cutPower();
      day.empty([a, b]);
      day.start(delayMs === 0 ? [kept, a, b] : [a, b]);
      const client = stage.client('early', { node: a, stays: true });
      const askInVain = async (): Promise<void> => {
        assert.notEqual((await tryApi(client, 'STREAM.CREATE.S', { name: 'S' })).kind, 'done');
        const info = await tryApi(client, 'STREAM.INFO.S');
        assert.ok(info.kind !== 'refused' || info.error?.err_code !== STREAM_NOT_FOUND);
      };
      await askInVain();
      if (delayMs > 0) {
        await stage.world.sleep(delayMs);
        await day.healthSays(a, /waits for 192\.0\.2\.3:6222/);
        await askInVain();
        kept.start();
      }
      await stage.world.sleep(LONG_MS);
      await askInVain();
      for (const node of day.nodes)
        await day.healthSays(node, /empty store on n1, n2\); mount the right disks, or run/);
      assert.deepEqual(resultsOf(await day.rescue(a)), [['S', 'n3', 'serves', 20]]);
      await day.healthy();
      assert.deepEqual([(await day.members('S')).length, await day.count('S')], [3, 20]);
      const now = await day.ledger.lineageOf(day.client, 'S', identity);
      assert.deepEqual([now.identity === identity, now.sharedSeq], [false, 20]);
      assert.deepEqual((await day.rescue(b)).streams, []);
    },
  );
}

day('disks that return before the rescue need no command, and no rescue', {}, async (day) => {
  const [a, b, kept] = day.nodes;
  await day.create('S', 20);
  day.cutPower();
  const disks = day.empty([a, b]);
  day.start();
  await day.healthSays(kept, COMMAND);
  day.cutPower([a, b]);
  day.mount([a, b], disks);
  day.start([a, b]);
  await day.healthy();
  assert.deepEqual([await day.count('S'), day.hasLogged('cluster.rescued')], [20, false]);
});

day('a disk that returns after the rescue is refused, and keeps the messages that only it has', {}, async (day) => {
  const [a, b, kept] = day.nodes;
  await day.create('S', 20);
  day.cutPower([kept]);
  await day.fill('S', 5);
  day.cutPower([a, b]);
  const [disk] = day.empty([a, b]);
  day.start();
  await day.healthSays(kept, COMMAND);
  await day.rescue(kept);
  await day.healthy();
  a.cutPower();
  a.volume = disk!;
  const refusals: string[] = [];
  a.onRefusal = (reason) => refusals.push(reason);
  a.start();
  await day.stage.eventually('n1 stops', () => !a.isRunning);
  assert.match(refusals.join(), /a rescue made the cluster continue without this node/);
  assert.deepEqual([(await day.ledger.heldBy('n1', a.volume)).size, await day.count('S')], [25, 20]);
});

day(
  "of five nodes, two of a stream's three disks are emptied: health names it, and a rescue mends it",
  { nodes: 5 },
  async (day) => {
    const [kept, ...emptied] = await day.create('S', 20);
    day.cutPower(emptied);
    day.empty(emptied);
    // A leader that has not noticed their absence yet would repair them.
    await day.stage.world.sleep(2000);
    day.start(emptied);
    await day.stage.world.sleep(LONG_MS);
    await day.healthSays(kept!, /stream 'APP > S' .*empty store on .*run "millrace server rescue"/);
    const report = await day.rescue(kept!);
    assert.deepEqual(
      [report.clusterHasMajority, report.lost, resultsOf(report)],
      [true, [], [['S', kept!.name, 'serves', 20]]],
    );
    await day.healthy();
    assert.deepEqual([(await day.members('S')).length, await day.count('S')], [3, 20]);
  },
);

for (const newest of [0, 1, 2]) {
  day(
    `after snapshots of different times, the cluster continues by itself from the newest, on n${newest + 1}`,
    newest > 0 ? THIRD_TIER : {},
    async (day) => {
      const order = [1, 2, 3].map((step) => day.nodes[(newest + step) % 3]!);
      const advisories: string[] = [];
      const listeners = day.nodes.map((node) => day.stage.client('listener', { node, stays: true }));
      listeners[newest]!.subscribe('$JS.EVENT.ADVISORY.STREAM.RESCUED.S', ({ payload }) => advisories.push(payload));
      await day.create('S', 10);
      const disks = await day.snapshots(order);
      day.cutPower();
      day.mount(order, disks);
      day.start();
      await day.healthSays(order[0]!, /about to rescue itself/);
      await day.healthy();
      assert.equal(await day.count('S'), 30);
      await day.stage.eventually('the advisory', () => advisories.length > 0);
      assert.match(advisories.join(), new RegExp(`"automatic":true,"leader":"n${newest + 1}","last_seq":30`));
      assert.ok(day.nodes.every(({ logged }) => logged.has('cluster.rescued')));
    },
  );
}

day('after snapshots of different times, nothing happens while a node is silent', {}, async (day) => {
  const [a, b, newest] = day.nodes;
  await day.create('S', 10);
  const disks = await day.snapshots(day.nodes);
  day.cutPower();
  day.mount(day.nodes, disks);
  day.start([a, b]);
  await day.stage.world.sleep(LONG_MS);
  await day.healthSays(b, /no answer from n3; latest writes lost on n1\); start n3/);
  assert.equal(day.hasLogged('rescue.begun'), false);
  newest.start();
  await day.healthy();
  assert.equal(await day.count('S'), 30);
});

for (const isUsed of [false, true]) {
  const outcome = isUsed ? 'and store messages: an operator must choose' : 'and stay idle: it wins by itself';
  day(`two disks from one moment elect a leader before a newer one starts, ${outcome}`, {}, async (day) => {
    const {
      stage,
      nodes: [a, b, newest],
    } = day;
    await day.create('S', 10);
    const disks = [a.volume.copy(), b.volume.copy()];
    await day.fill('S', 10);
    day.cutPower();
    day.mount([a, b], disks);
    day.start([a, b]);
    await stage.eventually('S has a leader', async () => (await streamInfo(day.client, 'S'))?.cluster?.leader);
    if (isUsed) await day.fill('S', 3);
    newest.start();
    if (isUsed) {
      await stage.world.sleep(LONG_MS);
      await day.healthSays(a, /another history on n3\); run "millrace server rescue"/);
      // A restart must not make the choice either.
      day.cutPower();
      day.start();
      await stage.world.sleep(LONG_MS);
      assert.equal((await day.ledger.heldBy('n3', newest.volume)).size, 20);
      assert.deepEqual(
        (await day.rescue(a)).streams.map(({ discarded }) => discarded),
        [['n3']],
      );
    } else await stage.eventually('the rescue', () => day.hasLogged('cluster.rescued'));
    await day.healthy();
    assert.equal(await day.count('S'), isUsed ? 13 : 20);
    await createStream(stage, 'LATER', { num_replicas: 3 });
    await stage.eventually('the replicas agree', () => stage.operator.replicasAgree());
  });
}

day(
  'with relaxed syncs, power cuts of all nodes need no operator, and give a new identity',
  { jetstream: 'sync_interval: "10s"' },
  async (day) => {
    await day.create('S', 1);
    await day.stage.world.sleep(11_000);
    const identities = new Set<string>();
    for (let cut = 1; cut <= 5; cut++) {
      await day.fill('S', 20);
      day.cutPower();
      day.start();
      await day.healthy();
      identities.add((await day.ledger.lineageOf(day.client, 'S')).identity);
    }
    assert.equal(identities.size, 5);
    await day.stage.eventually('the replicas agree', () => day.stage.operator.replicasAgree());
  },
);

day(
  'a survivor that was killed rescues streams that are newer than its checkpoint of the catalogue',
  {},
  async (day) => {
    const {
      operator,
      nodes: [a, b, kept],
    } = day;
    const names = ['S0', 'S1', 'S2'];
    for (const name of names) await day.create(name, 5);
    day.cutPower();
    operator.gone.add(a).add(b);
    kept.start();
    await day.healthSays(kept, /no answer from n1, n2\); start n1, n2, or run/);
    const plan = (await operator.request(kept)) as RescueReport;
    assert.deepEqual([plan.lost, plan.streams.map(({ stream }) => stream)], [['n1', 'n2'], names]);
    assert.match((await operator.request(kept, ['n1'])) as string, /are now n1, n2: look again/);
    assert.deepEqual(
      resultsOf(await day.rescue(kept)),
      names.map((name) => [name, 'n3', 'serves', 5]),
    );
    for (const name of names) await day.fill(name, 1);
  },
);

const ask = sound(RescueSteps, 'ask');

for (const step of ['claim', 'prepare', 'commit', 'fence', 'appoint', 'remove', 'reassign', 'release']) {
  for (const [role, at] of [
    ['coordinator', 0],
    ['best replica', 2],
  ] as const) {
    day(
      `the ${role} loses power after each "${step}" of a rescue: a repetition finishes it`,
      { nodes: 5, ...(step !== 'commit' && THIRD_TIER) },
      async (day) => {
        const { stage, operator, nodes } = day;
        const [coordinator, emptied, best, ...lost] = nodes;
        await day.create('S', 5, { num_replicas: 5 });
        day.cutPower([coordinator]);
        await day.fill('S', 5);
        day.cutPower([emptied, best, ...lost]);
        day.empty([emptied]);
        for (const node of lost) operator.gone.add(node);
        day.start(operator.present);
        const victim = nodes[at];
        const crashed = new Set<string>();
        const crashing = faulty(RescueSteps, {
          async ask(node, asked, question) {
            const answer: unknown = await ask.call(this, node, asked, question);
            const key = JSON.stringify([node, { ...question, id: '', latestTerm: 0, nextGroup: 0 }]);
            if (asked === step && !crashed.has(key) && victim.isRunning) {
              crashed.add(key);
              victim.cutPower();
              void stage.world.sleep(500).then(() => {
                victim.start();
              });
            }
            return answer as never;
          },
        });
        await withFaulty(crashing, async () => {
          await day.healthSays(coordinator, COMMAND);
          await stage.world.within(300_000, 'a rescue succeeds', async () => {
            const report = await operator.rescue(coordinator);
            return (
              typeof report !== 'string' && victim.isRunning && report.streams.every(({ state }) => state === 'serves')
            );
          });
        });
        assert.ok(crashed.size > 0);
        await day.healthy();
        assert.deepEqual([(await day.members('S')).length, await day.count('S'), operator.givenUp.size], [3, 10, 0]);
      },
    );
  }
}

day('a node that stands still for some seconds at each step does not end the rescue', {}, async (day) => {
  const [coordinator, slow, kept] = day.nodes;
  await day.create('S', 20);
  day.cutPower();
  day.empty([coordinator, slow]);
  day.start();
  await day.healthSays(kept, /empty store on n1, n2/);
  const frozenAt = new Set<string>();
  const freezing = faulty(RescueSteps, {
    ask(node, step, question) {
      if (['commit', 'fence', 'appoint'].includes(step) && frozenAt.size < frozenAt.add(step).size) {
        day.stage.world.node(node === coordinator.name ? slow.name : node).freeze(6000);
      }
      return ask.call(this, node, step, question) as never;
    },
  });
  await withFaulty(freezing, async () => {
    assert.deepEqual(resultsOf(await day.rescue(coordinator)), [['S', 'n3', 'serves', 20]]);
  });
  assert.deepEqual([frozenAt.size, day.hasLogged('peer.silent')], [3, true]);
});

day('two rescues at once give the cluster one new identity', {}, async (day) => {
  const [a, b, kept] = day.nodes;
  await day.create('S', 20);
  day.cutPower();
  day.empty([a, b]);
  const identities = new Set<unknown>();
  kept.onLog = (event, { metaId }) => event === 'cluster.rescued' && identities.add(metaId);
  day.start();
  await day.healthSays(kept, /empty store on n1, n2/);
  await Promise.all(day.nodes.map((node) => day.rescue(node)));
  await day.healthy();
  assert.deepEqual([identities.size, await day.count('S')], [1, 20]);
});

day(
  'a new cluster names its dead route, and one command founds it; a node with other data then fails health',
  {},
  async (day) => {
    const {
      operator,
      nodes: [a, b, dead],
    } = day;
    day.cutPower();
    day.empty([a, b]);
    operator.gone.add(dead);
    a.start();
    await day.healthSays(a, /waits for 192\.0\.2\.2:6222, 192\.0\.2\.3:6222/);
    assert.notEqual(await operator.health(a, { ready: true }), 'ok');
    b.start();
    await day.stage.world.sleep(LONG_MS);
    await day.healthSays(b, /waits for 192\.0\.2\.3:6222; 192\.0\.2\.3:6222: (?!.*rescue)/);
    assert.deepEqual([await operator.health(b, { ready: true }), b.logged.has('cluster.waitsForNodes')], ['ok', true]);
    assert.equal((await day.rescue(b)).founds, true);
    await day.healthy();
    await day.create('S', 1, { num_replicas: 2 });
    dead.start();
    await day.healthSays(a, /a route leads to another cluster, at 192\.0\.2\.3:6222/);
    assert.equal(await operator.health(a, { ready: true }), 'ok');
  },
);

day('a new cluster whose last node starts late accepts its first stream of three replicas', {}, async (day) => {
  const [a, b, late] = day.nodes;
  day.cutPower();
  day.empty(day.nodes);
  day.start([a, b]);
  void day.stage.world.sleep(10_000).then(() => {
    late.start();
  });
  await day.stage.eventually('S is created', async () => {
    const outcome = await tryApi(day.client, 'STREAM.CREATE.S', { name: 'S', num_replicas: 3 });
    assert.ok(outcome.kind !== 'refused' || outcome.error?.err_code !== 10_005);
    return outcome.kind === 'done';
  });
});

day(
  'a source that has read the lost end of a rescued stream misses none of its new messages',
  { nodes: 5, ...THIRD_TIER },
  async (day) => {
    const [kept, ...emptied] = await day.create('S', 10);
    await createStream(day.stage, 'COPY', { num_replicas: 5, sources: [{ name: 'S' }] });
    day.cutPower([kept!]);
    await day.fill('S', 5);
    await day.stage.eventually('COPY has the end', async () => (await day.count('COPY')) === 15);
    day.cutPower(emptied);
    day.empty(emptied);
    day.start([kept!, ...emptied]);
    await day.healthSays(kept!, /empty store on .*run "millrace server rescue"/);
    await day.rescue(kept!);
    await day.fill('S', 7);
    await day.stage.world.within(40_000, 'COPY has the new messages', async () => (await day.count('COPY')) === 22);
  },
);

for (const replicas of [1, 3]) {
  day(
    `direct gets don't wait for entries that a stream of ${replicas} has lost with its disks`,
    { nodes: 5 },
    async (day) => {
      const members = await day.create('S', 1, { num_replicas: replicas, allow_direct: true });
      const emptied = members.slice(replicas === 1 ? 0 : 1);
      const stale = members.filter((node) => !emptied.includes(node));
      const client = day.stage.client('reader', {
        node: day.nodes.find((node) => !members.includes(node))!,
        stays: true,
      });
      day.cutPower(stale);
      await day.fill('S', 30, client);
      day.cutPower(emptied);
      day.empty(emptied);
      day.start(members);
      for (const node of stale) {
        await day.healthSays(node, /empty store on .*run "millrace server rescue"/);
        await day.rescue(node);
      }
      await day.healthy();
      await day.fill('S', 1, client);
      const answer = await client.request('$JS.API.DIRECT.GET.S.S', '', { timeoutMs: 500 });
      assert.equal(answer?.payload, [...(await day.ledger.contentOf(client, 'S')).values()].at(-1));
    },
  );
}

day('a stream whose only disk is emptied starts again under a new identity', {}, async (day) => {
  const only = await day.create('ONE', 5, { num_replicas: 1 });
  const { identity } = await day.ledger.lineageOf(day.client, 'ONE');
  day.cutPower(only);
  day.empty(only);
  day.start(only);
  await day.healthy();
  assert.equal((await day.ledger.lineageOf(day.client, 'ONE', identity)).sharedSeq, 0);
});

for (const [setting, jetstream, config] of [
  ['relaxed syncs', 'sync_interval: "2m"', {}],
  ['an asynchronous stream', '', { persist_mode: 'async' }],
] as const) {
  day(
    `a single server with ${setting} takes a new identity after a crash, and only then`,
    { nodes: 1, jetstream },
    async (day) => {
      const {
        stage,
        ledger,
        client,
        nodes: [only],
      } = day;
      await createStream(stage, 'S', config);
      await day.fill('S', 5);
      const { identity } = await ledger.lineageOf(client, 'S');
      only.beginStop('stop');
      await stage.eventually('it has stopped', () => !only.isRunning);
      only.start();
      assert.equal((await ledger.lineageOf(client, 'S', identity)).identity, identity);
      only.kill();
      only.start();
      const now = await ledger.lineageOf(client, 'S', identity);
      assert.deepEqual([now.identity === identity, now.sharedSeq], [false, 5]);
    },
  );
}

day(
  'a disk may not go while the other replicas of its stream are empty, although their nodes are up',
  { nodes: 5 },
  async (day) => {
    const [last, ...others] = await day.create('S', 5, { num_replicas: 5 });
    const dispensable = async (): Promise<unknown> =>
      (await day.operator.ask<{ dispensable: number }>(last!, 'UNSETTLED', { node: last!.name }))?.data?.dispensable;
    assert.equal(await dispensable(), 1);
    day.cutPower(others);
    day.empty(others);
    day.start(others);
    await day.healthSays(last!, /empty store on/);
    assert.equal(await dispensable(), 0);
  },
);

day('a stream that has stopped elsewhere does not keep a node from being ready', { nodes: 5 }, async (day) => {
  const [kept, ...lost] = await day.create('S', 1);
  // Every node gets a stream of its own.
  for (const { name } of day.nodes) await day.create(name, 1, { num_replicas: 1 });
  day.cutPower(lost);
  await day.healthSays(kept!, /stream 'APP > S' .*no answer from/);
  for (const node of day.nodes.filter((each) => !lost.includes(each))) {
    await day.stage.world.within(
      40_000,
      `${node.name} is ready`,
      async () => (await day.operator.health(node, { ready: true })) === 'ok',
    );
  }
});

day('a node that a stream has left keeps its copy while the new members have none', { nodes: 5 }, async (day) => {
  const [former] = (await day.create('ONE', 5, { num_replicas: 1 })) as [ServerNode];
  const disk = former.volume.copy();
  await api(day.client, 'STREAM.PEER.REMOVE.ONE', { peer: former.name });
  const [heir] = await day.stage.eventually('ONE has moved', async () => {
    const members = await day.members('ONE');
    return members[0] !== former && members;
  });
  day.cutPower([former, heir!]);
  day.mount([former], [disk]);
  day.empty([heir!]);
  day.start([former, heir!]);
  await day.stage.world.sleep(LONG_MS);
  await day.healthSays(heir!, COMMAND);
  assert.deepEqual(resultsOf(await day.rescue(heir!)), [['ONE', former.name, 'serves', 5]]);
  assert.deepEqual([await day.count('ONE'), (await day.members('ONE')).length], [5, 1]);
});

for (const hasRestarted of [false, true]) {
  const kept = hasRestarted ? 'its consumers' : 'its messages';
  day(`a memory stream whose other nodes are gone is rescued with ${kept}`, {}, async (day) => {
    const {
      stage,
      operator,
      nodes: [a, b, survivor],
    } = day;
    await day.create('M', 5, { storage: 'memory' });
    await stage.eventually('the consumer exists', () => addConsumer(day.client, 'M.C', {}));
    await stage.world.sleep(1000);
    day.cutPower(hasRestarted ? day.nodes : [a, b]);
    operator.gone.add(a).add(b);
    if (hasRestarted) survivor.start();
    await day.healthSays(survivor, /no answer from n1, n2/);
    await day.rescue(survivor);
    await day.fill('M', 1);
    assert.equal(await day.count('M'), hasRestarted ? 1 : 6);
    assert.ok(await api(day.client, 'CONSUMER.INFO.M.C'));
  });
}

day(
  'a node without JetStream stays linked through a rescue, and its clients use the streams again',
  {},
  async (day) => {
    const {
      stage,
      nodes: [a, b, kept],
    } = day;
    const edge = stage.world.addOutsider(
      'edge',
      '192.0.2.9',
      `
    cluster { name: simulated, listen: "192.0.2.9:6222", routes: ["nats://192.0.2.3:6222"]
      authorization { user: node, password: secret } }
    accounts { APP { jetstream: enabled, users: [{ user: app, password: secret }] }, SYS {} }
    system_account: SYS`,
    );
    edge.start();
    await day.create('S', 5);
    const client = stage.client('edge', { node: edge, stays: true });
    await day.fill('S', 1, client);
    day.cutPower([a, b]);
    day.empty([a, b]);
    day.start([a, b]);
    await day.healthSays(kept, /empty store on n1, n2/);
    edge.logged.clear();
    await day.rescue(kept);
    await day.fill('S', 1, client);
    await stage.eventually('LATER is created', () => api(client, 'STREAM.CREATE.LATER', { name: 'LATER' }));
    await day.fill('LATER', 1, client);
    assert.equal(edge.logged.has('peer.down'), false);
  },
);

day(
  'after the rescue of its origin, a mirror that is ahead stops, and one that is behind goes on',
  { nodes: 5, ...THIRD_TIER },
  async (day) => {
    const { stage, client } = day;
    const holders = await day.create('S', 10);
    const mirrors = new Map<string, boolean>();
    for (const name of day.nodes.map((_, at) => `M${at}`)) {
      await createStream(stage, name, { mirror: { name: 'S' } });
      mirrors.set(name, !holders.includes((await day.members(name))[0]!));
    }
    assert.equal(new Set(mirrors.values()).size, 2, 'some mirrors share a disk with the origin, and some do not');
    const disks = await day.snapshots(holders);
    day.cutPower();
    day.mount(holders, disks);
    day.start();
    await day.healthy();
    await day.fill('S', 15);
    for (const [name, isAhead] of mirrors) {
      await stage.eventually(`${name} ${isAhead ? 'stops' : 'goes on'}`, async () => {
        const info = await streamInfo(client, name);
        const hasStopped = JSON.stringify(info ?? {}).includes('the mirror has stopped');
        return hasStopped === isAhead && info?.state.messages === (isAhead ? 40 : 45);
      });
    }
  },
);

day('a stream whose only disk is emptied while it moves waits for one command', { nodes: 5 }, async (day) => {
  const { stage } = day;
  const [holder] = (await day.create('S', 20, { num_replicas: 1 })) as [ServerNode];
  for (const node of day.nodes) {
    node.onLog = (event, { stream, role }) => {
      if (event === 'group.leader' && stream === 'S' && role === 'learner') day.cutPower([holder]);
    };
  }
  await stage.eventually('the move begins', async () => {
    await api(stage.operator.system, 'SERVER.REMOVE', { peer: holder.name });
    return !holder.isRunning;
  });
  for (const node of day.nodes) node.onLog = undefined;
  day.empty([holder]);
  day.start([holder]);
  await stage.world.sleep(LONG_MS);
  await day.healthSays(holder, COMMAND);
  await day.rescue(holder);
  await day.healthy();
  await day.fill('S', 1);
  assert.equal((await day.members('S')).length, 1);
});
