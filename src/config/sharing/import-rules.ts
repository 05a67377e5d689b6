/**
 * Checks imports against exports: the other account must export the subject to the importer, the local mapping must be
 * reversible, and imports must not form a cycle. Errors have the reference server's texts.
 */
import { compileSubjectTransform } from '../../base/matching/subject-transform.ts';
import { hasWildcards, isValidSubject } from '../../base/matching/subjects.ts';
import { type ImportInAccount, withoutCycles } from './import-cycles.ts';
import { Offers } from './offers.ts';
import type { ExportOptions, ImportOptions } from '../accounts/options.ts';
import type { Problems } from '../tables/problems.ts';
import { accountHashProblem } from '../tables/readers.ts';
import { latencyProblem } from './service-latency.ts';
import type { ExportDraft, ImportDraft, SharedKind } from './sharing.ts';
import { DEFAULT_RESPONSE_MS } from '../time-limits.ts';

interface SharingDraft {
  readonly name: string;
  readonly exports: readonly ExportDraft[];
  readonly imports: readonly ImportDraft[];
}

/** Exports and imports by the account's name. */
export interface Sharing {
  readonly exports: ReadonlyMap<string, readonly ExportOptions[]>;
  readonly imports: ReadonlyMap<string, readonly ImportOptions[]>;
}

/** Adds errors to `problems`. The result is only valid if there are none. */
export function assembleSharing(accounts: readonly SharingDraft[], problems: Problems): Sharing {
  const names = new Set(accounts.map(({ name }) => name));
  const exports = new Map(
    accounts.map(({ name, exports: drafts }) => {
      const services = drafts.flatMap(({ kind, subject }) => (kind === 'service' ? (subject ?? []) : []));
      return [name, drafts.flatMap((draft) => assembleExport(draft, { names, services }, problems) ?? [])];
    }),
  );
  const offers = new Map([...exports].map(([name, offered]) => [name, new Offers(offered)]));
  const placed = accounts.flatMap(({ name, imports }) =>
    imports.flatMap((draft) => {
      const options = assembleImport(name, draft, offers, problems);
      if (options === undefined) return [];
      const { kind, account, subject, localMapping } = options;
      if (account !== name || localMapping !== withPlaceholders(subject))
        return [{ importer: name, options, position: draft.position }];
      problems.advise(
        draft.position,
        `${kind} import "${subject}" has no effect: the account has that subject already`,
      );
      return [];
    }),
  );
  refuseDuplicates(placed, problems);
  return { exports, imports: byImporter(withoutCycles(placed, problems)) };
}

function byImporter(placed: readonly ImportInAccount[]): ReadonlyMap<string, readonly ImportOptions[]> {
  const imports = new Map<string, ImportOptions[]>();
  for (const { importer, options } of placed) {
    if (!imports.has(importer)) imports.set(importer, []);
    imports.get(importer)!.push(options);
  }
  return imports;
}

/** `names`: of all accounts. `services`: the subjects of those that the same account exports. */
function assembleExport(
  draft: ExportDraft,
  { names, services }: { readonly names: ReadonlySet<string>; readonly services: readonly string[] },
  problems: Problems,
): ExportOptions | undefined {
  const { kind, subject, accounts = [], accountTokenPosition = 0, position } = draft;
  // An export without a subject exports nothing, as in the reference server.
  if (kind === undefined || subject === undefined) return undefined;
  for (const name of accounts) {
    if (!names.has(name)) problems.error(position, `"${name}" account not defined for ${kind} export`);
  }
  const named = subject.split('.')[accountTokenPosition - 1];
  if (!isValidSubject(subject) || (accountTokenPosition > 0 && named !== '*')) {
    problems.error(position, `Error adding ${kind} export "${subject}": sublist: invalid subject`);
  }
  const hashed = accountHashProblem(subject);
  if (hashed !== undefined) problems.error(position, `Error adding ${kind} export "${subject}": ${hashed}`);
  const { responseType: type = 'singleton', responseMs: timeoutMs = DEFAULT_RESPONSE_MS } = draft;
  const allowed = accounts.length === 0 ? undefined : accounts;
  const common = {
    kind,
    subject,
    accounts: allowed,
    response: { type, timeoutMs },
    accountTokenPosition,
    ...(draft.allowTrace === true && { allowTrace: true }),
  };
  const { latency } = draft;
  if (latency === undefined || kind === 'stream') return common;
  const problem = latencyProblem(latency, common.response, services);
  if (problem === undefined) return { ...common, latency };
  const what = `Error adding service latency sampling for "${subject}" on subject "${latency.subject}"`;
  problems.error(position, `${what}: ${problem}`);
  return common;
}

