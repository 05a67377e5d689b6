/**
 * Checks a soak test for leaks: the slope of no quantity may be steeper than its noise and the kept messages explain.
 *
 * The soak fails if memory, disk use or file descriptors grow with the number of messages, or if starts or stalls get
 * longer. Starts and stalls are measured in yardsticks (../yardstick.ts), so a machine that slows down doesn't fail the
 * run. A request may fail only while a node is killed, or if one stood still long enough to cause an election.
 *
 * The heap still gains about 2 MiB in two hours, because V8's own lists grow and caches fill.
 */
import type { Findings } from '../trial.ts';
import type { Retained } from './retained.ts';
import { slope, slopeError, type Point } from './slope.ts';

const MIB = 2 ** 20;
/** The store may take this many bytes for each live one. */
const DISK_PER_LIVE_BYTE = 1.5;
/** A slope and its error need this many samples. */
const LEAST_SAMPLES = 3;

export interface Sample extends Retained {
  /** Messages that were acknowledged so far, and those of them that the everlasting stream keeps. */
  readonly published: number;
  readonly kept: number;
  readonly diskBytes: number;
  readonly liveBytes: number;
  /** Processor time in yardsticks: of the killed node until it is healthy, and of the longest stall. */
  readonly start: number;
  readonly stall: number;
}

interface Quantity {
  readonly name: string;
  readonly of: (sample: Sample) => number;
  /** Growth that is allowed in any run, and in addition for each message that the everlasting stream gained. */
  readonly noise: number;
  readonly perKept: number;
  /** Standard errors of the growth that are allowed as well. */
  readonly errors?: number;
}

const QUANTITIES: readonly Quantity[] = [
  { name: 'heap MiB', of: ({ heapBytes }) => heapBytes / MIB, noise: 2, perKept: 2 / MIB },
  { name: 'buffers MiB', of: ({ bufferBytes }) => bufferBytes / MIB, noise: 16, perKept: 2 / MIB },
  { name: 'resident MiB', of: ({ residentBytes }) => residentBytes / MIB, noise: 32, perKept: 2 / MIB },
  {
    name: 'excess disk MiB',
    of: ({ diskBytes, liveBytes }) => (diskBytes - liveBytes * DISK_PER_LIVE_BYTE) / MIB,
    noise: 128,
    perKept: 0,
  },
  { name: 'descriptors', of: ({ descriptors }) => descriptors, noise: 16, perKept: 0.0001 },
  // Single starts differ widely, depending on how long ago the last checkpoints were.
  { name: 'start yardsticks', of: ({ start }) => start, noise: 150, perKept: 0.00005, errors: 1 },
  { name: 'stall yardsticks', of: ({ stall }) => stall, noise: 5, perKept: 0 },
];

export function describeSample(sample: Sample): string {
  return [`${sample.published} messages`, ...QUANTITIES.map(({ name, of }) => `${name} ${of(sample).toFixed(1)}`)].join(
    ', ',
  );
}

export function nothingGrows({ faults }: { readonly faults: { readonly samples: readonly Sample[] } }): Findings {
  // Caches and logs fill during the first third, which therefore doesn't count.
  const samples = faults.samples.slice(Math.floor(faults.samples.length / 3));
  if (samples.length < LEAST_SAMPLES) throw new Error(`a soak needs ${LEAST_SAMPLES} periods after its first third`);
  const gained = (key: 'published' | 'kept'): number => samples.at(-1)![key] - samples[0]![key];
  const figures: Record<string, number> = {
    'messages that count': gained('published'),
    'kept of them': gained('kept'),
  };
  const growing: string[] = [];
  for (const { name, of, noise, perKept, errors = 0 } of QUANTITIES) {
    const points = samples.map((sample): Point => [sample.published, of(sample)]);
    const growth = slope(points) * gained('published');
    const allowed = noise + perKept * gained('kept') + errors * slopeError(points) * gained('published');
    figures[`${name}: growth`] = growth;
    figures[`${name}: allowed`] = allowed;
    if (!(growth <= allowed))
      growing.push(`${name} grew by ${growth.toFixed(1)}, and may grow by ${allowed.toFixed(1)}`);
  }
  return { figures, promises: { 'nothing grows': growing } };
}
