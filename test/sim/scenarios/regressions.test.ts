/** Tests sequences in which random runs have found defects. Each test also shows that it has reached its branch. */
import assert from 'node:assert/strict';
import type { NodeId, Seq } from '../../../src/base/brand.ts';
import { UnavailableError } from '../../../src/base/errors.ts';
import { HEARTBEAT_MS } from '../../../src/base/time-limits.ts';
import { LAST_MESSAGES_MS } from '../../../src/jetstream/time-limits.ts';
import { type GroupStatus, META_GROUP } from '../../../src/raft/index.ts';
import { MemoryLoss } from '../../../src/raft/group/repair/memory-loss.ts';
import { DiskWait } from '../../../src/storage/disk-wait.ts';
import { GroupStorage } from '../../../src/storage/index.ts';
import { encodeMessage, type SubmissionOutcome } from '../../../src/stream/index.ts';
import { Stream } from '../../../src/stream/stream.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { PROMPT_MS } from '../answers/answers.ts';
import { checkCauses } from '../causes/causes.ts';
import type { Client } from '../clients/client.ts';
import { addStream, api, fetch, NS_PER_MS, settledMembers } from '../clients/jetstream.ts';
import { faulty, sound, withAllFaulty, withFaulty } from '../faulty.ts';
import { groupOf, type Replica } from '../inspector.ts';
import { NO_FRAME_FAULTS } from '../machine/frame-faults.ts';
import { contentOf, createStream, publishAll, restart, scenario, type ScenarioOptions } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

const INSPECTED = { nodes: 3, inspected: {} };
/** A follower that misses a few entries needs a checkpoint. */
const SHORT_LOGS = { nodes: 3, inspected: { afterEntries: 10, trailingEntries: 2 } };
/** Random runs attach the checkers of causes themselves. */
const WITH_CAUSES: ScenarioOptions = {
  ...INSPECTED,
  isTestOnly: true,
  prepare: (world) => {
    checkCauses(world, { seed: 1, keepsCommits: false });
  },
};
const HOUR_MS = 3_600_000;

interface Cast {
  readonly leader: ServerNode;
  readonly follower: ServerNode;
  readonly third: ServerNode;
  readonly publish: (messages: number) => Promise<void>;
}

/** Creates the stream S on all nodes. Its leader also leads the catalogue, and has the administrator's connection. */
async function castOf(stage: Stage, config: object = {}): Promise<Cast> {
  const { world, operator } = stage;
  const [leader, follower, third] = [
    operator.admin.node,
    ...world.nodes.filter((node) => node !== operator.admin.node),
  ];
  await createStream(stage, 'S', { num_replicas: world.nodes.length, ...config });
  await api(operator.system, 'META.LEADER.STEPDOWN', { placement: { preferred: leader.name } });
  await lead(stage, leader);
  const history = new PublishHistory(stage, 'S');
  const publish = (messages: number) => publishAll(stage, history, { messages, inFlight: 1 });
  return { leader, follower: follower!, third: third!, publish };
}

async function lead(stage: Stage, { name }: ServerNode): Promise<void> {
  const { admin } = stage.operator;
  await stage.eventually(`${name} leads S`, async () => {
    if ((await settledMembers(admin, 'S'))?.[0] === name) return true;
    await api(admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: name } });
    return false;
  });
}

/** The status of the first stream. `replicaOn` can't tell it for a memory stream, which the inspector doesn't follow. */
function statusAt({ inspector }: Stage, { name }: ServerNode): GroupStatus | undefined {
  const { host } = inspector.processes.find(({ node }) => node === name)!;
  return [...host.groups()].find(({ id }) => id !== META_GROUP)?.status;
}

/** Resolves as soon as a node leads S. With slow disks it is not ready yet. */
function elected({ world, inspector }: Stage): Promise<Replica> {
  const leader = () => inspector.replicasOf('S').find(({ handle }) => handle.status.role === 'leader');
  return world.within(5000, 'S has a leader', leader, 1);
}

/** The node gets no frames of Raft until the returned function is called. Its links stay up. */
function deafen({ world }: Stage, { name }: ServerNode): () => void {
  Object.assign(world.network.frameFaults, { receiver: name, lossChance: 1, maxDelayMs: 1 });
  return () => Object.assign(world.network.frameFaults, NO_FRAME_FAULTS);
}

