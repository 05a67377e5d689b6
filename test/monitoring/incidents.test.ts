/**
 * Plays each incident on simulated servers, and lets promtool evaluate the real rules on what was scraped. Exactly the
 * expected alerts must fire, with the labels of their installation, and all must end. `INCIDENT=text` plays only those
 * whose title contains the text. The same series show that the metrics move, and that the panels have data.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test as plainTest } from 'node:test';
import { FAMILIES } from '../../src/monitoring/prometheus/index.ts';
import { test } from '../harness/computing-test.ts';
import { assertNoViolation } from '../sim/scenario.ts';
import { Stage } from '../sim/stage.ts';
import { World } from '../sim/world.ts';
import { ALERTS } from './alert-rules.ts';
import { BUSY_DAY } from './busy-day.ts';
import { DASHBOARDS } from './dashboards.ts';
import { type Incident, INCIDENTS, Scene } from './incidents.ts';
import { needsPromtool, testRules, testRulesIn } from './promtool.ts';
import { INSTALLATION, labelText, Recording, SCRAPE_INTERVAL_S } from './recording.ts';

const DEPLOYED = join(import.meta.dirname, '..', '..', 'deploy', 'monitoring');
const MAX_RUN_MS = 3 * 3_600_000;
const FIRING = 'ALERTS{alertstate="firing"}';
/** They describe the machine or the configuration, or need more than a simulated server: see metrics.test.ts. */
const CONSTANT_HERE =
  /_(build_info|apply_level(_held)?|(connections|memory)_limit(_bytes)?|disk_size_bytes|without_series|event_loop_lag_seconds)$/;
const ONLY = process.env['INCIDENT'];

const changedMetrics = new Set<string>();

async function record({ world: options, play }: typeof BUSY_DAY): Promise<Recording> {
  const world = new World({ nodes: 1, ...options, seed: Number(process.env['SIM_SEED'] ?? 1) });
  const recording = new Recording(world);
  await world.run(async () => {
    const stage = new Stage(world);
    for (const node of world.nodes) node.start();
    await stage.healthy();
    await recording.minutes(1);
    await play(new Scene(stage, recording));
    await recording.minutes(1);
  }, MAX_RUN_MS);
  assertNoViolation(world.history);
  for (const name of recording.changedMetrics()) changedMetrics.add(name.replace(/_bucket$/, ''));
  return recording;
}

function judge(recording: Recording, { fires }: Incident): void {
  const eval_time = `${recording.endS}s`;
  const interval = `${SCRAPE_INTERVAL_S}s`;
  const fired = fires.map((name) => ({
    labels: labelText({ alertname: `Millrace${name}`, ...INSTALLATION }),
    value: 1,
  }));
  const everFired = `group by (alertname, job, namespace) (max_over_time(${FIRING}[1d]))`;
  const promql_expr_test = [
    { expr: everFired, eval_time, exp_samples: fired },
    { expr: FIRING, eval_time, exp_samples: [] },
  ];
  const input_series = recording.seriesFor(ALERTS.map(({ expr }) => expr).join(' '));
  testRules({
    rule_files: [join(DEPLOYED, 'alerts.yml')],
    evaluation_interval: interval,
    tests: [{ interval, input_series, promql_expr_test }],
  });
}

/** Panels of the process are left out, because a simulated server has none. */
function judgePanels(recording: Recording): void {
  const queries = DASHBOARDS.flatMap((dashboard) => dashboard.queries)
    .map(({ expr }) => expr.replaceAll('$__rate_interval', '2m').replace(/"\$\w+"/g, '".*"'))
    .filter((expr) => expr.includes('millrace_'));
  const promql_expr_test = queries.map((expr) => ({
    // The comparison drops NaN.
    expr: `group(count_over_time(((${expr}) >= 0)[1h:${SCRAPE_INTERVAL_S}s]))`,
    eval_time: `${recording.endS}s`,
    exp_samples: [{ labels: '{}', value: 1 }],
  }));
  const input_series = recording.seriesFor(queries.join(' '));
  testRules({ tests: [{ interval: `${SCRAPE_INTERVAL_S}s`, input_series, promql_expr_test }] });
}

test('every alert has an incident', () => {
  const caused = new Set(INCIDENTS.flatMap(({ fires }) => fires.map((name) => `Millrace${name}`)));
  assert.deepEqual([...caused].sort(), ALERTS.map(({ name }) => name).sort());
});

if (needsPromtool === false) {
  test('the summaries of the alerts read as intended', () => {
    testRulesIn(join(DEPLOYED, 'alerts.test.yml'));
  });
  for (const incident of INCIDENTS.filter(({ title }) => title.includes(ONLY ?? ''))) {
    test(`${incident.title}: ${incident.fires.join(', ') || 'no alert'}`, async () => {
      judge(await record(incident), incident);
    });
  }
  test('on a busy day, every query of every panel has a result', async () => {
    judgePanels(await record(BUSY_DAY));
  });
  if (ONLY === undefined) {
    test('every metric has moved', () => {
      const unmoved = FAMILIES.filter(({ name }) => !changedMetrics.has(name) && !CONSTANT_HERE.test(name));
      assert.deepEqual(
        unmoved.map(({ name }) => name),
        [],
      );
    });
  }
} else {
  plainTest('each incident raises its alerts', { skip: needsPromtool });
}
