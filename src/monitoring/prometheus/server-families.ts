/** Prometheus metrics for the server itself: its version, its memory, its clients, and refused requests. */
import { MEMORY_PRESSURES } from '../../base/memory/memory-pressure.ts';
import { AILMENTS } from '../../raft/index.ts';
import { healthOfNode } from '../documents/healthz.ts';
import { type Family, perRow, perServer, type Scrape } from './family.ts';
import type { Labelled } from './survey.ts';

export const SERVER_FAMILIES: readonly Family[] = [
  ...perRow(['version', 'commit', 'compatible_with', 'node_version'], versions, {
    millrace_build_info: [
      'Always 1; the labels are the version, the commit, the compatible version of nats-server, and that of Node.js.',
      () => 1,
    ],
  }),
  ...perRow(['code', 'severity', 'account', 'stream', 'consumer'], conditions, {
    millrace_condition: [
      'Always 1; a condition of this server, or of a stream or consumer that it leads. At most 50 of each kind.',
      () => 1,
    ],
  }),
  ...perServer({
    millrace_healthy: [
      '1 if /healthz answers 200.',
      ({ sources, survey }) => healthOfNode(sources.readiness()) === undefined && survey.totals.unhealthy === 0,
    ],
    millrace_unhealthy_replicas: [
      'Replicas of streams on this server that /healthz reports as unhealthy.',
      ({ survey }) => survey.totals.unhealthy,
    ],
    millrace_unfit: [
      '1 while the server is unfit to lead for this cause.',
      'cause',
      ({ sources }) => {
        const { unfitness } = sources.readiness();
        return Object.fromEntries(AILMENTS.map((ailment) => [ailment, ailment === unfitness?.ailment]));
      },
    ],
    millrace_disk_wait_seconds: [
      'For how long the disk has left a request unanswered. It grows during a stall.',
      ({ sources }) => (sources.readiness().diskWaitMs ?? 0) / 1000,
    ],
    millrace_memory_pressure: [
      '0: normal. 1: new subjects, message ids, consumers and streams are refused. 2: all growth is refused.',
      ({ sources }) => MEMORY_PRESSURES.indexOf(sources.readiness().memoryPressure ?? 'normal'),
    ],
    millrace_memory_used_bytes: [
      'Memory that counts towards the limit, of the whole process or of its heap.',
      'of',
      ({ sources }) => sources.memory()?.used,
    ],
    millrace_memory_held_bytes: [
      'Bytes that are charged to each share of the memory budget.',
      'share',
      ({ sources }) => sources.heldMemory(),
    ],
    millrace_memory_limit_bytes: [
      'Memory at which the process would end.',
      'of',
      ({ sources }) => sources.memory()?.limits,
    ],
    millrace_certificate_remaining_seconds: [
      'Time until the first certificate of the listener expires; only for listeners with TLS.',
      'listener',
      ({ sources }) => sources.certificateSecondsLeft(),
    ],
    millrace_connections: ['Open client connections.', ({ sources }) => sources.connectionCount()],
    millrace_connections_limit: [
      'Client connections that may be open at once.',
      ({ sources }) => (sources.options().maxConnections < 0 ? Infinity : sources.options().maxConnections),
    ],
    millrace_connections_total: [
      'Client connections accepted since the start.',
      ({ traffic }) => traffic.totalConnections,
    ],
    millrace_refused_logins_total: [
      'Client connections refused, or closed because they are no longer allowed.',
      'reason',
      ({ sources }) => sources.refusedLogins(),
    ],
    millrace_refused_publishes_total: [
      'Refused messages of clients; "expectation": the stream was not in the state that the publisher required.',
      'reason',
      ({ sources }) => sources.refusedPublishes(),
    ],
    millrace_subscriptions: ['Subscriptions of this server.', ({ sources }) => sources.subscriptionCount()],
    millrace_client_in_messages_total: ['Messages from clients.', ({ traffic }) => traffic.inClientMsgs],
    millrace_client_in_bytes_total: ['Payload and header bytes from clients.', ({ traffic }) => traffic.inClientBytes],
    millrace_client_out_messages_total: ['Messages to clients.', ({ traffic }) => traffic.outClientMsgs],
    millrace_client_out_bytes_total: ['Payload and header bytes to clients.', ({ traffic }) => traffic.outClientBytes],
    millrace_slow_consumers_total: [
      'Clients disconnected because they read too slowly.',
      ({ traffic }) => traffic.slowConsumers,
    ],
  }),
];

function conditions({ survey }: Scrape): Labelled<undefined>[] {
  return survey.conditions.map((labels) => [labels, undefined]);
}

function versions({ sources }: Scrape): Labelled<undefined>[] {
  const [version = '', commit = ''] = sources.version.split('+');
  const labels = { version, commit, compatible_with: sources.identity.version, node_version: process.versions.node };
  return [[labels, undefined]];
}