function assembleImport(
  importer: string,
  draft: ImportDraft,
  exports: ReadonlyMap<string, Offers<ExportOptions>>,
  problems: Problems,
): ImportOptions | undefined {
  const { kind, account, subject: written, position } = draft;
  if (kind === undefined || !account || !written) return undefined;
  const offered = exports.get(account);
  if (offered === undefined) {
    problems.error(position, `"${account}" account not defined for ${kind} import`);
    return undefined;
  }
  const refuse = (reason: string): undefined => {
    problems.error(position, `Error adding ${kind} import "${written}": ${reason}`);
  };
  const hashed = accountHashProblem(written, localSubject(draft, written));
  if (hashed !== undefined) {
    refuse(hashed);
    return;
  }
  const subject = withoutPlaceholders(written);
  const found = authorization(offered, kind, subject, importer);
  if (!isValidSubject(subject)) {
    refuse('sublist: invalid subject');
    return;
  }
  if (found === undefined) {
    refuse(`${kind} import not authorized`);
    return;
  }
  if (kind === 'stream' && draft.prefix !== undefined && hasWildcards(draft.prefix)) {
    refuse('stream import prefix can not contain wildcard tokens');
    return;
  }
  const localMapping = withPlaceholders(localSubject(draft, subject));
  const local = withoutPlaceholders(localMapping);
  if (!isValidSubject(local)) {
    refuse('sublist: invalid subject');
    return;
  }
  const mapping = mappingBetween(subject, localMapping);
  if (!mapping.ok) {
    const [from, to] = kind === 'stream' ? [subject, local] : [local, subject];
    const what = `failed to create mapping transform for ${kind} import subject from "${from}" to "${to}"`;
    refuse(`${what}: ${mapping.reason}`);
    return;
  }
  const allowTrace = kind === 'stream' ? draft.allowTrace : found.allowTrace;
  const common = {
    account,
    subject,
    local,
    localMapping,
    remoteMapping: mapping.back,
    ...(allowTrace === true && { allowTrace }),
  };
  if (kind === 'stream') return { kind, ...common };
  const { response, latency } = found;
  return { kind, ...common, share: draft.share ?? false, response, ...(latency && { latency }) };
}

function localSubject({ kind, prefix, to }: ImportDraft, subject: string): string {
  if (to !== undefined && to !== '') return to;
  if (kind === 'service' || prefix === undefined || prefix === '') return subject;
  return prefix.endsWith('.') ? prefix + subject : `${prefix}.${subject}`;
}

/** Returns the export that `importer` may use, or undefined if there is none. */
function authorization(
  offered: Offers<ExportOptions>,
  kind: SharedKind,
  subject: string,
  importer: string,
): ExportOptions | undefined {
  const found = offered.find(kind, subject);
  if (found === undefined) return undefined;
  const { accounts, accountTokenPosition } = found;
  if (accountTokenPosition > 0) return subject.split('.')[accountTokenPosition - 1] === importer ? found : undefined;
  return accounts === undefined || accounts.includes(importer) ? found : undefined;
}

const PLACEHOLDER = /^(?:\$(\d+)|\{\{\s*[wW]ildcard\s*\(\s*(\d+)\s*\)\s*\}\})$/;

/** Replaces placeholders by the wildcards that they refer to. */
function withoutPlaceholders(subject: string): string {
  return mapTokens(subject, (token) => (PLACEHOLDER.test(token) ? '*' : token));
}

/** Replaces wildcards by placeholders, numbered from left to right. */
function withPlaceholders(subject: string): string {
  let wildcards = 0;
  return mapTokens(subject, (token) => (token === '*' ? `$${++wildcards}` : token));
}

function mapTokens(subject: string, map: (token: string) => string): string {
  return subject.split('.').map(map).join('.');
}

/** Checks the mapping of the wildcards in `subject` to `localMapping`. `back` is the reverse mapping. */
function mappingBetween(
  subject: string,
  localMapping: string,
): { readonly ok: true; readonly back: string } | { readonly ok: false; readonly reason: string } {
  const used: number[] = [];
  for (const token of localMapping.split('.')) {
    const placeholder = PLACEHOLDER.exec(token);
    if (placeholder !== null) used.push(Number(placeholder[1] ?? placeholder[2]));
    else if (/^\{\{.*\}\}$/.test(token)) {
      const reason = `the only mapping function allowed for import transforms is {{Wildcard()}} in ${token}`;
      return { ok: false, reason: `invalid mapping destination: ${reason}` };
    }
  }
  const compiled = compileSubjectTransform(subject, localMapping, () => 0);
  if (!compiled.ok) return compiled;
  const wildcards = subject.split('.').filter((token) => token === '*').length;
  for (let n = 1; n <= wildcards; n++) {
    if (used.includes(n) && used.length === wildcards) continue;
    const reason = `not using all of the token wildcard(s) in ${localMapping}`;
    return { ok: false, reason: `invalid mapping destination: ${reason}` };
  }
  let wildcard = 0;
  return {
    ok: true,
    back: mapTokens(subject, (token) => (token === '*' ? `$${used.indexOf(++wildcard) + 1}` : token)),
  };
}

function refuseDuplicates(placed: readonly ImportInAccount[], problems: Problems): void {
  const first = new Map<string, ImportOptions>();
  for (const { importer, options, position } of placed) {
    const { kind, account, subject, local } = options;
    const key = JSON.stringify([importer, kind, local]);
    const before = first.get(key);
    if (before === undefined) first.set(key, options);
    if (before?.account !== account) continue;
    if (kind === 'service') {
      const earlier = `previously used in import for account "${account}", subject "${before.subject}"`;
      problems.error(position, `Duplicate service import subject "${local}", ${earlier}`);
    } else if (before.subject === subject) {
      problems.error(position, `Error adding stream import "${subject}": stream import already exists`);
    }
  }
}
