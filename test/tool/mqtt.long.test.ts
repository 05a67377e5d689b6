import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectAsync, type MqttClient } from 'mqtt';
import type { MqttSessionInfo, MqttSessionSummary } from '../../src/base/api/mqtt-session-api.ts';
import { withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine, shellWords } from './command-line.ts';

test('mqtt sessions lists, shows and removes sessions, and spares the connected ones when asked for absent ones', () =>
  withServers({ nodes: 1, mqtt: '' }, async ({ first }) => {
    const millrace = new CommandLine(first.url);
    const sessions = (line: string) => ['mqtt', 'sessions', ...shellWords(line)];
    const listed = async (line = ''): Promise<string[]> =>
      ((await millrace.json(sessions(line))) as MqttSessionSummary[]).map((session) => session.client_id);
    const join = async (clientId: string): Promise<MqttClient> => {
      const client = await connectAsync({
        host: '127.0.0.1',
        port: first.mqttPort,
        clientId,
        clean: false,
        reconnectPeriod: 0,
      });
      await client.subscribeAsync(`home/${clientId}/#`, { qos: 1 });
      return client;
    };
    assert.equal(await millrace.output(sessions('')), 'No sessions.\n');
    const hub = await join('hub');
    for (const id of ['lamp.1', 'lamp 2']) await (await join(id)).endAsync();
    for (const state of ['on', 'off']) await hub.publishAsync('home/lamp.1/set', state, { qos: 1 });
    await waitFor('two absent sessions', async () => (await listed('--absent-for 1ms')).length === 2);

    assert.match(
      await millrace.output(sessions('ls')),
      /^hub +connected to n1 .*\nlamp 2 +absent .*\nlamp\.1 +absent /m,
    );
    assert.deepEqual(await listed('ls --prefix lamp.'), ['lamp.1']);
    const { filters, queued } = (await millrace.json(sessions('info lamp.1'))) as MqttSessionInfo;
    assert.deepEqual([filters, queued], [[{ filter: 'home/lamp.1/#', qos: 1 }], 2]);
    assert.match((await millrace.run(sessions('info gone'))).stderr, /there is no session gone/);

    assert.equal((await millrace.run(sessions('rm --force'))).code, 2, 'it never removes all sessions by default');
    assert.match((await millrace.run(sessions('rm hub'))).stderr, /not done without --force/);
    assert.equal(await millrace.output(sessions('rm --absent-for 1ms --force')), 'Removed 2 sessions.\n');
    assert.deepEqual(await listed(), ['hub']);
    const { code, stdout } = await millrace.run(sessions('rm hub gone --force'));
    assert.deepEqual([code, stdout], [1, 'Removed 1 session.\n']);
    await waitFor('the end of the connection', () => !hub.connected);
    assert.deepEqual(await listed(), []);
  }));
