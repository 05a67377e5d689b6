/** Tests that the manifests rendered from deploy/ (scripts/render-manifests.ts) are valid and fit the server. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { parse } from 'yaml';
import { DIGEST_FILE, inputsDigest, ROOT } from '../../scripts/manifest-inputs.ts';
import { LONGEST_STOP_MS } from '../../src/base/time-limits.ts';
import { emptyOverrides, isUnprotected, loadOptions, type ServerOptions } from '../../src/config/index.ts';
import { Authority, needsOpenssl, type CertificateFiles } from '../harness/certificates.ts';
import { allRendered, type Container, type Labels, type Rendered, renderedAs, type Resource } from './rendered.ts';
import { schemaProblems } from './schemas.ts';

/** Made by the user, as docs/kubernetes.md says, or by another operator. */
const FOREIGN_SECRETS = new Set(['millrace-users', 'passwords', 'nats-tls', 'nats-route']);
const FOREIGN_CONFIG_MAPS = new Set(['authorities']);

/** Stands for every certificate that pods mount. */
let authority: Authority | undefined;
let issued: CertificateFiles | undefined;
after(() => authority?.remove());

test('the rendered manifests are those of the sources: run "npm run manifests" after a change', () => {
  assert.equal(readFileSync(DIGEST_FILE, 'utf8').trim(), inputsDigest());
});

test('the Prometheus operator gets the alerts that Prometheus has: run "npm run manifests" after a change', () => {
  const read = (file: string): object =>
    parse(readFileSync(join(ROOT, 'deploy', 'monitoring', file), 'utf8')) as object;
  const rule = read('prometheus-rule.yaml') as Resource;
  assert.deepEqual(rule.spec, read('alerts.yml'));
  assert.deepEqual(schemaProblems(rule), []);
});

test('an installation with a namespace of its own has an admission policy of its own', () => {
  const expected = new Map([
    ['k8s-base', 'millrace-shrink-guard'],
    ['k8s-small', 'millrace-shrink-guard'],
    ['k8s-production', 'millrace-shrink-guard.millrace'],
    ['k8s-monitoring', 'millrace-shrink-guard.millrace'],
    ['helm-production', 'millrace-shrink-guard.queues.millrace'],
    ['helm-moved', 'millrace-shrink-guard.queues.millrace-nats'],
  ]);
  for (const rendered of allRendered()) {
    const bindings = rendered.ofKind('ValidatingAdmissionPolicyBinding');
    const name = expected.get(rendered.name);
    assert.deepEqual(
      [
        ...rendered.names('ValidatingAdmissionPolicy'),
        ...bindings.flatMap(({ metadata, spec }) => [metadata.name, spec!['policyName']]),
      ],
      name === undefined ? [] : [name, name, name],
      rendered.name,
    );
  }
});

