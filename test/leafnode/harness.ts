/** Test servers with leaf links over pipes, without ports or clocks. */
import { type Duplex, duplexPair } from 'node:stream';
import type { NodeId } from '../../src/base/brand.ts';
import { parseObject } from '../../src/base/text/json-fields.ts';
import { silentLogger } from '../../src/base/logger.ts';
import type { ClusterNode, NodeInfo } from '../../src/cluster/index.ts';
import { AccountRegistry } from '../../src/auth/accounts/index.ts';
import type { FrontEnd } from '../../src/server/front-end.ts';
import { reviewLogins } from '../../src/server/login-review.ts';
import type { LeafUrl, ServerOptions } from '../../src/config/index.ts';
import { readInfo } from '../../src/leafnode/far-server.ts';
import { LeafNodes, type LinkWatcher } from '../../src/leafnode/leaf-nodes.ts';
import { Authenticators } from '../../src/auth/login/index.ts';
import { load } from '../config/fixture.ts';
import { SERVER_INFO, TestClient, until } from '../server/harness.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { createFrontEnd, type LoneFrontEndOptions } from '../server/lone-front-end.ts';

/** A cluster whose nodes exchange interest and frames without losses, at once or as late as a test wants. */
export class TestCluster {
  readonly name: string;
  readonly #members = new Map<NodeId, FrontEnd>();
  /** By node and name of the service. */
  readonly #handlers = new Map<string, (question: never, from: NodeId) => unknown>();
  /** The messages between nodes, in order, while the network is held. */
  #held: (() => void)[] | undefined;

  constructor(name: string) {
    this.name = name;
  }

  add(node: NodeId, frontEnd: FrontEnd): void {
    this.#members.set(node, frontEnd);
  }

  remove(node: NodeId): void {
    this.#members.delete(node);
    for (const { router } of this.#members.values()) router.remoteInterestLost(node);
  }

  hold(): void {
    this.#held = [];
  }

  release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const arrive of held) arrive();
  }

  #pass(arrive: () => void): void {
    if (this.#held === undefined) arrive();
    else this.#held.push(arrive);
  }

  network(self: NodeId): Pick<LoneFrontEndOptions, 'announce' | 'traffic'> {
    return {
      announce: (interest) => {
        this.#pass(() => {
          for (const [node, { router }] of this.#members) if (node !== self) router.remoteInterest(self, interest);
        });
      },
      traffic: {
        send: (node, frame) => {
          this.#members.get(node)?.router.remoteMessages(self, frame);
          return this.#members.has(node);
        },
        pendingTraffic: () => 0,
      },
    };
  }

  /** Returns a cluster node with only the parts that leaf links use. */
  node(self: NodeId): ClusterNode {
    const node: Partial<ClusterNode> = {
      node: self,
      clustered: true,
      catalogue: { streams: () => [], onChange: () => undefined } as unknown as ClusterNode['catalogue'],
      nodes: () => Array.from(this.#members.keys(), (name) => ({ node: name, up: true }) as NodeInfo),
      onNodesChange: () => undefined,
      calls: {
        serve: (call, handler) => this.#handlers.set(`${self} ${call}`, handler),
        call: (to, call, question) => {
          this.#members.get(self)!.turnEnd.flushFirst();
          return new Promise((resolve) => {
            this.#pass(() => {
              // The answer comes after everything that the other node has announced.
              this.#members.get(to)?.turnEnd.flushFirst();
              const answer = this.#handlers.get(`${to} ${call}`)?.(question as never, self);
              this.#pass(() => {
                resolve(answer as never);
              });
            });
          });
        },
      },
    };
    return node as ClusterNode;
  }
}

export interface LinkedServer {
  readonly frontEnd: FrontEnd;
  readonly runtime: ManualRuntime;
  readonly leafNodes: LeafNodes;
  readonly options: ServerOptions;
  readonly accounts: AccountRegistry;
  /** Applies the logins of another configuration, as a reload does. */
  reloadLogins(config: string): void;
  stop(): Promise<void>;
}

