/** Parses `resolver`, which says where the accounts of an operator are loaded from. */
import { resolve } from 'node:path';
import type { DirectoryResolverOptions, ResolverOptions } from './options.ts';
import { duration, flag, integer, text, type Reader, type Reading } from '../tables/readers.ts';
import { readSection, section, set, type Draft } from '../tables/section.ts';
import { DEFAULT_RESOLVER_SYNC_MS, DEFAULT_RESOLVER_TIMEOUT_MS } from '../time-limits.ts';

const MALFORMED =
  'error parsing account resolver, should be MEM or URL("url") or a map containing dir and type state=[FULL|CACHE])';
const DEFAULT_CACHED = 1000;

type ResolverDraft = Draft<DirectoryResolverOptions> & { type?: string };

const resolverSection = section<ResolverDraft>([
  ['type', set('type', text)], // `memory` and `full` keep all accounts; `cache` keeps those that were used.
  ['dir', set('directory', text)], // Directory of the accounts' files.
  ['allow_delete', set('allowDelete', flag)], // For `full`: allows deleting accounts.
  ['hard_delete', set('hardDelete', flag)], // For `full`: also removes the files of deleted accounts.
  ['interval', set('syncMs', duration({ min: 1 }))], // For `full`: time between comparisons with other servers.
  ['timeout', set('timeoutMs', duration({ min: 1 }))], // Time limit for another server's answer.
  ['ttl', set('keepMs', duration({ min: 1 }))], // For `cache`: time that an account is kept.
  ['limit', set('limit', integer({}))], // Accounts that are kept; `0`: any number.
]);

export const resolver: Reader<ResolverOptions> = (reading) => {
  const { value, position, problems } = reading;
  if (value.kind === 'map') return fromMap(reading);
  if (value.kind === 'string') {
    if (/^mem(ory)?$/i.test(value.value)) return { kind: 'memory' };
    const url = /^url\(\s*"?(https?:\/\/[^\s")]+)"?\s*\)$/i.exec(value.value)?.[1];
    if (url !== undefined) return { kind: 'url', url: url.endsWith('/') ? url : `${url}/` };
  }
  problems.error(position, MALFORMED);
  return undefined;
};

function fromMap({ name, value, position, problems }: Reading): ResolverOptions | undefined {
  const draft: ResolverDraft = {};
  if (value.kind === 'map') readSection(value, resolverSection, draft, problems, `${name}.`);
  const type = draft.type?.toLowerCase() ?? '';
  if (/^mem(ory)?$/.test(type)) return { kind: 'memory' };
  if (type !== 'full' && type !== 'cache') {
    problems.error(position, MALFORMED);
    return undefined;
  }
  if (draft.directory === undefined || draft.directory === '') {
    problems.error(position, 'dir has no value and needs to point to a directory');
    return undefined;
  }
  const foreign =
    type === 'full'
      ? { ttl: draft.keepMs }
      : { allow_delete: draft.allowDelete, hard_delete: draft.hardDelete, interval: draft.syncMs };
  for (const [option, given] of Object.entries(foreign)) {
    if (given !== undefined) problems.error(position, `${type.toUpperCase()} does not accept ${option}`);
  }
  return {
    kind: type,
    directory: resolve(draft.directory),
    timeoutMs: draft.timeoutMs ?? DEFAULT_RESOLVER_TIMEOUT_MS,
    limit: draft.limit ?? (type === 'cache' ? DEFAULT_CACHED : 0),
    allowDelete: draft.allowDelete ?? false,
    hardDelete: draft.hardDelete ?? false,
    syncMs: draft.syncMs ?? DEFAULT_RESOLVER_SYNC_MS,
    keepMs: draft.keepMs,
  };
}
