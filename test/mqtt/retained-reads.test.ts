/** Tests which requests a subscription makes for its retained messages. */
import assert from 'node:assert/strict';
import { StreamLink } from '../../src/mqtt/store/stream-link.ts';
import { faulty, sound, withFaulty } from '../sim/faulty.ts';
import { scenario } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, login } from './probe.ts';

const APP = login('app');

/** Retains `count` messages below `home/<home>/`. */
async function retain(stage: Stage, home: string, count: number, payload = 'on'): Promise<void> {
  const writer = await connect(stage, `writer-${home}`, APP);
  for (let n = 0; n < count; n++) await writer.publish(`home/${home}/${n}`, payload, { qos: 1, retain: true });
}

/** Returns the number of messages, and the kinds of the broker's reads. `isOld`: its header has no effect. */
async function subscribe(stage: Stage, filter: string, { at = 0, isOld = false } = {}): Promise<[number, string[]]> {
  const call = sound(StreamLink, 'call');
  const reads: string[] = [];
  const noting = faulty(StreamLink, {
    call<T>(this: StreamLink, name: string, body?: object, headers?: Buffer) {
      const read = /^(STREAM\.MSG\.GET|CONSUMER\.CREATE)\.\$MQTT_rmsgs/.exec(name)?.[1];
      if (read !== undefined) reads.push(read);
      return call.call(this, name, body, isOld ? undefined : headers) as Promise<T>;
    },
  });
  const reader = await connect(stage, 'reader', { ...APP, at });
  let count = 0;
  await withFaulty(noting, async () => {
    await reader.subscribe({ [filter]: 0 });
    count = (await reader.messages()).length;
  });
  return [count, reads];
}

scenario('a few retained messages take one request and no consumer', { nodes: 3, mqtt: '' }, async (stage) => {
  await retain(stage, 'few', 10);
  await retain(stage, 'many', 65);
  await retain(stage, 'large', 2, 'x'.repeat(20_000));
  for (const at of [0, 1, 2]) assert.deepEqual(await subscribe(stage, 'home/few/#', { at }), [10, ['STREAM.MSG.GET']]);
  assert.deepEqual(await subscribe(stage, '+/+/7'), [2, ['STREAM.MSG.GET']]);
  assert.deepEqual(await subscribe(stage, 'home/none/#'), [0, ['STREAM.MSG.GET']]);
  assert.deepEqual(await subscribe(stage, 'home/many/#'), [65, ['STREAM.MSG.GET', 'CONSUMER.CREATE']]);
  assert.deepEqual(await subscribe(stage, 'home/large/#'), [2, ['STREAM.MSG.GET', 'CONSUMER.CREATE']]);
});

scenario(
  'a server that refuses that request is read by consumers for a while',
  { nodes: 1, mqtt: '' },
  async (stage) => {
    await retain(stage, 'few', 3);
    assert.deepEqual(await subscribe(stage, 'home/#', { isOld: true }), [3, ['STREAM.MSG.GET', 'CONSUMER.CREATE']]);
    assert.deepEqual(await subscribe(stage, 'home/#'), [3, ['CONSUMER.CREATE']]);
    await stage.world.sleep(60_000);
    assert.deepEqual(await subscribe(stage, 'home/#'), [3, ['STREAM.MSG.GET']]);
  },
);
