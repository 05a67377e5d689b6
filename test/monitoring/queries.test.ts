/** Alerts and dashboards must only use existing metrics and labels, and each alert must explain what to do. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { type ConditionCode, CONDITIONS } from '../../src/base/api/conditions.ts';
import { FAMILIES } from '../../src/monitoring/prometheus/index.ts';
import { alertRule, ALERTS } from './alert-rules.ts';
import { DASHBOARDS } from './dashboards.ts';
import { readExposition } from './exposition-rules.ts';
import { sources, withMonitoring } from './fixture.ts';
import { evaluate, parseQuery, usedMetrics } from './promql.ts';

const root = join(import.meta.dirname, '..', '..');
/** Labels that Prometheus adds to every metric. */
const ADDED = ['instance', 'job', 'namespace'];
const known = new Map<string, Set<string>>([
  ['up', new Set(ADDED)],
  ['millrace_backup_last_success_timestamp_seconds', new Set([...ADDED, 'directory'])],
  ['kube_cronjob_status_last_schedule_time', new Set([...ADDED, 'cronjob'])],
  ['kube_cronjob_status_last_successful_time', new Set([...ADDED, 'cronjob'])],
]);

before(async () => {
  const know = (name: string, labels: readonly string[]): void => {
    known.set(name, new Set([...(known.get(name) ?? ADDED), ...labels]));
  };
  for (const { name, type, labels } of FAMILIES) {
    if (type !== 'histogram') know(name, labels);
    else for (const suffix of ['_bucket', '_sum', '_count']) know(name + suffix, suffix === '_bucket' ? labels : []);
  }
  await withMonitoring(sources(), async (get) => {
    // This metric is missing until the first garbage collection.
    know('nodejs_gc_duration_seconds_sum', ['kind']);
    for (const { name, labels } of readExposition((await get('/metrics')).text).samples)
      know(name, Object.keys(labels));
  });
});

function check(query: string, place: string): void {
  const text = query.replaceAll('$__rate_interval', '5m');
  for (const [metric, labels] of usedMetrics(parseQuery(text))) {
    const own = known.get(metric);
    assert.ok(own !== undefined, `${place}: there is no metric ${metric}`);
    for (const label of labels) assert.ok(own.has(label), `${place}: ${metric} has no label ${label}`);
  }
}

