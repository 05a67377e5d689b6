/**
 * Reads the exports and imports in the signed claims of accounts. They are translated to those of the configuration,
 * and the same rules apply. An import that is not valid, or whose account is not known yet, has no effect; the rest of
 * the account is not affected.
 */
import { flagIn, type JsonObject, numberIn, objectIn, objectsIn, textIn } from '../../base/text/json-fields.ts';
import { timeProblem } from '../../base/logins/nats-jwt.ts';
import { isSubjectSubset } from '../../base/matching/subjects.ts';
import { NS_PER_MS } from '../../base/time/units.ts';
import {
  type AccountOptions,
  assembleSharing,
  type ExportDraft,
  type ImportDraft,
  Offers,
  Problems,
} from '../../config/index.ts';
import type { AccountClaims } from './account-claims.ts';

/** The system account exports these whether its claims say so or not. Each account may only ask about itself. */
const SYSTEM_EXPORTS: readonly JsonObject[] = ['CONNZ', 'STATZ'].map((document) => ({
  type: 'service',
  subject: `$SYS.REQ.ACCOUNT.*.${document}`,
  response_type: 'Stream',
  account_token_position: 4,
}));

interface Draft {
  readonly name: string;
  readonly exports: readonly ExportDraft[];
  readonly imports: readonly ImportDraft[];
}

/** Returns all accounts with their valid exports and imports. `problems`: why the others are not valid. */
export function shareAccounts(
  accounts: ReadonlyMap<string, AccountClaims>,
  { nowSeconds, systemAccount }: { readonly nowSeconds: number; readonly systemAccount: string | undefined },
): { readonly accounts: readonly AccountOptions[]; readonly problems: readonly string[] } {
  const listed = new Map(
    [...accounts].map(([key, { claims }]) => [key, exportsOf(claims.nats, key === systemAccount)]),
  );
  const offers = new Map([...listed].map(([key, exports]) => [key, offersOf(exports)]));
  /** For each export that needs a token: the accounts that have a valid one. */
  const importers = new Map<JsonObject, Set<string>>();
  const isActive = (importer: AccountClaims, imported: JsonObject): boolean => {
    const exporter = accounts.get(textIn(imported, 'account'));
    const offered = exporter && offers.get(exporter.key)!.find(kindOf(imported), remoteSubject(imported))?.exported;
    if (exporter === undefined || offered === undefined) return false;
    if (!flagIn(offered, 'token_req')) return true;
    if (!isActivated({ imported, importer, exporter, offered, nowSeconds })) return false;
    importers.getOrInsert(offered, new Set()).add(importer.key);
    return true;
  };
  const activated = new Map(
    [...accounts].map(([key, account]) => [key, distinctImports(account).filter((each) => isActive(account, each))]),
  );
  const drafts = [...accounts.values()].map(({ key }): Draft => {
    const position = { file: key, line: 1, column: 1 };
    return {
      name: key,
      exports: listed.get(key)!.map((exported) => ({
        ...exportDraft(exported),
        // If the export needs no token, every account may import it; otherwise only accounts with a valid token. The
        // exporting account itself is listed so that the list is never empty, which would mean every account.
        ...(flagIn(exported, 'token_req') && { accounts: [key, ...(importers.get(exported) ?? [])] }),
        position,
      })),
      imports: (activated.get(key) ?? []).map((imported) => ({ ...importDraft(imported), position })),
    };
  });
  const problems = new Problems();
  const { exports, imports } = assembleSharing(drafts, problems);
  return {
    accounts: [...accounts.values()].map(({ key, settings }) => ({
      ...settings,
      exports: exports.get(key) ?? [],
      imports: imports.get(key) ?? [],
    })),
    problems: problems.errors,
  };
}

/** Returns why an export is invalid, or an import even if its account exported everything. Undefined: none is. */
export function ownSharingProblem(account: AccountClaims): string | undefined {
  const position = { file: account.key, line: 1, column: 1 };
  const imports = distinctImports(account)
    .map((imported) => ({ ...importDraft(imported), position }))
    .filter((imported) => imported.account !== account.key);
  const everything = (['stream', 'service'] as const).map((kind) => ({ kind, subject: '>', position }));
  const exporters = [...new Set(imports.map((imported) => imported.account ?? ''))];
  const exports = exportsOf(account.claims.nats, false).map((exported) => ({ ...exportDraft(exported), position }));
  const problems = new Problems();
  assembleSharing(
    [{ name: account.key, exports, imports }, ...exporters.map((name) => ({ name, exports: everything, imports: [] }))],
    problems,
  );
  return problems.errors[0]?.replace(`${account.key}:1:1: `, '');
}

