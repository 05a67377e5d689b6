/** The version rises with the formats, and everything that names the version agrees. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { commitOf } from '../../scripts/commit.ts';
import { ROOT } from '../../scripts/manifest-inputs.ts';
import { OLDEST_PROTOCOL_VERSION, PROTOCOL_VERSION } from '../../src/cluster/wire/versions.ts';
import { ENCRYPTED_FORMAT, FORMAT } from '../../src/storage/identity.ts';
import { APPLY_LEVEL, LEVEL_OF, OLDEST_PEER_LEVEL } from '../../src/stream/apply-level.ts';
import { findRelease, LAST_RELEASE, missingReleases, RELEASES, type Release } from '../harness/releases.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const { version } = JSON.parse(read('package.json')) as { readonly version: string };
const PRESENT: Version = {
  version,
  storeFormats: { plain: FORMAT, encrypted: ENCRYPTED_FORMAT },
  protocol: PROTOCOL_VERSION,
  applyLevel: APPLY_LEVEL,
};

type Version = Omit<Release, 'commit'>;

/** Returns the version and its formats, in the words of CHANGELOG.md. */
function entryOf({ version, storeFormats: { plain, encrypted = plain }, protocol, applyLevel }: Version): string[] {
  return [version, `store ${plain} (${encrypted} if encrypted), protocol ${protocol}, apply level ${applyLevel}`];
}

function entriesIn(changelog: string): string[][] {
  return Array.from(changelog.matchAll(/^## (.*)\n\nFormats: (.*)\.$/gm), (match) => match.slice(1));
}

/** Fails if `next` changes a format of the last release without a higher version, or lowers one. */
function assertMayFollow(last: Version, next: Version): void {
  const order = next.version.localeCompare(last.version, 'en', { numeric: true });
  assert.ok(order >= 0, `${next.version} is older than the release ${last.version}`);
  const numbersOf = ({ storeFormats: { plain, encrypted = plain }, protocol, applyLevel }: Version): number[] => {
    return [plain, encrypted, protocol, applyLevel];
  };
  const [before, after] = [numbersOf(last), numbersOf(next)];
  if (order === 0) assert.deepEqual(after, before, `${last.version} is released: raise the version`);
  assert.ok(
    after.every((number, at) => number >= before[at]!),
    `a format is lower than in ${last.version}`,
  );
}

test('the newest entry of CHANGELOG.md has the version of the package and the formats of the code', () => {
  assert.deepEqual(entriesIn(read('CHANGELOG.md'))[0], entryOf(PRESENT));
});

test('the table of releases has every earlier version of CHANGELOG.md, with the same formats', () => {
  const isEarlier = ([named]: readonly string[]): boolean => named !== version;
  const released = RELEASES.filter((release) => release === findRelease(release.version)).map(entryOf);
  assert.deepEqual(released.filter(isEarlier).reverse(), entriesIn(read('CHANGELOG.md')).filter(isEarlier));
});

test('a version that was released keeps its formats: after a change of one, raise the version', () => {
  assertMayFollow(LAST_RELEASE, PRESENT);
  // A tag comes before its row in the table, which names the tagged commit.
  const tagged = spawnSync('git', ['show', `v${version}:CHANGELOG.md`], { cwd: ROOT, encoding: 'utf8' });
  if (tagged.status === 0) assert.deepEqual(entriesIn(tagged.stdout)[0], entryOf(PRESENT));
});

test('the oldest peer is the last release', () => {
  assert.deepEqual([OLDEST_PROTOCOL_VERSION, OLDEST_PEER_LEVEL], [LAST_RELEASE.protocol, LAST_RELEASE.applyLevel]);
});

test('a level that was released gains no rule, and no rule changes its level', { skip: missingReleases() }, () => {
  const path = `${LAST_RELEASE.commit}:src/stream/apply-level.ts`;
  const source = execFileSync('git', ['show', path], { cwd: ROOT, encoding: 'utf8' });
  const released = new Map(source.matchAll(/^ {2}(\w+): (\d+),$/gm).map(([, rule, level]) => [rule, Number(level)]));
  for (const [rule, level] of Object.entries(LEVEL_OF)) {
    assert.equal(level, released.get(rule) ?? LAST_RELEASE.applyLevel + 1, rule);
    assert.ok(level <= APPLY_LEVEL, `${rule} needs a higher APPLY_LEVEL`);
  }
});

test('the guard of formats refuses a changed format under a released version, and a lower one under any', () => {
  const follow = (change: Partial<Version>) => (): void => {
    assertMayFollow(LAST_RELEASE, { ...LAST_RELEASE, ...change });
  };
  const { protocol, applyLevel, storeFormats } = LAST_RELEASE;
  for (const change of [
    { protocol: protocol + 1 },
    { applyLevel: applyLevel + 1 },
    { storeFormats: { ...storeFormats, plain: storeFormats.plain + 2 } },
  ]) {
    assert.throws(follow(change), /raise the version/);
    assert.doesNotThrow(follow({ ...change, version: '10.0.0' }));
  }
  assert.throws(follow({ version: '10.0.0', applyLevel: applyLevel - 1 }), /is lower/);
  assert.throws(follow({ version: '0.0.1' }), /is older/);
});

test('manifests, chart and manual name the version of the package', () => {
  const files = [
    ...[
      'docs/install.md',
      'docs/docker.md',
      'docs/kubernetes.md',
      'docker-compose.yml',
      'deploy/helm/millrace/Chart.yaml',
    ],
    ...['base', 'production'].map((overlay) => `deploy/k8s/${overlay}/kustomization.yaml`),
  ];
  for (const file of files) {
    const named = read(file).match(/(?<=millrace[:-]|(?:[tT]ag|[vV]ersion): )\d+\.\d+\.\d+/g);
    assert.deepEqual([...new Set(named)], [version], file);
  }
});

test("the image's build finds the commit in the few files that it gets of the repository", () => {
  const root = temporaryDirectory('commit');
  const write = (name: string, text: string): void => {
    writeFileSync(join(root, '.git', name), `${text}\n`);
  };
  // In a source archive, the archive's commit comes first.
  const archived = commitOf(root, {});
  const expect = (commit: string): void => {
    assert.equal(commitOf(root, {}), archived || commit);
  };
  mkdirSync(join(root, '.git', 'refs', 'heads'), { recursive: true });
  write('HEAD', 'a'.repeat(40));
  expect('aaaaaaaa');
  write('HEAD', 'ref: refs/heads/main');
  write('packed-refs', `${'d'.repeat(40)} refs/heads/other\n${'b'.repeat(40)} refs/heads/main`);
  expect('bbbbbbbb');
  write('refs/heads/main', 'c'.repeat(40));
  expect('cccccccc');
  assert.equal(commitOf(root, { MILLRACE_COMMIT: '0123456789' }), '01234567');
});

test('the image and all workflows have the Node.js that the package needs, and CI runs on macOS too', () => {
  const { engines } = JSON.parse(read('package.json')) as { readonly engines: { readonly node: string } };
  for (const file of ['Dockerfile', ...['ci', 'nightly', 'publish'].map((name) => `.github/workflows/${name}.yml`)]) {
    const versions = read(file).matchAll(/(?:NODE=|node-version: |node:)(\d+)/g);
    assert.deepEqual(new Set(versions.map(([, major]) => `>=${major}`)), new Set([engines.node]), file);
  }
  const workflow = parse(read('.github/workflows/ci.yml')) as {
    jobs: { check: { strategy: { matrix: { os: string[] } } } };
  };
  assert.ok(workflow.jobs.check.strategy.matrix.os.some((os) => os.startsWith('macos')));
});
