/** Owns the metrics of the server itself: its version, its clients, and refused requests. */
import { MEMORY_PRESSURES } from '../../../base/memory-pressure.ts';
import { healthOfNode } from '../documents/healthz.ts';
import { byWord, single, type Family } from './family.ts';

const buildInfo: Family = {
  name: 'millrace_build_info',
  help: 'Always 1; the labels are the version, the commit, the compatible version of nats-server, and that of Node.js.',
  type: 'gauge',
  labels: ['version', 'commit', 'compatible_with', 'node_version'],
  write: ({ sources }, samples) => {
    const [version = '', commit = ''] = sources.loads.version.split('+');
    const labels = samples.labels([
      ['version', version],
      ['commit', commit],
      ['compatible_with', sources.identity.version],
      ['node_version', process.versions.node],
    ]);
    samples.add(labels, 1);
  },
};

export const SERVER_FAMILIES: readonly Family[] = [
  buildInfo,
  single('gauge', 'millrace_healthy', '1 if /healthz answers 200.', ({ sources, survey }) =>
    healthOfNode(sources.readiness()) === undefined && survey.totals.unhealthy === 0 ? 1 : 0,
  ),
  single(
    'gauge',
    'millrace_unhealthy_replicas',
    'Replicas of streams on this server that /healthz reports as unhealthy.',
    ({ survey }) => survey.totals.unhealthy,
  ),
  single(
    'gauge',
    'millrace_memory_pressure',
    '0: normal. 1: new subjects, message ids, consumers and streams are refused. 2: all growth is refused.',
    ({ sources }) => MEMORY_PRESSURES.indexOf(sources.readiness().memoryPressure ?? 'normal'),
  ),
  byWord('gauge', 'millrace_memory_used_bytes', {
    help: 'Memory that counts towards the limit, of the whole process or of its heap.',
    label: 'of',
    values: ({ sources }) => sources.loads.memory()?.used ?? {},
  }),
  byWord('gauge', 'millrace_memory_held_bytes', {
    help: 'Bytes that are charged to each share of the memory budget.',
    label: 'share',
    values: ({ sources }) => sources.loads.heldMemory(),
  }),
  byWord('gauge', 'millrace_memory_limit_bytes', {
    help: 'Memory at which the process would end.',
    label: 'of',
    values: ({ sources }) => sources.loads.memory()?.limits ?? {},
  }),
  byWord('gauge', 'millrace_certificate_remaining_seconds', {
    help: 'Time until the first certificate of the listener expires; only for listeners with TLS.',
    label: 'listener',
    values: ({ sources }) =>
      Object.fromEntries(
        Object.entries(sources.loads.certificateExpiries()).map(([name, us]) => [name, (us - sources.nowUs()) / 1e6]),
      ),
  }),
  single('gauge', 'millrace_connections', 'Open client connections.', ({ sources }) => sources.loads.connectionCount()),
  single('gauge', 'millrace_connections_limit', 'Client connections that may be open at once.', ({ sources }) => {
    const { maxConnections } = sources.options();
    return maxConnections < 0 ? Infinity : maxConnections;
  }),
  single(
    'counter',
    'millrace_connections_total',
    'Client connections accepted since the start.',
    ({ traffic }) => traffic.totalConnections,
  ),
  byWord('counter', 'millrace_refused_logins_total', {
    help: 'Client connections refused, or closed because they are no longer allowed.',
    label: 'reason',
    values: ({ sources }) => sources.loads.refusedLogins(),
  }),
  byWord('counter', 'millrace_refused_publishes_total', {
    help: 'Refused messages of clients; "expectation": the stream was not in the state that the publisher required.',
    label: 'reason',
    values: ({ sources }) => sources.loads.refusedPublishes(),
  }),
  single('gauge', 'millrace_subscriptions', 'Subscriptions of this server.', ({ sources }) =>
    sources.loads.subscriptionCount(),
  ),
  single(
    'counter',
    'millrace_client_in_messages_total',
    'Messages from clients.',
    ({ traffic }) => traffic.inClientMsgs,
  ),
  single(
    'counter',
    'millrace_client_in_bytes_total',
    'Payload and header bytes from clients.',
    ({ traffic }) => traffic.inClientBytes,
  ),
  single(
    'counter',
    'millrace_client_out_messages_total',
    'Messages to clients.',
    ({ traffic }) => traffic.outClientMsgs,
  ),
  single(
    'counter',
    'millrace_client_out_bytes_total',
    'Payload and header bytes to clients.',
    ({ traffic }) => traffic.outClientBytes,
  ),
  single(
    'counter',
    'millrace_slow_consumers_total',
    'Clients disconnected because they read too slowly.',
    ({ traffic }) => traffic.slowConsumers,
  ),
];
