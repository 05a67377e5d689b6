/**
 * Follows the changelog's steps from 0.10.0 to 0.11.0 in their order, on three nodes under load. Nothing acknowledged may
 * be lost or doubled. The table below has a row for each step, and must change with the changelog.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { executableOf } from '../../harness/release-builds.ts';
import { findRelease, missingReleases } from '../../harness/releases.ts';
import { MILLRACE, type ServerProcess } from '../../harness/server-process.ts';
import { SteadyClient } from '../../rig/steady-client.ts';
import { SIGN_OF_DAMAGE } from '../written-store.ts';
import * as after from './after.ts';
import * as before from './before.ts';
import * as eachNode from './each-node.ts';
import { Load } from './load.ts';
import { Site } from './site.ts';

const TESTS = join(import.meta.dirname, '..', '..');

interface Step<Subject> {
  /** Words of the step in the changelog. */
  readonly says: string;
  readonly follow?: (site: Site, subject: Subject) => Promise<before.Proof | undefined>;
  /** The tests of a step that needs more than plain processes. Empty: no test covers it. */
  readonly coveredBy?: readonly string[];
}

const BEFORE_FIRST_NODE: readonly Step<Load>[] = [
  { says: 'Node.js 26', coveredBy: ['node/package.long.test.ts'] },
  { says: 'cluster.authorization', follow: before.closeClusterPort },
  { says: "new version's `-t`", follow: before.correctEmptySettings },
  { says: 'reply subject', follow: before.ackOnReplySubject },
  { says: '/healthz?probe=1', follow: before.superviseByProbe },
  { says: '128 MiB', coveredBy: ['storage/disk-space.test.ts'] },
  { says: '`max_queued_messages: 100000` and `max_message_age: "168h"`', follow: before.keepMqttLimits },
  { says: 'max_msg_size', follow: before.raiseStreamLimits },
  { says: 'before 0.6.0', coveredBy: [] },
  { says: '$JS.API.CONSUMER.DELETE.<origin>.*', follow: before.allowDeletingConsumers },
  { says: 'STREAM.MSG.GET', follow: before.widenConsolePermissions },
  { says: 'Make a backup', follow: before.makeBackup },
];

const WITH_EACH_NODE: readonly Step<ServerProcess>[] = [
  { says: 'SIGUSR2', follow: eachNode.drain },
  // No test runs systemd. `deploy/stop-limits.test.ts` only reads the unit's time limit.
  { says: 'systemd-time-wait-sync', coveredBy: [] },
  { says: '~/.local/state/millrace', follow: eachNode.moveStore },
  { says: 'http_allowed_origins', follow: eachNode.allowOrigins },
  {
    says: 'millrace-password',
    coveredBy: ['deploy/add-passwords.long.test.ts', 'rig/containers/steps/manifest-steps.ts'],
  },
];

const BEFORE_FIRST_BACKUP: readonly Step<Load>[] = [
  { says: 'backup.leftOut', coveredBy: ['deploy/upload/all-accounts.nightly.test.ts'] },
  { says: '$SYS.REQ.USER.INFO', follow: after.letBackupLearnAccount },
  { says: 'chmod -R go= DIRECTORY', follow: after.closeBackups },
  { says: 'restic unlock', coveredBy: ['deploy/upload/way-back.nightly.test.ts'] },
  { says: '--map-account OLD=NEW', follow: after.askForRefusedThings },
];

const AFTER_LAST_NODE: readonly Step<Load>[] = [
  { says: 'the-password-between-nodes', coveredBy: ['rig/containers/steps/upgrade.ts'] },
  { says: 'millrace.reads: plain', follow: after.choosePlainGets },
  { says: 'empty value', follow: after.removeSettingByEmptyValue },
  { says: "millrace stream edit '$MQTT_msgs' --max-age 0", follow: after.liftMqttLimits },
  { says: 'opt_start_seq', follow: after.boundEditedSource },
  { says: '--before', follow: after.purgeCopiedMessages },
  { says: 'js_ack_fc_v2', follow: after.removeAckFlag },
  // No test runs Grafana. `deploy/compose.test.ts` only checks that a new one has no fixed password.
  { says: 'GRAFANA_PASSWORD', coveredBy: [] },
];

/** Returns the texts of the changelog's steps, for each of its lists. */
function stepsOfChangelog(): string[][] {
  const changelog = readFileSync(join(TESTS, '..', 'CHANGELOG.md'), 'utf8');
  const [, section] = /^## 0\.11\.0$.*?^### Upgrading$(.*?)^#/ms.exec(changelog)!;
  const lists = section!.split('\n\n').filter((paragraph) => /^\d+\. /.test(paragraph));
  return lists.map((list) => list.split(/\n(?=\d+\. )/).map((step) => step.replace(/\s+/g, ' ')));
}

test('the table has all steps of the changelog, in their order', () => {
  const phases = [BEFORE_FIRST_NODE, WITH_EACH_NODE, BEFORE_FIRST_BACKUP, AFTER_LAST_NODE];
  const recognised = stepsOfChangelog().map((texts, phase) =>
    texts.map((text, at) => {
      const says = phases[phase]?.[at]?.says;
      return says !== undefined && text.includes(says) ? says : text;
    }),
  );
  assert.deepEqual(
    recognised,
    phases.map((steps) => steps.map(({ says }) => says)),
  );
  for (const file of phases.flat().flatMap(({ coveredBy = [] }) => coveredBy))
    assert.ok(existsSync(join(TESTS, file)), file);
});

async function upgrade(site: Site, load: Load): Promise<void> {
  const proofs: { readonly says: string; readonly proof: before.Proof }[] = [];
  const naming = <T>(says: string, work: Promise<T>): Promise<T> =>
    work.catch((cause: unknown) => {
      throw new Error(`the step with "${says}" has failed`, { cause });
    });
  const followAll = async <Subject>(steps: readonly Step<Subject>[], subject: Subject): Promise<void> => {
    for (const { says, follow } of steps) {
      const proof = follow && (await naming(says, follow(site, subject)));
      if (proof !== undefined) proofs.push({ says, proof });
      await load.progress();
    }
  };
  await followAll(BEFORE_FIRST_NODE, load);
  for (const node of site.nodes) {
    await followAll(WITH_EACH_NODE, node);
    node.binary = MILLRACE;
    await site.start(node);
    await load.progress();
  }
  for (const { says, proof } of proofs) await naming(says, proof());
  await followAll(BEFORE_FIRST_BACKUP, load);
  await followAll(AFTER_LAST_NODE, load);
}

// With this flag, all acks and flow control have other subjects.
for (const hasAckFlag of [false, true]) {
  const title = `a cluster ${hasAckFlag ? 'with' : 'without'} js_ack_fc_v2 follows the steps, and loses or doubles nothing`;
  test(title, { skip: missingReleases() }, async () => {
    // The usual mask, under which 0.10.0 writes backups that all users can read.
    process.umask(0o022);
    const site = await Site.open(await executableOf(findRelease('0.10.0')!), hasAckFlag);
    const client = new SteadyClient();
    let load: Load | undefined;
    try {
      await after.addOldData(site);
      load = await Load.start(site, client);
      await upgrade(site, load);
      await load.audit();
      for (const node of site.nodes) assert.doesNotMatch(await node.log(), SIGN_OF_DAMAGE, node.name);
    } finally {
      load?.orders.stopWorkers();
      await Promise.allSettled([client.stop()]);
      await site.close();
    }
  });
}
