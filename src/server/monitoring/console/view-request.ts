/** Owns a request for a view of the console, and its form between servers. */
import type { ViewName } from './shapes.ts';

const VIEWS: readonly ViewName[] = [
  'servers',
  'streams',
  'consumers',
  'connections',
  'stream',
  'consumer',
  'connection',
  'subscribers',
  'blockedKeys',
  'history',
];

export interface ViewRequest {
  readonly view: ViewName;
  /** Part of a name, in lower case. Empty: all rows. */
  readonly search: string;
  /** Prefix of the streams' names. */
  readonly prefix: string;
  /** Empty: all accounts. */
  readonly account: string;
  readonly stream: string;
  readonly consumer: string;
  /** The server and id of one connection. */
  readonly node: string;
  readonly id: string;
  /** Subjects whose subscribers are asked for, separated by spaces. */
  readonly subjects: string;
  /** Column to sort by: numbers descending, texts ascending. Empty: rows with problems first, then the busiest. */
  readonly sort: string;
  readonly limit: number;
}

/** A row of the view, as in its JSON. */
export type Row = Readonly<Record<string, unknown>>;

export interface ViewPart {
  /** The first rows in the requested order. */
  readonly rows: readonly Row[];
  /** Number of all rows that match. */
  readonly total: number;
}

const DEFAULT_LIMIT = 50;
const MAX_LIMIT = 200;
const MAX_TEXT = 300;
const MAX_SUBJECTS_TEXT = 4000;

/** Reads the parameters of a request. Undefined: there is no such view. */
export function viewRequest(view: string, parameter: (name: string) => string | null): ViewRequest | undefined {
  const text = (name: string, most = MAX_TEXT): string => (parameter(name) ?? '').slice(0, most);
  const known = VIEWS.find((name) => name === view);
  if (known === undefined) return undefined;
  const limit = Math.trunc(Number(text('limit'))) || DEFAULT_LIMIT;
  return {
    view: known,
    search: text('search').toLowerCase(),
    prefix: text('prefix'),
    account: text('account'),
    stream: text('stream'),
    consumer: text('consumer'),
    node: text('node'),
    id: text('id'),
    subjects: text('subjects', MAX_SUBJECTS_TEXT),
    sort: text('sort'),
    limit: Math.min(Math.max(1, limit), MAX_LIMIT),
  };
}

/** Returns the first rows in the requested order. By default they are sorted by `rank`. */
export function firstRows(rows: readonly Row[], { sort, limit }: ViewRequest): readonly Row[] {
  const key = sort === '' ? 'rank' : sort;
  const compare = (a: Row, b: Row): number => {
    const [x, y] = [Object.hasOwn(a, key) ? a[key] : 0, Object.hasOwn(b, key) ? b[key] : 0];
    if (typeof x === 'number' && typeof y === 'number') return y - x || byName(a, b);
    return compareTexts(x, y) || byName(a, b);
  };
  return rows.toSorted(compare).slice(0, limit);
}

function byName(a: Row, b: Row): number {
  return compareTexts(a['name'], b['name']);
}

function compareTexts(a: unknown, b: unknown): number {
  const [x, y] = [a, b].map((value) => (typeof value === 'string' ? value : ''));
  if (x === y) return 0;
  return x! < y! ? -1 : 1;
}
