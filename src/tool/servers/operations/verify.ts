/**
 * The command `server verify`, which compares the replicas of all streams, and with --read also checks their data on
 * disk.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { command } from '../../command.ts';
import type { Context } from '../../context.ts';
import { ToolError } from '../../failure.ts';
import type { Column } from '../../output/index.ts';
import { flag, nonEmpty, text } from '../../parameters/index.ts';
import { VERIFY_PAUSE_MS } from '../../time-limits.ts';
import { formatBytes, formatCount, formatCountOf } from '../../units.ts';
import { documentOf, serverStatistics, type AnsweringServer } from '../all-servers.ts';
import { askUnsettled, type UnsettledStream } from './unsettled.ts';

/**
 * Log index, digest of the state at that index, and digest of the entries before it. Null: the replica's log starts
 * later.
 */
type Digest = readonly [index: number, state: number, log: number | null];

interface Replica {
  readonly group: number;
  /** The random name of the data. */
  readonly identity: string;
  readonly account: string;
  readonly stream: string;
  readonly members: readonly string[];
  readonly current: boolean;
  readonly repairing: boolean;
  /** True if the replica has another configuration than the catalogue. */
  readonly configDiffers?: boolean;
  readonly digests: readonly Digest[];
}

interface Page {
  readonly total: number;
  readonly groups: readonly Replica[];
  readonly foreignRoutes: readonly string[];
}

export interface Held extends Replica {
  readonly server: string;
}

export interface Verdict {
  readonly account: string;
  readonly stream: string;
  readonly replicas: readonly string[];
  /** `open`: the replicas had no log index in common. `moving`: data has yet to reach other servers. */
  readonly verdict: 'equal' | 'different' | 'open' | 'incomplete' | 'moving';
  readonly detail: string;
}

/** Under load, replicas may change between the answers of two servers. Then all are asked again. */
const ATTEMPTS = 20;

export const VERIFY = command({
  summary: 'Compare the replicas of all streams by checksums',
  details:
    'Fails if replicas differ from each other or from the configuration in the catalogue, if one is missing, or while data is still to move to other servers. With --read each server also reads and checks all its stored data, and repairs damage from other replicas. Needs a user of the system account.',
  parameters: {
    account: nonEmpty(text('Only streams of this account', { placeholder: 'NAME' })),
    stream: nonEmpty(text('Only this stream', { placeholder: 'STREAM' })),
    read: flag('Also read and check all data on disk'),
  },
  examples: [
    'server verify --user admin --password secret',
    'server verify --stream ORDERS --read --user admin --password secret',
  ],
  run: async ({ account, stream, read }, context) => {
    const servers = (await serverStatistics(context)).map(({ server }) => server).filter(storesStreams);
    const filter = { ...(account !== undefined && { account }), ...(stream !== undefined && { stream }) };
    const look = async (): Promise<readonly Verdict[]> => {
      // In this order, a move that ends in between can't confirm the replicas that it has left.
      const unsettled = await askUnsettled(context, servers, filter);
      return withUnsettled(judge(await heldBy(servers, filter, context)), unsettled?.streams ?? []);
    };
    let verdicts = await look();
    for (let attempt = 1; attempt < ATTEMPTS && verdicts.some(isOpen); attempt++) {
      await delay(VERIFY_PAUSE_MS);
      verdicts = settle(verdicts, await look());
    }
    const damage = read ? await readDisks(servers, filter, context) : [];
    await context.output.document({ streams: verdicts, ...(read && { damage }) }, () =>
      [
        context.output.table(COLUMNS, verdicts, 'No streams.'),
        ...damage.map(
          ({ server, stream, damaged }) => `${server}: ${formatCountOf(damaged, 'damaged record')} of ${stream}\n`,
        ),
      ].join(''),
    );
    const wrong = verdicts.filter(({ verdict }) => verdict !== 'equal').length;
    if (wrong > 0 || damage.length > 0) {
      throw new ToolError(
        wrong > 0
          ? `${wrong} of ${formatCountOf(verdicts.length, 'stream')} can't be confirmed`
          : 'something is damaged',
      );
    }
  },
});

const COLUMNS: readonly Column<Verdict>[] = [
  { title: 'Account', cell: ({ account }) => account },
  { title: 'Stream', cell: ({ stream }) => (stream === '_meta_' ? '(catalogue)' : stream) },
  { title: 'Replicas', cell: ({ replicas }) => replicas.join(', ') },
  { title: 'Content', cell: ({ verdict }) => (verdict === 'equal' ? 'equal' : verdict.toUpperCase()) },
  { title: '', cell: ({ detail }) => detail },
];

function storesStreams({ jetstream }: AnsweringServer): boolean {
  return jetstream !== false;
}

const isOpen = ({ verdict }: Verdict): boolean => verdict !== 'equal' && verdict !== 'different';

/** Streams that were equal once are not compared again. */
function settle(before: readonly Verdict[], now: readonly Verdict[]): readonly Verdict[] {
  const confirmed = new Map(before.filter((one) => !isOpen(one)).map((one) => [keyOf(one), one]));
  return now.map((one) => confirmed.get(keyOf(one)) ?? one);
}

