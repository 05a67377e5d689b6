/**
 * Owns a fleet without sockets, disks or clocks, on which thousands of topologies are cheap. Configuration, logins,
 * connections, the router and leaf links are the real ones. Nodes hand each other interest and frames directly, and
 * JetStream is replaced by forwarding-streams.ts. Nothing is in flight after a pause, so no probe needs to be repeated.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SharedSubjects } from '../../../src/auth/accounts/index.ts';
import { load } from '../../config/fixture.ts';
import { RawClient } from '../../rig/raw-client.ts';
import { copyingPipe } from '../../harness/pipes.ts';
import { type LinkedServer, startLinked, TestCluster } from '../../leafnode/harness.ts';
import type { Fleet } from './fleet.ts';
import { serveStreams } from './forwarding-streams.ts';
import { times } from './random-topology.ts';
import { accountsOf, loginOf, remotesOf, TIMEOUT_S } from './site-config.ts';
import type { Client, Site, Topology } from './topology.ts';

/** Turns of the event loop in which a request and its answers pass the longest chain of links. */
const TURNS_PER_PAUSE = 60;
const RECONNECT_MS = 1_000;

export class PipedFleet implements Fleet {
  readonly hasWholeApi = false;
  readonly #sites: readonly Site[];
  readonly #topologies: readonly Topology[];
  readonly #servers = new Map<Site, LinkedServer[]>();

  constructor(sites: readonly Site[], topologies: readonly Topology[]) {
    this.#sites = sites;
    this.#topologies = topologies;
  }

  async start(): Promise<void> {
    for (const site of this.#sites) {
      const cluster = site.nodes > 1 ? new TestCluster(site.name) : undefined;
      const servers = times(site.nodes, (node) =>
        startLinked(this.#nameOf(site, node), this.#config(site, node, 0), cluster, undefined, copyingPipe),
      );
      this.#servers.set(site, servers);
      for (const { accounts, frontEnd, runtime } of servers) {
        accounts.follow(new SharedSubjects({ router: frontEnd.router, runtime, cluster: undefined }));
      }
      const routers = servers.map(({ frontEnd }) => frontEnd.router);
      for (const { name } of servers[0]!.accounts.all()) serveStreams(name, routers);
    }
    await this.#reconnect();
  }

  async enter(step: number): Promise<void> {
    const { change } = this.#topologies[0]!.worlds[step]!;
    if (change === 'links return') await this.#reconnect();
    const up = new Set(this.#topologies.flatMap(({ worlds }) => worlds[step]!.links.map(({ spoke }) => spoke.name)));
    for (const [site, servers] of this.#servers) {
      const reloaded = change === 'reload' ? load(this.#config(site, 0, step)).options.security.accounts : undefined;
      for (const { accounts, leafNodes } of servers) {
        if (reloaded !== undefined) accounts.replace(reloaded);
        // The clocks stand still, so a closed link stays down.
        const cut = [...leafNodes.links()].filter(({ account, terms }) => terms.isHub && !up.has(account));
        for (const { connection } of cut) connection.close('Read Error');
      }
    }
  }

  connect(client: Client): Promise<RawClient> {
    const [near, far] = copyingPipe();
    this.#servers.get(client.place.site)![client.node]!.frontEnd.accept(far, { host: '127.0.0.1', port: 50_000 });
    return RawClient.over(near, loginOf(client));
  }

  async pause(): Promise<void> {
    for (let turn = 0; turn < TURNS_PER_PAUSE; turn++) await nextTurn();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#servers.values()].flat().map((server) => server.stop()));
  }

  /** Lets the time pass after which remotes try again, which is up to twice the configured one. */
  async #reconnect(): Promise<void> {
    await this.pause();
    for (const { runtime } of [...this.#servers.values()].flat()) runtime.advance(2 * RECONNECT_MS);
    await this.pause();
  }

  /** The last letter differs for all servers, because it seeds their random numbers. */
  #nameOf(site: Site, node: number): string {
    return site.name + String.fromCharCode(0x61 + this.#sites.indexOf(site) * 4 + node);
  }

  #config(site: Site, node: number, step: number): string {
    const remotes = remotesOf({ site, node }, this.#topologies, ({ hub }, hubNode) => this.#nameOf(hub.site, hubNode));
    const leafnodes = { port: -1, authorization: { timeout: TIMEOUT_S }, reconnect: `${RECONNECT_MS}ms`, remotes };
    return `accounts: ${JSON.stringify(accountsOf(site, this.#topologies, step))}\nleafnodes: ${JSON.stringify(leafnodes)}`;
  }
}
