/** Devices move from the reference server, whose executable is in PEER, to Millrace. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, type MqttClient } from 'mqtt';
import { type ServerProcess, withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine } from '../tool/command-line.ts';

const PEER = process.env['PEER'];

/** Connects with a persistent session. `received` gets the topic and payload of each message. */
function join({ mqttPort: port }: ServerProcess, clientId: string, received: string[] = []): Promise<MqttClient> {
  const client = connect({ host: '127.0.0.1', port, clientId, clean: false, reconnectPeriod: 0 });
  client.on('message', (topic, payload) => received.push(`${topic} ${String(payload)}`));
  return new Promise((resolve, reject) => {
    client.once('error', reject).once('connect', () => {
      resolve(client);
    });
  });
}

test('an import brings sessions, their waiting messages and retained ones', { skip: !PEER && 'needs PEER' }, () =>
  withServers({ nodes: 1, mqtt: '', binary: PEER! }, ({ first: old }) =>
    withServers({ nodes: 1, mqtt: '' }, async ({ first: ours }) => {
      const lamp = await join(old, 'lamp');
      await lamp.subscribeAsync(['lamp/#', 'all/+'], { qos: 1 });
      await lamp.endAsync();
      const wall = await join(old, 'wall');
      for (const topic of ['lamp/set', 'all/lights', 'lamp']) await wall.publishAsync(topic, 'on', { qos: 1 });
      await wall.publishAsync('fw/1.2', 'kept', { qos: 1, retain: true });
      await wall.endAsync();

      await new CommandLine(ours.url).output(['import', '--from', old.url, '--switch']);

      await (await join(ours, 'wall')).publishAsync('lamp/set', 'off', { qos: 1 });
      const received: string[] = [];
      const resumed = await join(ours, 'lamp', received);
      await waitFor('the waiting messages', () => received.length >= 4);
      await resumed.subscribeAsync('fw/#');
      await waitFor('the retained message', () => received.length >= 5);
      assert.deepEqual(received, ['lamp/set on', 'all/lights on', 'lamp on', 'lamp/set off', 'fw/1.2 kept']);
    }),
  ),
);
