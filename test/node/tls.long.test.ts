import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect } from 'nats';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { withServers, type ServerProcess } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const skip = needsOpenssl;
const authority = skip === false ? new Authority() : undefined;
after(() => authority?.remove());

const certFile = (): string => join(authority!.directory, 'in-use.pem');
const keyFile = (): string => join(authority!.directory, 'in-use.key');

/** Replaces the certificate that the server uses. `onlyCertificate`: the old key stays, and no longer matches. */
function renew({ onlyCertificate = false } = {}): void {
  const files = authority!.issue();
  copyFileSync(files.certFile, certFile());
  if (!onlyCertificate) copyFileSync(files.keyFile, keyFile());
}

async function reload(server: ServerProcess, logged: string): Promise<void> {
  const times = (log: string): number => log.split(logged).length;
  const before = times(await server.log());
  process.kill(server.pid!, 'SIGHUP');
  await waitFor(logged, async () => times(await server.log()) > before);
}

async function notAfter(server: ServerProcess): Promise<unknown> {
  return (await server.document('/varz'))['tls_cert_not_after'];
}

test(
  'an official client stays connected while certificates are replaced, and a wrong key refuses the reload',
  { skip },
  async () => {
    renew();
    const config = `tls { cert_file: "${certFile()}", key_file: "${keyFile()}" }`;
    await withServers({ nodes: 1, config }, async (servers) => {
      const tls = { ca: authority!.ca };
      const first = await connect({ servers: servers.first.url, tls, reconnect: false });
      const before = await notAfter(servers.first);
      renew({ onlyCertificate: true });
      await reload(servers.first, 'Failed to reload server configuration');
      assert.match(await servers.first.log(), /does not match the certificate/);
      assert.equal(await notAfter(servers.first), before);
      (await connect({ servers: servers.first.url, tls })).close().catch(() => undefined);
      renew();
      await reload(servers.first, 'Reloaded server configuration');
      const second = await connect({ servers: servers.first.url, tls });
      const subscription = second.subscribe('greetings', { max: 1 });
      await second.flush();
      first.publish('greetings', 'still here');
      for await (const message of subscription) assert.equal(message.string(), 'still here');
      assert.doesNotMatch(await servers.first.log(), /PRIVATE KEY/);
      await Promise.all([first.close(), second.close()]);
    });
  },
);

test('nodes with certificates for the names of a StatefulSet form a cluster', { skip }, async () => {
  // Routes lead to 127.0.0.1, so the certificates are valid for this address in addition to their names.
  const { certFile: cert, keyFile: key } = authority!.issue({
    names: 'DNS:*.nats-headless,DNS:*.nats-headless.default.svc.cluster.local,IP:127.0.0.1',
  });
  const cluster = `tls { cert_file: "${cert}", key_file: "${key}", ca_file: "${authority!.caFile}" }`;
  await withServers({ nodes: 3, cluster }, async (servers) => {
    const client = await connect({ servers: servers.first.url });
    const manager = await client.jetstreamManager();
    await manager.streams.add({ name: 'S', subjects: ['s'], num_replicas: 3 });
    assert.equal((await client.jetstream().publish('s')).seq, 1);
    await client.close();
  });
});
