/** Owns Prometheus' text format, version 0.0.4: how names and values are written. */

export const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/**
 * Characters that must be replaced in the value of a label, because users may choose any name. Some readers treat NUL
 * as the end of the text.
 */
const ESCAPED: Readonly<Record<string, string>> = { '\\': '\\\\', '"': '\\"', '\n': '\\n', '\0': '\uFFFD' };
const TO_ESCAPE = /[\\"\n\0]/g;

/** Returns labels as text: `account="$G",stream="ORDERS"`. */
export function labelText(labels: readonly (readonly [name: string, value: string])[]): string {
  return labels
    .map(([name, value]) => `${name}="${value.replace(TO_ESCAPE, (character) => ESCAPED[character]!)}"`)
    .join(',');
}

export class Exposition {
  readonly #lines: string[] = [];
  readonly labels = labelText;
  #name = '';
  #head: string | undefined;

  /** Begins a metric, to which all following samples belong. A metric without samples is left out. */
  begin({ name, help, type }: { readonly name: string; readonly help: string; readonly type: string }): void {
    this.#name = name;
    this.#head = `# HELP ${name} ${help}\n# TYPE ${name} ${type}`;
  }

  /** `labels`: the text from `labels()`, or empty. `suffix`: end of the metric's name, for the parts of a histogram. */
  add(labels: string, value: number, suffix = ''): void {
    if (this.#head !== undefined) this.#lines.push(this.#head);
    this.#head = undefined;
    this.#lines.push(`${this.#name}${suffix}${labels === '' ? '' : `{${labels}}`} ${formatValue(value)}`);
  }

  text(): string {
    return this.#lines.length === 0 ? '' : `${this.#lines.join('\n')}\n`;
  }
}

function formatValue(value: number): string {
  if (Number.isFinite(value)) return String(value);
  if (Number.isNaN(value)) return 'NaN';
  return value > 0 ? '+Inf' : '-Inf';
}
