/** Sees the nodes back to health after a disaster, as a supervisor and an operator would, and counts what that took. */
import { rmSync } from 'node:fs';
import { connect } from '@nats-io/transport-node';
import type { ServerProcess } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';
import type { LocalCluster } from '../clusters/local-nodes.ts';
import type { Rig } from '../trial.ts';
import { becomesHealthy } from './outages.ts';

const OPERATOR = { user: 'ops', pass: 'ops' };
/** Only the system account may remove a node. */
export const OPERATOR_CONFIG = `accounts { $SYS { users: [{ user: ${OPERATOR.user}, password: ${OPERATOR.pass} }] } }`;
/** An empty node must copy up to a million messages, on cores that it shares with the others. */
export const HEALTH_MS = 180_000;
/** Time in which a node that has reported damage may mend that by itself. */
const SELF_HELP_MS = 60_000;
const REPORTS_DAMAGE = /\[(WRN|ERR|FTL)\].*(corrupt|damaged|checksum)/i;

export class NodeRecovery {
  /** Nodes that have reported damage, stayed unhealthy, and were replaced. */
  replacements = 0;
  readonly #cluster: LocalCluster;
  readonly #say: Rig['say'];
  /** The length of each node's log when it was last healthy. */
  readonly #logLengths = new Map<ServerProcess, number>();

  constructor(cluster: LocalCluster, say: Rig['say']) {
    this.#cluster = cluster;
    this.#say = say;
  }

  /** Resolves with the nodes that are not healthy in time. */
  async run(): Promise<ServerProcess[]> {
    const { nodes } = this.#cluster;
    const slow = await this.#unhealthy(nodes, SELF_HELP_MS);
    const healthy = nodes.find((node) => !slow.includes(node));
    for (const node of slow) {
      const reported = REPORTS_DAMAGE.exec((await node.log()).slice(this.#logLengths.get(node)));
      if (reported === null || healthy === undefined) continue;
      this.#say(`${node.name} is replaced, after ${reported[0]}`);
      await replace(node, healthy, this.#cluster);
      this.replacements++;
    }
    const late = await this.#unhealthy(slow, HEALTH_MS);
    for (const node of nodes) this.#logLengths.set(node, (await node.log()).length);
    return late;
  }

  async #unhealthy(nodes: readonly ServerProcess[], patienceMs: number): Promise<ServerProcess[]> {
    const areHealthy = await Promise.all(nodes.map((node) => becomesHealthy(node, this.#say, patienceMs)));
    return nodes.filter((_, at) => !areHealthy[at]);
  }
}

/** The name that the node has in its cluster: a replacement has a new one. */
export function serverNameOf({ name, flags }: ServerProcess): string {
  return flags.at(-1) ?? name;
}

/** Removes a node, and starts an empty one under a new name. The manuals of both servers advise that for a bad disk. */
export async function replace(node: ServerProcess, through: ServerProcess, cluster: LocalCluster): Promise<void> {
  const peer = serverNameOf(node);
  await node.kill('SIGKILL');
  await removeFromCluster(peer, through);
  rmSync(cluster.storeOf(node.name), { recursive: true });
  node.flags = ['--server_name', `${node.name}-${Number(peer.split('-')[1] ?? 0) + 1}`];
  node.start();
}

async function removeFromCluster(peer: string, through: ServerProcess): Promise<void> {
  const connection = await connect({ servers: through.url, ...OPERATOR });
  const isRemoved = async (): Promise<boolean> => {
    const answer = await connection.request('$JS.API.SERVER.REMOVE', JSON.stringify({ peer }), { timeout: 5000 });
    const { error } = answer.json<{ error?: { err_code: number; description: string } }>();
    // "Not a member": the answer to an earlier attempt was lost.
    if (error !== undefined && error.err_code !== 10044) throw new Error(error.description);
    return true;
  };
  await waitFor(`the removal of ${peer}`, isRemoved).finally(() => connection.close());
}
