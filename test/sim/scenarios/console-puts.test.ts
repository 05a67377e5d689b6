/** Tests the console's put over a key that its page has shown. */
import assert from 'node:assert/strict';
import type { ApiMessage } from '../../../src/monitoring/console/actions/stored-messages.ts';
import { press } from '../clients/console.ts';
import { api, streamInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

scenario('a new value reaches the stream to which its bucket republishes', { nodes: 1 }, async (stage) => {
  const { world, operator } = stage;
  await createStream(stage, 'COPY', { subjects: ['copy.>'] });
  await createStream(stage, 'KV_b', { subjects: ['$KV.b.>'], republish: { src: '$KV.b.>', dest: 'copy.>' } });
  await operator.admin.request('copy.other', 'shifts the sequences');
  await operator.admin.request('$KV.b.key', 'first');
  const user = { node: world.nodes[0]!, identity: { account: 'APP', isSystemAccount: false, user: 'app' } };
  const put = (more?: object) =>
    press(world, user, 'putKey', { account: 'APP', bucket: 'b', key: 'key', data: '', revision: 1, ...more });
  assert.deepEqual([await put(), await put(), await put({ consent: '2' })], [200, 409, 200]);
  await world.sleep(1000);
  assert.equal((await streamInfo(operator.admin, 'COPY'))?.state.messages, 4);
});

scenario(
  "the console's own headers don't keep a value out of a bucket with a small limit",
  { nodes: 1 },
  async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'KV_b', { subjects: ['$KV.b.>'], max_msg_size: 8 });
    await createStream(stage, 'TINY', { max_bytes: 60 });
    await operator.admin.request('$KV.b.key', 'first');
    const user = { node: world.nodes[0]!, identity: { account: 'APP', isSystemAccount: false, user: 'app' } };
    const value = { account: 'APP', data: btoa('12345678'), id: 'once' };
    const put = (more?: object) => press(world, user, 'putKey', { ...value, bucket: 'b', key: 'key', ...more });
    assert.deepEqual(
      [await put({ revision: 1 }), await put({ revision: 1 }), await put({ consent: '2' })],
      [200, 409, 200],
    );
    assert.equal(await press(world, user, 'publish', { ...value, stream: 'KV_b', subject: '$KV.b.other' }), 200);
    assert.equal((await streamInfo(operator.admin, 'KV_b'))?.state.messages, 4);
    assert.equal(await press(world, user, 'publish', { ...value, stream: 'TINY', subject: 'TINY' }), 200);
    assert.equal((await streamInfo(operator.admin, 'TINY'))?.state.messages, 1);
  },
);

scenario('the console can shorten a value in a full bucket', { nodes: 1 }, async (stage) => {
  const { world, operator } = stage;
  await createStream(stage, 'KV_b', {
    subjects: ['$KV.b.>'],
    max_bytes: 1000,
    discard: 'new',
    max_msgs_per_subject: 1,
  });
  await operator.admin.request('$KV.b.key', 'x'.repeat(40));
  await operator.admin.request('$KV.b.rest', 'x'.repeat(840));
  const user = { node: world.nodes[0]!, identity: { account: 'APP', isSystemAccount: false, user: 'app' } };
  const put = { account: 'APP', bucket: 'b', key: 'key', data: btoa('x'), id: 'once', revision: 1 };
  assert.equal(await press(world, user, 'putKey', put), 200);
});

scenario(
  'a new value has no condition for other streams to refuse, and can be repeated',
  { nodes: 1 },
  async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'KV_b', { subjects: ['$KV.b.>'] });
    await operator.admin.request('$KV.b.key', 'first');
    const user = { node: world.nodes[0]!, identity: { account: 'APP', isSystemAccount: false, user: 'app' } };
    const put = (id: string) =>
      press(world, user, 'putKey', { account: 'APP', bucket: 'b', key: 'key', data: '', revision: 1, id });
    assert.deepEqual([await put('once'), await put('once'), await put('onc')], [200, 200, 409]);
    const { message } = (await api(operator.admin, 'STREAM.MSG.GET.KV_b', { last_by_subj: '$KV.b.key' })) as {
      message: ApiMessage;
    };
    assert.deepEqual([message.seq, atob(message.hdrs!)], [2, 'NATS/1.0\r\nNats-Msg-Id: console-once\r\n\r\n']);
  },
);