test('every query of every dashboard names metrics and labels that there are', () => {
  assert.deepEqual(
    DASHBOARDS.map(({ file }) => file),
    ['cluster.json', 'consumers.json', 'mqtt.json', 'node.json', 'streams.json'],
  );
  for (const { file, queries, variables } of DASHBOARDS) {
    assert.ok(queries.length > 5, file);
    for (const { title, expr } of queries) {
      check(expr, `${file}, ${title}`);
      assert.doesNotMatch(expr, /millrace_\w+\b(?!\{job=~"\$job", namespace=~"\$namespace")/, 'mixes installations');
    }
    for (const { name, definition } of variables) {
      if (definition === undefined) continue;
      const [, selector = '', label = ''] = /^label_values\((.+), (\w+)\)$/.exec(definition) ?? [];
      check(`max by (${label}) (${selector})`, `${file}, variable ${name}`);
    }
  }
});

test('every metric is on a dashboard or in a rule', () => {
  const queries = [...ALERTS, ...DASHBOARDS.flatMap((dashboard) => dashboard.queries)];
  const used = new Set(queries.flatMap(({ expr }) => expr.replaceAll('_bucket', '').match(/\w+/g) ?? []));
  assert.deepEqual(
    FAMILIES.map(({ name }) => name).filter((name) => !used.has(name)),
    [],
  );
});

test('every alert names metrics and labels that there are', () => {
  assert.ok(ALERTS.length > 10);
  for (const { name, expr } of ALERTS) check(expr, name);
});

test('every condition has an alert of its own, or is one of those of MillraceCondition', () => {
  const ownAlerts: Partial<Record<ConditionCode, string>> = {
    message_unreadable: 'MessageUnreadable',
    dead_letters_failing: 'DeadLettersFailing',
    messages_dropped: 'MessagesDropped',
    device_messages_dropped: 'MqttMessagesDropped',
    order_window_full: 'OrderWindowAlmostFull',
    ack_limit: 'ConsumerStuck',
    no_worker: 'ConsumerStuck',
    keys_blocked: 'MessagesWait',
    no_acks: 'ConsumerStuck',
    job_held: 'JobHeld',
    stuck: 'ConsumerStuck',
    no_leader: 'StreamsWithoutLeader',
    leader_silent: 'MemberOffline',
    replica_offline: 'ReplicasBehind',
    replica_silent: 'ReplicasBehind',
    replica_behind: 'ReplicasBehind',
    mirror_stopped: 'MirrorStopped',
    origin_failing: 'MirrorFailing',
    origin_behind: 'MirrorBehind',
    stream_almost_full: 'StreamAlmostFull',
    publishes_refused: 'PublishesRefused',
    node_silent: 'ServerDown',
    node_unhealthy: 'Unhealthy',
    replicas_unhealthy: 'Unhealthy',
    memory_short: 'MemoryHigh',
    storage_full: 'StorageFull',
    disk_almost_full: 'DiskAlmostFull',
    store_almost_full: 'StorageAlmostFull',
    account_almost_full: 'AccountAlmostFull',
    certificate_expiring: 'CertificateExpiring',
  };
  for (const name of Object.values(ownAlerts)) alertRule(`Millrace${name}`);
  const rows = Object.values(CONDITIONS).flatMap((group) => Object.entries<readonly string[]>(group));
  const others = rows.filter(([code, [severity]]) => severity !== 'note' && !(code in ownAlerts));
  const listed = /code=~"(.*?)"/.exec(alertRule('MillraceCondition').expr)![1]!.split('|');
  assert.deepEqual(listed.sort(), others.map(([code]) => code).sort());
});

test('no alert mixes the series of two installations', () => {
  for (const { name, expr } of ALERTS)
    assert.doesNotMatch(expr, /\b(?:sum|max|min|count|avg)\b(?! by \(job, namespace\b)/, name);
});

test('every alert leads to a section of the manual', () => {
  const sections = ['docs/alerts.md', 'docs/operations.md', 'docs/recovery.md', 'docs/troubleshooting.md'].flatMap(
    (page) =>
      Array.from(readFileSync(join(root, page), 'utf8').matchAll(/^#+ (.+)$/gm), ([, title]) => {
        const anchor = title!.toLowerCase().replace(/[^\w\- ]/g, '');
        return `http://localhost:9090/user/${page}#${anchor.replaceAll(' ', '-')}`;
      }),
  );
  for (const { name, runbook } of ALERTS) assert.ok(sections.includes(runbook), `${name}: there is no ${runbook}`);
});

test('the evaluator that stands in for Prometheus computes as it does', () => {
  const at = (atSeconds: number, values: Readonly<Record<string, number>>) => ({
    atSeconds,
    samples: Object.entries(values).map(([node, value]) => ({ name: 'm_total', labels: { node, kind: 'a' }, value })),
  });
  const snapshots = [at(0, { n1: 10, n2: 5 }), at(10, { n1: 30, n2: 5, n3: 1 })];
  const run = (query: string) => evaluate(parseQuery(query), snapshots);
  const [n1, n2] = [
    { node: 'n1', kind: 'a' },
    { node: 'n2', kind: 'a' },
  ];
  assert.deepEqual(run('rate(m_total[5m])'), [
    { labels: n1, value: 2 },
    { labels: n2, value: 0 },
  ]);
  assert.deepEqual(run('sum by (kind) (m_total) > 30'), [{ labels: { kind: 'a' }, value: 36 }]);
  assert.deepEqual(run('m_total{node=~"n[12]", node!="n2"} / m_total'), [{ labels: n1, value: 1 }]);
  assert.deepEqual(run('max(m_total) == 1'), []);
  assert.deepEqual(run('m_total - m_total * 0 > 10'), [{ labels: n1, value: 30 }]);
  assert.throws(() => parseQuery('deriv(m_total)'), /unexpected "deriv"/);
  assert.throws(() => parseQuery('m_total > '), /unexpected/);
});
