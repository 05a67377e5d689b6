/** Checks an upgrade under load, in the same way for all installations on Kubernetes. */
import assert from 'node:assert/strict';
import type { Kubernetes } from '../kubernetes.ts';
import { until } from '../shell.ts';

const KEPT = { replicas: 3, messages: 100 };

/** Upgrades the present installation under load. It must keep its data, and all its nodes must name the new version. */
export async function checkUpgrade(cluster: Kubernetes, upgrade: () => Promise<unknown>): Promise<string> {
  const target = await cluster.target();
  await cluster.client.call('fill', target, 'KEPT', KEPT);
  // A job can't be changed. The one that makes the passwords stays for a minute after it has finished.
  await until('the jobs of the installation are gone', async () => (await cluster.kubectl('get jobs -o name')) === '');
  const figures = await cluster.underLoad('upgrade', upgrade);
  assert.equal(await cluster.client.call('count', target, 'KEPT'), KEPT.messages);
  const servers = await cluster.millrace('server ls 3 --wait 3s');
  assert.equal(servers.split(` ${cluster.current.version}+`).length - 1, 3, servers);
  await cluster.millrace('server verify');
  await assertClosedPorts(cluster);
  return figures;
}

/** Checks by the nodes' logs that their cluster ports accept no node without a password. */
export async function assertClosedPorts(cluster: Kubernetes): Promise<void> {
  for (const { metadata } of await cluster.pods()) {
    const log = await cluster.kubectl(`logs ${metadata.name} --all-containers`);
    assert.ok(!log.includes('Anybody who reaches the cluster port'), metadata.name);
  }
}
