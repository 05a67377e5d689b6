/**
 * Tests that the monitoring documents have all fields that prometheus-nats-exporter reads, with the types that it
 * expects. The environment variable MILLRACE can name another server's executable.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AckPolicy, connect } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { startServers } from '../harness/server-process.ts';

/** Fields by request and type. Dots separate the names of nested fields, and `0` is the first element of a list. */
const FIELDS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '/varz': {
    string: 'server_id server_name version start now uptime config_load_time jetstream.config.store_dir',
    number: `auth_timeout connections cores cpu gomaxprocs http_port https_port in_bytes in_msgs leafnodes max_connections
      max_control_line max_payload max_pending mem out_bytes out_msgs ping_interval ping_max port proto remotes routes
      slow_consumers stale_connections stalled_clients subscriptions tls_timeout total_connections write_deadline
      jetstream.config.max_memory jetstream.config.max_storage jetstream.stats.memory jetstream.stats.storage
      jetstream.stats.reserved_memory jetstream.stats.reserved_storage jetstream.stats.accounts jetstream.stats.ha_assets
      jetstream.stats.api.total jetstream.stats.api.errors`,
  },
  '/connz': {
    string: `server_id connections.0.kind connections.0.type connections.0.ip connections.0.start connections.0.last_activity
      connections.0.uptime connections.0.idle connections.0.name connections.0.lang connections.0.version`,
    number: `num_connections total offset limit connections.0.cid connections.0.port connections.0.pending_bytes
      connections.0.in_msgs connections.0.out_msgs connections.0.in_bytes connections.0.out_bytes connections.0.subscriptions`,
  },
  '/subsz': {
    string: 'server_id',
    number: `num_subscriptions num_cache num_inserts num_removes num_matches cache_hit_rate max_fanout avg_fanout total offset
      limit`,
  },
  '/routez': { string: 'server_id server_name', number: 'num_routes' },
  '/gatewayz': { object: 'inbound_gateways outbound_gateways' },
  '/leafz': { number: 'leafnodes', object: 'leafs' },
  '/healthz?js-enabled-only=true': { string: 'status' },
  '/accstatz?unused=1': {
    string: 'account_statz.0.acc',
    number: `account_statz.0.conns account_statz.0.leafnodes account_statz.0.total_conns account_statz.0.num_subscriptions
      account_statz.0.sent.msgs account_statz.0.sent.bytes account_statz.0.received.msgs account_statz.0.received.bytes
      account_statz.0.slow_consumers`,
  },
  '/jsz?consumers=true&config=true&raft=true': {
    number: `config.max_memory config.max_storage streams consumers messages bytes
      account_details.0.storage account_details.0.memory account_details.0.reserved_storage account_details.0.reserved_memory
      account_details.0.stream_detail.0.state.messages account_details.0.stream_detail.0.state.bytes
      account_details.0.stream_detail.0.state.first_seq account_details.0.stream_detail.0.state.last_seq
      account_details.0.stream_detail.0.state.consumer_count account_details.0.stream_detail.0.state.num_subjects
      account_details.0.stream_detail.0.config.max_bytes account_details.0.stream_detail.0.config.max_msgs
      account_details.0.stream_detail.0.consumer_detail.0.delivered.consumer_seq
      account_details.0.stream_detail.0.consumer_detail.0.delivered.stream_seq
      account_details.0.stream_detail.0.consumer_detail.0.ack_floor.consumer_seq
      account_details.0.stream_detail.0.consumer_detail.0.ack_floor.stream_seq
      account_details.0.stream_detail.0.consumer_detail.0.num_ack_pending
      account_details.0.stream_detail.0.consumer_detail.0.num_redelivered
      account_details.0.stream_detail.0.consumer_detail.0.num_waiting
      account_details.0.stream_detail.0.consumer_detail.0.num_pending`,
    string: `account_details.0.name account_details.0.id account_details.0.stream_detail.0.name
      account_details.0.stream_detail.0.cluster.leader account_details.0.stream_detail.0.consumer_detail.0.name
      account_details.0.stream_detail.0.consumer_detail.0.created
      account_details.0.stream_detail.0.consumer_detail.0.config.description`,
  },
};

function valueAt(document: unknown, path: string): unknown {
  return path
    .split('.')
    .reduce<unknown>((value, key) => (value as Record<string, unknown> | undefined)?.[key], document);
}

test('prometheus-nats-exporter finds every field that it reads', async () => {
  const servers = await startServers({ nodes: 1 });
  try {
    const connection = await connect({ servers: servers.urls, name: 'exporter' });
    const jsm = await connection.jetstreamManager(PATIENT);
    await jsm.streams.add({ name: 'S', subjects: ['s'] });
    await connection.jetstream(PATIENT).publish('s');
    await jsm.consumers.add('S', { durable_name: 'C', ack_policy: AckPolicy.Explicit, description: 'about it' });
    const missing: string[] = [];
    for (const [request, types] of Object.entries(FIELDS)) {
      // The exporter is given a base address that ends in a slash, and adds one.
      const response = await fetch(`http://127.0.0.1:${servers.first.monitorPort}/${request}`);
      const document: unknown = await response.json();
      for (const [type, names] of Object.entries(types)) {
        for (const path of names.split(/\s+/)) {
          const found = typeof valueAt(document, path);
          if (found !== type) missing.push(`${request} ${path}: ${found} instead of ${type}`);
        }
      }
    }
    await connection.close();
    assert.deepEqual(missing, []);
  } finally {
    await servers.stop('SIGKILL');
  }
});
