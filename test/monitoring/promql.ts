/**
 * A parser and an evaluator, over a few scrapes, for the part of Prometheus' query language that this project's alerts
 * and dashboards use. It replaces Prometheus in tests, and refuses everything that it does not support.
 */
import type { Sample } from './exposition-rules.ts';

type Labels = Readonly<Record<string, string>>;

export type Expression =
  | { readonly kind: 'number'; readonly value: number }
  | {
      readonly kind: 'selector';
      readonly metric: string;
      readonly matchers: readonly { readonly label: string; readonly op: string; readonly value: string }[];
      /** The range as written. Undefined: the latest value. */
      readonly range: string | undefined;
      /** True if it looks back further than any test runs. */
      readonly hasOffset: boolean;
    }
  | { readonly kind: 'call'; readonly name: string; readonly args: readonly Expression[] }
  | {
      readonly kind: 'aggregate';
      readonly name: string;
      readonly by: readonly string[];
      readonly args: readonly Expression[];
    }
  | {
      readonly kind: 'binary';
      readonly op: string;
      readonly ignoring: readonly string[];
      /** If given, the two sides are matched by these labels alone. */
      readonly on: readonly string[] | undefined;
      readonly left: Expression;
      readonly right: Expression;
    };

const AGGREGATES = new Set(['sum', 'max', 'min', 'count', 'avg', 'topk']);
const FUNCTIONS = new Set(['rate', 'increase', 'max_over_time', 'avg_over_time', 'histogram_quantile', 'time']);
/** Operators by precedence, those that bind least first. */
const PRECEDENCE = [['or'], ['and', 'unless'], ['==', '!=', '<=', '>=', '<', '>'], ['+', '-'], ['*', '/']];
const TOKEN =
  /\s*(?:(\d+(?:\.\d+)?)|([a-zA-Z_:][a-zA-Z0-9_:]*)|("(?:[^"\\]|\\.)*")|(=~|!~|==|!=|<=|>=|[-+*/<>=(){}[\],]))/y;

/** Parses a query. @throws {Error} that names the unsupported part */
export function parseQuery(text: string): Expression {
  return new Parser(text).parse();
}

/** Returns every metric that the query reads, with the labels that it uses. */
export function usedMetrics(expression: Expression, labels: readonly string[] = []): Map<string, Set<string>> {
  const used = new Map<string, Set<string>>();
  const visit = (node: Expression, outer: readonly string[]): void => {
    if (node.kind === 'selector') {
      const known = used.get(node.metric) ?? new Set<string>();
      for (const label of [...outer, ...node.matchers.map((matcher) => matcher.label)]) known.add(label);
      used.set(node.metric, known);
    } else if (node.kind === 'aggregate') for (const arg of node.args) visit(arg, [...outer, ...node.by]);
    else if (node.kind === 'call') for (const arg of node.args) visit(arg, outer);
    else if (node.kind === 'binary') {
      visit(node.left, outer);
      visit(node.right, outer);
    }
  };
  visit(expression, labels);
  return used;
}

class Parser {
  readonly #text: string;
  readonly #tokens: string[] = [];
  #at = 0;

  constructor(text: string) {
    this.#text = text;
    TOKEN.lastIndex = 0;
    for (let end = 0; end < text.trimEnd().length; end = TOKEN.lastIndex) {
      const found = TOKEN.exec(text);
      if (found === null) throw new Error(`${text}: can't be read from "${text.slice(end)}"`);
      this.#tokens.push(found[0].trim());
    }
  }

