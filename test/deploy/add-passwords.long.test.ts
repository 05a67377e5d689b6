/** Tests the job that makes the chart's passwords under `helm template`, against a stand-in for the Kubernetes API. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { ROOT } from '../../scripts/manifest-inputs.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

test(
  'the job adds only the passwords that are missing, and fails if it is refused',
  { skip: needsOpenssl },
  async (t) => {
    const authority = new Authority();
    const { certificate: cert, key } = authority.issue();
    const data: Record<string, string> = { app: 'kept' };
    const api = createServer({ cert, key }, (request, response) => {
      if (request.url !== '/api/v1/namespaces/queues/secrets/users' || request.headers.authorization !== 'Bearer own') {
        response.writeHead(403).end('{"message":"forbidden"}');
        return;
      }
      const patch = request.method === 'PATCH' ? json(request) : Promise.resolve({});
      void patch.then((body) => {
        Object.assign(data, (body as { stringData?: object }).stringData);
        response.end(JSON.stringify({ metadata: { resourceVersion: '1' }, data }));
      });
    });
    await once(api.listen(0, '127.0.0.1'), 'listening');
    t.after(() => {
      api.close();
      authority.remove();
    });
    const account = temporaryDirectory('account');
    copyFileSync(authority.caFile, join(account, 'ca.crt'));
    writeFileSync(join(account, 'token'), 'own');
    const env = {
      SERVICE_ACCOUNT_DIR: account,
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: String((api.address() as AddressInfo).port),
    };
    const script = join(ROOT, 'deploy', 'image', 'add-passwords.mjs');
    const run = (secret: string) =>
      promisify(execFile)(process.execPath, [script, 'queues', secret, 'app', 'admin'], { env });

    await run('users');
    const first = { ...data };
    assert.equal(first['app'], 'kept');
    assert.match(first['admin']!, /^[\da-f]{48}$/);
    await run('users');
    assert.deepEqual(data, first);
    await assert.rejects(run('other'), /GET of secrets\/other failed: forbidden/);
  },
);