function distinctImports({ claims }: AccountClaims): readonly JsonObject[] {
  const seen = new Set<string>();
  return objectsIn(claims.nats, 'imports').filter((imported) => {
    const draft = JSON.stringify(importDraft(imported));
    return !seen.has(draft) && seen.add(draft);
  });
}

function exportsOf(nats: JsonObject, isSystem: boolean): readonly JsonObject[] {
  const own = objectsIn(nats, 'exports');
  if (!isSystem) return own;
  const offers = offersOf(own);
  return [...own, ...SYSTEM_EXPORTS.filter((each) => offers.find('service', textIn(each, 'subject')) === undefined)];
}

function offersOf(exports: readonly JsonObject[]) {
  return new Offers(
    exports.map((exported) => ({ kind: kindOf(exported), subject: textIn(exported, 'subject'), exported })),
  );
}

function isActivated(parts: {
  readonly imported: JsonObject;
  readonly importer: AccountClaims;
  readonly exporter: AccountClaims;
  readonly offered: JsonObject;
  readonly nowSeconds: number;
}): boolean {
  const { imported, importer, exporter, offered, nowSeconds } = parts;
  const claims = importer.activations.get(textIn(imported, 'token'));
  if (claims === undefined) return false;
  const issuer = textIn(claims.nats, 'issuer_account') || claims.issuer;
  const isIssued = issuer === exporter.key && (claims.issuer === exporter.key || exporter.signers.has(claims.issuer));
  const kind = textIn(claims.nats, claims.version === 1 ? 'type' : 'kind');
  const revocations = objectIn(offered, 'revocations');
  const revokedAt = Math.max(numberIn(revocations, importer.key), numberIn(revocations, '*'));
  return (
    isIssued &&
    claims.subject === importer.key &&
    kind === kindOf(imported) &&
    isSubjectSubset(remoteSubject(imported), textIn(claims.nats, 'subject')) &&
    timeProblem(claims, nowSeconds) === undefined &&
    claims.issuedAt > revokedAt
  );
}

function kindOf(shared: JsonObject): 'stream' | 'service' {
  return textIn(shared, 'type').toLowerCase() === 'stream' ? 'stream' : 'service';
}

function exportDraft(exported: JsonObject): Omit<ExportDraft, 'position'> {
  const thresholdMs = numberIn(exported, 'response_threshold') / NS_PER_MS;
  const type = textIn(exported, 'response_type').toLowerCase();
  return {
    kind: kindOf(exported),
    subject: textIn(exported, 'subject'),
    responseType: type === 'stream' || type === 'chunked' ? type : 'singleton',
    ...(thresholdMs > 0 && { responseMs: thresholdMs }),
    accountTokenPosition: numberIn(exported, 'account_token_position'),
    ...(kindOf(exported) === 'service' && { allowTrace: flagIn(exported, 'allow_trace') }),
    ...latencyOf(objectIn(exported, 'service_latency')),
  };
}

function latencyOf(latency: JsonObject): Pick<ExportDraft, 'latency'> {
  const subject = textIn(latency, 'results');
  // Claims say "headers" with that word, or with 0.
  return subject === '' ? {} : { latency: { subject, sampling: numberIn(latency, 'sampling') || 'headers' } };
}

function importDraft(imported: JsonObject): Omit<ImportDraft, 'position'> {
  const [local, old] = [textIn(imported, 'local_subject'), textIn(imported, 'to')];
  const kind = kindOf(imported);
  const common = { kind, account: textIn(imported, 'account'), subject: remoteSubject(imported) };
  if (kind === 'stream') {
    const traced = { ...common, allowTrace: flagIn(imported, 'allow_trace') };
    return local === '' && old !== '' ? { ...traced, prefix: old } : { ...traced, to: local };
  }
  const to = local === '' && old !== '' ? textIn(imported, 'subject') : local;
  return { ...common, to, share: flagIn(imported, 'share') };
}

/**
 * Returns the subject in the exporting account. Old claims of services have it in `to`, and the importer's subject in
 * `subject`.
 */
function remoteSubject(imported: JsonObject): string {
  const old = kindOf(imported) === 'service' && textIn(imported, 'local_subject') === '' ? textIn(imported, 'to') : '';
  return old || textIn(imported, 'subject');
}