/** Publishes while the follower hears nothing, until the leader's log no longer reaches it. */
async function leaveBehind(stage: Stage, { follower, publish }: Cast): Promise<void> {
  const mend = deafen(stage, follower);
  await publish(40);
  await stage.world.sleep(2000);
  mend();
}

scenario('a follower reports the position of a checkpoint only when it has its state', SHORT_LOGS, async (stage) => {
  const restores: { readonly index: number; readonly reported: number }[] = [];
  stage.inspector.watch('S', () => ({
    restored: ({ handle }, index) => restores.push({ index, reported: handle.status.lastApplied }),
  }));
  const cast = await castOf(stage);
  await leaveBehind(stage, cast);
  const { index, reported } = await stage.eventually('the follower has got a checkpoint', () => restores[0]);
  assert.ok(reported < index, `it reported ${reported} while it restored ${index}`);
  await lead(stage, cast.follower);
  await contentOf(stage, 'S', 40);
});

scenario(
  'a spare follower needs no checkpoint, and refuses a direct get within a heartbeat',
  { ...SHORT_LOGS, ...THIRD_TIER, isTestOnly: true },
  async (stage) => {
    const { world, inspector } = stage;
    const { follower } = await castOf(stage, { allow_direct: false });
    follower.volume.syncMs = 5;
    const client = stage.client('reader', { node: follower });
    await client.connected();
    for (let messages = 1; messages <= 60; messages++) {
      for (let left = messages; left > 0; left--) await client.request('S', 'x');
      const askedMs = world.nowMs;
      assert.equal((await client.request('$JS.API.DIRECT.GET.S', '{"seq":1}'))?.status, 503);
      const tookMs = world.nowMs - askedMs;
      assert.ok(tookMs < HEARTBEAT_MS + PROMPT_MS, `it took ${tookMs} ms`);
    }
    assert.equal(inspector.checkpointOffersOf('S'), 0);
  },
);

scenario(
  'a follower refuses a checkpoint whose stored entries a late append has deleted',
  SHORT_LOGS,
  async (stage) => {
    const { world } = stage;
    const cast = await castOf(stage);
    const append = sound(GroupStorage, 'append');
    let lateAppends = 0;
    const counting = faulty(GroupStorage, {
      append(batch, entries) {
        if (this.staged !== undefined) lateAppends++;
        append.call(this, batch, entries);
      },
    });
    // Otherwise the follower would accept the checkpoint only after the stall, and so after the append.
    const openGate = faulty(DiskWait, { isClosed: false });
    await withAllFaulty([counting, openGate], async () => {
      // Two messages keep the follower's disk busy. The third waits for them, and so will the chunks.
      cast.follower.volume.syncMs = 10_000;
      for (let count = 0; count < 3; count++) {
        await cast.publish(1);
        await world.sleep(200);
      }
      cast.follower.volume.syncMs = 1;
      await leaveBehind(stage, cast);
      await lead(stage, cast.follower);
    });
    assert.equal(lateAppends, 1);
    await contentOf(stage, 'S', 43);
  },
);

scenario('a follower learns of its lost writes from a peer that got none of its promises', INSPECTED, async (stage) => {
  const { world } = stage;
  const { leader, follower, third, publish } = await castOf(stage);
  await world.sleep(2000);
  const earlier = follower.volume.copy();
  await publish(3);
  await world.sleep(500);
  for (const node of [leader, follower]) node.cutPower();
  follower.volume = earlier;
  const informers: unknown[] = [];
  follower.onLog = (event, { peer }) => event === 'node.amnesia' && informers.push(peer);
  follower.start();
  await world.sleep(2000);
  assert.deepEqual(informers, [third.name]);
  leader.start();
  await contentOf(stage, 'S', 3);
});

scenario('messages expire under a leader whose clock is hours behind the log', INSPECTED, async (stage) => {
  const { follower, publish } = await castOf(stage, { max_age: 1e9 });
  follower.setClock(-2 * HOUR_MS);
  await publish(3);
  await lead(stage, follower);
  const { instance, process } = stage.inspector.replicaOn('S', follower);
  const { messages, lastTimestampUs } = instance.state();
  assert.equal(messages, 3);
  assert.ok(lastTimestampUs - process.wallUs() > 1000 * HOUR_MS);
  await stage.world.within(2000, 'the messages expire', () => instance.state().messages === 0);
});

