/**
 * Lists the server's flags and parses them. The syntax is that of Go's flag package, which scripts for the reference
 * server use: `-x v`, `--x v` and `-x=v` mean the same, booleans accept a value only after `=`, and the first argument
 * that is not a flag ends the flags.
 */
import {
  LOG_FORMATS,
  syslogAddressProblem,
  emptyOverrides,
  parseAddress,
  invalidRoute,
  parseRoute,
  type FlagOverrides,
  type RouteAddress,
  CLUSTER_AUTH_TIMEOUT_MS,
} from '../../config/index.ts';

/** The result of reading the flags. */
export interface ParsedFlags {
  readonly overrides: FlagOverrides;
  readonly configFile: string | undefined;
  readonly testConfig: boolean;
  readonly showVersion: boolean;
  readonly showHelp: boolean;
  readonly showTlsHelp: boolean;
  /** Signal to send, as `command[=pid]`. */
  readonly signal: string | undefined;
  /** Whether to check that the running servers are healthy, instead of starting one. */
  readonly health: boolean;
  /** Arguments after the flags. */
  readonly words: readonly string[];
  /** Problems with flags that are well-formed but not supported. They are reported like problems in the file. */
  readonly problems: readonly string[];
}

/** The flags have a syntax error. `message` has the text of Go's flag package. */
export class FlagError extends Error {
  override readonly name = 'FlagError';
}

/** The result while the flags are being read. */
type Target = { -readonly [K in Exclude<keyof ParsedFlags, 'words' | 'problems'>]: ParsedFlags[K] } & {
  problems: string[];
};

type Flag =
  | { readonly kind: 'boolean'; readonly apply: (target: Target, value: boolean) => void }
  | { readonly kind: 'text'; readonly apply: (target: Target, value: string) => void }
  | { readonly kind: 'integer'; readonly apply: (target: Target, value: number) => void };

const on = (apply: (target: Target, value: boolean) => void): Flag => ({ kind: 'boolean', apply });
const text = (apply: (target: Target, value: string) => void): Flag => ({ kind: 'text', apply });
const integer = (apply: (target: Target, value: number) => void): Flag => ({ kind: 'integer', apply });

function remoteSyslog(target: Target, value: string): void {
  const problem = syslogAddressProblem(value);
  if (problem === undefined) target.overrides.log.remoteSyslog = value;
  else target.problems.push(problem);
}

function logFormat(target: Target, value: string): void {
  const format = LOG_FORMATS.find((known) => known === value.toLowerCase());
  if (format === undefined)
    target.problems.push(`log_format: expected one of ${LOG_FORMATS.join(', ')}, got "${value}"`);
  else target.overrides.log.format = format;
}

const ignored = (kind: 'text' | 'integer'): Flag => ({ kind, apply: () => undefined });

const ROWS: readonly (readonly [names: string, flag: Flag])[] = [
  ['a addr net', text((target, value) => (target.overrides.host = value))],
  ['p port', integer((target, value) => (target.overrides.port = value))],
  ['n name server_name', text(setServerName)],
  ['c config', text((target, value) => (target.configFile = value))],
  ['t', on((target, value) => (target.testConfig = value))],
  ['test_reload', text((target) => target.problems.push('"--test_reload" is not supported by this version'))],
  ['P pid', text((target, value) => (target.overrides.pidFile = value))],
  ['ports_file_dir', text((target, value) => (target.overrides.portsFileDir = value))],
  ['m http_port', integer((target, value) => (target.overrides.httpPort = value))],
  ['ms https_port', integer((target, value) => (target.overrides.httpsPort = value))],
  ['sl signal', text((target, value) => (target.signal = value))],
  ['health', on((target, value) => (target.health = value))],
  ['js jetstream', on((target, value) => (target.overrides.jetStream.enabled = value))],
  ['sd store_dir', text((target, value) => (target.overrides.storeDir = value))],
  ['client_advertise', text((target, value) => (target.overrides.clientAdvertise = value))],

  ['cluster cluster_listen', text(setClusterUrl)],
  ['cluster_name', text((target, value) => (target.overrides.cluster.name = value))],
  ['cluster_advertise', text((target, value) => (target.overrides.cluster.advertise = value))],
  ['routes', text(setRoutes)],
  ['no_advertise', on((target, value) => (target.overrides.cluster.noAdvertise = value))],
  ['connect_retries', ignored('integer')],

  ['l log', text((target, value) => (target.overrides.log.file = value))],
  ['log_size_limit', integer((target, value) => (target.overrides.log.sizeLimitBytes = value))],
  ['log_format', text(logFormat)],
  ['T logtime', on((target, value) => (target.overrides.log.time = value))],
  ['logtime_utc', on((target, value) => (target.overrides.log.timeUtc = value))],
  ['D debug', on((target, value) => (target.overrides.log.debug = value))],
  ['V trace', on((target, value) => (target.overrides.log.trace = value))],
  ['VV', on((target, value) => Object.assign(target.overrides.log, { trace: value, traceVerbose: value }))],
  ['DV', on((target, value) => Object.assign(target.overrides.log, { debug: value, trace: value }))],
  [
    'DVV',
    on((target, value) => Object.assign(target.overrides.log, { debug: value, trace: value, traceVerbose: value })),
  ],
  ['s syslog', on((target, value) => (target.overrides.log.syslog = value))],
  ['r remote_syslog', text(remoteSyslog)],
  ['max_traced_msg_len', integer((target, value) => (target.overrides.log.maxTracedBytes = value))],
  ['profile', ignored('integer')],

  ['user', text((target, value) => (target.overrides.security.user = value))],
  ['pass', text((target, value) => (target.overrides.security.password = value))],
  ['auth', text((target, value) => (target.overrides.security.token = value))],
  ['tls', on((target, value) => (target.overrides.tlsFlags = value && (target.overrides.tlsFlags || {})))],
  ['tlsverify', on((target, verify) => (target.overrides.tlsFlags = { ...target.overrides.tlsFlags, verify }))],
  ['tlscert', text((target, certFile) => (target.overrides.tlsFlags = { ...target.overrides.tlsFlags, certFile }))],
  ['tlskey', text((target, keyFile) => (target.overrides.tlsFlags = { ...target.overrides.tlsFlags, keyFile }))],
  ['tlscacert', text((target, caFile) => (target.overrides.tlsFlags = { ...target.overrides.tlsFlags, caFile }))],

  ['v version', on((target, value) => (target.showVersion = value))],
  ['h help', on((target, value) => (target.showHelp = value))],
  ['help_tls', on((target, value) => (target.showTlsHelp = value))],
];