test('all pods of the chart pull, trust and are placed as the values say', () => {
  const pods = renderedAs('helm-moved').pods();
  assert.deepEqual(pods.map(({ owner }) => owner.kind).sort(), ['CronJob', 'Deployment', 'Job', 'Pod', 'StatefulSet']);
  for (const { owner, template } of pods) {
    const { imagePullSecrets, nodeSelector, tolerations, containers, volumes } = template.spec;
    assert.deepEqual(
      [imagePullSecrets, nodeSelector, tolerations?.length],
      [[{ name: 'registry' }], { pool: 'queues' }, 1],
      owner.kind,
    );
    for (const { image } of containers) assert.match(image, /^registry\.example\.org\//);
    // It only binds the volume for backups, and connects to nothing.
    if (owner.kind === 'Job') continue;
    assert.equal(volumes!.find(({ name }) => name === 'tls-ca')?.configMap?.name, 'authorities', owner.kind);
    if (owner.kind === 'Deployment') continue;
    const { NATS_CA, NATS_URL } = environment(containers[0]!);
    const url = owner.kind === 'StatefulSet' ? 'tls://localhost:4333' : 'tls://millrace-nats:4222';
    assert.deepEqual([NATS_CA, NATS_URL], ['/etc/nats-ca-cert/roots.pem', url], owner.kind);
  }
});

test("the chart's volume for backups outlasts the release, is bound at once, and is as large as a node's", () => {
  const rendered = renderedAs('helm-production');
  const [claim] = rendered.ofKind('PersistentVolumeClaim');
  assert.match(JSON.stringify(claim!.metadata), /"helm.sh\/resource-policy":"keep".*"Delete=false,Prune=false"/);
  const sizeIn = (spec: unknown): string => /"storage":"(\w+)"/.exec(JSON.stringify(spec))![1]!;
  assert.equal(sizeIn(claim!.spec), sizeIn(rendered.servers.owner.spec!['volumeClaimTemplates']));
  const users = rendered
    .pods()
    .filter(({ template }) => JSON.stringify(template).includes(`"claimName":"${claim!.metadata.name}"`));
  assert.deepEqual(users.map(({ owner }) => owner.kind).sort(), ['CronJob', 'Job']);
});

test('the upload is off by default, and changes nothing in the job but its command and variables', () => {
  const jobOf = (name: string): Container => renderedAs(name).backupJob.spec.containers[0]!;
  const [plain, uploading] = [jobOf('helm-production'), jobOf('helm-upload')];
  assert.deepEqual([plain.command, plain.envFrom], [undefined, undefined]);
  assert.deepEqual([uploading.args, uploading.resources], [plain.args, plain.resources]);
  assert.deepEqual(uploading.command, ['/app/image/upload-after']);
  assert.deepEqual(uploading.envFrom, [{ secretRef: { name: 'millrace-upload', optional: true } }]);
  assert.equal(environment(uploading)['UPLOAD_NAME'], 'queues/millrace');
});

test("the chart's requests give way to lower limits", () => {
  const { template } = renderedAs('helm-moved')
    .pods()
    .find(({ owner }) => owner.kind === 'StatefulSet')!;
  const wanted = { cpu: '250m', memory: '512Mi' };
  assert.deepEqual(template.spec.containers[0]!.resources, { requests: wanted, limits: wanted });
});

test('Prometheus and KEDA reach the monitoring port from their own namespaces', () => {
  for (const name of ['k8s-base', 'helm-defaults']) {
    const { ingress } = renderedAs(name).ofKind('NetworkPolicy')[0]!.spec as { readonly ingress: readonly object[] };
    assert.match(
      JSON.stringify(ingress.at(-1)),
      /metadata\.name":"monitoring".*metadata\.name":"keda".*"monitor"/,
      name,
    );
  }
});

for (const rendered of allRendered()) {
  describe(rendered.name, () => {
    test('every resource fits the schema of its kind', () => {
      assert.deepEqual(rendered.resources.flatMap(schemaProblems), []);
    });

    test('selectors find pods, and names lead to something', () => {
      for (const { kind, metadata, spec } of rendered.resources) {
        const selector = selectorOf(kind, spec);
        if (selector === undefined) continue;
        const found = rendered.pods().filter(({ template }) => matches(template.metadata.labels, selector));
        assert.equal(found.length, 1, `${kind} ${metadata.name} selects the pods of one owner`);
        const ports = found[0]!.template.spec.containers.flatMap(({ ports = [] }) => ports.map(({ name }) => name));
        for (const port of portNames(kind, spec))
          assert.ok(ports.includes(port), `${kind} ${metadata.name}: port ${port}`);
      }
    });

    test('a reloader watches all configuration and certificates that it mounts', () => {
      const reloader = rendered.servers.template.spec.containers.find(({ name }) => name === 'reloader');
      const mounts = reloader?.volumeMounts?.filter(({ name }) => name !== 'pid') ?? [];
      const watched = (path: string): boolean => reloader?.command?.some((word) => word.startsWith(path)) === true;
      assert.deepEqual(
        mounts.filter(({ mountPath }) => !watched(mountPath)),
        [],
      );
    });

    test('pods mount only volumes that there are', () => {
      const secrets = new Set([
        ...FOREIGN_SECRETS,
        ...rendered.names('Secret'),
        ...rendered.ofKind('Certificate').map(({ spec }) => spec!['secretName'] as string),
      ]);
      const configMaps = new Set([...FOREIGN_CONFIG_MAPS, ...rendered.names('ConfigMap')]);
      for (const { owner, template } of rendered.pods()) {
        const { volumes = [], containers } = template.spec;
        const claims = (owner.spec!['volumeClaimTemplates'] ?? []) as readonly { metadata: { name: string } }[];
        const names = [...volumes.map(({ name }) => name), ...claims.map(({ metadata }) => metadata.name)];
        for (const { volumeMounts = [], env = [] } of containers) {
          for (const { name } of volumeMounts)
            assert.ok(names.includes(name), `${owner.metadata.name}: volume ${name}`);
          for (const { valueFrom } of env) {
            const secret = valueFrom?.secretKeyRef?.name;
            assert.ok(secret === undefined || secrets.has(secret), `${owner.metadata.name}: secret ${secret}`);
          }
        }
        for (const { configMap, secret, persistentVolumeClaim: claim } of volumes) {
          if (configMap !== undefined) assert.ok(configMaps.has(configMap.name), configMap.name);
          if (secret !== undefined) assert.ok(secrets.has(secret.secretName), secret.secretName);
          if (claim !== undefined) assert.ok(rendered.names('PersistentVolumeClaim').includes(claim.claimName));
        }
      }
    });

    test('all containers of Millrace have the same image, with a version', () => {
      const containers = rendered.pods().flatMap(({ template }) => template.spec.containers);
      const images = new Set(containers.map(({ image }) => image).filter((image) => image.includes('millrace')));
      assert.match([...images].join(' '), /^\S+:\d+\.\d+\.\d+$/);
    });

    test('there is a system user, unless the values bring their own users', { skip: needsOpenssl }, () => {
      const { accounts, systemAccount } = optionsOf(rendered).security;
      const users = accounts.find(({ name }) => name === systemAccount)!.users.map(({ user }) => user);
      assert.deepEqual(users, rendered.name === 'helm-reference' ? [] : ['admin']);
    });

    test('pods run without privileges', () => {
      for (const { owner, template } of rendered.pods()) {
        const pod = template.spec.securityContext as Readonly<Record<string, unknown>>;
        assert.deepEqual(
          [pod['runAsNonRoot'], pod['seccompProfile']],
          [true, { type: 'RuntimeDefault' }],
          owner.metadata.name,
        );
        for (const { securityContext, name } of template.spec.containers) {
          const expected = {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          };
          assert.deepEqual(securityContext, expected, name);
        }
      }
    });

    test('the server takes its configuration, and listens where the probes look', { skip: needsOpenssl }, () => {
      const options = optionsOf(rendered);
      const server = rendered.servers.template.spec.containers[0]!;
      const port = (name: string): number | undefined =>
        server.ports!.find((candidate) => candidate.name === name)?.containerPort;
      assert.ok(
        rendered.servers.template.spec.terminationGracePeriodSeconds! * 1000 >
          10_000 + options.lameDuckDurationMs + LONGEST_STOP_MS,
      );
      assert.equal(options.log.format, rendered.name === 'helm-single' ? 'json' : 'text');
      assert.equal(port('monitor'), options.monitoring?.port);
      if (options.cluster !== undefined) assert.equal(port('cluster'), options.cluster.port);
      assert.equal(port('client') ?? port('nats'), options.port);
      const { replicas } = rendered.servers.owner.spec as { readonly replicas: number };
      assert.equal(options.cluster?.routes.length, replicas === 1 ? undefined : replicas);
      if (replicas > 1) assert.equal(options.cluster?.noAdvertise, rendered.name !== 'helm-reference');
      for (const { host } of options.cluster?.routes ?? []) {
        assert.ok(rendered.names('Service').includes(host.split('.')[1]!), `${host} is a pod of a headless Service`);
      }
    });

    test('the cluster port is protected, by a generated password if by nothing else', { skip: needsOpenssl }, () => {
      const { cluster } = optionsOf(rendered);
      assert.ok(cluster === undefined || !isUnprotected(cluster));
      const isGenerated = ['k8s-base', 'helm-defaults'].includes(rendered.name);
      assert.equal(
        'MILLRACE_CLUSTER_PASSWORD' in environment(rendered.servers.template.spec.containers[0]!),
        isGenerated,
      );
    });

    test('no probe ends a node that recovers or lost its quorum', () => {
      const { startupProbe, readinessProbe, livenessProbe } = rendered.servers.template.spec.containers[0]!;
      assert.match(startupProbe!.httpGet.path, /^\/healthz\?(ready|js-enabled-only)=/);
      assert.ok(startupProbe!.periodSeconds * startupProbe!.failureThreshold > 30 * 86_400);
      for (const probe of [readinessProbe!, livenessProbe!]) {
        assert.match(probe.httpGet.path, /^\/healthz\?js-server-only=/);
        assert.ok(probe.timeoutSeconds >= 5);
      }
      assert.ok(livenessProbe!.periodSeconds * livenessProbe!.failureThreshold >= 300);
    });
  });
}

function matches(labels: Labels, selector: Labels): boolean {
  return Object.entries(selector).every(([name, value]) => labels[name] === value);
}

/** Undefined: it selects none. */
function selectorOf(kind: string, spec: Readonly<Record<string, unknown>> | undefined): Labels | undefined {
  if (kind === 'Service') return spec!['selector'] as Labels;
  const selector = (spec?.['selector'] ?? spec?.['podSelector']) as { readonly matchLabels: Labels } | undefined;
  return selector?.matchLabels;
}

function portNames(kind: string, spec: Readonly<Record<string, unknown>> | undefined): readonly string[] {
  const ports = (spec?.['ports'] ?? spec?.['podMetricsEndpoints'] ?? []) as readonly {
    targetPort?: string;
    port: string;
  }[];
  if (kind === 'Service') return ports.map(({ targetPort }) => targetPort!);
  if (kind === 'PodMonitor') return ports.map(({ port }) => port);
  if (kind !== 'NetworkPolicy') return [];
  return (spec!['ingress'] as readonly { ports: readonly { port: string }[] }[]).flatMap((rule) =>
    rule.ports.map(({ port }) => port),
  );
}

/** Reads the configuration as the server in the pod does, with a value for every secret. */
function optionsOf(rendered: Rendered): ServerOptions {
  const { template } = rendered.servers;
  const container = template.spec.containers[0]!;
  const { volumes = [] } = template.spec;
  const readFile = (path: string): string => {
    const mount = container.volumeMounts!.find(({ mountPath }) => path.startsWith(`${mountPath}/`));
    const map = volumes.find(({ name }) => name === mount?.name)?.configMap?.name;
    const text = rendered.ofKind('ConfigMap').find(({ metadata }) => metadata.name === map)?.data?.[
      path.slice(mount!.mountPath.length + 1)
    ];
    if (text === undefined) throw new Error(`${path} is in no ConfigMap`);
    return text.replace(/((cert|key|ca)_file"?: *")([^"]+)/g, (_, before: string, kind: string, file: string) => {
      const isMounted = container.volumeMounts!.some(({ mountPath }) => file.startsWith(`${mountPath}/`));
      assert.ok(isMounted, `${file} is mounted`);
      authority ??= new Authority();
      issued ??= authority.issue();
      const stand = { cert: issued.certFile, key: issued.keyFile, ca: authority.caFile }[kind]!;
      return before + stand;
    });
  };
  return loadOptions({ file: container.args![1], flags: emptyOverrides(), env: environment(container), readFile })
    .options;
}

function environment({ env = [] }: Container): Readonly<Record<string, string>> {
  const values: Record<string, string> = { MILLRACE_STORE_DIR: '/data' };
  for (const { name, value, valueFrom } of env) {
    // Passwords may have digits only: as bare words of the configuration they would be numbers.
    const given = valueFrom?.fieldRef !== undefined ? 'millrace-0' : name.endsWith('_SECRET') ? '12345' : 'secret';
    values[name] = value?.replace(/\$\((\w+)\)/g, (_, other: string) => values[other]!) ?? given;
  }
  // The image's entry point does this.
  if ('MILLRACE_SYSTEM_PASSWORD_FILE' in values) values['ADMIN_PASSWORD'] ??= '"12345"';
  return values;
}
