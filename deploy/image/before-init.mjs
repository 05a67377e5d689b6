// Runs before `restic init` on S3, with restic's own variables. restic would create a bucket whose name is mistyped, so
// this exits with 3 if the bucket doesn't exist. And restic refuses to go on after an `init` that was killed between its
// two files, so this names the keys of a repository that has nothing else, and exits with 4. Any other answer leaves the
// matter to restic.
//
// It must not remove such a key. The second file may still arrive, even after its sender has died, and would then replace
// the configuration of the next repository, whose snapshots no password could open any more.
import { createHash, createHmac } from 'node:crypto';

const NO_BUCKET = 3;
const LONE_KEY = 4;
const TIMEOUT_MS = 60_000;
const { env } = process;

const hash = (text) => createHash('sha256').update(text).digest('hex');
const hmac = (key, text) => createHmac('sha256', key).update(text).digest();
const encode = (text) =>
  encodeURIComponent(text).replaceAll(/[!'()*]/g, (each) => `%${each.charCodeAt(0).toString(16).toUpperCase()}`);

/** Sends a GET request, with AWS Signature Version 4. `query` must be sorted by name. */
async function get({ origin, region }, path, query) {
  const search = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
  const url = new URL(`${origin}/${path.split('/').map(encode).join('/')}?${search.join('&')}`);
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const headers = {
    'x-amz-content-sha256': hash(''),
    'x-amz-date': time,
    ...(env.AWS_SESSION_TOKEN && { 'x-amz-security-token': env.AWS_SESSION_TOKEN }),
  };
  const signed = Object.entries({ host: url.host, ...headers });
  const names = signed.map(([name]) => name).join(';');
  const lines = signed.map(([name, value]) => `${name}:${value}`);
  const request = ['GET', url.pathname, search.join('&'), ...lines, '', names, hash('')].join('\n');
  const scope = [time.slice(0, 8), region, 's3', 'aws4_request'];
  const key = scope.reduce(hmac, `AWS4${env.AWS_SECRET_ACCESS_KEY}`);
  const signature = hmac(key, ['AWS4-HMAC-SHA256', time, scope.join('/'), hash(request)].join('\n')).toString('hex');
  const credential = [env.AWS_ACCESS_KEY_ID, ...scope].join('/');
  const authorization = `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature}`;
  const options = { redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) };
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

async function prepare() {
  const [, scheme = 'https://', host, bucket, folder] =
    /^s3:(?:\/\/)?(https?:\/\/)?([^/]+)\/([^/]+)\/?(.*?)\/*$/.exec(env.RESTIC_REPOSITORY ?? '') ?? [];
  if (bucket === undefined || !env.AWS_ACCESS_KEY_ID || !env.AWS_SECRET_ACCESS_KEY) return;
  const prefix = folder === '' ? '' : `${folder}/`;
  const service = { origin: scheme + host, region: env.AWS_DEFAULT_REGION || 'us-east-1' };
  const list = () => get(service, bucket, { 'list-type': '2', prefix });
  let listing = await list();
  if (!listing.ok && listing.region !== null) {
    service.region = listing.region;
    if (host === 's3.amazonaws.com') service.origin = `${scheme}s3.${listing.region}.amazonaws.com`;
    listing = await list();
  }
  if (listing.text.includes('<Code>NoSuchBucket</Code>')) process.exit(NO_BUCKET);
  const keys = loneKeys(listing, prefix);
  for (const name of keys) console.error(`Found the key ${bucket}/${name}`);
  if (keys.length > 0) process.exit(LONE_KEY);
}

await prepare().catch((error) => {
  console.error(`Could not look into the bucket: ${error.cause?.message ?? error.message}`);
});
