/** Devices move from the reference server, whose executable is in PEER, to Millrace. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { join } from '../mqtt/real-device.ts';
import { CommandLine } from '../tool/command-line.ts';

const PEER = process.env['PEER'];

test('an import brings sessions, their waiting messages and retained ones', { skip: !PEER && 'needs PEER' }, () =>
  withServers({ nodes: 1, mqtt: '', binary: PEER! }, ({ first: old }) =>
    withServers({ nodes: 1, mqtt: '' }, async ({ first: ours }) => {
      const { client: lamp } = await join(old, 'lamp');
      await lamp.subscribeAsync(['lamp/#', 'all/+'], { qos: 1 });
      await lamp.endAsync();
      const { client: wall } = await join(old, 'wall');
      for (const topic of ['lamp/set', 'all/lights', 'lamp']) await wall.publishAsync(topic, 'on', { qos: 1 });
      await wall.publishAsync('fw/1.2', 'kept', { qos: 1, retain: true });
      await wall.endAsync();

      await new CommandLine(ours.url).output(['import', '--from', old.url, '--switch']);

      await (await join(ours, 'wall')).client.publishAsync('lamp/set', 'off', { qos: 1 });
      const { client: resumed, received } = await join(ours, 'lamp');
      await waitFor('the waiting messages', () => received.length >= 4);
      await resumed.subscribeAsync('fw/#');
      await waitFor('the retained message', () => received.length >= 5);
      assert.deepEqual(received, ['lamp/set on', 'all/lights on', 'lamp on', 'lamp/set off', 'fw/1.2 kept']);
    }),
  ),
);
