/** Checks the options of a launch. Callers may have no types, so each mistake gets a message that says what to write. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import type { AdvanceOptions, ClusterOptions, NodeOptions, ServerOptions } from './api.ts';
import { DEFAULT_TIMEOUT_MS } from './time-limits.ts';

const DEFAULT_NODES = 3;
const HIGHEST_PORT = 65_535;

/** A configuration as text, or in a file. */
export type Configuration = { readonly text: string } | { readonly file: string };

/** The options with defaults, absolute paths, and ports as numbers. */
export interface Options {
  /** The configuration of all nodes, and the own one of each. */
  readonly shared: Configuration | undefined;
  readonly nodes: readonly { readonly name: string; readonly own: Configuration | undefined }[];
  /** False for `startServer`, whose store has no subfolder. */
  readonly isCluster: boolean;
  /** False: nodes dial each other directly, which is faster, and can't be partitioned. */
  readonly hasRelays: boolean;
  readonly isolate: boolean;
  readonly storeDir: string | undefined;
  readonly executable: string | undefined;
  readonly listeners: Readonly<Record<ListenerOption, boolean | number | undefined>>;
  readonly log: ServerOptions['log'];
  readonly env: NodeJS.ProcessEnv;
  readonly timeoutMs: number;
}

export type ListenerOption = 'port' | 'clusterPort' | 'monitoring' | 'mqtt' | 'websocket';

const OF_NODE: readonly (keyof NodeOptions)[] = ['config', 'configFile'];
const OF_BOTH: readonly (keyof ServerOptions & keyof ClusterOptions)[] = [
  ...OF_NODE,
  ...(['isolate', 'storeDir', 'port', 'mqtt', 'websocket', 'monitoring'] as const),
  ...(['log', 'env', 'timeoutMs', 'executable'] as const),
];
/** Unknown options that look like these get a hint. */
const MEANT: readonly (readonly [RegExp, string])[] = [
  [/dir|store|data/i, 'storeDir'],
  [/isol/i, 'isolate'],
  [/^conf.+|file/i, 'configFile'],
  [/timeout/i, 'timeoutMs'],
  [/^(http|monitor)/i, 'monitoring'],
  [/^(ws|websock)/i, 'websocket'],
];

export function serverOptions(given: ServerOptions): Options {
  warnOfUnknown('startServer', given, [...OF_BOTH, 'name']);
  // A server without a name writes this one into its store.
  const { name = 'standalone' } = given;
  expect(typeof name === 'string' && name !== '', 'name', 'a text', name);
  return { ...common(given, 1), nodes: [{ name, own: undefined }], isCluster: false };
}

export function clusterOptions(given: ClusterOptions): Options {
  warnOfUnknown('startCluster', given, [...OF_BOTH, 'nodes', 'clusterPort']);
  const { nodes: wanted = DEFAULT_NODES, monitoring } = given;
  const count = Array.isArray(wanted) ? wanted.length : Number(wanted);
  if (!Number.isInteger(count) || count < 1)
    throw new RangeError(`nodes must be 1 or more, but got ${inspect(wanted)}`);
  const nodes = Array.from({ length: count }, (_, index) => {
    const own = typeof wanted === 'object' ? (wanted[index] ?? {}) : {};
    warnOfUnknown('a node of startCluster', own, OF_NODE);
    return { name: `n${index + 1}`, own: configurationIn(own) };
  });
  return { ...common({ ...given, monitoring: monitoring || true }, count), nodes, isCluster: true };
}

/** Undefined: the option is not given. It must end before `timeoutMs`, the limit for any answer of a server. */
export function workerTimeoutOf(given: AdvanceOptions, timeoutMs: number): number | undefined {
  warnOfUnknown('advanceTime', given, ['workerTimeoutMs']);
  const { workerTimeoutMs: ms } = given;
  const isValid = ms === undefined || (typeof ms === 'number' && ms >= 0 && ms < timeoutMs);
  expect(isValid, 'workerTimeoutMs', `a number of milliseconds below timeoutMs (${timeoutMs})`, ms);
  return ms;
}

