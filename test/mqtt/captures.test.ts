/** Tests that a user's stream gets a message of QoS 2 exactly once, and before PUBREC. */
import assert from 'node:assert/strict';
import { REASON } from '../../src/mqtt/core/index.ts';
import { Dispatch } from '../../src/mqtt/publish/dispatch.ts';
import { Owners } from '../../src/mqtt/sessions/owners.ts';
import { Sessions } from '../../src/mqtt/sessions/sessions.ts';
import { HeldMessages } from '../../src/mqtt/store/held-messages.ts';
import { API_CODE, StoreError } from '../../src/mqtt/store/store-error.ts';
import { api, storedPayloads, streamInfo } from '../sim/clients/jetstream.ts';
import { faulty, sound, withAllFaulty, withFaulty } from '../sim/faulty.ts';
import { createStream, restart, scenario } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, LASTING, type Probe } from './probe.ts';

const ONE = { nodes: 1, mqtt: '' };
const THREE = { nodes: 3, mqtt: '' };
const FIRST = { qos: 2, messageId: 7 } as const;
const AGAIN = { ...FIRST, dup: true };
const FULL = { max_msgs: 1, discard: 'new' };
const WINDOW_MS = 20_000;

/** Returns a check that the stream, and a session that subscribes, have got exactly these payloads. */
async function prepare(stage: Stage, config: object = {}) {
  const num_replicas = stage.world.nodes.length;
  await createStream(stage, 'S', { subjects: ['t'], duplicate_window: WINDOW_MS * 1e6, num_replicas, ...config });
  const reader = await connect(stage, 'reader', LASTING);
  await reader.subscribe({ t: 2 });
  await reader.disconnect();
  return async (payloads: string[], stored = payloads): Promise<void> => {
    const delivered = await (await connect(stage, 'reader', LASTING)).drain();
    assert.deepEqual(
      delivered.map(({ payload }) => payload.toString()),
      payloads,
    );
    assert.deepEqual(await storedPayloads(stage.operator.admin, 'S'), stored);
  };
}

async function release(device: Probe): Promise<void> {
  device.wire.send({ cmd: 'pubrel', messageId: FIRST.messageId });
  assert.equal((await device.next('pubcomp')).reasonCode ?? 0, REASON.success);
}

async function heldCount(stage: Stage): Promise<number | undefined> {
  await stage.world.sleep(100);
  return (await streamInfo(stage.operator.admin, '$MQTT_qos2in'))?.state.messages;
}

scenario('a full stream refuses in PUBREC, and the packet id is free for another message', ONE, async (stage) => {
  const expectOnce = await prepare(stage, FULL);
  const device = await connect(stage, 'device', LASTING);
  const codes = [await device.publish('t', 'a', FIRST), await device.publish('t', 'b', FIRST)];
  await api(stage.operator.admin, 'STREAM.PURGE.S');
  assert.deepEqual([...codes, await device.publish('t', 'c', FIRST)], [0, REASON.quotaExceeded, 0]);
  await expectOnce(['a', 'c'], ['c']);
  assert.equal(await heldCount(stage), 0);
});

scenario('a client of 3.1.1 gets no PUBREC until a full stream has room', ONE, async (stage) => {
  const expectOnce = await prepare(stage, FULL);
  const first = await connect(stage, 'device', { clean: false });
  await first.publish('t', 'a', FIRST);
  first.send('t', 'b', FIRST);
  assert.equal(await first.ended(), undefined);
  await api(stage.operator.admin, 'STREAM.PURGE.S');
  await (await connect(stage, 'device', { clean: false })).publish('t', 'b', AGAIN);
  await expectOnce(['a', 'b'], ['b']);
});

scenario('PUBLISH and PUBREL may be repeated after a crash and beyond the duplicate window', ONE, async (stage) => {
  const expectOnce = await prepare(stage);
  for (const settings of [FIRST, AGAIN]) {
    const device = await connect(stage, 'device', LASTING);
    device.send('t', 'same', settings);
    await device.next('pubrec');
    assert.deepEqual(await storedPayloads(stage.operator.admin, 'S'), ['same']);
    await restart(stage, stage.world.nodes);
    await stage.world.sleep(2 * WINDOW_MS);
  }
  const device = await connect(stage, 'device', LASTING);
  await release(device);
  assert.equal(await heldCount(stage), 0);
  await device.publish('t', 'same', AGAIN);
  await expectOnce(['same', 'same']);
});

scenario(
  'another node adds the verdict of a node that has failed after its stream had stored',
  THREE,
  async (stage) => {
    const expectOnce = await prepare(stage);
    const device = await connect(stage, 'device', LASTING);
    await withFaulty(faulty(HeldMessages, { judge: () => new Promise(() => undefined) }), async () => {
      device.send('t', 'once', FIRST);
      await stage.world.sleep(500);
    });
    await restart(stage, [device.node]);
    await stage.world.sleep(2 * WINDOW_MS);
    await (await connect(stage, 'device', LASTING)).publish('t', 'once', AGAIN);
    await expectOnce(['once']);
  },
);