  parse(): Expression {
    const expression = this.#binary(0);
    if (this.#at < this.#tokens.length) this.#fail();
    return expression;
  }

  #binary(level: number): Expression {
    const ops = PRECEDENCE[level];
    if (ops === undefined) return this.#operand();
    let left = this.#binary(level + 1);
    while (ops.includes(this.#tokens[this.#at] ?? '')) {
      const op = this.#next();
      const ignoring = this.#take('ignoring') ? this.#names('(', ')') : [];
      const on = this.#take('on') ? this.#names('(', ')') : undefined;
      left = { kind: 'binary', op, ignoring, on, left, right: this.#binary(level + 1) };
    }
    return left;
  }

  #operand(): Expression {
    const token = this.#next();
    if (token === '(') {
      const inner = this.#binary(0);
      this.#expect(')');
      return inner;
    }
    if (/^\d/.test(token)) return { kind: 'number', value: Number(token) };
    if (AGGREGATES.has(token)) {
      const by = this.#take('by') ? this.#names('(', ')') : [];
      return { kind: 'aggregate', name: token, by, args: this.#args() };
    }
    if (FUNCTIONS.has(token)) return { kind: 'call', name: token, args: this.#args() };
    if (!/^[a-zA-Z_:]/.test(token) || this.#tokens[this.#at] === '(') this.#fail();
    return this.#selector(token);
  }

  #selector(metric: string): Expression {
    const matchers: { label: string; op: string; value: string }[] = [];
    if (this.#take('{')) {
      while (!this.#take('}')) {
        const [label, op, value] = [this.#next(), this.#next(), this.#next()];
        if (!['=', '!=', '=~', '!~'].includes(op)) this.#fail();
        matchers.push({ label, op, value: JSON.parse(value) as string });
        this.#take(',');
      }
    }
    let range: string | undefined;
    if (this.#take('[')) {
      range = '';
      while (!this.#take(']')) range += this.#next();
    }
    const hasOffset = this.#take('offset');
    // The number and its unit.
    if (hasOffset) this.#at += 2;
    return { kind: 'selector', metric, matchers, range, hasOffset };
  }

  #args(): Expression[] {
    this.#expect('(');
    const args: Expression[] = [];
    while (!this.#take(')')) {
      args.push(this.#binary(0));
      this.#take(',');
    }
    return args;
  }

  #names(open: string, close: string): string[] {
    this.#expect(open);
    const names: string[] = [];
    while (!this.#take(close)) {
      names.push(this.#next());
      this.#take(',');
    }
    return names;
  }

  #next(): string {
    const token = this.#tokens[this.#at++];
    return token ?? this.#fail();
  }

  #take(token: string): boolean {
    if (this.#tokens[this.#at] !== token) return false;
    this.#at++;
    return true;
  }

  #expect(token: string): void {
    if (!this.#take(token)) this.#fail();
  }

  #fail(): never {
    throw new Error(`${this.#text}: unexpected "${this.#tokens[Math.max(0, this.#at - 1)] ?? 'end'}"`);
  }
}

/** All metrics that were scraped at one time, from all servers. */
export interface Snapshot {
  readonly atSeconds: number;
  readonly samples: readonly Sample[];
}

interface Point {
  readonly labels: Labels;
  readonly value: number;
}

type Value = number | readonly Point[];

/**
 * Returns the result at the time of the last snapshot. Ranges always start at the first snapshot, however long they
 * are.
 */
export function evaluate(expression: Expression, snapshots: readonly Snapshot[]): Value {
  switch (expression.kind) {
    case 'number':
      return expression.value;
    case 'selector':
      return expression.hasOffset ? [] : select(expression, snapshots.at(-1)!);
    case 'call':
      return callFunction(expression, snapshots);
    case 'aggregate':
      return aggregate(expression, vector(evaluate(expression.args.at(-1)!, snapshots)));
    case 'binary':
      return combine(expression, evaluate(expression.left, snapshots), evaluate(expression.right, snapshots));
  }
}

function select(
  { metric, matchers }: Extract<Expression, { kind: 'selector' }>,
  { samples }: Snapshot,
): readonly Point[] {
  const matches = ({ labels }: Sample): boolean =>
    matchers.every(({ label, op, value }) => {
      const own = labels[label] ?? '';
      const isEqual = op.endsWith('~') ? new RegExp(`^(?:${value})$`).test(own) : own === value;
      return isEqual !== op.startsWith('!');
    });
  return samples
    .filter((sample) => sample.name === metric && matches(sample))
    .map(({ labels, value }) => ({ labels, value }));
}

function callFunction({ name, args }: Extract<Expression, { kind: 'call' }>, snapshots: readonly Snapshot[]): Value {
  if (name === 'time') return snapshots.at(-1)!.atSeconds;
  const [range] = args;
  if (name.endsWith('_over_time') && range?.kind === 'selector') {
    const points = snapshots.flatMap((snapshot) => select(range, snapshot));
    return aggregate(
      { name: name.replace('_over_time', ''), by: points.flatMap(({ labels }) => Object.keys(labels)) },
      points,
    );
  }
  if ((name !== 'rate' && name !== 'increase') || range?.kind !== 'selector')
    throw new Error(`${name} is not evaluated`);
  const [first, last] = [snapshots[0]!, snapshots.at(-1)!];
  const before = new Map(select(range, first).map(({ labels, value }) => [keyOf(labels), value]));
  const seconds = name === 'rate' ? last.atSeconds - first.atSeconds : 1;
  return select(range, last).flatMap(({ labels, value }) => {
    const start = before.get(keyOf(labels));
    return start === undefined ? [] : [{ labels, value: (value - start) / seconds }];
  });
}

function aggregate(
  { name, by }: { readonly name: string; readonly by: readonly string[] },
  points: readonly Point[],
): Point[] {
  const groups = new Map<string, { labels: Labels; values: number[] }>();
  for (const { labels, value } of points) {
    const kept = Object.fromEntries(by.flatMap((label) => (label in labels ? [[label, labels[label]!]] : [])));
    const group = groups.get(keyOf(kept)) ?? { labels: kept, values: [] };
    group.values.push(value);
    groups.set(keyOf(kept), group);
  }
  return [...groups.values()].map(({ labels, values }) => ({ labels, value: aggregateValues(name, values) }));
}

function aggregateValues(name: string, values: readonly number[]): number {
  switch (name) {
    case 'sum':
      return values.reduce((sum, value) => sum + value, 0);
    case 'count':
      return values.length;
    case 'max':
      return Math.max(...values);
    case 'avg':
      return aggregateValues('sum', values) / values.length;
    case 'min':
      return Math.min(...values);
    default:
      throw new Error(`${name} is not evaluated`);
  }
}

function combine(
  { op, ignoring, on }: Pick<Extract<Expression, { kind: 'binary' }>, 'op' | 'ignoring' | 'on'>,
  left: Value,
  right: Value,
): Value {
  if (typeof left === 'number') {
    if (typeof right === 'number') return Number(calculate(op, left, right));
    return combine(
      { op, ignoring, on },
      right.map(({ labels }) => ({ labels, value: left })),
      right,
    );
  }
  const matchKey = (labels: Labels): string =>
    on === undefined ? keyOf(labels, ignoring) : JSON.stringify(on.map((label) => labels[label] ?? ''));
  const others =
    typeof right === 'number' ? undefined : new Map(right.map((point) => [matchKey(point.labels), point.value]));
  const isMatched = ({ labels }: Point): boolean => others?.has(matchKey(labels)) === true;
  if (op === 'and' || op === 'unless') return left.filter((point) => isMatched(point) === (op === 'and'));
  if (op === 'or') return [...left.filter((point) => !isMatched(point)), ...vector(right)];
  return left.flatMap(({ labels, value }) => {
    const other = typeof right === 'number' ? right : others?.get(matchKey(labels));
    if (other === undefined) return [];
    const result = calculate(op, value, other);
    if (typeof result === 'number') return [{ labels, value: result }];
    return result ? [{ labels, value }] : [];
  });
}

/** Applies an operator. The result of a comparison is a boolean, which filters the values. */
function calculate(op: string, a: number, b: number): number | boolean {
  switch (op) {
    case '+':
      return a + b;
    case '-':
      return a - b;
    case '*':
      return a * b;
    case '/':
      return a / b;
    case '==':
      return a === b;
    case '!=':
      return a !== b;
    case '<':
      return a < b;
    case '>':
      return a > b;
    case '<=':
      return a <= b;
    case '>=':
      return a >= b;
    default:
      throw new Error(`${op} is not evaluated`);
  }
}

function vector(value: Value): readonly Point[] {
  if (typeof value === 'number') throw new Error('a number stands where series are needed');
  return value;
}

function keyOf(labels: Labels, without: readonly string[] = []): string {
  return JSON.stringify(
    Object.entries(labels)
      .filter(([label]) => !without.includes(label))
      .sort(),
  );
}
