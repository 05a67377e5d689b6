/** Finds the login between nodes, and refuses a cluster port that would let strangers past the logins of clients. */
import { isLoopback } from '../../base/platform/listen-host.ts';
import type { ClusterCredentials, ClusterOptions, ServerOptions } from '../server-options.ts';
import type { Position, Problems } from '../tables/problems.ts';
import { CLUSTER_AUTH_TIMEOUT_MS } from '../time-limits.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Returns the login for a cluster without `authorization`. Undefined: the environment has none either. */
export function loginFromEnvironment(env: Environment): ClusterCredentials | undefined {
  const password = env['MILLRACE_CLUSTER_PASSWORD'] ?? '';
  if (password === '') return undefined;
  return { user: 'node', password, timeoutMs: CLUSTER_AUTH_TIMEOUT_MS };
}

/** Whether anyone who reaches the cluster's port can join the cluster, and read and change everything. */
export function isUnprotected({ host, tls, authorization }: ClusterOptions): boolean {
  return tls === undefined && authorization === undefined && !isLoopback(host);
}

/** Differs from the reference server, which starts like that. */
export function checkClusterLogin(
  options: ServerOptions,
  env: Environment,
  { position, problems }: { readonly position: Position | undefined; readonly problems: Problems },
): void {
  const { cluster } = options;
  if (cluster === undefined || !isUnprotected(cluster)) return;
  if (!restrictsClients(options) || env['MILLRACE_OPEN_CLUSTER_PORT'] === '1') return;
  const inUrls = cluster.routes.some(({ user }) => user !== undefined) ? ' (the one in "routes" does not count)' : '';
  problems.error(
    position,
    `clients need a login here, but the cluster port ${cluster.host}:${cluster.port} asks for none${inUrls}.
Any server that reaches it could read and change the data of all accounts. Do one of these:
  1. Protect the port with cluster.authorization or cluster.tls. Add one of these to the "cluster" block of every node:
       authorization { user: node, password: "THE_SAME_LONG_SECRET" }
       tls { cert_file: "node.pem", key_file: "node.key", ca_file: "ca.pem" }
  2. If a firewall lets only your nodes reach the port, set MILLRACE_OPEN_CLUSTER_PORT=1 in the environment.
If other nodes are running, they refuse a node whose login differs from theirs. So add the login to them too, and reload
each before you start this one. See "Between nodes" in docs/tls.md.`,
  );
}

/** False if a client without credentials can reach all data already. The system account holds none. */
function restrictsClients({ security: { anonymous, accounts, systemAccount, callout }, tls }: ServerOptions): boolean {
  if (anonymous.kind === 'nobody' || callout !== undefined || tls?.verify === true) return true;
  if (anonymous.kind !== 'user') return false;
  const users = accounts.flatMap(({ name, users: own }) => (name === systemAccount ? [] : own));
  return users.some(({ user, permissions }) => user !== anonymous.user || permissions !== undefined);
}
