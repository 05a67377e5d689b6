// Usage: node add-passwords.mjs NAMESPACE SECRET KEY...
// Gives a Kubernetes Secret a random password for each key that it lacks, as the service account of this pod.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';

const [namespace, name, ...keys] = process.argv.slice(2);
const account = process.env.SERVICE_ACCOUNT_DIR ?? '/var/run/secrets/kubernetes.io/serviceaccount';
const TIMEOUT_MS = 30_000;

async function call(method, body) {
  const sent = request({
    method,
    host: process.env.KUBERNETES_SERVICE_HOST,
    port: process.env.KUBERNETES_SERVICE_PORT,
    path: `/api/v1/namespaces/${namespace}/secrets/${name}`,
    ca: readFileSync(`${account}/ca.crt`),
    headers: {
      authorization: `Bearer ${readFileSync(`${account}/token`, 'utf8').trim()}`,
      'content-type': 'application/merge-patch+json',
    },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const [response] = await once(sent.end(JSON.stringify(body)), 'response');
  const answer = await json(response);
  if (response.statusCode !== 200) throw new Error(`${method} of the Secret ${name} failed: ${answer.message}`);
  return answer;
}

const { data = {}, metadata } = await call('GET');
const missing = keys.filter((key) => !data[key]);
if (missing.length > 0) {
  const stringData = Object.fromEntries(missing.map((key) => [key, randomBytes(24).toString('hex')]));
  // With the version, Kubernetes refuses the patch if another job has added passwords meanwhile.
  await call('PATCH', { metadata: { resourceVersion: metadata.resourceVersion }, stringData });
}
console.log(`passwords added to ${name}: ${missing.join(', ') || 'none'}`);
