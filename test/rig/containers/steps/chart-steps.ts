/** The container test's steps for the Helm chart. */
import assert from 'node:assert/strict';
import type { Checkout } from '../checkout.ts';
import { OWN, type Kubernetes } from '../kubernetes.ts';
import type { Step } from '../step.ts';
import { assertClosedPorts, checkUpgrade } from './upgrade.ts';

const SIZE = { replicas: 3, messages: 100 };

const helmInstall = (checkout: Checkout): Promise<string> => checkout.follow('kubernetes', 'Install', 'helm install');
const install = async (cluster: Kubernetes): Promise<void> => {
  await cluster.install('chart', OWN, () => helmInstall(cluster.current));
  await assertClosedPorts(cluster);
};
const follow = (cluster: Kubernetes, words: string): Promise<string> =>
  cluster.current.follow('kubernetes', 'The chart', words);

export function runJob({ current }: Kubernetes, name: string): Promise<string> {
  return current.sh(current.documented('kubernetes', 'Backups', `create job ${name}`).replaceAll(' -n millrace', ''));
}

/** Call it after `backUpAndRestore`. */
async function secondDay(cluster: Kubernetes): Promise<void> {
  const { current, client } = cluster;
  const assertSaved = async (): Promise<void> => {
    await cluster.settled();
    assert.equal(await client.call('count', await cluster.target(), 'SAVED'), 2 * SIZE.messages);
  };
  const enlarge = current.documented('kubernetes', 'Larger volumes', 'helm upgrade');
  await assert.rejects(current.sh(/^helm upgrade.*/m.exec(enlarge)![0]), /have 100Gi, not 200Gi/);
  await current.sh(enlarge);
  await assertSaved();
  const reinstall = current.documented('kubernetes', 'Uninstalling, and installing again', 'helm uninstall');
  await current.sh(reinstall);
  await assertSaved();
  const loseVolumes = 'kubectl get pvc -o name | grep /millrace-js- | xargs kubectl delete';
  await current.sh(reinstall.replace(/^helm install/m, `${loseVolumes}\nhelm install`));
  await cluster.settled();
  await runJob(cluster, 'restore');
  await assertSaved();
}

/** The first run trusts the authority of cert-manager, and the second one that of `tlsCA`. */
async function backUpAndRestore(cluster: Kubernetes): Promise<void> {
  const { current, client } = cluster;
  const target = await cluster.target();
  await client.call('fill', target, 'SAVED', SIZE);
  await runJob(cluster, 'backup');
  await current.sh(`helm get values millrace --output yaml |
    helm template millrace deploy/helm/millrace --values - --show-only templates/backup.yaml \\
      --set tlsCA.enabled=true,tlsCA.secretName=millrace-tls,tlsCA.dir=/etc/roots |
    kubectl apply --server-side --force-conflicts --field-manager helm -f -`);
  await client.call('fill', target, 'SAVED', SIZE);
  await runJob(cluster, 'backup');
  await client.call('deleteStreams', target);
  await runJob(cluster, 'restore');
  assert.equal(await client.call('count', target, 'SAVED'), 2 * SIZE.messages);
}

export const CHART_STEPS: readonly Step<Kubernetes>[] = [
  {
    name: 'chart-upgrade',
    summary: 'the chart of the last release is upgraded with its data, gains a cluster password, and passes helm test',
    async run(cluster) {
      await cluster.install(undefined, OWN, () => helmInstall(cluster.previous));
      const figures = await checkUpgrade(cluster, () => follow(cluster, 'reuse-values\n'));
      assert.match(await cluster.current.sh('helm test millrace'), /Phase: +Succeeded/);
      cluster.offer('chart');
      return figures;
    },
  },
  {
    name: 'chart-template',
    summary: 'the chart of the last release is upgraded by helm template, as Argo CD does it',
    async run(cluster) {
      const apply = (checkout: Checkout): Promise<string> =>
        checkout.sh(`helm template millrace deploy/helm/millrace --namespace ${OWN} --skip-tests | kubectl apply -f -`);
      await cluster.install(undefined, OWN, () => apply(cluster.previous));
      return checkUpgrade(cluster, () => apply(cluster.current));
    },
  },
  {
    name: 'chart-scale',
    summary: 'the cluster grows by a node, and shrinks only when that node was removed',
    async run(cluster) {
      await install(cluster);
      cluster.offer(undefined);
      const target = await cluster.target();
      const grown = await cluster.underLoad('planned', () => follow(cluster, 'replicas=4'));
      await cluster.client.call('createOn', target, 'SINGLE', { leader: 'millrace-3', replicas: 1, nodes: 4 });
      assert.deepEqual(await cluster.client.call('fill', target, 'SINGLE', SIZE), ['millrace-3']);
      await assert.rejects(
        cluster.current.sh('helm upgrade millrace deploy/helm/millrace --reset-values'),
        /has 4 nodes/,
      );
      const shrunk = await cluster.underLoad('planned', () => follow(cluster, 'peer-remove'));
      assert.equal((await cluster.pods()).length, 3);
      assert.equal(await cluster.client.call('count', target, 'SINGLE'), SIZE.messages);
      cluster.offer('chart');
      return `growing: ${grown}; shrinking: ${shrunk}`;
    },
  },
  {
    name: 'chart-tls',
    summary: 'TLS is switched on in a running cluster',
    async run(cluster) {
      await install(cluster);
      cluster.offer(undefined);
      await cluster.client.call('fill', await cluster.target(), 'PLAIN', SIZE);
      await cluster.current.follow('kubernetes', 'A new cluster password, or TLS later', 'certManager');
      await cluster.settled();
      const target = await cluster.target();
      assert.ok(target.tls !== undefined);
      assert.equal(await cluster.client.call('count', target, 'PLAIN'), SIZE.messages);
      await cluster.millrace('server verify');
      return undefined;
    },
  },
  {
    name: 'chart-secure',
    summary: 'the chart with users, TLS and backups starts, restores, gets larger volumes, and is installed again',
    async run(cluster) {
      await cluster.install(undefined, OWN, () => follow(cluster, 'helm test'));
      await cluster.millrace('server verify');
      await backUpAndRestore(cluster);
      await secondDay(cluster);
      return undefined;
    },
  },
];
