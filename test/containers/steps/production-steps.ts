/** Owns the steps for the installations `production` and `monitoring`, for which docs/kubernetes.md is written. */
import assert from 'node:assert/strict';
import { PRODUCTION, type Kubernetes } from '../kubernetes.ts';
import type { OperationKind } from '../remote-client.ts';
import { until } from '../shell.ts';
import type { Step } from '../step.ts';
import { checkUpgrade } from './upgrade.ts';

const SIZE = { replicas: 3, messages: 200 };

function follow(cluster: Kubernetes, section: string, words: string): Promise<string> {
  return cluster.current.follow('kubernetes', section, words);
}

function install(cluster: Kubernetes): Promise<void> {
  return cluster.install('production', PRODUCTION, () => follow(cluster, 'Install', 'create secret'));
}

/** A step that runs one operation on the installation, under load. */
function operation(
  [name, summary]: readonly [string, string],
  kind: OperationKind,
  operate: (cluster: Kubernetes) => Promise<unknown>,
): Step<Kubernetes> {
  return {
    name,
    summary,
    async run(cluster) {
      await install(cluster);
      return cluster.underLoad(kind, () => operate(cluster));
    },
  };
}

async function drainHost(cluster: Kubernetes): Promise<void> {
  const host = (await cluster.pods()).map(({ spec }) => spec.nodeName).find((name) => name !== cluster.clientHost);
  try {
    await cluster.kubectl(`drain ${host} --pod-selector app=millrace --delete-emptydir-data --timeout 10m`);
  } finally {
    await cluster.kubectl(`uncordon ${host}`);
  }
}

async function renewCertificate(cluster: Kubernetes): Promise<void> {
  const { ca } = (await cluster.target()).tls!;
  const pods = await cluster.pods();
  const before = await cluster.client.call('serialNumber', pods[0]!.status.podIP, ca);
  // A changed certificate is issued again, as one that expires is.
  const patch = JSON.stringify([{ op: 'add', path: '/spec/dnsNames/-', value: `renewed-${Date.now()}` }]);
  await cluster.kubectl(`patch certificate millrace --type json --patch '${patch}'`);
  for (const { metadata, status } of pods) {
    await until(`a new certificate at ${metadata.name}`, async () => {
      return (await cluster.client.call('serialNumber', status.podIP, ca)) !== before;
    });
  }
}

async function growAndShrink(cluster: Kubernetes): Promise<string> {
  await install(cluster);
  cluster.offer(undefined);
  const grown = await cluster.underLoad('planned', async () => {
    await follow(cluster, 'Add nodes', 'scale');
    await follow(cluster, 'Add nodes', 'kustomization.yaml');
  });
  const target = await cluster.target();
  await cluster.client.call('createOn', target, 'SINGLE', { leader: 'millrace-4', replicas: 1, nodes: 5 });
  assert.deepEqual(await cluster.client.call('fill', target, 'SINGLE', SIZE), ['millrace-4']);
  const shrunk = await cluster.underLoad('planned', async () => {
    const commands = cluster.current.documented('kubernetes', 'Remove a node', 'peer-remove');
    await cluster.current.sh(commands);
    await cluster.current.sh(commands.replaceAll('4', '3'));
  });
  assert.equal(await cluster.client.call('count', target, 'SINGLE'), SIZE.messages);
  await cluster.millrace('server verify');
  const metrics = 'fetch("http://127.0.0.1:8222/metrics").then((answer) => answer.text()).then(console.log)';
  assert.doesNotMatch(await cluster.kubectl(`exec millrace-0 -- node -e '${metrics}'`), /^millrace_node_up.* 0$/m);
  cluster.offer('production');
  return `growing: ${grown}; shrinking: ${shrunk}`;
}

export const PRODUCTION_STEPS: readonly Step<Kubernetes>[] = [
  {
    name: 'production-upgrade',
    summary: 'the installation of the last release is upgraded with its data',
    async run(cluster) {
      const { previous } = cluster;
      await cluster.install(undefined, PRODUCTION, async () => {
        // Version 0.1.0 lacked the tag here, so every installation of it that runs has added one.
        const tag = `images: [{ name: millrace, newTag: ${previous.version} }]`;
        const file = 'deploy/k8s/production/kustomization.yaml';
        await previous.sh(`grep -q ^images: ${file} || echo '${tag}' >>${file}`);
        await previous.follow('kubernetes', 'Install', 'create secret');
      });
      return checkUpgrade(cluster, () => follow(cluster, 'Upgrade', 'apply'));
    },
  },
  operation(['production-rollout', 'a new cluster starts, and its nodes restart in turn'], 'planned', (cluster) =>
    follow(cluster, 'Restart and repair', 'rollout restart'),
  ),
  operation(['production-drain', 'a host is drained'], 'planned', drainHost),
  operation(['production-renewal', 'all nodes take a renewed certificate'], 'planned', renewCertificate),
  operation(['production-pod', 'a pod is lost without warning'], 'unplanned', (cluster) =>
    cluster.kubectl('delete pod millrace-0 --grace-period 1'),
  ),
  operation(['production-claims', 'two nodes in turn lose their volumes'], 'unplanned', async (cluster) => {
    const commands = cluster.current.documented('kubernetes', 'Restart and repair', 'delete pvc');
    await cluster.current.sh(commands);
    await cluster.current.sh(commands.replaceAll('millrace-1', 'millrace-2'));
    await cluster.millrace('server verify');
  }),
  operation(['production-password', 'all pods restart at once, with a new cluster password'], 'unplanned', (cluster) =>
    follow(cluster, 'A new cluster password, or TLS later', 'patch secret'),
  ),
  { name: 'production-scale', summary: 'the cluster grows to five nodes, and shrinks to three', run: growAndShrink },
  {
    name: 'production-backup',
    summary: 'a stream is backed up twice, deleted, and restored',
    async run(cluster) {
      await install(cluster);
      const target = await cluster.target();
      await cluster.client.call('deleteStreams', target);
      for (let round = 0; round < 2; round++) {
        await cluster.client.call('fill', target, 'SAVED', SIZE);
        await follow(cluster, 'Backups', 'create job backup');
      }
      await cluster.client.call('deleteStreams', target);
      await follow(cluster, 'Backups', 'create job restore');
      assert.equal(await cluster.client.call('count', target, 'SAVED'), 2 * SIZE.messages);
      return undefined;
    },
  },
  {
    name: 'production-monitoring',
    summary: 'the installation with monitoring is accepted, and its PodMonitor selects the nodes',
    async run(cluster) {
      await install(cluster);
      await follow(cluster, 'Install', 'k8s/monitoring');
      await cluster.settled();
      await cluster.kubectl('get prometheusrule/millrace configmap/millrace-dashboards');
      const app = await cluster.kubectl('get podmonitor millrace -o jsonpath={.spec.selector.matchLabels.app}');
      assert.equal((await cluster.kubectl(`get pods -l app=${app} -o name`)).split('\n').length, 3);
      await follow(cluster, 'Install', 'server ls');
      return undefined;
    },
  },
];