scenario('a late refusal of a former connection removes no message that has got its PUBREC', THREE, async (stage) => {
  const expectOnce = await prepare(stage, FULL);
  const former = await connect(stage, 'device', LASTING);
  await former.publish('t', 'a', FIRST);
  const judge = sound(HeldMessages, 'judge');
  const lateRefusals = faulty(HeldMessages, {
    async judge(held, isStored) {
      if (!isStored) await stage.world.sleep(8000);
      return judge.call(this, held, isStored);
    },
  });
  await withFaulty(lateRefusals, async () => {
    former.send('t', 'b', FIRST);
    await stage.world.sleep(500);
    await api(stage.operator.admin, 'STREAM.PURGE.S');
    const device = await connect(stage, 'device', { ...LASTING, at: 1 });
    device.send('t', 'b', AGAIN);
    await device.next('pubrec');
    await stage.world.sleep(8000);
    await release(device);
  });
  await expectOnce(['a', 'b'], ['b']);
});

scenario('a write that arrives after the release of its resent copy reaches no stream', THREE, async (stage) => {
  const expectOnce = await prepare(stage);
  const hold = sound(HeldMessages, 'hold');
  const lateFirstWrite = faulty(HeldMessages, {
    async hold(message, holding) {
      if (!holding.dup) await stage.world.sleep(8000);
      return hold.call(this, message, holding);
    },
  });
  const former = await connect(stage, 'device', LASTING);
  // The former node must not hear that it has lost the session.
  const deaf = [faulty(Owners, { isReachable: () => false }), faulty(Sessions, { evictSuperseded: () => undefined })];
  await withAllFaulty([lateFirstWrite, ...deaf], async () => {
    former.send('t', 'once', FIRST);
    await stage.world.sleep(500);
    await (await connect(stage, 'device', { ...LASTING, at: 1 })).publish('t', 'once', AGAIN);
    await stage.world.sleep(8000);
  });
  await expectOnce(['once']);
});

const HOLDS_WITHOUT_VERDICT = faulty(Dispatch, { isCaptured: () => false });

for (const next of ['PUBREL', 'PUBLISH'] as const) {
  scenario(`a message that was held without a verdict, as by 0.10, is stored at its ${next}`, ONE, async (stage) => {
    const expectOnce = await prepare(stage);
    await withFaulty(HOLDS_WITHOUT_VERDICT, async () => {
      const before = await connect(stage, 'device', LASTING);
      before.send('t', 'once', FIRST);
      await before.next('pubrec');
    });
    await restart(stage, stage.world.nodes);
    await stage.world.sleep(2 * WINDOW_MS);
    assert.deepEqual(await storedPayloads(stage.operator.admin, 'S'), []);
    const device = await connect(stage, 'device', LASTING);
    await (next === 'PUBREL' ? release(device) : device.publish('t', 'once', AGAIN));
    await expectOnce(['once']);
  });
}

scenario('a message that is stored at its PUBREL is not overtaken after a reconnect', ONE, async (stage) => {
  const expectOnce = await prepare(stage);
  const earlier = Array.from({ length: 40 }, (_, at) => at + 1);
  const last = earlier.length + 1;
  let device = await connect(stage, 'device', LASTING);
  const publish = (messageId: number): void => void device.send('t', `${messageId}`, { qos: 2, messageId });
  await withFaulty(HOLDS_WITHOUT_VERDICT, async () => {
    earlier.forEach(publish);
    await stage.world.sleep(200);
  });
  device = await connect(stage, 'device', LASTING);
  await stage.world.sleep(200);
  for (const messageId of earlier) device.wire.send({ cmd: 'pubrel', messageId });
  publish(last);
  await stage.world.sleep(500);
  device.wire.send({ cmd: 'pubrel', messageId: last });
  await stage.world.sleep(200);
  // With none of them open, a message is stored before its PUBREC again.
  publish(last + 1);
  await stage.world.sleep(200);
  await expectOnce([...earlier, last].map(String), [...earlier, last, last + 1].map(String));
});

scenario('a verdict that has outlived its message is removed after a crash', ONE, async (stage) => {
  await prepare(stage);
  const device = await connect(stage, 'device', LASTING);
  const remove = sound(HeldMessages, 'remove');
  const keptVerdicts = faulty(HeldMessages, {
    remove(what) {
      return 'isStored' in what
        ? Promise.reject(new StoreError(API_CODE.unavailable, 'late'))
        : remove.call(this, what);
    },
  });
  await withFaulty(keptVerdicts, async () => {
    await device.publish('t', 'a', FIRST);
  });
  assert.equal(await heldCount(stage), 1);
  await restart(stage, stage.world.nodes);
  await stage.eventually('the verdict is gone', async () => (await heldCount(stage)) === 0);
});
