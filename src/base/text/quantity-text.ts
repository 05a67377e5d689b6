/**
 * Writes sizes, counts and durations for people. Scripts and exporters parse several of these notations, so each must stay
 * as it is. Go's own is in time/go-duration.ts, beside its parser.
 */
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from '../time/units.ts';

/** The size of each unit by its name, largest first. */
export type Units = Readonly<Record<string, number>>;

export const LONG_UNITS_MS: Units = { y: 365 * DAY_MS, d: DAY_MS, h: HOUR_MS, m: MINUTE_MS };
const BYTES: Units = { PiB: 2 ** 50, TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, B: 1 };
const THOUSANDS: Units = { P: 1e15, T: 1e12, G: 1e9, M: 1e6, k: 1e3, '': 1 };

/** `900 B`, `27.5 MiB`, `310 MiB`. */
export function formatBytes(bytes: number): string {
  return bytes < 1024 ? `${bytes} B` : inLargestUnit(bytes, BYTES, 100).join(' ');
}

/** `1.5 KiB`, `28 MiB`. */
export function formatShortBytes(bytes: number): string {
  return inLargestUnit(bytes, BYTES, 10).join(' ');
}

/** `310 MiB`, rounded up. */
export function formatMebibytes(bytes: number): string {
  return `${Math.ceil(bytes / BYTES['MiB']!)} MiB`;
}

/** Formats a count with its noun: `1 message`, `2,998 messages`. */
export function formatCountOf(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;
}

const GROUPS_OF_THREE = /\B(?=(\d{3})+$)/g;

export function formatCount(count: number): string {
  const [whole, fraction] = String(count).split('.');
  return whole!.replace(GROUPS_OF_THREE, ',') + (fraction === undefined ? '' : `.${fraction}`);
}

/** `1.5k`, `27M`. */
export function formatShortCount(count: number): string {
  return inLargestUnit(count, THOUSANDS, 10).join('');
}

/** `1h30m`, `2d`, `1.5s`, `250ms`, `12µs`, as the command line reads them. */
export function formatDuration(ms: number): string {
  if (ms === 0) return '0s';
  if (ms < 0) return `-${formatDuration(-ms)}`;
  if (ms < 1) return `${rounded(ms * 1000, 1)}µs`;
  if (ms < SECOND_MS) return `${rounded(ms, 2)}ms`;
  const { text, rest } = inWholeUnits(ms, LONG_UNITS_MS, { skipsZeros: true });
  return rest === 0 ? text : `${text}${rounded(rest / SECOND_MS, 3)}s`;
}

/** The two largest units, such as `2d3h`. */
export function formatAge(ms: number): string {
  if (ms < SECOND_MS) return `${Math.max(0, Math.round(ms))}ms`;
  const parts = formatDuration(Math.round(ms / SECOND_MS) * SECOND_MS).match(/[\d.]+[a-z]+/g) ?? [];
  return parts.slice(0, 2).join('');
}

/** `1y2d0h4m5s`: the form that metrics exporters parse. */
export function formatUptime(microseconds: number): string {
  const { text, rest } = inWholeUnits(Math.max(0, Math.floor(microseconds / 1e6)) * SECOND_MS, LONG_UNITS_MS);
  return `${text}${rest / SECOND_MS}s`;
}

/** `148µs`, `300.834ms`, `1.5s`. */
export function formatRtt(microseconds: number): string {
  if (microseconds < 1) return `${Math.max(0, Math.round(microseconds * 1000))}ns`;
  if (microseconds < 1000) return `${rounded(microseconds, 6)}µs`;
  if (microseconds < 1e6) return `${rounded(microseconds / 1000, 6)}ms`;
  const { text, rest } = inWholeUnits(microseconds, { m: 60e6 });
  return `${text}${rounded(rest / 1e6, 6)}s`;
}

/** `12 s`, `3 min`, `5 h`, `4 d`. `fromMs` says where each larger unit begins. */
export function formatRoughly(
  ms: number,
  fromMs: { readonly min: number; readonly h?: number; readonly d?: number },
): string {
  const unit = (['d', 'h', 'min'] as const).find((name) => ms >= (fromMs[name] ?? Infinity)) ?? 's';
  return `${Math.round(ms / { d: DAY_MS, h: HOUR_MS, min: MINUTE_MS, s: SECOND_MS }[unit])} ${unit}`;
}

/** Uses the largest unit that divides `value`, so that reading the text gives the same value: `90m`, `10GiB`. */
export function formatExactly(value: number, units: Units): string {
  const [unit, size] = Object.entries(units).find(([, each]) => value % each === 0) ?? ['', 1];
  return `${value / size}${unit}`;
}

/** Writes as much of `value` as fills whole units, such as `1h0m`. The text never begins with a zero. */
export function inWholeUnits(
  value: number,
  units: Units,
  { skipsZeros = false } = {},
): { readonly text: string; readonly rest: number } {
  let [text, rest] = ['', value];
  for (const [name, size] of Object.entries(units)) {
    const amount = Math.floor(rest / size);
    if (amount > 0 || (text !== '' && !skipsZeros)) text += `${amount}${name}`;
    rest %= size;
  }
  return { text, rest };
}

/** An amount below `fractionBelow` keeps one decimal. */
function inLargestUnit(value: number, units: Units, fractionBelow: number): [amount: number, unit: string] {
  const [unit, size] = Object.entries(units).find(([, each]) => Math.abs(value) >= each || each === 1)!;
  const amount = value / size;
  return [rounded(amount, amount < fractionBelow ? 1 : 0), unit];
}

function rounded(value: number, decimals: number): number {
  return Number(value.toFixed(decimals));
}
