/** Progress bars on stderr. They are drawn only on a terminal, and cleared before other output. */
import { REDRAW_MS } from '../time-limits.ts';
import { formatAge, formatBytes, formatCount } from '../units.ts';
import { harmlessLine } from './terminal.ts';
import { cut } from './width.ts';

const BAR_WIDTH = 20;
const ERASE_LINE = '\r\u001b[K';

export interface ProgressOptions {
  readonly label: string;
  /** Total amount of work; undefined if unknown. */
  readonly total: number | undefined;
  readonly unit: 'bytes' | 'messages';
  /** False: nothing is drawn, as --no-progress asks. */
  readonly visible: boolean;
  readonly destination: NodeJS.WriteStream;
}

export class ProgressBar {
  readonly #options: ProgressOptions;
  readonly #begin = performance.now();
  readonly #visible: boolean;
  #done = 0;
  #drawnAt = -Infinity;
  #shown = false;
  #ended = false;

  constructor(options: ProgressOptions) {
    this.#options = options;
    this.#visible = options.visible && options.destination.isTTY;
  }

  add(amount: number): void {
    this.#done += amount;
    if (!this.#visible || this.#ended) return;
    const now = performance.now();
    if (now - this.#drawnAt < REDRAW_MS) return;
    this.#drawnAt = now;
    this.#draw(now);
  }

  /** Clears the line for other output. The next progress draws the bar again. */
  hide(): void {
    if (!this.#shown) return;
    this.#shown = false;
    this.#options.destination.write(ERASE_LINE);
  }

  end(): void {
    this.#ended = true;
    this.hide();
  }

  #draw(now: number): void {
    const { destination } = this.#options;
    const seconds = Math.max(now - this.#begin, 1) / 1000;
    const line = progressLine(this.#options, this.#done, seconds);
    // A wrapped line could not be overwritten.
    destination.write(`${ERASE_LINE}${cut(harmlessLine(line), (destination.columns || Infinity) - 1)}`);
    this.#shown = true;
  }
}

/** Formats the bar with percentage, rate and remaining time. */
export function progressLine(
  { label, total, unit }: Pick<ProgressOptions, 'label' | 'total' | 'unit'>,
  done: number,
  seconds: number,
): string {
  const format = unit === 'bytes' ? formatBytes : formatCount;
  const rate = `${format(Math.round(done / seconds))}/s`;
  if (total === undefined || total === 0) return `${label} ${format(done)}  ${rate}`;
  const share = Math.min(done / total, 1);
  const filled = Math.round(share * BAR_WIDTH);
  const bar = '█'.repeat(filled) + '░'.repeat(BAR_WIDTH - filled);
  const left = done === 0 || done >= total ? '' : `  ${formatAge(((total - done) / done) * seconds * 1000)} left`;
  return `${label} ${bar} ${Math.floor(share * 100)}%  ${format(done)} of ${format(total)}  ${rate}${left}`;
}
