/** The report `server report accounts`: each account, with totals over all servers. */
import { isObject } from '../../../base/text/json-fields.ts';
import type { Column } from '../../output/index.ts';
import { formatBytes, formatCount } from '../../units.ts';
import { documentsOf, type Traffic } from '../all-servers.ts';
import { FILTERS, isMeant, type Report } from './report.ts';

interface AccountStatistics {
  readonly acc: string;
  readonly conns: number;
  readonly num_subscriptions: number;
  readonly sent: Traffic;
  readonly received: Traffic;
  readonly slow_consumers: number;
}

const ACCOUNT_COLUMNS: readonly Column<AccountStatistics>[] = [
  { title: 'Account', cell: ({ acc }) => acc },
  { title: 'Connections', align: 'right', cell: ({ conns }) => formatCount(conns) },
  { title: 'Subscriptions', align: 'right', cell: (row) => formatCount(row.num_subscriptions) },
  { title: 'Slow', align: 'right', cell: (row) => formatCount(row.slow_consumers) },
  {
    title: 'In',
    align: 'right',
    cell: ({ received }) => `${formatCount(received.msgs)}, ${formatBytes(received.bytes)}`,
  },
  { title: 'Out', align: 'right', cell: ({ sent }) => `${formatCount(sent.msgs)}, ${formatBytes(sent.bytes)}` },
];

export const ACCOUNTS: Report<typeof FILTERS> = {
  name: 'accounts',
  summary: 'Compare clients and traffic of the accounts',
  parameters: FILTERS,
  prepare: (input, context) => async () => {
    const answers = await documentsOf<{ readonly account_statz: readonly AccountStatistics[] }>(
      context,
      'STATZ',
      { include_unused: true },
      '$SYS.REQ.ACCOUNT.PING',
    );
    const total = new Map<string, AccountStatistics>();
    for (const { data } of answers.filter(isMeant(input))) {
      for (const one of data.account_statz) total.set(one.acc, together(total.get(one.acc), one));
    }
    const rows = [...total.values()].sort((a, b) => b.conns - a.conns || (a.acc < b.acc ? -1 : 1));
    return { document: rows, text: context.output.table(ACCOUNT_COLUMNS, rows, 'No accounts.') };
  },
};

/** Adds up two servers' figures, including those that the table doesn't show: the JSON has them all. */
function together<T>(a: T | undefined, b: T | undefined): T {
  if (typeof a === 'number' && typeof b === 'number') return (a + b) as T;
  if (!isObject(a) || !isObject(b)) return (b ?? a) as T;
  return Object.fromEntries(Object.keys({ ...a, ...b }).map((key) => [key, together(a[key], b[key])])) as T;
}
