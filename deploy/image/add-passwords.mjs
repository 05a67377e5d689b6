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

async function call(method, resource, body) {
  const sent = request({
    method,
    host: process.env.KUBERNETES_SERVICE_HOST,
    port: process.env.KUBERNETES_SERVICE_PORT,
    path: `/api/v1/namespaces/${namespace}/${resource}`,
    ca: readFileSync(`${account}/ca.crt`),
    headers: {
      authorization: `Bearer ${readFileSync(`${account}/token`, 'utf8').trim()}`,
      'content-type': 'application/merge-patch+json',
    },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const [response] = await once(sent.end(JSON.stringify(body)), 'response');
  const answer = await json(response);
  if (response.statusCode !== 200) throw new Error(`${method} of ${resource} failed: ${answer.message}`);
  return answer;
}

const { data = {}, metadata } = await call('GET', `secrets/${name}`);
const missing = keys.filter((key) => !data[key]);
const stringData = Object.fromEntries(missing.map((key) => [key, randomBytes(24).toString('hex')]));
if (Object.keys(stringData).length > 0) {
  // With the version, Kubernetes refuses the patch if another job has added passwords meanwhile.
  await call('PATCH', `secrets/${name}`, { metadata: { resourceVersion: metadata.resourceVersion }, stringData });
}
console.log(`keys added to ${name}: ${Object.keys(stringData).join(', ') || 'none'}`);
