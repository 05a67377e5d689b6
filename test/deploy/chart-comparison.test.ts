/**
 * Compares the chart with that of the reference server, whose folder PEER_CHART names. For the same values, whatever
 * others depend on must be equal, or be in the manual's list of differences.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { parse } from 'yaml';
import { CHART, ROOT, VALUES } from '../../scripts/manifest-inputs.ts';
import { isObject } from '../../src/base/text/json-fields.ts';
import { type PodTemplate, Rendered, type Resource } from './rendered.ts';

const OWN_CHART = join(ROOT, CHART);
const PEER_CHART = process.env['PEER_CHART'] ?? '';
const skip = PEER_CHART === '' && 'needs helm, and the chart of nats-server in PEER_CHART';

const manual = readFileSync(join(ROOT, 'docs', 'kubernetes.md'), 'utf8');
const LIST = manual.slice(manual.indexOf('\n### Differences'), manual.indexOf('\n## Argo CD'));

/** The facts that may differ, and the words of the manual's list that say so. */
const LISTED: readonly (readonly [fact: RegExp, words: string])[] = [
  [/labels\.(helm\.sh\/chart|app\.kubernetes\.io\/version)$/, '`helm.sh/chart`'],
  [/prom-exporter|^PodMonitor .* ports/, '`prom-metrics`'],
  [/test-request-reply/, '`helm test`'],
  [/nats-box mounts\.contexts$/, '`/etc/nats-box`'],
  [/ reloader (image|mounts)/, '`reloader.image`'],
];

/** Makes the values whose defaults differ equal. */
const ALIKE = [
  ...['nameOverride=nats', 'config.cluster.enabled=true', 'config.jetstream.enabled=true', 'natsBox.enabled=true'],
  ...['container.image.repository=server', 'container.image.tag=v1', 'natsBox.container.image.tag=v1'],
];
const NAMES = [
  ...['service', 'headlessService', 'statefulSet', 'configMap', 'podDisruptionBudget', 'serviceAccount'],
  ...['config.jetstream.fileStore.pvc', 'config.websocket.ingress', 'promExporter.podMonitor'],
  ...['deployment', 'contextsSecret', 'contentsSecret', 'serviceAccount'].map((part) => `natsBox.${part}`),
].map((part, at) => `${part}.name=name${at}`);

const CASES: Readonly<Record<string, { release?: string; file?: string; set?: readonly string[] }>> = {
  defaults: {},
  'another release': { release: 'orders' },
  'a single server': {
    set: ['config.cluster.enabled=false', 'config.jetstream.enabled=false', 'service.enabled=false'],
  },
  'a full name and a namespace': { set: ['fullnameOverride=bus', 'namespaceOverride=other'] },
  'a digest': { set: ['container.image.digest=sha256:00', 'natsBox.container.image.fullImageName=a/b:c'] },
  'a resolver, and monitoring over TLS': {
    file: 'moved',
    set: ['config.resolver.enabled=true', 'config.monitor.tls.enabled=true', 'service.ports.cluster.enabled=true'],
  },
  'merges and patches': { file: 'reference' },
  'all listeners': { file: 'moved' },
  'a name for everything': { file: 'moved', set: NAMES },
};

for (const [title, { release = 'nats', file = 'defaults', set = [] }] of Object.entries(CASES)) {
  test(`both charts make the same names, ports, labels and selectors: ${title}`, { skip }, () => {
    const words = ['--namespace', 'queues', '--values', VALUES.get(file)!, '--set', [...ALIKE, ...set].join()];
    const render = (chart: string) =>
      execFileSync('helm', ['template', release, chart, ...words], { encoding: 'utf8' });
    const own = factsOf(new Rendered(title, render(OWN_CHART)));
    const isListed = (fact: string) => LISTED.some(([pattern, said]) => pattern.test(fact) && LIST.includes(said));
    const differences = [...factsOf(new Rendered(title, render(PEER_CHART)))]
      .filter(([fact, value]) => !isDeepStrictEqual(own.get(fact), value) && !isListed(fact))
      .map(([fact, value]) => `${fact}: ${JSON.stringify(own.get(fact))} instead of ${JSON.stringify(value)}`);
    assert.deepEqual(differences, []);
  });
}

test("each value of the reference's chart has the same default here, or is in the manual's list", { skip }, () => {
  const valuesOf = (chart: string) => new Map(leaves('', parse(readFileSync(join(chart, 'values.yaml'), 'utf8'))));
  const [own, peer] = [valuesOf(OWN_CHART), valuesOf(PEER_CHART)];
  const listed = Array.from(LIST.matchAll(/`([\w.]+)`/g), ([, name]) => `${name!}.`);
  const differing = [...peer.keys()].filter((name) => !isDeepStrictEqual(own.get(name), peer.get(name) ?? ''));
  assert.deepEqual(
    differing.filter((name) => !listed.some((prefix) => `${name}.`.startsWith(prefix))),
    [],
  );
});

/** Returns what clients, policies, patches and other charts may refer to, by a path that names each fact. */
function factsOf(rendered: Rendered): Map<string, unknown> {
  const ofResources = rendered.resources.flatMap(({ kind, metadata, spec = {} }) => {
    const { selector, serviceName, podManagementPolicy, clusterIP, type, rules } = spec;
    const claims = (spec['volumeClaimTemplates'] ?? []) as readonly Resource[];
    return leaves(`${kind} ${metadata.name} `, {
      ...{ namespace: metadata.namespace ?? 'queues', labels: metadata.labels },
      ...{ selector: [selector], serviceName, podManagementPolicy, clusterIP, type, rules },
      ports: byName(spec['ports'] ?? spec['podMetricsEndpoints']),
      claims: claims.map((claim) => claim.metadata.name),
    });
  });
  const ofPods = rendered.pods().flatMap(({ owner, template }) => podFacts(`pod ${owner.metadata.name} `, template));
  return new Map([...ofResources, ...ofPods].filter(([, value]) => value !== undefined));
}

function podFacts(path: string, { metadata, spec }: PodTemplate): (readonly [string, unknown])[] {
  const { serviceAccountName, imagePullSecrets, nodeSelector, tolerations, containers, volumes } = spec;
  const sources = volumes?.map(({ name, secret, configMap }) => ({ name, of: secret?.secretName ?? configMap?.name }));
  const placement = { serviceAccountName, imagePullSecrets, nodeSelector, tolerations };
  return [
    ...leaves(path, { labels: metadata.labels, ...placement, volumes: byName(sources) }),
    ...containers.flatMap(({ name, image, ports, volumeMounts = [] }) => {
      const mounts = Object.fromEntries(volumeMounts.map((mount) => [mount.name, mount.mountPath]));
      return leaves(`${path}${name} `, { image, ports: byName(ports), mounts });
    }),
  ];
}

function byName(list: unknown = []): object {
  return Object.fromEntries((list as readonly { name?: string }[]).map((item) => [item.name ?? '', item]));
}

/** Flattens maps into paths with dots. An empty map is a value. */
function leaves(prefix: string, tree: unknown): (readonly [string, unknown])[] {
  return Object.entries(tree as object).flatMap(([name, value]: [string, unknown]) =>
    isObject(value) && Object.keys(value).length > 0 ? leaves(`${prefix}${name}.`, value) : [[prefix + name, value]],
  );
}
