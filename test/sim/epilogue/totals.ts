/** Servers keep running totals for each account and each node, by which they refuse clients. Each must equal its sum. */
import { isDeepStrictEqual } from 'node:util';
import { api } from '../clients/jetstream.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

interface Listed {
  readonly config: { readonly storage: string; readonly max_bytes: number; readonly num_replicas: number };
  readonly state: { readonly bytes: number; readonly consumer_count: number };
}

type Totals = Readonly<Record<string, unknown>>;
type Comparison = readonly [reported: Totals | undefined, sums: Totals];
type Jsz = Totals & { readonly account_details?: readonly { readonly stream_detail?: readonly Listed[] }[] };

/** `withinMs`: the time in which the totals must agree once. Streams may still change meanwhile. */
export async function checkTotals(stage: Stage, withinMs: number): Promise<void> {
  const { world } = stage;
  const check = (owner: string, compare: () => Promise<Comparison>): Promise<unknown> => {
    let problem = '';
    return world.within(
      withinMs,
      () => `the totals of ${owner} are right: ${problem}`,
      async () => {
        const [reported, sums] = await compare();
        const totals = Object.fromEntries(Object.keys(sums).map((name) => [name, reported?.[name]]));
        problem = `${JSON.stringify(totals)} should be ${JSON.stringify(sums)}`;
        return isDeepStrictEqual(totals, sums);
      },
    );
  };
  await check('the account', () => ofAccount(stage));
  for (const node of world.nodes) await check(node.name, () => ofNode(stage, node));
}

async function ofAccount({ operator: { admin } }: Stage): Promise<Comparison> {
  const [info, list] = await Promise.all([
    api<Totals>(admin, 'INFO'),
    api<{ streams: Listed[] }>(admin, 'STREAM.LIST'),
  ]);
  return [list && info, sumsOf(list?.streams ?? [], ({ config }) => config.num_replicas)];
}

async function ofNode({ operator }: Stage, node: ServerNode): Promise<Comparison> {
  const answer = await operator.askNode(node, 'JSZ', { accounts: true, streams: true, config: true });
  const jsz = (answer as { readonly data?: Jsz } | undefined)?.data;
  return [jsz, sumsOf(jsz?.account_details?.flatMap((account) => account.stream_detail ?? []) ?? [], () => 1)];
}

function sumsOf(streams: readonly Listed[], copiesOf: (stream: Listed) => number): Totals {
  const sum = (some: readonly Listed[], of: (stream: Listed) => number): number =>
    some.reduce((total, each) => total + of(each), 0);
  const inStorage = (storage: string): Listed[] => streams.filter(({ config }) => config.storage === storage);
  const held = (stream: Listed): number => stream.state.bytes * copiesOf(stream);
  const reserved = ({ config }: Listed): number => Math.max(0, config.max_bytes);
  return {
    storage: sum(inStorage('file'), held),
    memory: sum(inStorage('memory'), held),
    reserved_storage: sum(inStorage('file'), reserved),
    reserved_memory: sum(inStorage('memory'), reserved),
    streams: streams.length,
    consumers: sum(streams, ({ state }) => state.consumer_count),
  };
}
