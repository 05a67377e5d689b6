/** Builds the part of `/accountz` that shows an account's settings: exports, imports, mappings and signed claims. */
import { numberIn, objectIn, textsIn } from '../../base/text/json-fields.ts';
import { decodeClaims, decodedPayload, timeProblem } from '../../base/logins/nats-jwt.ts';
import type { AccountOptions, ExportOptions, ImportOptions, SubjectMappingOptions } from '../../config/index.ts';
import { formatTime, unlessEmpty } from '../format.ts';

const RESPONSE_TYPES = { singleton: 'Singleton', stream: 'Streamed', chunked: 'Chunked' };

export function accountSettings({ exports, imports, mappings, jwt }: AccountOptions, nowUs: number): object {
  return {
    ...(mappings.length > 0 && { mappings: Object.fromEntries(mappings.map(mappingJson)) }),
    ...unlessEmpty('exports', exports.map(exportJson)),
    ...unlessEmpty('imports', imports.map(importJson)),
    ...(jwt !== undefined && claimsJson(jwt, nowUs)),
  };
}

function mappingJson({ source, destinations }: SubjectMappingOptions): readonly [string, object] {
  return [source, destinations.map(({ subject, percent, cluster }) => ({ subject, weight: percent, cluster }))];
}

function exportJson({ kind, subject, accounts, response, accountTokenPosition, latency }: ExportOptions): object {
  return {
    subject,
    type: kind,
    ...(kind === 'service' && { response_type: RESPONSE_TYPES[response.type] }),
    service_latency: latencyJson(latency),
    ...unlessEmpty('account_token_position', accountTokenPosition),
    ...unlessEmpty('approved_accounts', accounts),
  };
}

function importJson(imported: ImportOptions): object {
  const { kind, subject, account, local } = imported;
  return {
    subject,
    account,
    ...(kind === 'service' && { to: local }),
    local_subject: local,
    type: kind,
    // Only the imports that are in force are listed.
    invalid: false,
    share: imported.kind === 'service' && imported.share,
    tracking: false,
    latency: latencyJson(imported.kind === 'service' ? imported.latency : undefined),
  };
}

function latencyJson(latency: ExportOptions['latency']): object | undefined {
  return latency && { sampling: latency.sampling, results: latency.subject };
}

function claimsJson(jwt: string, nowUs: number): object {
  const decoded = decodeClaims(jwt);
  if (!decoded.ok) return {};
  const { claims } = decoded;
  const revocations = objectIn(claims.nats, 'revocations');
  const revoked = Object.keys(revocations).map((user) => {
    const atUs = Math.min(Math.max(0, numberIn(revocations, user) * 1e6), Number.MAX_SAFE_INTEGER);
    return [user, formatTime(atUs)] as const;
  });
  return {
    expired: timeProblem({ ...claims, notBefore: 0 }, nowUs / 1e6) !== undefined,
    jwt,
    issuer_key: claims.issuer,
    ...unlessEmpty('tags', textsIn(claims.nats, 'tags')),
    decoded_jwt: decodedPayload(jwt),
    ...(revoked.length > 0 && { revoked_user: Object.fromEntries(revoked) }),
  };
}
