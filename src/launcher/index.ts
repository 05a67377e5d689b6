/**
 * Starts servers on this machine as child processes, for users' tests and for the project's own scripts. This file is
 * the package's entry point, and api.ts documents it.
 */
import type * as api from './api.ts';
import { LocalCluster } from './local-cluster.ts';
import { LocalServer } from './local-server.ts';
import { clusterOptions, serverOptions } from './options.ts';

export type {
  AdvanceOptions,
  Cluster,
  ClusterOptions,
  Listener,
  NodeOptions,
  Server,
  ServerNode,
  ServerOptions,
} from './api.ts';

export const startServer: typeof api.startServer = async (options = {}) =>
  withBoundMethods(await LocalServer.launch(serverOptions(options)));

export const startCluster: typeof api.startCluster = async (options = {}) => {
  const cluster = await LocalCluster.launch(clusterOptions(options));
  for (const node of cluster.nodes) withBoundMethods(node);
  return withBoundMethods(cluster);
};

/** Lets users pass methods on, as in `afterAll(server.stop)`. */
function withBoundMethods<T extends object>(target: T): T {
  for (
    let type: unknown = Object.getPrototypeOf(target);
    type !== Object.prototype;
    type = Object.getPrototypeOf(type)
  ) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(type))) {
      if (typeof value !== 'function' || name === 'constructor' || Object.hasOwn(target, name)) continue;
      const method = (value as () => unknown).bind(target);
      Object.defineProperty(target, name, { value: method, writable: true, configurable: true });
    }
  }
  return target;
}
