/** Tests that the limits and checks which only a server's configuration sets refuse the first request beyond them. */
import assert from 'node:assert/strict';
import { tryApi } from '../clients/jetstream.ts';
import { scenario } from '../scenario.ts';

const LIMITED = {
  nodes: 3,
  jetstream: 'limits { max_ack_pending: 10, max_request_batch: 5, max_ha_assets: 1, duplicate_window: 10s }',
  accounts: `SMALL {
    users: [{ user: small, password: secret }]
    jetstream { max_streams: 2, max_consumers: 2, max_ack_pending: 8, max_bytes_required: true, max_file: 10000, disk_max_stream_bytes: 4000 }
  }`,
};

type Call = readonly [call: string, body: object];

const stream = (name: string, config: object): Call => [`STREAM.CREATE.${name}`, { name, max_bytes: 1000, ...config }];
const consumer = (name: string, config: object, pedantic = false): Call => [
  `CONSUMER.CREATE.A.${name}`,
  { stream_name: 'A', pedantic, config: { durable_name: name, ack_policy: 'explicit', ...config } },
];

/** Each call in turn, and a text that its answer must have. */
const CALLS: readonly (readonly [Call, RegExp])[] = [
  [stream('A', { unknown: 1 }), /unknown field/],
  [stream('A', { max_bytes: -1 }), /requires a stream config to have max bytes set/],
  [stream('A', { max_bytes: 4001 }), /exceeds account limit max stream bytes/],
  [stream('A', { max_bytes: 4000, num_replicas: 3 }), /insufficient storage/],
  [stream('A', { duplicate_window: 11e9 }), /can not be larger then server limit/],
  [stream('A', { num_replicas: 3 }), /"duplicate_window":10000000000/],
  [stream('B', { num_replicas: 3 }), /no suitable peers/],
  [stream('B', { max_bytes: 4000 }), /"config"/],
  [stream('C', {}), /maximum number of streams/],
  [consumer('a', { max_ack_pending: 11 }), /exceeds system limit of 10/],
  [consumer('a', { max_ack_pending: 9 }), /exceeds system limit of 8/],
  [consumer('a', { max_batch: 6 }), /exceeds server limit of 5/],
  [consumer('a', {}, true), /max_request_batch must be set/],
  [consumer('a', {}), /"max_ack_pending":8.*"max_batch":5/],
  [consumer('b', { max_batch: 5, max_ack_pending: 8 }, true), /"config"/],
  [consumer('c', {}), /maximum consumers/],
  [consumer('a', { description: 'edited' }), /edited/],
];

scenario('the limits of a server and an account hold at every node', LIMITED, async (stage) => {
  const clients = stage.world.nodes.map((node) => stage.client('user', { user: 'small', node }));
  for (const [[call, body], expected] of CALLS)
    assert.match(JSON.stringify(await tryApi(stage.random.pick(clients), call, body)), expected);
});
