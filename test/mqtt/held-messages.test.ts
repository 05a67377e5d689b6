/** Tests that a message of QoS 2 is published exactly once, although its stream can't read it, or a PUBREL is late. */
import assert from 'node:assert/strict';
import { messageUnreadable } from '../../src/base/api/api-errors.ts';
import { REASON } from '../../src/mqtt/core/index.ts';
import { API_CODE, StoreError } from '../../src/mqtt/store/store-error.ts';
import { HELD, Streams } from '../../src/mqtt/store/streams.ts';
import { streamInfo } from '../sim/clients/jetstream.ts';
import { faulty, sound, withFaulty } from '../sim/faulty.ts';
import { scenario } from '../sim/scenario.ts';
import { connect, LASTING, login } from './probe.ts';

const APP = login('app');
const SETTINGS = { qos: 2, messageId: 1 } as const;
/** Long enough for a device to move to another node. */
const FREEZE_MS = 3000;

const get = sound(Streams, 'get');
const unreadable = faulty(Streams, {
  get(stream, selector) {
    if (stream !== HELD) return get.call(this, stream, selector);
    return Promise.reject(new StoreError(API_CODE.streamFailed, messageUnreadable(1, 'unavailable').description));
  },
});

for (const packet of ['PUBREL', 'PUBLISH'] as const) {
  const title = `a ${packet} whose held message can't be read now closes the connection, and succeeds on the next one`;
  scenario(title, { nodes: 1, mqtt: '' }, async (stage) => {
    const reader = await connect(stage, 'reader', APP);
    await reader.subscribe({ state: 1 });
    const first = await connect(stage, 'device', { ...APP, ...LASTING });
    const messageId = first.send('state', 'old', SETTINGS);
    await first.next('pubrec');
    await withFaulty(unreadable, async () => {
      if (packet === 'PUBREL') first.wire.send({ cmd: 'pubrel', messageId });
      else first.send('state', 'old', { ...SETTINGS, dup: true });
      assert.equal(await first.ended(), REASON.implementationSpecific);
    });
    const second = await connect(stage, 'device', { ...APP, ...LASTING });
    second.wire.send({ cmd: 'pubrel', messageId });
    assert.equal((await second.next('pubcomp')).reasonCode ?? 0, REASON.success);
    assert.equal(await second.publish('state', 'new', SETTINGS), REASON.success);
    assert.deepEqual(await reader.messages(), ['state=old q1', 'state=new q1']);
  });
}

for (const version of [4, 5] as const) {
  const title = `a late PUBREL of version ${version} does not release the next message with its packet id`;
  scenario(title, { nodes: 3, mqtt: '' }, async (stage) => {
    const { world, operator } = stage;
    const kept = { ...LASTING, version };
    const subscriber = await connect(stage, 'subscriber', LASTING);
    await subscriber.subscribe({ state: 2 });
    await subscriber.disconnect();
    const leader = (await streamInfo(operator.admin, HELD))?.cluster?.leader;
    const [first, second] = world.nodes.filter(({ name }) => name !== leader);
    const former = await connect(stage, 'device', { ...kept, node: first });
    const messageId = former.send('state', 'old', SETTINGS);
    await former.next('pubrec');
    first!.freeze(FREEZE_MS);
    const thawsAtMs = world.nowMs + FREEZE_MS;
    former.wire.send({ cmd: 'pubrel', messageId });

    const device = await connect(stage, 'device', { ...kept, node: second });
    device.wire.send({ cmd: 'pubrel', messageId });
    await device.next('pubcomp');
    device.send('state', 'new', SETTINGS);
    await device.next('pubrec');
    assert.ok(world.nowMs < thawsAtMs);
    await world.sleep(thawsAtMs - world.nowMs + FREEZE_MS);

    // As if the PUBREC had been lost.
    const next = await connect(stage, 'device', { ...kept, node: second });
    assert.equal(await next.publish('state', 'new', { ...SETTINGS, dup: true }), REASON.success);
    assert.deepEqual(await (await connect(stage, 'subscriber', LASTING)).messages(), ['state=old q2', 'state=new q2']);
  });
}