scenario('a new leader refuses a purge until it has applied all that was acknowledged', INSPECTED, async (stage) => {
  const { world } = stage;
  const { leader, publish } = await castOf(stage);
  await publish(3);
  for (const node of world.nodes) node.volume.syncMs = 20;
  leader.kill();
  const { instance } = await elected(stage);
  const purge = { op: 'purge', filter: undefined, seq: undefined, keep: undefined } as const;
  await assert.rejects(instance.execute(purge), { reason: 'notReady' });
  await stage.eventually('it is ready', () => instance.status.ready);
  assert.deepEqual(await instance.execute(purge), { kind: 'done', purged: 3 });
});

scenario(
  'a leader with an outdated catalogue does not take a group back to its former members',
  INSPECTED,
  async (stage) => {
    const { world, operator } = stage;
    const { leader } = await castOf(stage);
    assert.ok(await api(operator.admin, 'STREAM.UPDATE.S', { name: 'S', num_replicas: 1 }));
    await stage.eventually('S has one replica', () => stage.inspector.replicasOf('S').length === 1);
    const { handle } = stage.inspector.replicaOn('S', leader);
    const former = { voters: world.nodes.map(({ name }) => name as NodeId), learners: [], generation: 0 };
    await assert.rejects(handle.changeMembership(former));
    assert.deepEqual([handle.status.voters, handle.status.learners], [[leader.name], []]);
  },
);

scenario(
  'a leader that is elected after a restart keeps the rules of its log while a member is down',
  INSPECTED,
  async (stage) => {
    const { world } = stage;
    const { leader, follower, publish } = await castOf(stage);
    await publish(1);
    for (const node of world.nodes) node.kill();
    for (const node of [leader, follower]) {
      node.volume.syncMs = 20;
      node.start();
    }
    const { instance } = await elected(stage);
    assert.equal(instance.state().lastSeq, 0);
    const message = encodeMessage({ subject: Buffer.from('S'), headers: Buffer.alloc(0), payload: Buffer.alloc(0) });
    await stage.eventually('the batch is stored', async () => {
      const outcome = await new Promise<SubmissionOutcome>((settle) => {
        instance.submit({ messages: Buffer.concat([message, message]), count: 2, settle });
      });
      return outcome.kind === 'applied';
    });
    // Under the first rules, all messages of a batch have the same time.
    assert.equal(instance.timeOf(3 as Seq), instance.timeOf(2 as Seq) + 1);
  },
);

async function expectConsumers(stage: Stage, names: readonly string[]): Promise<void> {
  await stage.healthy();
  for (const node of stage.world.nodes) {
    await lead(stage, node);
    const known = await api<{ consumers: string[] }>(stage.operator.admin, 'CONSUMER.NAMES.S');
    assert.deepEqual(known?.consumers, names, node.name);
  }
}

scenario('a memory stream keeps its consumers if the reports of their pages come late', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  await castOf(stage, { storage: 'memory' });
  await stage.addConsumer('S.kept', {});
  let lateReports = 0;
  const late = faulty(MemoryLoss, {
    persistentAt() {
      lateReports++;
      return [];
    },
  });
  for (const node of world.nodes) node.kill();
  await withFaulty(late, async () => {
    for (const node of world.nodes) node.start();
    await stage.eventually('the members have reported their loss several times', () => lateReports > 30);
  });
  assert.ok(world.nodes.every(({ logged }) => !logged.has('group.beginsAgainEmpty')));
  await expectConsumers(stage, ['kept']);
});

