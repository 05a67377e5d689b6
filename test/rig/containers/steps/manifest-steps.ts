/** The container test's steps for the Kubernetes installations without users: `small` and millrace.yaml. */
import assert from 'node:assert/strict';
import type { Checkout } from '../checkout.ts';
import { OWN, type Kubernetes } from '../kubernetes.ts';
import { until } from '../shell.ts';
import type { Step } from '../step.ts';
import { assertClosedPorts, checkUpgrade } from './upgrade.ts';

const apply = (checkout: Checkout): Promise<string> => checkout.follow('kubernetes', 'Install', 'millrace.yaml');
const install = (cluster: Kubernetes): Promise<void> => cluster.install('plain', OWN, () => apply(cluster.current));

async function scale(cluster: Kubernetes, replicas: number): Promise<void> {
  await cluster.kubectl(`scale statefulset millrace --replicas ${replicas}`);
  await cluster.settled();
}

export const MANIFEST_STEPS: readonly Step<Kubernetes>[] = [
  {
    name: 'small',
    summary: 'one node keeps its messages when its pod is deleted',
    async run(cluster) {
      await cluster.install(undefined, OWN, () => cluster.current.follow('kubernetes', 'Install', 'k8s/small'));
      const target = await cluster.target();
      await cluster.client.call('fill', target, 'KEPT', { replicas: 1, messages: 100 });
      await cluster.kubectl('delete pod millrace-0');
      await cluster.settled();
      assert.equal(await cluster.client.call('count', target, 'KEPT'), 100);
      await cluster.millrace('server verify');
      return undefined;
    },
  },
  {
    name: 'plain-upgrade',
    summary: 'millrace.yaml of the last release is upgraded with its data',
    async run(cluster) {
      await cluster.install(undefined, OWN, () => apply(cluster.previous));
      return checkUpgrade(cluster, () => apply(cluster.current));
    },
  },
  {
    name: 'plain-flood',
    summary: 'a new cluster survives floods at the memory limit of millrace.yaml',
    async run(cluster) {
      await install(cluster);
      await assertClosedPorts(cluster);
      const figures = await cluster.client.floods(await cluster.target(), 3);
      await cluster.settled();
      return figures;
    },
  },
  {
    name: 'plain-mistakes',
    summary: 'applying the manifests shrinks nothing, and a stream without a quorum keeps no pod out of the Service',
    async run(cluster) {
      await install(cluster);
      cluster.offer(undefined);
      const [target, size] = [await cluster.target(), { replicas: 3, messages: 10 }];
      await cluster.client.call('fill', target, 'OLD', size);
      await scale(cluster, 5);
      await cluster.client.call('createOn', target, 'NEW', { leader: 'millrace-4', replicas: 2, nodes: 5 });
      await cluster.client.call('fill', target, 'NEW', size);
      await assert.rejects(apply(cluster.current), /the cluster has 5 nodes/);
      assert.equal((await cluster.settled()).length, 5);

      // Two nodes are stopped without being removed, and the others restart.
      await cluster.kubectl('scale statefulset millrace --replicas 3');
      await cluster.kubectl('delete pods -l app=millrace');
      await cluster.settled();
      await cluster.client.call('fill', target, 'OLD', size);
      await assert.rejects(cluster.millrace('server verify'), /NEW .* did not answer/);
      await scale(cluster, 5);
      assert.equal(await cluster.client.call('count', target, 'NEW'), size.messages);
      await until('equal replicas', () => cluster.millrace('server verify'));
      return undefined;
    },
  },
];
