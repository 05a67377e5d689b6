/** The version rises with the formats, and everything that names the version agrees. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitOf } from '../../scripts/commit.ts';
import { ROOT } from '../../scripts/manifest-inputs.ts';
import { PROTOCOL_VERSION } from '../../src/cluster/wire.ts';
import { ENCRYPTED_FORMAT } from '../../src/storage/identity.ts';
import { APPLY_LEVEL } from '../../src/stream/index.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const { version } = JSON.parse(read('package.json')) as { readonly version: string };
const FORMATS = `store ${ENCRYPTED_FORMAT}, protocol ${PROTOCOL_VERSION}, apply level ${APPLY_LEVEL}`;

function newestEntry(changelog: string): readonly string[] | undefined {
  return /^## (.*)\n\nFormats: (.*)\.$/m.exec(changelog)?.slice(1);
}

test('the newest entry of CHANGELOG.md has the version of the package and the formats of the code', () => {
  assert.deepEqual(newestEntry(read('CHANGELOG.md')), [version, FORMATS]);
});

test('a version that was released keeps its formats: after a change of one, raise the version', (t) => {
  const tagged = spawnSync('git', ['show', `v${version}:CHANGELOG.md`], { cwd: ROOT, encoding: 'utf8' });
  if (tagged.status === 0) assert.deepEqual(newestEntry(tagged.stdout), [version, FORMATS]);
  else t.skip(`there is no tag v${version} yet`);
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
