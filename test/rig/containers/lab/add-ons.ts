/**
 * Stand-ins for a Kubernetes cluster's usual add-ons: a provisioner of volumes, cert-manager, and the resource
 * definitions of the Prometheus operator. Runs in the folder of the cluster's keys. Argument: the API server's URL.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { resolve } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { quote, sh } from '../shell.ts';

const POLL_MS = 1_000;
const STORAGE_CLASS = 'lab';
const CONFLICT = 409;

interface Resource<Spec> {
  readonly metadata: { name: string; namespace: string; uid: string; generation: number };
  readonly spec: Spec;
  readonly status?: { readonly phase: string };
}

const [ca, cert, key] = ['ca.crt', 'admin.crt', 'admin.key'].map((file) => readFileSync(file));
const agent = new Agent({ keepAlive: true, ca, cert, key });

/** Starting kubectl every second would take more processor time than the nodes. */
async function call<T = { readonly code?: number }>(method: string, path: string, body?: object): Promise<T> {
  const sent = request(`${process.argv[2]}${path}`, { agent, method, headers: { 'content-type': 'application/json' } });
  const [answer] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
  return (await json(answer)) as T;
}

async function list<Spec>(path: string): Promise<readonly Resource<Spec>[]> {
  return (await call<{ items?: Resource<Spec>[] }>('GET', path)).items ?? [];
}

async function define(group: string, kind: string): Promise<void> {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  await call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { kind, plural }, versions },
  });
}

/**
 * A claim gets its volume when a pod first uses it. That is like a fresh disk: it belongs to root, and has a lost+found.
 * Every host can mount it.
 */
async function provideVolumes(): Promise<void> {
  type Claim = { readonly accessModes: string[]; readonly resources: { readonly requests: object } };
  type Pod = { readonly volumes?: readonly { readonly persistentVolumeClaim?: { readonly claimName: string } }[] };
  const used = (await list<Pod>('/api/v1/pods')).flatMap(({ metadata, spec: { volumes = [] } }) =>
    volumes.map(({ persistentVolumeClaim: claim }) => `${metadata.namespace}/${claim?.claimName ?? ''}`),
  );
  for (const { metadata, spec, status } of await list<Claim>('/api/v1/persistentvolumeclaims')) {
    const { name, namespace, uid } = metadata;
    const path = resolve('volumes', uid);
    if (status?.phase !== 'Pending' || existsSync(path) || !used.includes(`${namespace}/${name}`)) continue;
    mkdirSync(path, { recursive: true });
    mkdirSync(`${path}/lost+found`, { mode: 0o700 });
    const anyHost = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
    await call('POST', '/api/v1/persistentvolumes', {
      metadata: { name: uid },
      spec: {
        storageClassName: STORAGE_CLASS,
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        claimRef: { name, namespace, uid },
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [anyHost] } },
      },
    });
  }
  for (const { metadata, status } of await list('/api/v1/persistentvolumes')) {
    if (status?.phase !== 'Released') continue;
    await call('DELETE', `/api/v1/persistentvolumes/${metadata.name}`);
    rmSync(resolve('volumes', metadata.name), { recursive: true, force: true });
  }
}

/** The generation that was issued last, by the certificate's uid. */
const issued = new Map<string, number>();

/** The cluster's authority signs every certificate, whichever issuer it names. */
async function issueCertificates(): Promise<void> {
  type Certificate = { readonly isCA?: boolean; readonly secretName: string; readonly dnsNames: string[] };
  for (const { metadata, spec } of await list<Certificate>('/apis/cert-manager.io/v1/certificates')) {
    if (spec.isCA === true || issued.get(metadata.uid) === metadata.generation) continue;
    const names = spec.dnsNames.map((name) => `DNS:${name}`).join();
    await sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 20 -subj /CN=millrace \\
      -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt -addext basicConstraints=CA:FALSE \\
      -addext extendedKeyUsage=serverAuth,clientAuth -addext ${quote(`subjectAltName=${names}`)}`);
    const files = ['tls.crt', 'tls.key', 'ca.crt'].map((file) => [file, readFileSync(file, 'base64')] as const);
    const secret = { metadata: { name: spec.secretName }, data: Object.fromEntries(files) };
    const secrets = `/api/v1/namespaces/${metadata.namespace}/secrets`;
    const { code } = await call('POST', secrets, secret);
    if (code === CONFLICT) await call('PUT', `${secrets}/${spec.secretName}`, secret);
    issued.set(metadata.uid, metadata.generation);
  }
}

await call('POST', '/apis/storage.k8s.io/v1/storageclasses', {
  metadata: { name: STORAGE_CLASS, annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'kubernetes.io/no-provisioner',
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
});
for (const kind of ['Certificate', 'Issuer']) await define('cert-manager.io', kind);
for (const kind of ['PodMonitor', 'PrometheusRule']) await define('monitoring.coreos.com', kind);
for (;;) {
  await provideVolumes().then(issueCertificates).catch(console.error);
  await delay(POLL_MS);
}
