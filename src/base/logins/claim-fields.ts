/**
 * Lists how the server treats each field of signed JWT claims, so that no restriction is overlooked:
 *
 * - `enforced`: the server applies it.
 * - `refused`: the server can't apply it, so claims that set it are refused.
 * - `informs`: it restricts nothing, here or in the reference server.
 *
 * A field of the wrong type is refused as well. Readers would take it as missing, and so lift its restriction.
 */
import { isObject, type JsonObject } from '../text/json-fields.ts';

type Plain = 'text' | 'number' | 'flag' | 'texts' | 'textOrTexts' | 'any';
export type Fields = Readonly<Record<string, Field>>;
/** `each`: an object with names of the issuer's choice, whose fields all have this shape. */
export type Shape = Plain | { readonly fields: Fields } | { readonly list: Shape } | { readonly each: Shape };
export type Field =
  | { readonly verdict: 'enforced' | 'informs'; readonly shape: Shape }
  | { readonly verdict: 'refused'; readonly shape: Shape; readonly why: string };

const enforced = (shape: Shape): Field => ({ verdict: 'enforced', shape });
const informs = (shape: Shape = 'any'): Field => ({ verdict: 'informs', shape });
const refused = (shape: Shape, why: string): Field => ({ verdict: 'refused', shape, why });
const [TEXT, NUMBER, FLAG, TEXTS] = [enforced('text'), enforced('number'), enforced('flag'), enforced('texts')];

const COMMON: Fields = { type: TEXT, version: NUMBER, tags: TEXTS };
const DESCRIPTION: Fields = { description: informs(), info_url: informs() };
const REVOCATIONS = enforced({ each: 'number' });
const SUBJECT_RULES = enforced({ fields: { allow: TEXTS, deny: TEXTS } });
const PERMISSIONS: Fields = {
  pub: SUBJECT_RULES,
  sub: SUBJECT_RULES,
  resp: enforced({ fields: { max: NUMBER, ttl: NUMBER } }),
};
/** Tools write `data`, but no server has ever given it a meaning. */
const CONNECTION_LIMITS: Fields = { subs: NUMBER, payload: NUMBER, data: informs() };
const STORAGE_LIMITS: Fields = {
  mem_storage: NUMBER,
  disk_storage: NUMBER,
  streams: NUMBER,
  consumer: NUMBER,
  max_ack_pending: NUMBER,
  mem_max_stream_bytes: NUMBER,
  disk_max_stream_bytes: NUMBER,
  max_bytes_required: FLAG,
};

/** The rights of a user, as its own claims give them, or else the scope of the key that signed them. */
export const USER_SETTINGS: Fields = {
  ...PERMISSIONS,
  ...CONNECTION_LIMITS,
  src: enforced('textOrTexts'),
  times: enforced({ list: { fields: { start: TEXT, end: TEXT } } }),
  times_location: TEXT,
  // The JavaScript library's name for `times_location`.
  locale: TEXT,
  bearer_token: FLAG,
  allowed_connection_types: TEXTS,
  proxy_required: refused('flag', 'proxy connection required, and this server has no trusted proxy'),
};

const EXPORT: Fields = {
  ...DESCRIPTION,
  name: informs(),
  subject: TEXT,
  type: TEXT,
  token_req: FLAG,
  revocations: REVOCATIONS,
  response_type: TEXT,
  response_threshold: NUMBER,
  service_latency: informs({ fields: { sampling: informs(), results: informs() } }),
  account_token_position: NUMBER,
  advertise: informs(),
  allow_trace: FLAG,
};

const IMPORT: Fields = {
  name: informs(),
  subject: TEXT,
  account: TEXT,
  token: TEXT,
  to: TEXT,
  local_subject: TEXT,
  type: TEXT,
  share: FLAG,
  allow_trace: FLAG,
};

/** A signing key with a scope. It is checked when a user that the key has signed logs in. */
export const SCOPE: Fields = {
  kind: informs(),
  key: TEXT,
  role: informs(),
  description: informs(),
  template: enforced({ fields: USER_SETTINGS }),
};

/** The fields of `nats`, by the kind of claims. nats-jwt.ts checks the fields beside it. */
export const CLAIM_FIELDS = {
  operator: {
    ...COMMON,
    signing_keys: TEXTS,
    account_server_url: TEXT,
    operator_service_urls: informs(),
    system_account: TEXT,
    assert_server_version: TEXT,
    strict_signing_key_usage: FLAG,
  },
  account: {
    ...COMMON,
    ...DESCRIPTION,
    imports: enforced({ list: { fields: IMPORT } }),
    exports: enforced({ list: { fields: EXPORT } }),
    limits: enforced({
      fields: {
        ...CONNECTION_LIMITS,
        ...STORAGE_LIMITS,
        imports: NUMBER,
        exports: NUMBER,
        wildcards: FLAG,
        disallow_bearer: FLAG,
        conn: NUMBER,
        leaf: NUMBER,
        tiered_limits: enforced({ each: { fields: STORAGE_LIMITS } }),
      },
    }),
    signing_keys: enforced({ list: 'any' }),
    revocations: REVOCATIONS,
    default_permissions: enforced({ fields: PERMISSIONS }),
    mappings: enforced({ each: { list: { fields: { subject: TEXT, weight: NUMBER, cluster: TEXT } } } }),
    authorization: enforced({ fields: { auth_users: TEXTS, allowed_accounts: TEXTS, xkey: TEXT } }),
    trace: enforced({ fields: { dest: TEXT, sampling: NUMBER } }),
    // The JavaScript library also allows this limit here.
    disallow_bearer: FLAG,
    cluster_traffic: informs(),
  },
  user: { ...COMMON, ...USER_SETTINGS, issuer_account: TEXT },
  activation: { ...COMMON, subject: TEXT, kind: TEXT, issuer_account: TEXT },
  authorization_response: { ...COMMON, jwt: TEXT, error: TEXT, issuer_account: TEXT },
} satisfies Record<string, Fields>;

/** Returns why the claims must be refused. Undefined: the server can apply all that they say. */
export function fieldProblem(claims: JsonObject, fields: Fields, path = ''): string | undefined {
  for (const [name, field] of Object.entries(fields)) {
    const value = claims[name];
    if (value === undefined || value === null) continue;
    const problem = shapeProblem(value, field.shape, path + name);
    if (problem !== undefined) return problem;
    if (field.verdict === 'refused' && value !== false) return `${path}${name}: ${field.why}`;
  }
  return undefined;
}

function shapeProblem(value: unknown, shape: Shape, path: string): string | undefined {
  const wrong = `${path} has the wrong type`;
  if (typeof shape === 'string') return isPlain(value, shape) ? undefined : wrong;
  if ('fields' in shape) return isObject(value) ? fieldProblem(value, shape.fields, `${path}.`) : wrong;
  if ('list' in shape ? !Array.isArray(value) : !isObject(value)) return wrong;
  const inner = 'list' in shape ? shape.list : shape.each;
  return Object.values(value as object)
    .map((item) => (item === null ? undefined : shapeProblem(item, inner, path)))
    .find((problem) => problem !== undefined);
}

function isPlain(value: unknown, shape: Plain): boolean {
  if (shape === 'textOrTexts') return isPlain(value, 'text') || isPlain(value, 'texts');
  if (shape === 'texts') return Array.isArray(value) && value.every((item) => typeof item === 'string');
  return shape === 'any' || typeof value === { text: 'string', number: 'number', flag: 'boolean' }[shape];
}