const servers = new Map<string, LinkedServer>();
let lastPort = 0;

/** Starts a server. Its remotes find other test servers by their names. */
export function startLinked(
  name: string,
  config: string,
  cluster?: TestCluster,
  watcher?: (frontEnd: FrontEnd, options: ServerOptions) => LinkWatcher,
): LinkedServer {
  const { options } = load(`server_name: ${name}\n${config}`);
  const runtime = new ManualRuntime(name.length + name.charCodeAt(name.length - 1));
  const node = name as NodeId;
  const authenticators = new Authenticators(options, { runtime, logger: silentLogger });
  const frontEnd = createFrontEnd({
    ...cluster?.network(node),
    runtime,
    logger: silentLogger,
    serverInfo: () => ({ ...SERVER_INFO, serverName: name }),
    authenticator: authenticators.of('client'),
  });
  cluster?.add(node, frontEnd);
  const accounts = new AccountRegistry(options.security.accounts);
  const leafNodes = new LeafNodes({
    options: options.leafNodes!,
    serverOptions: () => (cluster === undefined ? options : { ...options, clusterName: cluster.name }),
    identity: { serverId: `N${name}`, serverName: name, version: '2.15.1' },
    frontEnd,
    runtime,
    logger: silentLogger,
    accounts,
    authenticators,
    tls: undefined,
    cluster: cluster?.node(node),
    ...(watcher !== undefined && { watcher: watcher(frontEnd, options) }),
    dial: async (url) => {
      const transport = reach(url);
      return { transport, info: readInfo(parseObject(await firstLine(transport))!) };
    },
  });
  const server: LinkedServer = {
    frontEnd,
    runtime,
    leafNodes,
    options,
    accounts,
    reloadLogins: (changed) => {
      const loaded = load(changed).options;
      authenticators.configure(loaded);
      reviewLogins(frontEnd, loaded.security);
    },
    stop: async () => {
      servers.delete(name);
      cluster?.remove(node);
      void leafNodes.close(Infinity);
      await frontEnd.close();
    },
  };
  servers.set(name, server);
  // Do not start the whole server, which would open its port.
  leafNodes.linkRemotes();
  return server;
}

/** Returns a pipe to a server, which handles it like an accepted connection. */
export function reach({ host }: Pick<LeafUrl, 'host'>): Duplex {
  const server = servers.get(host);
  if (server === undefined) throw new Error(`${host} is not there`);
  const [near, far] = duplexPair();
  // A server reuses its buffers once a write is done, when a paused reader may still hold them.
  for (const end of [near, far]) {
    const push = end.push.bind(end);
    end.push = (chunk: Buffer | null) => push(chunk && Buffer.from(chunk));
  }
  near.on('close', () => far.destroy());
  far.on('close', () => near.destroy());
  near.on('error', () => near.destroy());
  server.leafNodes.admit(far, { host: '127.0.0.1', port: ++lastPort });
  return near;
}

async function firstLine(transport: Duplex): Promise<Buffer> {
  const chunk = await new Promise<Buffer>((resolve) => {
    transport.once('data', resolve);
  });
  transport.pause();
  const end = chunk.indexOf('\n') + 1;
  if (end < chunk.length) transport.unshift(chunk.subarray(end));
  return chunk.subarray('INFO '.length, end);
}

/** Waits until the server has this number of links. */
export async function linked(server: LinkedServer, count = 1): Promise<void> {
  await until(`${count} links`, () => [...server.leafNodes.links()].length === count);
}

export function client({ frontEnd, runtime }: LinkedServer): Promise<TestClient> {
  return TestClient.connected({ frontEnd, runtime });
}

/** Waits until the server has interest in `subject`, from a link or a client. */
export async function wanted(server: LinkedServer, subject: string, account = '$G'): Promise<void> {
  const bytes = Buffer.from(subject);
  const match = (): boolean => !server.frontEnd.router.account(account).match(bytes, 0, bytes.length).empty;
  await until(`interest in ${subject}`, match);
}
