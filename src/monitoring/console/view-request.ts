/** Parses a request for one of the console's views, and defines the form in which servers exchange it. */
import { stateOf } from './ranks.ts';
import type { RowState, ViewName } from '../../console/shapes.ts';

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
  'jobKeys',
  'workers',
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
  /** Subjects whose subscribers are asked for, or names of workers, separated by spaces. */
  readonly subjects: string;
  /** Column to sort by: numbers descending, texts ascending. Empty: rows with problems first, then the busiest. */
  readonly sort: string;
  /** Empty: rows in any state. */
  readonly state: RowState | '';
  /** So many rows come before the page. */
  readonly offset: number;
  readonly limit: number;
}

/** A row of the view, as in its JSON. */
export type Row = Readonly<Record<string, unknown>>;

export interface ViewPart {
  /** The first rows in the requested order, up to the end of the page. */
  readonly rows: readonly Row[];
  /** Number of all rows that match. */
  readonly total: number;
  /** Missing if the server doesn't know the view. */
  readonly counts?: Readonly<Record<RowState, number>>;
}

const DEFAULT_LIMIT = 50;
const MAX_LIMIT = 200;
/** Each server sends all its rows up to the end of the page. */
const MAX_OFFSET = 10_000;
const STATES: readonly RowState[] = ['stopped', 'trouble', 'healthy'];
const MAX_TEXT = 300;
const MAX_SUBJECTS_TEXT = 4000;

/** Reads the parameters of a request. Undefined: there is no such view. */
export function viewRequest(view: string, parameter: (name: string) => string | null): ViewRequest | undefined {
  const text = (name: string, maxLength = MAX_TEXT): string => (parameter(name) ?? '').slice(0, maxLength);
  const known = VIEWS.find((name) => name === view);
  if (known === undefined) return undefined;
  const limit = Math.trunc(Number(text('limit'))) || DEFAULT_LIMIT;
  return {
    view: known,
    search: text('search').trim().toLowerCase(),
    prefix: text('prefix'),
    account: text('account'),
    stream: text('stream'),
    consumer: text('consumer'),
    node: text('node'),
    id: text('id'),
    subjects: text('subjects', MAX_SUBJECTS_TEXT),
    sort: text('sort'),
    state: STATES.find((state) => state === text('state')) ?? '',
    offset: Math.min(Math.max(0, Math.trunc(Number(text('offset'))) || 0), MAX_OFFSET),
    limit: Math.min(Math.max(1, limit), MAX_LIMIT),
  };
}

/** Returns one server's part of a view, from all its rows that match the search. */
export function partOf(rows: readonly Row[], request: ViewRequest): ViewPart {
  const counts = { stopped: 0, trouble: 0, healthy: 0 };
  for (const row of rows) counts[stateOf(row)]++;
  return { rows: firstRows(rows, request), total: request.state === '' ? rows.length : counts[request.state], counts };
}

/** Returns the rows in the requested state and order, up to the end of the page. By default they are sorted by `rank`. */
export function firstRows(rows: readonly Row[], { sort, state, offset, limit }: ViewRequest): readonly Row[] {
  const key = sort === '' ? 'rank' : sort;
  const compare = (a: Row, b: Row): number => {
    const [x, y] = [Object.hasOwn(a, key) ? a[key] : 0, Object.hasOwn(b, key) ? b[key] : 0];
    if (typeof x === 'number' && typeof y === 'number') return y - x || byName(a, b);
    return compareTexts(x, y) || byName(a, b);
  };
  return rows
    .filter((row) => state === '' || stateOf(row) === state)
    .sort(compare)
    .slice(0, offset + limit);
}

function byName(a: Row, b: Row): number {
  // Pages need one order, also among consumers and streams of the same name.
  return (
    compareTexts(a['name'], b['name']) ||
    compareTexts(a['stream'], b['stream']) ||
    compareTexts(a['account'], b['account'])
  );
}

function compareTexts(a: unknown, b: unknown): number {
  const [x, y] = [a, b].map((value) => (typeof value === 'string' ? value : ''));
  if (x === y) return 0;
  return x! < y! ? -1 : 1;
}
