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

export function linesOfCluster(rows: readonly HistoryRow[]): Line[] {
  return combined(rows.filter(isRecording), (values) => values.reduce((sum, value) => sum + value));
}

/** Whether the sums are too low somewhere, because a server that was up then has died or restarted, and lost its past. */
export function lacksServer(rows: readonly HistoryRow[]): boolean {
  const recording = rows.filter(isRecording);
  const switchedOff = rows.length - recording.length;
  const lacking = combined(recording, (values, fromEnd) => {
    // Servers don't sample at the same moment, so the neighbouring samples must agree.
    const near = [fromEnd - 1, fromEnd, Math.min(-1, fromEnd + 1)];
    const serversUp = Math.max(...recording.map((row) => Math.min(...near.map((at) => row.serversUp?.at(at) ?? 0))));
    return serversUp - values.length - switchedOff;
  });
  return lacking.at(-1)?.some((count) => count !== null && count > 0) === true;
}

function isRecording({ lines }: HistoryRow): boolean {
  return lines.length > 0;
}

/** `combine` gets at least one value, and the negative index of the sample. */
function combined(rows: readonly HistoryRow[], combine: (values: number[], fromEnd: number) => number | null): Line[] {
  return (rows[0]?.lines ?? []).map((line, which) =>
    line.map((_, at) => {
      const fromEnd = at - line.length;
      const values = rows.map(({ lines }) => lines[which]?.at(fromEnd) ?? null).filter((value) => value !== null);
      return values.length === 0 ? null : combine(values, fromEnd);
    }),
  );
}
