/**
 * Owns the table of the limits and timers of client connections. A row has all there is to say about its option: its
 * names in the file, its bounds, its default and its rule for reloads. The type follows from the row.
 */
import { goDurationText } from '../../base/time/go-duration.ts';
import { duration, flag, integer, type Reader, type Reading } from './readers.ts';

const MAX_PAYLOAD_BYTES = 2 ** 31 - 1;
/** Shortest interval of pings. More frequent ones would only waste time. */
export const MIN_PING_INTERVAL_MS = 10;
const MIN_LAME_DUCK_MS = 30_000;
const DEFAULT_MAX_CONNECTIONS = 65_536;

interface Limit<T> {
  /** The option's name, followed by its aliases. */
  readonly names: readonly [string, ...string[]];
  readonly read: Reader<T>;
  readonly byDefault: T;
  /** Only for an option that needs a restart: its name in the reference server's refusal of a reload. */
  readonly fixedAs?: string;
  /** Returns the value that takes effect in place of the one given. */
  settle?(given: T): T;
  /** Formats the value for the log of a reload. */
  show?(value: T): string;
}

function limit<T>(row: Limit<T>): Limit<T> {
  return row;
}

/** A reload checks and logs the options in this order. */
const LIMITS = {
  /** Per connection; 0: unlimited. */
  maxSubscriptions: limit({
    names: ['max_subscriptions', 'max_subs'],
    read: integer({ min: -1 }),
    byDefault: 0,
    fixedAs: 'MaxSubs',
    settle: (given) => Math.max(0, given),
  }),
  /** Tokens of a subscription's subject; 0: unlimited. */
  maxSubscriptionTokens: limit({
    names: ['max_sub_tokens', 'max_subscription_tokens'],
    read: integer({ min: 0, max: 255 }),
    byDefault: 0,
    fixedAs: 'MaxSubTokens',
  }),
  /** Whether clients can neither send nor receive headers. */
  noHeaders: limit({ names: ['no_header_support'], read: flag, byDefault: false, fixedAs: 'NoHeaderSupport' }),
  /** Most bytes that may be pending for a client before it counts as a slow consumer. */
  maxPendingBytes: limit({
    names: ['max_pending'],
    read: integer({ min: 1 }),
    byDefault: 64 * 1024 * 1024,
    fixedAs: 'MaxPending',
  }),
  /** How many closed connections are kept for `/connz?state=closed`. */
  maxClosedClients: limit({
    names: ['max_closed_clients'],
    read: integer({}),
    byDefault: 10_000,
    fixedAs: 'MaxClosedClients',
  }),
  lameDuckDurationMs: limit({
    names: ['lame_duck_duration'],
    read: lameDuckDuration,
    byDefault: 120_000,
    fixedAs: 'LameDuckDuration',
    show: goDurationText,
  }),
  lameDuckGraceMs: limit({
    names: ['lame_duck_grace_period'],
    read: duration({}),
    byDefault: 10_000,
    fixedAs: 'LameDuckGracePeriod',
    show: goDurationText,
  }),
  /** -1: unlimited. */
  maxConnections: limit({
    names: ['max_connections', 'max_conn'],
    read: integer({ min: -1 }),
    byDefault: DEFAULT_MAX_CONNECTIONS,
    settle: (given) => (given === 0 ? DEFAULT_MAX_CONNECTIONS : given),
  }),
  maxPayloadBytes: limit({
    names: ['max_payload'],
    read: integer({ min: 1, max: MAX_PAYLOAD_BYTES }),
    byDefault: 1024 * 1024,
  }),
  maxControlLineBytes: limit({
    names: ['max_control_line'],
    read: integer({ min: 1, max: MAX_PAYLOAD_BYTES }),
    byDefault: 4096,
  }),
  pingIntervalMs: limit({
    names: ['ping_interval'],
    read: duration({ min: MIN_PING_INTERVAL_MS, seconds: 'allowed' }),
    byDefault: 120_000,
    show: goDurationText,
  }),
  pingMax: limit({ names: ['ping_max'], read: integer({ min: 1 }), byDefault: 2 }),
  writeDeadlineMs: limit({
    names: ['write_deadline'],
    read: duration({ min: 1, seconds: 'allowed' }),
    byDefault: 10_000,
    show: goDurationText,
  }),
};

export type LimitOptions = { readonly [K in keyof typeof LIMITS]: (typeof LIMITS)[K]['byDefault'] };

export const LIMIT_ROWS = Object.entries(LIMITS) as readonly (readonly [keyof LimitOptions, Limit<number | boolean>])[];

/** Fills in the defaults. */
export function assembleLimits(draft: Partial<LimitOptions>): LimitOptions {
  const values = LIMIT_ROWS.map(([key, row]) => {
    const value = draft[key] ?? row.byDefault;
    return [key, row.settle?.(value) ?? value];
  });
  return Object.fromEntries(values) as LimitOptions;
}

function lameDuckDuration(reading: Reading): number | undefined {
  const value = duration({})(reading);
  if (value !== undefined && value < MIN_LAME_DUCK_MS) {
    const written = goDurationText(value);
    reading.problems.error(reading.position, `invalid lame_duck_duration of ${written}, minimum is 30 seconds`);
  }
  return value;
}
