/**
 * Holds everything that one simulated run consists of: virtual time, the network, the servers, and the process of the
 * clients.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { loadCompress } from '../../src/archive/index.ts';
import { onCaughtBug } from '../../src/base/caught-bugs.ts';
import { errorWithClass } from '../../src/base/text/error-text.ts';
import { loadClusteredCode } from '../../src/cluster/index.ts';
import { loadLeafNodes, loadMqtt, loadWebSockets } from '../../src/node/assembly/optional-code.ts';
import type { EncryptionOptions } from '../../src/storage/index.ts';
import { Random } from './random.ts';
import { VirtualTime } from './virtual-time.ts';
import { Excuses } from './excuses.ts';
import { History } from './history.ts';
import { Network } from './machine/network.ts';
import { withPoison } from './machine/poison.ts';
import { Process } from './machine/process.ts';
import { TrueAges } from './models/true-ages.ts';
import { ServerNode, STORE_DIRECTORY } from './server-node.ts';

export const CLIENT_PORT = 4222;
export const MQTT_PORT = 1883;
export const WEBSOCKET_PORT = 8080;
const CLUSTER_NAME = 'simulated';
const STORE_KEY = 'a simulated key';
const CLUSTER_PORT = 6222;
const CLIENTS_HOST = '192.0.2.100';
/** A script may take this long in virtual time, unless it asks for more. */
const MAX_RUN_MS = 600_000;
/** Far more than the load of any run causes. */
const SPIN = { events: 40_000, withinMs: 200 };
const POLL_MS = 100;

export interface WorldOptions {
  readonly seed: number;
  /** 1: a single server without a cluster. */
  readonly nodes: number;
  /** Further settings in the `jetstream` block. */
  readonly jetstream?: string;
  /** Gives the nodes an MQTT listener, with these further settings. */
  readonly mqtt?: string | undefined;
  /** Further accounts. */
  readonly accounts?: string;
  /** Further settings of the account that has the streams. */
  readonly app?: string;
  /** Further users of that account. */
  readonly appUsers?: string;
  /** Further settings at the top level. */
  readonly settings?: string;
  /** Encrypts the stores. */
  readonly cipher?: EncryptionOptions['cipher'] | undefined;
  /** Undefined: the defaults of production, and 1 GiB of memory. */
  readonly limits?: ServerLimits | undefined;
}

export interface ServerLimits {
  readonly maxPendingKiB: number;
  readonly maxPayloadKiB: number;
  readonly memoryMiB: number;
}

export class World {
  readonly time = new VirtualTime();
  readonly history = new History(this.time);
  readonly excuses = new Excuses(this.time, this.history);
  readonly trueAges: TrueAges = new TrueAges(this);
  readonly random: Random;
  readonly network: Network;
  readonly nodes: readonly ServerNode[];
  /** The process of all clients and scripts. It never fails. */
  clients: Process;
  /** True while a run has had no fault and no rare event. Then all work is on time. */
  isCalm = false;
  readonly clusterName: string;
  readonly encryption: EncryptionOptions | undefined;

  constructor(options: WorldOptions) {
    this.clusterName = options.nodes > 1 ? CLUSTER_NAME : '';
    this.encryption = options.cipher && {
      cipher: options.cipher,
      passphrase: STORE_KEY,
      previousPassphrase: undefined,
    };
    this.random = new Random(options.seed);
    this.network = new Network(this.time, this.random.fork());
    this.clients = new Process(CLIENTS_HOST, this.time, this.random.fork());
    const hosts = Array.from({ length: options.nodes }, (_, at) => `192.0.2.${at + 1}`);
    this.nodes = hosts.map((host, at) => {
      const name = `n${at + 1}`;
      const config = configOf({ name, host, hosts }, options);
      return new ServerNode({ name, host, config, memoryMiB: options.limits?.memoryMiB }, this, this.random.fork());
    });
  }

  get nowMs(): number {
    return this.time.nowMs;
  }

  /** Adds a machine whose server is in no cluster and has no JetStream. `settings`: those at the top level. */
  addOutsider(name: string, host: string, settings: string): ServerNode {
    const config = `server_name: ${name}, listen: "${host}:${CLIENT_PORT}"\n${settings}`;
    return new ServerNode({ name, host, config }, this, this.random.fork());
  }

  /** Ends the process of the clients, with its connections and timers. The caller goes on in a new one. */
  replaceClients(): void {
    this.clients.stop();
    this.network.processEnded(this.clients);
    this.clients = new Process(CLIENTS_HOST, this.time, this.random.fork());
  }

