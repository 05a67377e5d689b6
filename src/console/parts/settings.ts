/** The inputs of the configuration editor: which field of a configuration each one edits, and its value as text. */
import { formatExactly, type Units } from '../../base/text/quantity-text.ts';
import type { Config, ConfigEdit } from '../shapes.ts';

export interface Setting {
  readonly title: string;
  /** Name of the JSON field. One that begins with `millrace.` is a key of the metadata. */
  readonly key: string;
  /** Undefined: the value is text. `filters` is a list, which is in the field `filter_subjects` if it has several. */
  readonly kind?: 'list' | 'filters' | 'number' | 'bytes' | 'duration';
  readonly choices?: readonly string[];
  /** Shown in the empty field: the default, or an example. */
  readonly hint?: string;
  /** Whether the value can't be changed after the creation. */
  readonly isFixed?: boolean;
  readonly isRequired?: boolean;
}

export const STREAM_SETTINGS: readonly Setting[] = [
  { title: 'Name', key: 'name', isFixed: true, isRequired: true },
  { title: 'Subjects', key: 'subjects', kind: 'list', hint: 'orders.>, returns.*' },
  { title: 'Storage', key: 'storage', choices: ['file', 'memory'], isFixed: true },
  { title: 'Replicas', key: 'num_replicas', kind: 'number', hint: '1' },
  { title: 'Retention', key: 'retention', choices: ['limits', 'interest', 'workqueue'] },
  { title: 'Discard policy', key: 'discard', choices: ['old', 'new'] },
  { title: 'Maximum messages', key: 'max_msgs', kind: 'number', hint: 'unlimited' },
  { title: 'Maximum bytes', key: 'max_bytes', kind: 'bytes', hint: 'unlimited, or 10GiB' },
  { title: 'Maximum age', key: 'max_age', kind: 'duration', hint: 'unlimited, or 7d' },
  { title: 'Accepts dead letters', key: 'millrace.accept_dead_letters', choices: ['', 'true'] },
];

export const CONSUMER_SETTINGS: readonly Setting[] = [
  { title: 'Name', key: 'durable_name', isFixed: true, isRequired: true },
  { title: 'Filter subject', key: 'filter_subject', kind: 'filters', hint: 'all subjects, or eu.>, us.>' },
  {
    title: 'Deliver policy',
    key: 'deliver_policy',
    choices: ['all', 'new', 'last', 'last_per_subject', 'by_start_sequence', 'by_start_time'],
    isFixed: true,
  },
  { title: 'Ack policy', key: 'ack_policy', choices: ['explicit', 'all', 'none'], isFixed: true },
  { title: 'Ack wait', key: 'ack_wait', kind: 'duration', hint: '30s' },
  { title: 'Maximum deliveries', key: 'max_deliver', kind: 'number', hint: 'unlimited' },
  { title: 'Max ack pending', key: 'max_ack_pending', kind: 'number', hint: '1000' },
  { title: 'Maximum per worker', key: 'millrace.max_per_worker', hint: 'unlimited, or 1' },
  { title: 'Rate', key: 'millrace.rate', hint: 'unlimited, or 100/s' },
  { title: 'Order by', key: 'millrace.order_by', hint: 'subject, tokens:2 or header:Key' },
  { title: 'Maximum per key', key: 'millrace.max_per_key', hint: '1, in stream order' },
  { title: 'Nak delays', key: 'millrace.nak_delay', hint: 'none, or 1s,10s,1m' },
  { title: 'Dead-letter prefix', key: 'millrace.dead_letter', hint: 'none, or dead' },
  { title: 'Result subjects', key: 'millrace.results', hint: 'none, or resized.>' },
];

const NANOSECONDS: Units = { d: 86_400e9, h: 3600e9, m: 60e9, s: 1e9, ms: 1e6, us: 1e3, ns: 1 };
const BYTES: Units = { TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, '': 1 };

export function formatDuration(nanoseconds: number): string {
  return formatExactly(nanoseconds, NANOSECONDS);
}

export function readSetting(config: Config, { key, kind }: Setting): string {
  const several = kind === 'filters' ? config['filter_subjects'] : undefined;
  const value = several ?? (isInMetadata(key) ? metadataOf(config)[key] : config[key]);
  if (Array.isArray(value)) return value.join(', ');
  if (typeof value !== 'number') return typeof value === 'string' ? value : '';
  if (kind === 'duration' || kind === 'bytes') return value > 0 ? formatExactly(value, unitsOf(kind)) : '';
  return String(value);
}

/** Returns `config` with the setting changed. An empty text removes it. @throws {Error} with a message for the user */
export function writeSetting(config: Config, { key, kind }: Setting, text: string): Config {
  const value = text === '' ? undefined : parse(text, kind);
  if (kind === 'filters') {
    const filters = (value ?? []) as readonly string[];
    const [one, several] = filters.length > 1 ? [undefined, filters] : [filters[0]];
    return { ...config, [key]: one, filter_subjects: several };
  }
  return isInMetadata(key)
    ? { ...config, metadata: { ...metadataOf(config), [key]: value } }
    : { ...config, [key]: value };
}

/** Lists the fields, and the keys of the metadata, in which `edited` differs from `shown`. */
export function editsBetween(shown: Config, edited: Config): ConfigEdit[] {
  const differences = (from: Config, to: Config): ConfigEdit[] =>
    Object.keys({ ...from, ...to })
      .filter((field) => JSON.stringify(from[field]) !== JSON.stringify(to[field]))
      .map((field) => ({ field, from: from[field], to: to[field] }));
  return [
    ...differences(shown, edited).filter(({ field }) => field !== 'metadata'),
    ...differences(metadataOf(shown), metadataOf(edited)).map((edit) => ({ ...edit, isMetadata: true })),
  ];
}

function parse(text: string, kind: Setting['kind']): unknown {
  if (kind === undefined) return text;
  if (kind === 'list' || kind === 'filters') return text.split(/[\s,]+/).filter((part) => part !== '');
  if (kind === 'number') {
    if (!/^(\d+|-1)$/.test(text)) throw new Error('Expected a whole number, or -1 for no limit');
    return Number(text);
  }
  const units = unitsOf(kind);
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]*)$/i.exec(text) ?? [];
  if (digits !== undefined && Object.hasOwn(units, unit)) return Math.round(Number(digits) * units[unit]!);
  throw new Error(`Expected a number with one of the units ${Object.keys(units).filter(Boolean).join(', ')}`);
}

function unitsOf(kind: 'bytes' | 'duration'): Units {
  return kind === 'bytes' ? BYTES : NANOSECONDS;
}

function isInMetadata(key: string): boolean {
  return key.startsWith('millrace.');
}

function metadataOf(config: Config): Config {
  return (config['metadata'] ?? {}) as Config;
}