scenario('a member passes on no pages of a memory stream while it writes newer ones', { nodes: 5 }, async (stage) => {
  const { world } = stage;
  const { follower: oldest, third: middle } = await castOf(stage, { storage: 'memory' });
  for (const [name, next] of [
    ['a', oldest],
    ['b', middle],
    ['c', undefined],
  ] as const) {
    await stage.addConsumer(`S.${name}`, {});
    await world.sleep(200);
    next?.kill();
  }
  for (const node of world.nodes) node.kill();
  const persistentAt = sound(MemoryLoss, 'persistentAt');
  const writers = new Set<MemoryLoss>();
  const answers: unknown[] = [];
  const watched = faulty(MemoryLoss, {
    persistentAt(from, notice, group) {
      // The oldest member can ask only the middle one, whose disk becomes slow when the newest pages reach it.
      if (from === oldest.name && !writers.has(this)) return [];
      const actions = persistentAt.call(this, from, notice, group);
      if (writers.size === 0 && actions[0]?.kind === 'write') {
        writers.add(this);
        middle.volume.syncMs = 2000;
      }
      if (from !== oldest.name || actions[0]?.kind !== 'run') return actions;
      answers.push(actions[0].actions[Symbol.asyncIterator]().next());
      return [];
    },
  });
  await withFaulty(watched, async () => {
    for (const node of world.nodes) node.start();
    await stage.eventually('the oldest member has asked the writing one', () => answers.length > 0);
  });
  assert.deepEqual(await answers[0], { done: true, value: undefined });
  middle.volume.syncMs = 1;
  await expectConsumers(stage, ['a', 'b', 'c']);
});

scenario('a follower keeps the consumers of a checkpoint if another one follows at once', SHORT_LOGS, async (stage) => {
  const cast = await castOf(stage, { storage: 'memory' });
  const restore = sound(Stream, 'restore');
  let isRestored = false;
  const slow = faulty(Stream, {
    async restore(checkpoint) {
      await restore.call(this, checkpoint);
      await stage.addConsumer('S.b', {});
      await stage.world.sleep(500);
      isRestored = true;
    },
  });
  deafen(stage, cast.follower);
  await stage.addConsumer('S.a', {});
  await withFaulty(slow, async () => {
    await leaveBehind(stage, cast);
    await stage.eventually('the follower has got a checkpoint', () => isRestored);
  });
  await stage.world.sleep(500);
  await restart(stage, stage.world.nodes);
  await expectConsumers(stage, ['a', 'b']);
});

/** Restarts all nodes. Resolves when `slow` has decided to begin S again, and knows a leader. */
async function restartUntilLed(stage: Stage, slow: ServerNode): Promise<void> {
  for (const node of stage.world.nodes) node.kill();
  for (const node of stage.world.nodes) node.start();
  await stage.eventually('S has a leader', () => {
    return slow.logged.has('group.beginsAgainEmpty') && statusAt(stage, slow)?.leader;
  });
}

scenario('a member that a leader reaches while it begins again is repaired instead', INSPECTED, async (stage) => {
  const { world } = stage;
  const { third: slow } = await castOf(stage, { storage: 'memory' });
  // A slow write goes first, so that the new beginning and the leader's entries share the next one.
  slow.onLog = (event) => {
    if (event !== 'group.beginsAgain') return;
    slow.volume.syncMs = 4000;
    void addStream(stage.operator.admin, 'OTHER', {});
  };
  await restartUntilLed(stage, slow);
  slow.volume.syncMs = 1;
  await world.sleep(8000);
  await stage.healthy();
});

scenario('a member that begins again answers in a new term only when it has stored it', WITH_CAUSES, async (stage) => {
  const { world } = stage;
  const { third: slow } = await castOf(stage, { storage: 'memory' });
  await stage.addConsumer('S.kept', {});
  await world.sleep(500);
  slow.onLog = (event) => {
    if (event === 'group.beginsAgainEmpty') slow.volume.syncMs = 5000;
  };
  await restartUntilLed(stage, slow);
  // It has forgotten that leader when its first write ends, and hears it again during the second.
  const mend = deafen(stage, slow);
  await stage.eventually('it counts again', () => statusAt(stage, slow)?.repairing === false);
  mend();
  await world.sleep(1000);
  slow.volume.syncMs = 1;
  await expectConsumers(stage, ['kept']);
});

scenario('a replica that is closed in the middle of a step promises nothing unwritten', INSPECTED, async (stage) => {
  const { follower, third } = await castOf(stage);
  const { host, handle } = stage.inspector.replicaOn('S', follower);
  const { machine } = groupOf(handle);
  const [{ term }, statusChanged] = [handle.status, machine.statusChanged.bind(machine)];
  machine.statusChanged = (status) => {
    statusChanged(status);
    if (status.term > term) void host.closeGroup(handle.id);
  };
  void api(stage.operator.admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: third.name } });
  await stage.eventually('the replica is closed', () => !groupOf(handle).isInUse);
  assert.equal(groupOf(handle).storage.term, term);
});

