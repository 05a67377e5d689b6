/** Parses the `exports` and `imports` of accounts as they are written. import-rules.ts checks whether they match. */
import type { ServiceLatency } from '../accounts/options.ts';
import type { Position } from '../tables/problems.ts';
import { duration, flag, integer, text, texts, type Reader, type Reading } from '../tables/readers.ts';
import { readSection, section, set, type OptionHandler, type Section } from '../tables/section.ts';
import { serviceLatency } from './service-latency.ts';
import { kindName } from '../syntax/values.ts';

/** How many answers a service gives to a request. */
export type ResponseType = 'singleton' | 'stream' | 'chunked';
export type SharedKind = 'stream' | 'service';

export interface ExportDraft {
  kind?: SharedKind;
  subject?: string;
  /** Accounts that may import; undefined or empty for all. */
  accounts?: readonly string[];
  responseType?: ResponseType;
  responseMs?: number;
  /** Position, from 1, of the subject's token that must be the name of the importing account. */
  accountTokenPosition?: number;
  latency?: ServiceLatency;
  allowTrace?: boolean;
  position: Position;
}

export interface ImportDraft {
  kind?: SharedKind;
  /** The exporting account. */
  account?: string;
  subject?: string;
  prefix?: string;
  to?: string;
  share?: boolean;
  allowTrace?: boolean;
  position: Position;
}

const RESPONSE_TYPES: ReadonlyMap<string, ResponseType> = new Map([
  ['single', 'singleton'],
  ['singleton', 'singleton'],
  ['stream', 'stream'],
  ['chunk', 'chunked'],
  ['chunked', 'chunked'],
]);

function sharedSubject(kind: SharedKind): OptionHandler<ExportDraft> {
  return (draft, { value, position, problems }) => {
    if (value.kind !== 'string') {
      problems.error(position, `Expected ${kind} name to be string, got ${kindName(value.kind)}`);
    } else if (draft.kind !== undefined) {
      problems.error(position, `Detected ${kind} "${value.value}" but already saw a ${draft.kind}`);
    } else {
      draft.kind = kind;
      draft.subject = value.value;
    }
  };
}

const responseType: Reader<ResponseType> = ({ value, position, problems }) => {
  if (value.kind !== 'string') {
    problems.error(position, `Expected response type to be string, got ${kindName(value.kind)}`);
    return undefined;
  }
  const type = RESPONSE_TYPES.get(value.value.toLowerCase());
  if (type === undefined) problems.error(position, `Unknown response type: "${value.value}"`);
  return type;
};

const exportSection = section<ExportDraft>([
  ['stream', sharedSubject('stream')], // Subject of an exported stream.
  ['service', sharedSubject('service')], // Subject of an exported service.
  ['accounts', set('accounts', texts)], // Accounts that may import it.
  /** Kind of a service's response; or `stream`, `chunked`. */
  ['response response_type', set('responseType', responseType)],
  /** Time limit for a response. */
  ['threshold response_threshold response_max_time response_time', set('responseMs', duration({ min: 1 }))],
  /** Position of the subject token that must equal the importing account's name. */
  ['account_token_position', set('accountTokenPosition', integer({ min: 0 }))],
  ['allow_trace', set('allowTrace', flag)], // For a service: traces of requests continue in this account.
  /** For a service: the subject on which the duration of each request is published, or a map. */
  ['latency', set('latency', serviceLatency)],
]);

/** Reads `{ account, subject }` of an import. */
const exporterSection = section<ImportDraft>([
  ['account', set('account', text)], // The exporting account.
  ['subject', set('subject', text)], // The subject in the exporting account.
]);

function exporter(kind: SharedKind): OptionHandler<ImportDraft> {
  return (draft, { name, value, position, problems }) => {
    if (draft.kind !== undefined) {
      problems.error(position, `Detected ${kind} but already saw a ${draft.kind}`);
      return;
    }
    if (value.kind !== 'map') {
      const word = kind === 'stream' ? 'Stream' : 'Service';
      problems.error(position, `${word} entry should be an account map, got ${kindName(value.kind)}`);
      return;
    }
    draft.kind = kind;
    readSection(value, exporterSection, draft, problems, `${name}.`);
    if (!draft.account || !draft.subject) problems.error(position, 'Expect an account name and a subject');
  };
}

const importSection = section<ImportDraft>([
  ['stream', exporter('stream')], // `{ account, subject }` of an imported stream.
  ['service', exporter('service')], // `{ account, subject }` of an imported service.
  ['prefix', set('prefix', text)], // Prefix for the subjects of an imported stream.
  ['to', set('to', text)], // Subject in this account.
  ['share', set('share', flag)], // Tells the service which client sent a request.
  ['allow_trace', set('allowTrace', flag)], // For a stream: traces of its messages continue in this account.
]);

export function readExports(into: ExportDraft[], reading: Reading): void {
  readItems('Export', exportSection, into, reading);
  for (const each of into) {
    const answers = each.responseType !== undefined || each.responseMs !== undefined;
    if (answers && each.kind === 'stream') {
      reading.problems.error(each.position, 'Detected response directive on non-service');
    }
    if (each.latency !== undefined && each.kind === 'stream') {
      reading.problems.error(each.position, 'Detected latency directive on non-service');
    }
    if (each.allowTrace !== undefined && each.kind === 'stream') {
      reading.problems.error(each.position, 'Detected allow_trace directive on non-service');
    }
  }
}

export function readImports(into: ImportDraft[], reading: Reading): void {
  readItems('Import', importSection, into, reading);
  for (const { kind, prefix, to, allowTrace, position } of into) {
    if (allowTrace !== undefined && kind === 'service') {
      reading.problems.error(position, 'Detected allow_trace directive on a non-stream');
    }
    if (kind === 'stream' && prefix !== undefined && to !== undefined) {
      reading.problems.error(position, "Stream import can not have a 'prefix' and a 'to' property");
    }
  }
}

function readItems<Draft extends { position: Position }>(
  what: 'Export' | 'Import',
  options: Section<Draft | { position: Position }>,
  into: Draft[],
  { name, value, position, problems }: Reading,
): void {
  if (value.kind !== 'array') {
    problems.error(position, `${what}s should be an array, got ${kindName(value.kind)}`);
    return;
  }
  for (const item of value.items) {
    if (item.kind !== 'map') {
      problems.error(item.position, `${what} Items should be a map with type entry, got ${kindName(item.kind)}`);
      continue;
    }
    const draft = { position: item.position } as Draft;
    readSection(item, options as Section<Draft>, draft, problems, `${name}.`);
    into.push(draft);
  }
}
