import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mqttStartProblem, planReload } from '../../src/config/index.ts';
import { load, problemsOf } from './fixture.ts';

const optionsOf = (block: string, others = '') => load(`${others}\nmqtt { ${block} }`).options;

test('an mqtt block without a port opens no listener, and is not checked', () => {
  assert.equal(optionsOf('no_auth_user: nobody').mqtt, undefined);
  assert.equal(mqttStartProblem(optionsOf('ack_wait: "1s"')), undefined);
  assert.equal(load('mqtt: false').options.mqtt, undefined);
});

test('0 and an empty domain stand for the defaults', () => {
  const zeros = 'ack_wait: "0s", max_ack_pending: 0, js_api_timeout: "0s", stream_replicas: 0, js_domain: ""';
  assert.deepEqual(optionsOf(`port: 1883, ${zeros}`).mqtt, optionsOf('port: 1883').mqtt);
});

test('queues have no limit in messages or in age by default', () => {
  const { mqtt } = optionsOf('port: 1883');
  assert.deepEqual([mqtt?.maxQueuedMessages, mqtt?.maxMessageAgeMs], [Infinity, Infinity]);
});

test('the aliases of the mqtt block are read', () => {
  const { mqtt } = optionsOf(
    'net: h, port: -1, ackwait: "2s", max_inflight: 7, api_timeout: "3s", authentication { token: t, timeout: 4 }',
  );
  assert.deepEqual(
    [mqtt?.host, mqtt?.port, mqtt?.ackWaitMs, mqtt?.maxAckPending, mqtt?.apiTimeoutMs, mqtt?.loginTimeoutMs],
    ['h', -1, 2000, 7, 3000, 4000],
  );
  assert.equal(mqtt?.security?.token, 't');
});

test('wrong values and logins in the mqtt block are refused with their place', () => {
  const users = 'authorization { users: [{ user: a, password: p }] }';
  const cases = {
    'mqtt { port: 1, max_ack_pending: 65536 }': /^1:17: mqtt.max_ack_pending: 65536 is out of range/,
    'mqtt { port: 1, ack_wait: "-1s" }': /^1:17: mqtt.ack_wait: /,
    'mqtt { port: 1, js_domain: "a.b" }': /^1:17: mqtt.js_domain: invalid domain name/,
    'mqtt { port: 1, authorization { users: [] } }': /unknown field "users"/,
    'mqtt { port: 1, no_auth_user: b }': /^1:1: mqtt: no_auth_user: "b" is not one of the users/,
    [`mqtt { port: 1, authorization { token: t } }\n${users}`]: /^1:1: mqtt: authorization: users are configured/,
  };
  for (const [text, expected] of Object.entries(cases)) assert.match(problemsOf(text).join('\n'), expected);
});

test('the options for the storage of consumers are ignored with a warning', () => {
  assert.match(load('mqtt { port: 1, consumer_memory_storage: true }').advice.join(), /has no effect/);
  assert.match(load('mqtt { port: 1, consumer_replicas: 3 }').warnings.join(), /consumer_replicas is ignored/);
});

test('MQTT needs streams within reach, and a name in a cluster', () => {
  const problem = (others: string) => mqttStartProblem(optionsOf('port: 1883', others));
  assert.match(problem('')!, /requires JetStream to be enabled if running in standalone mode/);
  assert.match(problem('cluster { port: 6222 }')!, /requires server name to be explicitly set/);
  for (const others of ['jetstream: true', 'leafnodes { port: 7422 }', 'server_name: n, cluster { port: 6222 }']) {
    assert.equal(problem(others), undefined, others);
  }
});

test('a reload changes the settings of sessions, but neither adds nor moves the listener', () => {
  const running = optionsOf('port: 1883, authorization { token: old }');
  assert.deepEqual(planReload(running, optionsOf('port: 1883, ack_wait: "5s", authorization { token: new }')), {
    kind: 'apply',
    changes: [
      { option: 'MQTT ack_wait', value: '"5s"' },
      { option: 'MQTT authorization', value: undefined },
    ],
  });
  for (const other of [optionsOf('port: 1884'), optionsOf('')]) {
    assert.match(JSON.stringify(planReload(running, other)), /config reload not supported for MQTT: /);
    assert.equal(planReload(other, running).kind, 'refuse');
  }
});
