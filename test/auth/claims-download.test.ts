/** Fetching claims from a resolver over HTTPS. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { downloadClaims } from '../../src/auth/operator/claims-download.ts';
import { load } from '../config/fixture.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { TestOperator } from '../harness/operator.ts';
import { waitFor } from '../harness/wait-for.ts';

test(
  'resolver_tls names the authority of the resolver and the certificate for it',
  { skip: needsOpenssl },
  async () => {
    const authority = new Authority();
    const { certificate: cert, key, certFile, keyFile } = authority.issue();
    const resolver = createServer({ cert, key, ca: authority.ca, requestCert: true }, ({ url }, response) => {
      if (url === '/moved') response.writeHead(302, { Location: '/known' }).end();
      else response.writeHead(url === '/known' ? 200 : 404).end('claims\n');
    });
    try {
      await once(resolver.listen(0, '127.0.0.1'), 'listening');
      const origin = `https://127.0.0.1:${(resolver.address() as AddressInfo).port}`;
      const files = `ca_file: "${authority.caFile}", cert_file: "${certFile}", key_file: "${keyFile}"`;
      const { operator } = load(`trusted: ${new TestOperator().key.getPublicKey()}\nresolver_tls { ${files} }`).options
        .security;
      // A download has a short time limit, so it is repeated on a busy machine.
      const outcome = (path: string, tls: Parameters<typeof downloadClaims>[1]): Promise<string> =>
        waitFor('an outcome in time', async () => {
          const text = await downloadClaims(origin + path, tls, AbortSignal.timeout(1900)).then(
            (claims) => claims ?? 'unknown',
            String,
          );
          return !text.includes('aborted') && text;
        });
      assert.equal(await outcome('/moved', operator?.resolverTls), 'claims');
      assert.equal(await outcome('/other', operator?.resolverTls), 'unknown');
      assert.match(await outcome('/known', undefined), /certificate/);
    } finally {
      resolver.close();
      authority.remove();
    }
  },
);