async function heldBy(servers: readonly AnsweringServer[], filter: object, context: Context): Promise<readonly Held[]> {
  const all = await Promise.all(
    servers.map(async (server) => {
      const held: Held[] = [];
      for (;;) {
        const page = await documentOf<Page>(context, server, 'MILLRACE.DIGESTS', { ...filter, offset: held.length });
        const [foreign] = page.foreignRoutes;
        if (foreign !== undefined)
          throw new ToolError(`a route of ${server.name} leads to another cluster, at ${foreign}`);
        held.push(...page.groups.map((replica) => ({ ...replica, server: server.name })));
        if (page.groups.length === 0 || held.length >= page.total) return held;
      }
    }),
  );
  return all.flat();
}

/** Compares the replicas of each stream at the last log index that they have in common. Exported for its tests. */
export function judge(held: readonly Held[]): readonly Verdict[] {
  const groups = Map.groupBy(held, ({ group }) => group);
  const verdicts = [...groups.values()].map((replicas): Verdict => {
    const { account, stream } = replicas[0]!;
    // A replica that lags may not know the current members yet.
    const members = replicas.reduce((latest, one) => (lastIndex(one) > lastIndex(latest) ? one : latest)).members;
    const about = { account, stream, replicas: members };
    const counted = replicas.filter(({ server }) => members.includes(server));
    const missing = members.filter((name) => !counted.some(({ server }) => server === name));
    if (missing.length > 0) return { ...about, verdict: 'incomplete', detail: `${missing.join(', ')} did not answer` };
    if (new Set(counted.map(({ identity }) => identity)).size > 1) {
      return { ...about, verdict: 'different', detail: 'the servers hold different streams under one number' };
    }
    const behind = counted.filter(({ current, repairing }) => !current || repairing).map(({ server }) => server);
    if (behind.length > 0) return { ...about, verdict: 'incomplete', detail: `${behind.join(', ')} is catching up` };
    const compared = compare(counted);
    if (compared.verdict === 'equal' && counted.some(({ configDiffers }) => configDiffers === true)) {
      return { ...about, verdict: 'incomplete', detail: "its configuration differs from the catalogue's" };
    }
    return { ...about, ...compared };
  });
  return verdicts.sort(byName);
}

function keyOf({ account, stream }: Pick<Verdict, 'account' | 'stream'>): string {
  return `${account} ${stream}`;
}

function byName(a: Verdict, b: Verdict): number {
  return keyOf(a) < keyOf(b) ? -1 : 1;
}

/** Equal replicas confirm nothing if they are on the wrong servers, and a stream may have no replica that answers. */
function withUnsettled(compared: readonly Verdict[], unsettled: readonly UnsettledStream[]): readonly Verdict[] {
  const verdicts = new Map(compared.map((one) => [keyOf(one), one]));
  for (const one of unsettled) {
    if (verdicts.get(keyOf(one))?.verdict === 'different') continue;
    const { account, stream, members, leaving, moving, obstacle } = one;
    const about = { account, stream, replicas: members };
    const move = leaving.length > 0 ? `still on ${leaving.join(', ')}` : 'new replicas are being filled';
    verdicts.set(
      keyOf(one),
      moving || leaving.length > 0
        ? { ...about, verdict: 'moving', detail: obstacle === undefined ? move : `${move}: ${obstacle.reason}` }
        : { ...about, verdict: 'incomplete', detail: `${members.join(', ')} did not answer` },
    );
  }
  return [...verdicts.values()].sort(byName);
}

function lastIndex({ digests }: Held): number {
  return digests.at(-1)?.[0] ?? 0;
}

function compare(replicas: readonly Held[]): Pick<Verdict, 'verdict' | 'detail'> {
  const [first, ...others] = replicas.map(({ digests }) => new Map(digests.map((digest) => [digest[0], digest])));
  const common = [...first!.keys()].filter((index) => others.every((digests) => digests.has(index)));
  const index = common.at(-1);
  if (index === undefined) return { verdict: 'open', detail: 'it changes too fast to compare' };
  const at = [first!, ...others].map((digests) => digests.get(index)!);
  const states = new Set(at.map(([, state]) => state));
  const logs = new Set(at.flatMap(([, , log]) => log ?? []));
  const detail = `at entry ${formatCount(index)}`;
  return { verdict: states.size > 1 || logs.size > 1 ? 'different' : 'equal', detail };
}

interface Damage {
  readonly server: string;
  readonly account: string;
  readonly stream: string;
  readonly damaged: number;
}

interface RecordCheck {
  readonly next?: number;
  readonly records: number;
  readonly bytes: number;
  readonly damaged: readonly number[];
}

async function readDisks(
  servers: readonly AnsweringServer[],
  filter: object,
  context: Context,
): Promise<readonly Damage[]> {
  const progress = context.progress({ label: 'Reading', total: undefined, unit: 'bytes' });
  let read = 0;
  const found = await Promise.all(
    servers.map(async (server) => {
      const damage: Damage[] = [];
      for (const { group, account, stream } of await heldBy([server], filter, context)) {
        let damaged = 0;
        for (let from: number | undefined = 1; from !== undefined;) {
          const page: RecordCheck = await documentOf(context, server, 'MILLRACE.CHECK', { group, from });
          damaged += page.damaged.length;
          read += page.bytes;
          progress.add(page.bytes);
          from = page.next;
        }
        if (damaged > 0) damage.push({ server: server.name, account, stream, damaged });
      }
      return damage;
    }),
  );
  progress.end();
  context.note(`Read ${formatBytes(read)}`);
  return found.flat();
}
