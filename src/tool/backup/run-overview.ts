/** Tells the user of a dry run how old the run is that it reads, and which others `--at` could choose. */
import type { Context } from '../context.ts';
import { formatAge, formatCount, formatCountOf } from '../units.ts';
import type { SavedRun } from './run-choice.ts';

/** So many other runs are listed: the oldest, the newest, and those nearest to the chosen one. */
const LISTED_RUNS = 10;

interface Dated {
  /** The value of `--at` that chooses the run. */
  readonly time: string;
  readonly age_seconds: number;
}

/** As `--json` prints it. */
export interface RunOverview extends Dated {
  /** Newest first. */
  readonly other_runs: readonly Dated[];
  /** Includes those that are not listed. */
  readonly other_runs_total: number;
}

/** `all`: the times of all runs, in any order. */
export function overviewOf(chosen: string, all: readonly string[], nowMs: number): RunOverview {
  const dated = (time: string): Dated => ({ time, age_seconds: ageSeconds(time, nowMs) });
  const others = [...new Set(all)].filter((time) => time !== chosen).sort((a, b) => Date.parse(b) - Date.parse(a));
  const newer = others.filter((time) => Date.parse(time) > Date.parse(chosen)).length;
  const near = LISTED_RUNS - 2;
  const from = Math.max(1, Math.min(newer - near / 2, others.length - 1 - near));
  const listed = others.filter((_, at) => at === 0 || at === others.length - 1 || (at >= from && at < from + near));
  return { ...dated(chosen), other_runs: listed.map(dated), other_runs_total: others.length };
}

/** A clock that is behind that of the backup's machine gives no negative age. */
function ageSeconds(time: string, nowMs: number): number {
  return Math.max(0, Math.floor((nowMs - Date.parse(time)) / 1000));
}

function datedText({ time, age_seconds: seconds }: Dated): string {
  return `${time} (${formatAge(Math.max(1, seconds) * 1000)} old)`;
}

/** `remarks`: sentences that qualify the time of the chosen run. */
function overviewText(overview: RunOverview, remarks: readonly string[]): string {
  const { other_runs: listed, other_runs_total: total } = overview;
  const choice =
    total === 0 ? 'There is no other run.' : `You can choose ${formatCountOf(total, 'other run')} with --at:`;
  return [
    [`Checking the run of ${datedText(overview)}.`, ...remarks, choice].join(' '),
    ...listed.map((run) => `  ${datedText(run)}`),
    ...(total > listed.length ? [`  and ${formatCount(total - listed.length)} more between these`] : []),
  ].join('\n');
}

/** Prints the overview, and returns it. Undefined: no backup could be read. `all`: the times of all runs. */
export function noteRuns(
  { end, streams }: SavedRun,
  all: readonly string[],
  context: Context,
): RunOverview | undefined {
  const parts = streams.flatMap(({ run }) => run?.backup.parts.at(-1) ?? []);
  const times = parts.map(({ time }) => time).sort((a, b) => Date.parse(a) - Date.parse(b));
  const chosen = end ?? times.at(-1);
  if (chosen === undefined) return undefined;
  const nowMs = Date.now();
  const overview = overviewOf(chosen, all, nowMs);
  const remarks: string[] = [];
  if (end === undefined && times[0] !== chosen) {
    const oldest = datedText({ time: times[0]!, age_seconds: ageSeconds(times[0]!, nowMs) });
    remarks.push(`Each stream has its own last backup, and the oldest is of ${oldest}.`);
  }
  if (parts.some(({ isDatedByFile }) => isDatedByFile))
    remarks.push('A backup that names no time is dated by its file, so a copy may be older than it looks.');
  context.note(overviewText(overview, remarks));
  return overview;
}
