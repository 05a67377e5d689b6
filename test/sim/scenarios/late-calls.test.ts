/** Calls that are held up on their way to the leader, while other clients carry on. */
import assert from 'node:assert/strict';
import type { RunningNode } from '../../../src/node/assembly/planned-stop.ts';
import { META_GROUP } from '../../../src/raft/index.ts';
import { connect } from '../../mqtt/probe.ts';
import { api, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import { privateOf } from '../probed.ts';
import { createStream, holdCall, scenario } from '../scenario.ts';

/** Longer than a client waits for an answer. */
const HELD_UP_MS = 6000;

for (const call of ['PURGE', 'DELETE']) {
  for (const cause of ['a link', 'a frozen node']) {
    const title = `a STREAM.${call} that ${cause} holds up spares the messages that follow its timeout`;
    scenario(title, { nodes: 3, inspected: {} }, async (stage) => {
      const { world, operator, inspector } = stage;
      await createStream(stage, 'S', { num_replicas: 3 });
      const leader =
        call === 'PURGE'
          ? world.node((await streamInfo(operator.admin, 'S'))!.cluster!.leader!)
          : world.node(inspector.processes[0]!.host.group(META_GROUP)!.status.leader!);
      const own = world.nodes.find((node) => node !== leader)!;
      const caller = stage.client('caller', { node: own, stays: true });
      const publisher = stage.client('publisher', { node: leader, stays: true });
      await Promise.all([caller.connected(), publisher.connected(), world.sleep(500)]);

      const holding = cause === 'a link' ? holdCall(own, `STREAM.${call}`) : undefined;
      if (holding === undefined) own.freeze(HELD_UP_MS);
      void api(caller, `STREAM.${call}.S`);
      await world.sleep(HELD_UP_MS - 500);
      assert.match((await publisher.request('S', 'later'))!.payload, /"seq":1/);
      (await holding)?.();
      await world.sleep(HELD_UP_MS);
      assert.deepEqual(await storedPayloads(publisher, 'S'), ['later']);
    });
  }
}

scenario('a call in time succeeds although the latest heartbeat was held up', { nodes: 3 }, async (stage) => {
  const { world, operator } = stage;
  await createStream(stage, 'S', { num_replicas: 3 });
  const leader = world.node((await streamInfo(operator.admin, 'S'))!.cluster!.leader!);
  const own = world.nodes.find((node) => node !== leader)!;
  const caller = stage.client('caller', { node: own, stays: true });
  await Promise.all([caller.connected(), world.sleep(500)]);

  // Such a heartbeat makes the leader's clock seem behind, until the next one arrives.
  const { fitness } = (privateOf(own.server!, '#node') as RunningNode).cluster.host;
  const onClockOf = fitness.onClockOf.bind(fitness);
  let attempts = 0;
  fitness.onClockOf = (node, ownMs) => onClockOf(node, ++attempts === 1 ? ownMs - HELD_UP_MS : ownMs);
  assert.equal((await api<{ success: boolean }>(caller, 'STREAM.PURGE.S'))?.success, true);
  assert.equal(attempts, 2);
});

for (const call of ['CREATE', 'DELETE']) {
  const title = `a shared subscription keeps its messages if a member joins before the late CONSUMER.${call} of the last one`;
  scenario(title, { nodes: 3, mqtt: '' }, async (stage) => {
    const { world, operator } = stage;
    const filter = '$share/g/jobs';
    await (await connect(stage, 'first')).subscribe({ other: 1 });
    const leader = world.node((await streamInfo(operator.admin, '$MQTT_msgs'))!.cluster!.leader!);
    const last = await connect(stage, 'last', { node: world.nodes.find((node) => node !== leader)! });
    await last.subscribe({ [filter]: 1 });
    const holding = holdCall(last.node, `CONSUMER.${call}.$MQTT_msgs`);
    const leaving = last.unsubscribe(filter);
    const send = await holding;

    // It takes one message at a time, so the others are still in the store when the call arrives.
    const next = await connect(stage, 'next', { node: leader, version: 5, properties: { receiveMaximum: 1 } });
    await next.subscribe({ [filter]: 1 });
    const publisher = await connect(stage, 'publisher', { node: leader });
    const jobs = Array.from({ length: 8 }, (_, at) => `${at}`);
    for (const job of jobs) await publisher.publish('jobs', job, { qos: 1 });
    const consumers = async (): Promise<string[]> => {
      type Listed = { consumers: { created: string; config: { deliver_group?: string } }[] };
      const { consumers } = (await api<Listed>(operator.admin, 'CONSUMER.LIST.$MQTT_msgs'))!;
      return consumers.filter(({ config }) => config.deliver_group).map(({ created }) => created);
    };
    const before = await consumers();
    send();
    await leaving;
    await world.sleep(1000);
    assert.deepEqual(await consumers(), before);
    assert.deepEqual((await next.drain()).map(({ payload }) => payload.toString()).sort(), jobs);
  });
}
