/** Owns the metrics of the cluster as this server sees it. */
import { byWord, single, type Family, type Scrape } from './family.ts';

const nodeUp: Family = {
  name: 'millrace_node_up',
  help: '1 if this server is connected to the node; only in clusters.',
  type: 'gauge',
  labels: ['node'],
  write: ({ sources }, samples) => {
    for (const { name, isUp } of sources.loads.nodes()) samples.add(samples.labels([['node', name]]), isUp ? 1 : 0);
  },
};

export const CLUSTER_FAMILIES: readonly Family[] = [
  nodeUp,
  single(
    'gauge',
    'millrace_routes',
    'Nodes to which this server is connected.',
    ({ sources }) => sources.routes().length,
  ),
  single('gauge', 'millrace_meta_leader', '1 if this server leads the meta group.', ({ sources }) => {
    const leader = sources.loads.metaLeader();
    return leader !== undefined && leader.name === sources.identity.serverName ? 1 : 0;
  }),
  single(
    'gauge',
    'millrace_meta_leader_known',
    '1 if this server can reach the leader of the meta group, which creates and changes streams; only in clusters.',
    ({ sources }) => {
      const leader = sources.loads.metaLeader();
      return leader && (leader.name === undefined ? 0 : 1);
    },
  ),
  single(
    'gauge',
    'millrace_rescue_needed',
    "1 while a group of this server can't elect a leader, and only an operator can help; only in clusters.",
    ({ sources }) => {
      const { rescue } = sources.readiness();
      return rescue && Number(rescue.needsOperator);
    },
  ),
  single(
    'gauge',
    'millrace_rescue_age_seconds',
    'Time since this server took part in a rescue; no series if it has not since its start.',
    ({ sources }) => {
      const lastUs = sources.readiness().rescue?.lastRescueUs;
      return lastUs && (sources.nowUs() - lastUs) / 1e6;
    },
  ),
  byWord('gauge', 'millrace_raft_groups', {
    help: 'Raft groups of this server, by its role in them.',
    label: 'role',
    values: countRoles,
  }),
];

function countRoles({ sources, survey }: Scrape): Readonly<Record<string, number>> {
  const counts = { ...survey.totals.roles };
  const meta = sources.loads.metaRole();
  if (meta !== undefined) counts[meta]++;
  return counts;
}
