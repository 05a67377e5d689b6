// Runs before `restic init` on S3, with restic's own variables. restic would create a bucket whose name is mistyped, so
// this exits with 3 if the bucket doesn't exist. And restic refuses to go on after an `init` that was killed between its
// two files, so this writes the second one, and exits with 5, or with 4 if it can't. Any other answer leaves the matter
// to restic.
//
// It must not remove the key and start again. The second file may still arrive, even after its sender has died, and
// replace ours. That is harmless only because both belong to the same key.
import { createHash, createHmac } from 'node:crypto';
import { configFor } from './restic-config.mjs';

const NO_BUCKET = 3;
const LONE_KEY = 4;
const COMPLETED = 5;
const TIMEOUT_MS = 60_000;
const { env } = process;

const hash = (text) => createHash('sha256').update(text).digest('hex');
const hmac = (key, text) => createHmac('sha256', key).update(text).digest();
const encode = (text) =>
  encodeURIComponent(text).replaceAll(/[!'()*]/g, (each) => `%${each.charCodeAt(0).toString(16).toUpperCase()}`);

/** Sends a GET, or a PUT if there is a `body`, with AWS Signature Version 4. `query` must be sorted by name. */
async function send({ origin, region }, path, { query = {}, body } = {}) {
  const method = body === undefined ? 'GET' : 'PUT';
  const search = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
  const url = new URL(`${origin}/${path.split('/').map(encode).join('/')}?${search.join('&')}`);
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const headers = {
    ...(body && { 'content-md5': createHash('md5').update(body).digest('base64') }),
    'x-amz-content-sha256': hash(body ?? ''),
    'x-amz-date': time,
    ...(env.AWS_SESSION_TOKEN && { 'x-amz-security-token': env.AWS_SESSION_TOKEN }),
  };
  const signed = Object.entries({ host: url.host, ...headers }).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const names = signed.map(([name]) => name).join(';');
  const lines = signed.map(([name, value]) => `${name}:${value}`);
  const request = [method, url.pathname, search.join('&'), ...lines, '', names, hash(body ?? '')].join('\n');
  const scope = [time.slice(0, 8), region, 's3', 'aws4_request'];
  const key = scope.reduce(hmac, `AWS4${env.AWS_SECRET_ACCESS_KEY}`);
  const signature = hmac(key, ['AWS4-HMAC-SHA256', time, scope.join('/'), hash(request)].join('\n')).toString('hex');
  const credential = [env.AWS_ACCESS_KEY_ID, ...scope].join('/');
  const authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`;
  const options = { method, body, redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) };
  const answer = await fetch(url, { ...options, headers: { ...headers, authorization } });
  return { ok: answer.ok, region: answer.headers.get('x-amz-bucket-region'), text: await answer.text() };
}

/** Returns the repository's keys if it certainly has nothing else. */
function loneKeys({ ok, text }, prefix) {
  if (!ok || !text.includes('<IsTruncated>false</IsTruncated>')) return [];
  const objects = [...text.matchAll(/<Key>([^<]*)<\/Key>/g)].map(([, name]) => name);
  const isKey = (name) => name.startsWith(prefix) && /^keys\/[\da-f]{64}$/.test(name.slice(prefix.length));
  return objects.every(isKey) ? objects : [];
}

async function complete(service, keyPaths, configPath) {
  if (keyPaths.length > 1) throw new Error('it has several keys');
  if (!env.RESTIC_PASSWORD) throw new Error('RESTIC_PASSWORD is not set');
  const key = await send(service, keyPaths[0]);
  if (!key.ok) throw new Error('the storage refuses to return the key');
  const { ok } = await send(service, configPath, { body: configFor(key.text, env.RESTIC_PASSWORD) });
  if (!ok) throw new Error('the storage refuses the configuration');
}

async function prepare() {
  const [, scheme = 'https://', host, bucket, folder] =
    /^s3:(?:\/\/)?(https?:\/\/)?([^/]+)\/([^/]+)\/?(.*?)\/*$/.exec(env.RESTIC_REPOSITORY ?? '') ?? [];
  if (bucket === undefined || !env.AWS_ACCESS_KEY_ID || !env.AWS_SECRET_ACCESS_KEY) return;
  const prefix = folder === '' ? '' : `${folder}/`;
  const service = { origin: scheme + host, region: env.AWS_DEFAULT_REGION || 'us-east-1' };
  const list = () => send(service, bucket, { query: { 'list-type': '2', prefix } });
  let listing = await list();
  if (!listing.ok && listing.region !== null) {
    service.region = listing.region;
    if (host === 's3.amazonaws.com') service.origin = `${scheme}s3.${listing.region}.amazonaws.com`;
    listing = await list();
  }
  if (listing.text.includes('<Code>NoSuchBucket</Code>')) process.exit(NO_BUCKET);
  const keys = loneKeys(listing, prefix);
  if (keys.length === 0) return;
  const paths = keys.map((name) => `${bucket}/${name}`);
  for (const path of paths) console.error(`Found the key ${path}`);
  await complete(service, paths, `${bucket}/${prefix}config`).catch((error) => {
    console.error(`Could not complete the repository: ${error.cause?.message ?? error.message}`);
    process.exit(LONE_KEY);
  });
  process.exit(COMPLETED);
}

await prepare().catch((error) => {
  console.error(`Could not look into the bucket: ${error.cause?.message ?? error.message}`);
});
