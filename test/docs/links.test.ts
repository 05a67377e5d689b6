/** Every link in the README and the docs leads somewhere, and every source file that the docs name exists. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';

const ROOT = join(import.meta.dirname, '..', '..');

function filesIn(folder: string, ending: string): string[] {
  return readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(ending))
    .map((name) => join(folder, name));
}

const PAGES = [
  'README.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'CHANGELOG.md',
  'bench/README.md',
  'examples/README.md',
  ...filesIn('docs', '.md'),
];

/** Headings as GitHub makes anchors of them. */
function anchorsOf(page: string): Set<string> {
  const text = readFileSync(join(ROOT, page), 'utf8').replace(/^```[\s\S]*?^```/gm, '');
  const headings = [...text.matchAll(/^#+ (.*)$/gm)].map((match) => match[1]!);
  return new Set(
    headings.map((heading) =>
      heading
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, '')
        .replace(/ /g, '-'),
    ),
  );
}

test('links in the documentation lead to pages and headings that exist', () => {
  const broken: string[] = [];
  for (const page of PAGES) {
    const text = readFileSync(join(ROOT, page), 'utf8').replace(/^```[\s\S]*?^```/gm, '');
    for (const [, target = ''] of text.matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(target)) continue;
      const [path = '', anchor] = target.split('#');
      const file = path === '' ? page : relative(ROOT, join(ROOT, dirname(page), path));
      const isThere = existsSync(join(ROOT, file));
      if (!isThere || (anchor !== undefined && !anchorsOf(file).has(anchor))) broken.push(`${page}: ${target}`);
    }
  }
  assert.deepEqual(broken, []);
});

test('source files named in CONTRIBUTING.md and docs/internals exist', () => {
  const sources = [...filesIn('src', '.ts'), ...filesIn('test', '.ts')].map((source) => `/${source}`);
  const missing: string[] = [];
  for (const page of PAGES.filter((name) => name === 'CONTRIBUTING.md' || name.startsWith(join('docs', 'internals')))) {
    const text = readFileSync(join(ROOT, page), 'utf8');
    for (const [, named = ''] of text.matchAll(/`([\w./-]+\.ts)`/g)) {
      const path = named.replace(/^(\.\.\/)+/, '');
      if (!sources.some((source) => source.endsWith(`/${path}`))) missing.push(`${page}: ${named}`);
    }
  }
  assert.deepEqual(missing, []);
});
