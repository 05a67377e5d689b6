/**
 * Merges the samples that several servers have recorded into the lines of one chart. The series are aligned at their
 * latest samples, so the servers' clocks need not agree.
 */
import type { HistoryRow } from '../shapes.ts';

export type Line = (number | null)[];

/** A stream has one leader at a time, but two servers may have sampled it in the interval of a change. */
export function linesOfAsset(rows: readonly HistoryRow[]): Line[] {
  return combined(rows, (values) => Math.max(...values));
}

/**
 * A server that took no sample adds nothing to a sum. One that took a sample and left a value out, as it does with the
 * backlog while a stream has no leader, makes that sum unknown.
 */
export function linesOfCluster(rows: readonly HistoryRow[]): Line[] {
  const recording = rows.filter(isRecording);
  return combined(recording, (values, fromEnd) => {
    const sampled = recording.filter(({ lines }) => valueAt(lines[0], fromEnd) !== null).length;
    return values.length < sampled ? null : values.reduce((sum, value) => sum + value);
  });
}

/** Whether the sums are too low somewhere, because a server that was up then has died or restarted, and lost its past. */
export function lacksServer(rows: readonly HistoryRow[]): boolean {
  const recording = rows.filter(isRecording);
  const switchedOff = rows.length - recording.length;
  const lacking = combined(recording, (_, fromEnd) => {
    // Servers don't sample at the same moment, so the neighbouring samples must agree.
    const near = [fromEnd - 1, fromEnd, Math.min(-1, fromEnd + 1)];
    const serversUp = Math.max(...recording.map((row) => Math.min(...near.map((at) => row.serversUp?.at(at) ?? 0))));
    const sampled = recording.filter(({ lines }) => lines.some((line) => valueAt(line, fromEnd) !== null)).length;
    return serversUp - sampled - switchedOff;
  });
  return lacking.flat().some((count) => count !== null && count > 0);
}

function isRecording({ lines }: HistoryRow): boolean {
  return lines.length > 0;
}

function valueAt(line: HistoryRow['lines'][number] | undefined, fromEnd: number): number | null {
  return line?.at(fromEnd) ?? null;
}

/** `combine` gets at least one value, and the negative index of the sample. */
function combined(rows: readonly HistoryRow[], combine: (values: number[], fromEnd: number) => number | null): Line[] {
  return (rows[0]?.lines ?? []).map((line, which) =>
    line.map((_, at) => {
      const fromEnd = at - line.length;
      const values = rows.map(({ lines }) => valueAt(lines[which], fromEnd)).filter((value) => value !== null);
      return values.length === 0 ? null : combine(values, fromEnd);
    }),
  );
}