  node(name: string): ServerNode {
    const found = this.nodes.find((node) => node.name === name);
    if (found === undefined) throw new Error(`there is no node "${name}"`);
    return found;
  }

  sleep(durationMs: number): Promise<void> {
    return this.clients.sleep(durationMs);
  }

  /**
   * Repeats `attempt` until its result is neither undefined nor false.
   * @throws if that takes longer than `limitMs`, which ends the run with a violation
   */
  async within<T>(
    limitMs: number,
    what: string | (() => string),
    attempt: () => Promise<T | undefined | false> | T | undefined | false,
    pollMs = POLL_MS,
  ): Promise<T> {
    const endMs = this.nowMs + limitMs;
    for (;;) {
      const result = await attempt();
      if (result !== undefined && result !== false) return result;
      if (this.nowMs >= endMs) throw new Overdue(`overdue: ${typeof what === 'string' ? what : what()}`);
      await this.sleep(pollMs);
    }
  }

  /** Runs `script` on the virtual clock, until it ends or a promise is broken. Any exception counts as a violation. */
  async run(script: () => Promise<void>, limitMs = MAX_RUN_MS): Promise<void> {
    await loadOptionalCode();
    const leaked = (where: string): void => {
      this.history.violation(`the former bytes of a buffer have reached ${where}`);
    };
    await withPoison(leaked, () => this.#play(script, limitMs));
  }

  async #play(script: () => Promise<void>, limitMs: number): Promise<void> {
    const { history } = this;
    const failed = (error: unknown): void => {
      if (error instanceof Overdue) history.violation(error.message);
      else history.violation(error instanceof Error ? `${errorWithClass(error)}\n${error.stack}` : String(error));
    };
    process.on('unhandledRejection', failed).on('uncaughtException', failed);
    const stopWatching = onCaughtBug(failed);
    let isOver = false;
    script().then(() => (isOver = true), failed);
    let [events, sinceMs] = [0, 0];
    const watchForSpin = (): void => {
      if (this.nowMs - sinceMs > SPIN.withinMs) [events, sinceMs] = [0, this.nowMs];
      if (++events > SPIN.events) history.violation('something spins: events follow each other without a pause');
    };
    try {
      await nextTurn();
      const isDone = (): boolean => isOver || history.violations.length > 0;
      const hasEnded = await this.time.runUntil(isDone, limitMs, watchForSpin);
      history.check(hasEnded, () => 'the run does not end');
      await nextTurn();
    } catch (error) {
      failed(error);
    } finally {
      process.off('unhandledRejection', failed).off('uncaughtException', failed);
      stopWatching();
    }
  }
}

/** Virtual time doesn't wait for the module loader. */
export async function loadOptionalCode(): Promise<void> {
  await Promise.all([loadClusteredCode(), loadMqtt(), loadLeafNodes(), loadWebSockets(), loadCompress()]);
}

class Overdue extends Error {}

function configOf(node: { name: string; host: string; hosts: readonly string[] }, options: WorldOptions): string {
  const { name, host, hosts } = node;
  const { jetstream = '', mqtt, accounts = '', app = '', settings = '', limits } = options;
  const appUsers = options.appUsers === undefined ? '' : `${options.appUsers}, `;
  const routes = hosts.map((each) => `"nats://${each}:${CLUSTER_PORT}"`).join(', ');
  const cluster = `cluster {
    name: ${CLUSTER_NAME}, listen: "${host}:${CLUSTER_PORT}", routes: [${routes}]
    authorization { user: node, password: secret }
  }`;
  return `
    server_name: ${name}, listen: "${host}:${CLIENT_PORT}"
    lame_duck_grace_period: 200ms, lame_duck_duration: 30s
    ${limits === undefined ? '' : `max_pending: ${limits.maxPendingKiB}KB, max_payload: ${limits.maxPayloadKiB}KB`}
    ${settings}
    jetstream { store_dir: "${STORE_DIRECTORY}", max_file_store: 1GB, max_memory_store: 64MB
      ${jetstream}
      ${options.cipher === undefined ? '' : `key: "${STORE_KEY}", cipher: ${options.cipher}`}
    }
    ${hosts.length > 1 ? cluster : ''}
    ${mqtt === undefined ? '' : `mqtt { listen: "${host}:${MQTT_PORT}"\n${mqtt}\n}`}
    accounts {
      ${accounts}
      APP { jetstream: enabled, users: [${appUsers}{ user: app, password: secret }], ${app} }
      SYS { users: [{ user: operator, password: secret }] }
    }
    system_account: SYS`;
}
