/** Applies changed options while the server runs: all of them or none. */
import { logSentence } from '../../base/logger.ts';
import type { NodeLinks } from '../../cluster/index.ts';
import type { Runtime } from '../../base/runtime.ts';
import { writePidFile } from '../cli/index.ts';
import { type FrontEnd, reviewLogins } from '../../server/index.ts';
import type { LeafNodes } from '../../leafnode/index.ts';
import {
  type ClusterOptions,
  type JetStreamOptions,
  type LoadedOptions,
  planReload,
  type ServerOptions,
  type StorageBudget,
  withRunningPorts,
} from '../../config/index.ts';
import type { ServerLog } from '../../logging/index.ts';
import { connectionLimits } from './connection-limits.ts';
import type { Listeners } from './listeners.ts';
import type { Logins } from './logins.ts';
import { type OpenNode, routesOf, secretOf } from './node.ts';
import { peerTls } from './peer-security.ts';
import type { ServerState } from './server-state.ts';

export interface ReloadedParts {
  readonly state: ServerState;
  readonly runtime: Runtime;
  readonly log: ServerLog;
  readonly listeners: Listeners;
  readonly logins: Logins;
  readonly frontEnd: FrontEnd;
  /** Undefined, like the following members: the server does not have this part, or not yet. */
  readonly node: OpenNode | undefined;
  readonly budget: StorageBudget | undefined;
  readonly leafNodes: LeafNodes | undefined;
  /** Called when a server without leaf links has got its first remote. */
  readonly leafNodesWanted: () => void;
  /** Tells clients and other nodes about changes to the fields of INFO. */
  readonly advertise: () => void;
  readonly portsDirectoryChanged: () => void;
}

/** Applies the options that `read` returns. Returns why nothing has changed, or undefined if they are in force. */
export function reload(parts: ReloadedParts, read: () => LoadedOptions): string | undefined {
  const { logger } = parts.log;
  try {
    const loaded = read();
    const options = withRunningPorts(parts.state.options, loaded.options, (name) => parts.listeners.port(name));
    const plan = planReload(parts.state.options, options);
    if (plan.kind === 'refuse') throw new Error(plan.reason);
    apply(parts, options);
    for (const { option, value } of plan.changes) {
      logger.info(
        logSentence(`Reloaded: ${option}${value === undefined ? '' : ` = ${value}`}`, { option, value }),
        'config.changed',
      );
    }
    for (const warning of [...loaded.warnings, ...loaded.advice]) logger.warn(logSentence(warning), 'config.warning');
    const digest = options.configDigest;
    logger.info(logSentence(`Reloaded server configuration (${digest})`, { digest }), 'config.reloaded');
    return undefined;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    logger.error(logSentence(`Failed to reload server configuration: ${reason}`, { reason }), 'config.reloadFailed');
    return reason;
  }
}

function apply(parts: ReloadedParts, options: ServerOptions): void {
  const { state, frontEnd } = parts;
  const before = state.options;
  // Steps that can fail come first.
  parts.listeners.checkTls(options);
  if (options.security.operator !== undefined) parts.logins.operator?.prepareReload(options.security.operator);
  if (options.pidFile !== undefined && options.pidFile !== before.pidFile) writePidFile(options.pidFile);
  parts.log.configure(options.log);
  parts.listeners.configureTls(options);
  if (options.cluster !== undefined) reloadLinks(parts.node?.links, options.cluster);
  frontEnd.setLimits(connectionLimits(options));
  state.options = options;
  if (options.portsFileDir !== before.portsFileDir) parts.portsDirectoryChanged();
  const holdsLevel = options.featureFlags.hold_apply_level === true;
  parts.node?.cluster.reconfigure({ routes: routesOf(options), tags: options.serverTags, holdsLevel });
  if (parts.budget !== undefined && options.jetStream !== undefined) raise(parts.budget, options.jetStream);
  reloadLogins(parts, before);
  parts.advertise();
  parts.leafNodes?.reload(options.leafNodes);
  if (parts.leafNodes === undefined && options.leafNodes !== undefined) parts.leafNodesWanted();
  frontEnd.protocolLogChanged();
  state.configLoadedMs = parts.runtime.monotonicMs();
}

function reloadLinks(links: NodeLinks | undefined, cluster: ClusterOptions): void {
  const tls = peerTls(cluster);
  if (tls !== undefined) links?.reloadTls(tls);
  links?.reloadSecret(secretOf(cluster));
}

/** Raises the limits for storage. Those that the configuration does not set keep the values found at the start. */
function raise(budget: StorageBudget, { maxMemoryBytes, maxFileBytes }: JetStreamOptions): void {
  Object.assign(budget, {
    maxMemoryBytes: maxMemoryBytes ?? budget.maxMemoryBytes,
    maxFileBytes: maxFileBytes ?? budget.maxFileBytes,
  });
}

function reloadLogins({ state: { options }, logins, frontEnd }: ReloadedParts, before: ServerOptions): void {
  const { security } = options;
  // A review asks the auth callout service about every client again.
  if (security.callout !== undefined && loginsOf(options) === loginsOf(before)) return;
  logins.authenticators.configure(options);
  if (security.operator === undefined) logins.accounts.replace(security.accounts);
  else logins.operator?.reload(security.operator);
  reviewLogins(frontEnd, security);
}

function loginsOf({ security, webSocket, mqtt, leafNodes }: ServerOptions): string {
  return JSON.stringify([security, webSocket?.security, mqtt?.security, leafNodes?.listener?.login]);
}
