/** The commands `stream state` and `stream gaps`, which show a stream's state and the gaps in its sequences. */
import type { StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import { conditionFacts } from '../conditions.ts';
import type { Context } from '../context.ts';
import type { Column } from '../output/index.ts';
import { formatCount } from '../units.ts';
import { NAME, streamInfo } from './configure.ts';
import { clusterFacts, stateFacts } from './info-text.ts';

export const STATE = command({
  summary: 'Show the state of a stream without its configuration',
  parameters: { stream: NAME },
  examples: ['stream state ORDERS'],
  run: async ({ stream }, context) => {
    await showState(await streamInfo(await context.api(), stream), context);
  },
});

export async function showState(info: StreamInfo, { output }: Context): Promise<void> {
  await output.document(info.state, () =>
    output.facts([
      { title: `State of ${info.config.name}`, facts: stateFacts(info) },
      { title: 'Cluster', facts: clusterFacts(info.cluster) },
      { title: 'Conditions', facts: conditionFacts(info) },
    ]),
  );
}

interface Gap {
  readonly first: number;
  readonly last: number;
}

const COLUMNS: readonly Column<Gap>[] = [
  { title: 'First', align: 'right', cell: ({ first }) => formatCount(first) },
  { title: 'Last', align: 'right', cell: ({ last }) => formatCount(last) },
  { title: 'Messages', align: 'right', cell: ({ first, last }) => formatCount(last - first + 1) },
];

export const GAPS = command({
  summary: 'List the ranges of removed messages',
  parameters: { stream: NAME },
  examples: ['stream gaps ORDERS'],
  run: async ({ stream }, context) => {
    const api = await context.api();
    const { state } = await api.request<StreamInfo>(`STREAM.INFO.${stream}`, { deleted_details: true });
    const gaps = runsOf((state as { readonly deleted?: readonly number[] }).deleted ?? []);
    await context.output.document(gaps, () => context.output.table(COLUMNS, gaps, 'No gaps.'));
  },
});

/** Joins consecutive sequences to ranges. `sequences` are in ascending order. */
export function runsOf(sequences: readonly number[]): readonly Gap[] {
  const gaps: Gap[] = [];
  let first: number | undefined;
  sequences.forEach((seq, i) => {
    first ??= seq;
    if (sequences[i + 1] === seq + 1) return;
    gaps.push({ first, last: seq });
    first = undefined;
  });
  return gaps;
}
