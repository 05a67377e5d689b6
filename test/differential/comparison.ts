/** Compares the answers of two servers, ignoring the fields that always differ between servers. */

/** One member that differs. `path` has dots, for example `consumers.c1.ack_floor.stream_seq`. */
export interface Mismatch {
  readonly path: string;
  readonly ours: unknown;
  readonly theirs: unknown;
}

/** Times, facts about the server or the cluster, and the figures that only Millrace has. */
const IGNORED: ReadonlySet<string> = new Set([
  ...['created', 'ts', 'time', 'first_ts', 'last_ts', 'last_active', 'pause_remaining'],
  ...['cluster', 'alternates', 'num_replicas', '_nats.ver', 'millrace'],
]);
const TIME_STAMP = /(?<=Nats-Time-Stamp: )\S+/g;
/** The last word identifies the origin by the time of its creation. */
const SOURCE_IDENTITY = /(?<=Nats-Stream-Source: .* )\w{8}(?=\r\n)/g;

export function compare(ours: unknown, theirs: unknown, path = ''): Mismatch[] {
  if (isObject(ours) && isObject(theirs)) {
    const names = new Set([...Object.keys(ours), ...Object.keys(theirs)]);
    return [...names].flatMap((name) => {
      if (IGNORED.has(name) || ours[name] === theirs[name]) return [];
      return compare(plain(name, ours[name]), plain(name, theirs[name]), path === '' ? name : `${path}.${name}`);
    });
  }
  return ours === theirs ? [] : [{ path, ours, theirs }];
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

/** Returns header blocks as text without their times, and other values as they are. */
function plain(name: string, value: unknown): unknown {
  if (typeof value !== 'string' || (name !== 'headers' && name !== 'hdrs')) return value;
  return (name === 'hdrs' ? atob(value) : value).replace(TIME_STAMP, '').replace(SOURCE_IDENTITY, '');
}