export function warn(text: string): void {
  process.emitWarning(text, 'MillraceWarning');
}

/** @throws {TypeError} unless `holds` */
export function expect(holds: boolean, name: string, expected: string, value: unknown): void {
  if (!holds) throw new TypeError(`${name} must be ${expected}, but got ${inspect(value, { depth: -1 })}`);
}

function common(given: ServerOptions & ClusterOptions, count: number): Omit<Options, 'nodes' | 'isCluster'> {
  const { isolate = false, timeoutMs = DEFAULT_TIMEOUT_MS, log, env = {}, executable } = given;
  expect(typeof isolate === 'boolean', 'isolate', 'true or false', isolate);
  expect(typeof timeoutMs === 'number' && timeoutMs >= 0, 'timeoutMs', 'a number of milliseconds', timeoutMs);
  return {
    shared: configurationIn(given),
    hasRelays: true,
    isolate,
    storeDir: pathOf('storeDir', given.storeDir),
    // A bare name is looked up in PATH.
    executable: typeof executable === 'string' ? executable : pathOf('executable', executable),
    listeners: {
      port: listenerOf('port', given.port, count) || true,
      clusterPort: count > 1 && (listenerOf('clusterPort', given.clusterPort, count) || true),
      monitoring: listenerOf('monitoring', given.monitoring, count),
      mqtt: listenerOf('mqtt', given.mqtt, count),
      websocket: listenerOf('websocket', given.websocket, count),
    },
    log,
    env,
    timeoutMs,
  };
}

function configurationIn({ config, configFile }: NodeOptions): Configuration | undefined {
  if (config !== undefined && configFile !== undefined)
    throw new TypeError('give either config or configFile, not both');
  if (config !== undefined) return textOf(config);
  const file = pathOf('configFile', configFile);
  if (file === undefined) return undefined;
  if (statSync(file, { throwIfNoEntry: false }) === undefined) throw new Error(`configFile: ${file} does not exist`);
  return { file };
}

export function textOf(config: string): Configuration {
  expect(typeof config === 'string' || Buffer.isBuffer(config), 'config', 'the text of a configuration', config);
  return { text: config };
}

function pathOf(name: string, value: string | { readonly href: string } | null | undefined): string | undefined {
  if (value === undefined || value === null) return undefined;
  const text: unknown = typeof value === 'object' ? value.href : value;
  expect(typeof text === 'string' && !/^(?!file:)[a-z]+:\/\//.test(text), name, 'a path or a file: URL', text ?? value);
  return (text as string).startsWith('file:') ? fileURLToPath(text as string) : resolve(text as string);
}

/** A port may be text, as it comes from an environment variable. `count` nodes count up from it. */
function listenerOf(name: string, value: unknown, count: number): boolean | number | undefined {
  if (value === undefined || value === null || typeof value === 'boolean') return value ?? undefined;
  const port = typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : (value as number);
  expect(typeof port === 'number', name, 'the number of a port, or true for a free one', value);
  if (!Number.isInteger(port) || port < 1 || port + count - 1 > HIGHEST_PORT) {
    throw new RangeError(`ports must be from 1 to ${HIGHEST_PORT}, but ${name} is ${port}. Without it, one is chosen`);
  }
  return port;
}

function warnOfUnknown(taker: string, given: unknown, known: readonly string[]): void {
  expect(typeof given === 'object' && given !== null, `the options of ${taker}`, 'an object', given);
  for (const [name, value] of Object.entries(given as object)) {
    if (known.includes(name) || value === undefined) continue;
    const meant = MEANT.find(([pattern, option]) => pattern.test(name) && known.includes(option))?.[1];
    const hint = meant === undefined ? `It takes ${known.join(', ')}.` : `Did you mean "${meant}"?`;
    warn(`${taker} ignores the unknown option "${name}". ${hint}`);
  }
}
