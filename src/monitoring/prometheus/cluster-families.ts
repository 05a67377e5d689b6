/** Prometheus metrics for the cluster as this server sees it. */
import { type Family, perRow, perServer, type Scrape } from './family.ts';

export const CLUSTER_FAMILIES: readonly Family[] = [
  ...perRow(['node'], ({ sources }) => sources.nodes().map((node) => [{ node: node.name }, node]), {
    millrace_node_up: ['1 if this server is connected to the node; only in clusters.', ({ isUp }) => isUp],
    millrace_node_dropped_messages_total: [
      'Messages for subscribers on the node that did not enter its link, because that was full or down.',
      ({ dropped }) => dropped.messages,
    ],
    millrace_node_dropped_frames_total: [
      'Batches of messages, acks or calls that the link to the node refused when full, or lost when it broke.',
      ({ dropped }) => dropped.frames,
    ],
  }),
  ...perRow(
    ['node', 'reason'],
    ({ sources }) => (sources.applyLevel()?.holders ?? []).map((holder) => [{ ...holder }, holder]),
    {
      millrace_apply_level_held: [
        '1 for each node that keeps the cluster below the newest apply level: it is `older`, has the `setting`, or is `down`.',
        () => 1,
      ],
    },
  ),
  ...perServer({
    millrace_apply_level: [
      'The apply level of the cluster, or of this single server.',
      ({ sources }) => sources.applyLevel()?.level,
    ],
    millrace_routes: ['Nodes to which this server is connected.', ({ sources }) => sources.routes().length],
    millrace_meta_leader: [
      '1 if this server leads the meta group.',
      ({ sources }) => sources.metaLeader()?.name === sources.identity.serverName,
    ],
    millrace_meta_leader_known: [
      '1 if this server can reach the leader of the meta group, which creates and changes streams; only in clusters.',
      knowsMetaLeader,
    ],
    millrace_rescue_needed: [
      "1 while a group of this server can't elect a leader, and only an operator can help; only in clusters.",
      ({ sources }) => sources.readiness().rescue?.needsOperator,
    ],
    millrace_rescue_age_seconds: [
      'Time since this server took part in a rescue; no series if it has not since its start.',
      secondsSinceRescue,
    ],
    millrace_set_aside_streams: [
      'Copies of streams, or of their ends, that this server has set aside and that wait for an operator.',
      ({ sources }) => sources.readiness().setAside?.list().length,
    ],
    millrace_set_aside_messages: ['Messages in the copies that this server has set aside.', countSetAside],
    millrace_raft_groups: ['Raft groups of this server, by its role in them.', 'role', countRoles],
  }),
];

function knowsMetaLeader({ sources }: Scrape): boolean | undefined {
  const leader = sources.metaLeader();
  return leader && leader.name !== undefined;
}

function secondsSinceRescue({ sources }: Scrape): number | undefined {
  const lastUs = sources.readiness().rescue?.lastRescueUs;
  return lastUs && (sources.nowUs() - lastUs) / 1e6;
}

function countSetAside({ sources }: Scrape): number | undefined {
  const items = sources.readiness().setAside?.list();
  return items?.reduce((sum, { messages }) => sum + messages, 0);
}

function countRoles({ sources, survey }: Scrape): Readonly<Record<string, number>> {
  const counts = { ...survey.totals.roles };
  const meta = sources.metaRole();
  if (meta !== undefined) counts[meta]++;
  return counts;
}
