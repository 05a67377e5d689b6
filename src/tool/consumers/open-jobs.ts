/** The command `consumer jobs`, which lists the messages that wait for an ack, with their workers, and stranded ones. */
import type { ConsumerInfo } from '@nats-io/jetstream';
import { MAX_OPEN_JOBS, OPEN_JOBS_HEADER, type OpenJobJson } from '../../base/api/open-jobs.ts';
import { formatAddress } from '../../base/text/address.ts';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { isForbidden, isNoResponders, ToolError } from '../failure.ts';
import type { Column, Output } from '../output/index.ts';
import { count, withDefault } from '../parameters/index.ts';
import { WORKER_SEARCH_MS } from '../time-limits.ts';
import { formatAge, formatCount, fromNanos } from '../units.ts';
import { NAME, STREAM } from './configure.ts';

const CONNECTIONS = '$SYS.REQ.ACCOUNT.PING.CONNZ';

interface Worker {
  readonly name: string;
  readonly address: string;
  readonly server: string;
  readonly cid: number;
}

type OpenJob = Omit<OpenJobJson, 'worker'> & { readonly worker?: Worker | undefined };

type JobLists = Readonly<Record<'open_jobs' | 'stranded_jobs', readonly OpenJobJson[]>>;
type InfoWithJobs = ConsumerInfo & { readonly millrace?: Partial<JobLists> & { readonly num_stranded?: number } };

interface ConnectionsAnswer {
  readonly server: { readonly name: string };
  readonly data?: {
    readonly connections: readonly {
      readonly millrace_worker?: string;
      readonly name?: string;
      readonly ip: string;
      readonly port: number;
      readonly cid: number;
    }[];
  };
}

const time = (nanos: number | undefined): string => (nanos === undefined ? '' : formatAge(fromNanos(nanos)));

const COLUMNS: readonly Column<OpenJob>[] = [
  { title: 'Sequence', align: 'right', cell: ({ seq }) => String(seq) },
  { title: 'Age', align: 'right', cell: ({ age }) => time(age) },
  { title: 'Attempts', align: 'right', cell: ({ attempts }) => formatCount(attempts) },
  { title: 'State', cell: stateOf },
  { title: 'Key', cell: ({ key = '' }) => key },
  { title: 'Worker', cell: ({ worker }) => worker?.name ?? '' },
  { title: 'Address', cell: ({ worker }) => worker?.address ?? '' },
];

function stateOf({ held, due_in: dueIn, stranded }: OpenJob): string {
  if (stranded !== undefined) return stranded === 'out_of_attempts' ? 'out of attempts' : 'waits for its dead letter';
  if (held !== undefined) return `held for ${time(held)}`;
  return dueIn === undefined || dueIn === 0 ? 'waits for a worker' : `due in ${time(dueIn)}`;
}

export const JOBS = command({
  summary: 'List the unfinished messages, and the workers that have them',
  details:
    'The oldest come first, and those that get no further attempt last. Only a pull consumer with a job setting, such as --max-per-worker, knows its workers.',
  parameters: {
    stream: STREAM,
    consumer: NAME,
    count: withDefault(count(`How many of each kind to list, at most ${MAX_OPEN_JOBS}`, { short: 'n' }), 20),
  },
  examples: ['consumer jobs ORDERS worker'],
  run: async ({ stream, consumer, count: limit }, context) => {
    const { info, jobs } = await infoWithJobs(context, `${stream}.${consumer}`, limit);
    if (jobs === undefined && info.num_ack_pending + (info.millrace?.num_stranded ?? 0) > 0)
      throw new ToolError('this server can not list open jobs, or its disk has paused');
    await context.output.document(jobs ?? [], () => jobsText(info, jobs ?? [], context.output));
  },
});

export function jobsText(info: InfoWithJobs, jobs: readonly OpenJob[], output: Output): string {
  const { open_jobs: open = [], stranded_jobs: stranded = [], num_stranded: numStranded = 0 } = info.millrace ?? {};
  const rest = (shown: number, total: number, kind: string): string =>
    total > shown ? `These are the first ${formatCount(shown)} of ${formatCount(total)} ${kind} jobs.\n` : '';
  const ends = rest(open.length, info.num_ack_pending, 'open') + rest(stranded.length, numStranded, 'stranded');
  return output.table(COLUMNS, jobs, 'No message waits for an ack.') + ends;
}

/** `path`: the stream and the consumer, with a dot. `jobs` is undefined if the server lists none. */
export async function infoWithJobs(
  context: Context,
  path: string,
  limit: number,
): Promise<{ readonly info: InfoWithJobs; readonly jobs: readonly OpenJob[] | undefined }> {
  const api = await context.api();
  const headers = api.connection.info?.headers === true ? { [OPEN_JOBS_HEADER]: String(limit) } : undefined;
  const info = await api.withConditions().request<InfoWithJobs>(`CONSUMER.INFO.${path}`, undefined, headers);
  const listed = info.millrace?.open_jobs?.concat(info.millrace.stranded_jobs ?? []);
  const workers = await findWorkers(context, new Set(listed?.flatMap(({ worker }) => worker ?? [])));
  return { info, jobs: listed?.map((job) => ({ ...job, worker: workers.get(job.worker ?? '') })) };
}

/** Finds those that are still connected to the user's own account, if the user may list its connections. */
async function findWorkers(context: Context, ids: ReadonlySet<string>): Promise<ReadonlyMap<string, Worker>> {
  const found = new Map<string, Worker>();
  if (ids.size === 0) return found;
  context.ignoreComplaints(CONNECTIONS);
  const connection = await context.connect();
  const request = JSON.stringify({ millrace_workers: [...ids].join(',') });
  const options = { strategy: 'stall', stall: WORKER_SEARCH_MS, maxWait: context.settings.timeoutMs } as const;
  try {
    for await (const message of await connection.requestMany(CONNECTIONS, request, options)) {
      const { server, data } = message.json<ConnectionsAnswer>();
      for (const { millrace_worker: id, name = '', ip: host, port, cid } of data?.connections ?? []) {
        if (id !== undefined) found.set(id, { name, address: formatAddress({ host, port }), server: server.name, cid });
      }
      if (found.size === ids.size) break;
    }
  } catch (error) {
    if (isForbidden(error)) context.note(`To see the workers, this user needs permission for ${CONNECTIONS}.`);
    else if (!isNoResponders(error)) throw error;
  }
  return found;
}
