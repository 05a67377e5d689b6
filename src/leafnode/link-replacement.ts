/**
 * Closes the old leaf link of a server that has linked again, to any node of this cluster. The old link may have broken
 * without a sign on this side. Until it ends, it takes its share of the messages for queue groups, and loses them.
 */
import { reportIfBug } from '../base/caught-bugs.ts';
import { SLOW_NODE_ANSWER_MS } from '../base/time-limits.ts';
import type { ClusterNode } from '../cluster/index.ts';
import type { OpenLink } from './open-link.ts';

const DUPLICATE = 'Duplicate Remote LeafNode Connection';

/** The properties that distinguish an accepted link from others. */
interface LinkKey {
  /** The name and cluster of the other server, and the accounts on both sides. */
  readonly route: string;
  /** The process of the other server, and its remote that opened the link. Empty if the server does not name it. */
  readonly remote: string;
  /** Counts the links of that remote. */
  readonly attempt: number;
}

export class LinkReplacement {
  readonly #links: () => Iterable<OpenLink>;
  readonly #cluster: ClusterNode | undefined;

  constructor(links: () => Iterable<OpenLink>, cluster: ClusterNode | undefined) {
    this.#links = links;
    this.#cluster = cluster;
    cluster?.calls.serve('leafLinked', (key) => {
      this.#linkedElsewhere(key);
    });
  }

  /** Call it before a link with these settings opens. Links on this node that it replaces are closed on return. */
  replaceBy(settings: OpenLink['settings']): void {
    if (settings.far.name === '') return;
    const key = keyOf(settings);
    for (const {
      connection,
      settings: { far },
    } of this.#linksOn(key.route)) {
      // Another remote of the same process is a standby for this one. If either were closed, they would evict each other.
      const isTwin = far.serverId === settings.far.serverId && far.remote !== settings.far.remote;
      if (isTwin) connection.closeUnlessAlive(DUPLICATE);
      else connection.closeAfterInput(DUPLICATE, DUPLICATE);
    }
    const cluster = this.#cluster;
    if (cluster === undefined) return;
    for (const { node, up } of cluster.nodes()) {
      if (!up || node === cluster.node) continue;
      // A node that misses the notice finds its link stale later.
      cluster.calls.call(node, 'leafLinked', key, SLOW_NODE_ANSWER_MS).catch(reportIfBug);
    }
  }

  /** A server may have links to several nodes on purpose. If it does not say which link is replaced, each is tested. */
  #linkedElsewhere({ route, remote, attempt }: LinkKey): void {
    for (const { connection, settings } of this.#linksOn(route)) {
      const own = keyOf(settings);
      if (remote === '' || remote !== own.remote) connection.closeUnlessAlive(DUPLICATE);
      else if (own.attempt < attempt) connection.closeAfterInput(DUPLICATE, DUPLICATE);
    }
  }

  #linksOn(route: string): OpenLink[] {
    return [...this.#links()].filter(
      ({ settings }) => settings.identity !== undefined && keyOf(settings).route === route,
    );
  }
}

function keyOf({ account, far }: OpenLink['settings']): LinkKey {
  return {
    route: JSON.stringify([far.name, far.cluster, far.account, account]),
    remote: far.remote === 0 ? '' : `${far.serverId} ${far.remote}`,
    attempt: far.attempt,
  };
}