scenario('a leader that refuses its new configuration once gets it again', { nodes: 3 }, async (stage) => {
  const { admin } = stage.operator;
  await createStream(stage, 'S');
  const execute = sound(Stream, 'execute');
  let calls = 0;
  const overloaded = faulty(Stream, {
    execute(operation) {
      if (++calls > 1) return execute.call(this, operation);
      return Promise.reject(new UnavailableError('overloaded', 'too many operations wait'));
    },
  });
  await withFaulty(overloaded, async () => {
    await api(admin, 'STREAM.UPDATE.S', { name: 'S', max_msgs: 1 });
    await stage.eventually('the replicas agree', () => stage.operator.replicasAgree());
  });
  assert.equal(calls, 2);
});

scenario('a replica appends nothing to a log that it is discarding', INSPECTED, async (stage) => {
  const { follower, publish } = await castOf(stage);
  await publish(3);
  await stage.eventually('the replicas agree', () => stage.operator.replicasAgree());
  const group = groupOf(stage.inspector.replicaOn('S', follower).handle);
  const { core } = group;
  const { lastIndex } = core;
  follower.volume.syncMs = 1000;
  const discarded = new Promise<void>((resolve) => {
    group.leaveQuorum('discard', resolve);
  });
  await publish(3);
  assert.equal(group.core, core);
  await discarded;
  assert.equal(core.lastIndex, lastIndex);
  follower.volume.syncMs = 1;
  await stage.eventually('the replicas agree again', () => stage.operator.replicasAgree());
});

/**
 * A worker's node stalls while it waits for a former leader's last messages. The wait and the worker's request both
 * expire, and then the delivery arrives. `pull` sends that request. Resolves when the node runs again.
 */
async function stallBeforeLastDelivery(stage: Stage, config: object, pull: (worker: Client) => void): Promise<Client> {
  const { world, operator } = stage;
  const { leader, follower, third, publish } = await castOf(stage);
  await stage.addConsumer('S.C', config);
  const worker = stage.client('worker', { node: follower, stays: true });
  await worker.connected();
  pull(worker);
  await world.sleep(50);
  const mend = world.network.cut(leader.host, follower.host);
  await publish(1);
  await world.sleep(10);
  void api(operator.admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: third.name } });
  await world.within(1000, 'the new leader is known', () => statusAt(stage, follower)?.leader === third.name, 0.01);
  // Once the new leader has asked what arrived, the node would drop the former one's delivery.
  const mendToo = world.network.cut(third.host, follower.host);
  await world.sleep(20);
  follower.freeze(2500);
  await world.sleep(LAST_MESSAGES_MS);
  mend();
  await world.sleep(follower.frozenUntilMs - world.nowMs + 50);
  mendToo();
  return worker;
}

function pullOne(worker: Client, reply: string): void {
  worker.publish('$JS.API.CONSUMER.MSG.NEXT.S.C', JSON.stringify({ batch: 1, expires: 1000 * NS_PER_MS }), { reply });
}

for (const ack_policy of ['explicit', 'none']) {
  scenario(
    `a node that wakes up passes on a former leader's delivery before it ends the request (acks: ${ack_policy})`,
    { ...INSPECTED, isTestOnly: true },
    async (stage) => {
      const statuses: number[] = [];
      await stallBeforeLastDelivery(stage, { ack_policy }, (worker) => {
        // Like a client library, the worker leaves its inbox when the request has ended.
        const leave = worker.subscribe('inbox', ({ status }) => {
          statuses.push(status);
          leave();
        });
        pullOne(worker, 'inbox');
      });
      assert.deepEqual(statuses, [0]);
    },
  );
}

scenario(
  "a job comes again if its worker has left while a former leader's delivery waited at a stalled node",
  { ...INSPECTED, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const worker = await stallBeforeLastDelivery(stage, { ack_wait: 3000 * NS_PER_MS }, (leaving) => {
      const leave = leaving.subscribe('inbox', () => assert.fail('the worker is answered before it leaves'));
      pullOne(leaving, 'inbox');
      world.clients.after(1000, leave);
    });
    const pull = () => fetch(world, worker, { consumer: 'S.C', batch: 1, expiresMs: 1000 });
    const again = await stage.eventually('the job comes again', async () => (await pull())[0]);
    assert.deepEqual([again.seq, again.consumerSeq, again.attempt], [1, 2, 1]);
  },
);