const FLAGS: ReadonlyMap<string, Flag> = new Map(
  ROWS.flatMap(([names, flag]) => names.split(' ').map((name) => [name, flag] as const)),
);

function setServerName(target: Target, value: string): void {
  if (/\s/.test(value)) target.problems.push('server name cannot contain spaces');
  else target.overrides.serverName = value;
}

/** Reads `nats://[user:pass@]host:port`. An empty value means no cluster, even if the file configures one. */
function setClusterUrl(target: Target, value: string): void {
  const { cluster } = target.overrides;
  if (value === '') {
    cluster.port = 0;
    return;
  }
  const match = /^nats(?:-route)?:\/\/(?:([^:@/]+):([^@/]+)@)?([^/@]+)\/?$/.exec(value);
  const address = match === null ? undefined : parseAddress(match[3]!);
  if (match === null || address === undefined) {
    target.problems.push(`could not parse cluster url "${value}"`);
    return;
  }
  if (address.host !== undefined) cluster.host = address.host;
  // Port 0 in a URL means any free port, which the options write as -1.
  cluster.port = address.port === 0 ? -1 : address.port;
  if (match[1] !== undefined && match[2] !== undefined) {
    cluster.authorization = { user: match[1], password: match[2], timeoutMs: CLUSTER_AUTH_TIMEOUT_MS };
  }
}

function setRoutes(target: Target, value: string): void {
  const routes: RouteAddress[] = [];
  for (const url of value.split(',')) {
    if (url.trim() === '') continue;
    const route = parseRoute(url);
    if (route === undefined) target.problems.push(invalidRoute(url));
    else routes.push(route);
  }
  target.overrides.cluster.routes = routes;
}

/** @throws {FlagError} */
export function parseFlags(words: readonly string[]): ParsedFlags {
  const target: Target = {
    overrides: emptyOverrides(),
    configFile: undefined,
    testConfig: false,
    showVersion: false,
    showHelp: false,
    showTlsHelp: false,
    signal: undefined,
    health: false,
    problems: [],
  };
  let next = 0;
  while (next < words.length) {
    const word = words[next]!;
    if (!word.startsWith('-') || word === '-') break;
    next += 1;
    if (word === '--') break;
    next += readFlag(word, words[next], target);
  }
  return { ...target, words: words.slice(next) };
}

/** Reads one flag. Returns how many of the following arguments belong to it. */
function readFlag(word: string, following: string | undefined, target: Target): 0 | 1 {
  const [, name = '', , inline] = /^--?([^=]*)(=([^]*))?$/.exec(word) ?? [];
  const flag = FLAGS.get(name);
  if (name === '' || name.startsWith('-')) throw new FlagError(`bad flag syntax: ${word}`);
  if (flag === undefined) throw new FlagError(`flag provided but not defined: -${name}`);
  if (flag.kind === 'boolean') {
    flag.apply(target, readBoolean(name, inline));
    return 0;
  }
  const value = inline ?? following;
  if (value === undefined) throw new FlagError(`flag needs an argument: -${name}`);
  if (flag.kind === 'integer') flag.apply(target, readInteger(name, value));
  else flag.apply(target, value);
  return inline === undefined ? 1 : 0;
}

const TRUE_WORDS = new Set(['1', 't', 'T', 'true', 'TRUE', 'True']);
const FALSE_WORDS = new Set(['0', 'f', 'F', 'false', 'FALSE', 'False']);

function readBoolean(name: string, value: string | undefined): boolean {
  if (value === undefined || TRUE_WORDS.has(value)) return true;
  if (FALSE_WORDS.has(value)) return false;
  throw new FlagError(`invalid boolean value "${value}" for -${name}: parse error`);
}

function readInteger(name: string, value: string): number {
  const number = /^[+-]?\d+$/.test(value) ? Number(value) : Number.NaN;
  if (!Number.isSafeInteger(number)) throw new FlagError(`invalid value "${value}" for flag -${name}: parse error`);
  return number;
}
