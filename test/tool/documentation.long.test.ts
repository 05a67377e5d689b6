/**
 * Runs the commands of the README and then of each page, in order, on three nodes with the configuration of `npm start`.
 * Blocks that begin with "```sh template" need other servers or a failure, and are only parsed (commands.test.ts).
 */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { waitFor } from '../harness/wait-for.ts';
import { commandLine, shellWords, type LastingCommand } from './command-line.ts';

const root = join(import.meta.dirname, '..', '..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** Commands that run until Ctrl-C. The test stops them at the end of their block. */
const LASTING =
  /^(sub|reply|events|top|server watch|stream graph|kv watch|consumer sub|bench sub|service serve)\b(?!.* (-T|--until-end|--count [12]?\d( |$)))/;
/** Commands that fail while a replica is behind. A person types slowly enough for it to catch up; the test repeats them. */
const CHECKING = /^server (check|verify|report health|ls)\b/;
/** The test reduces the message counts of the documented measurements. */
const MOST_MEASURED = 100;
const LOCAL_URL = 'nats://127.0.0.1:4222';

const millrace = commandLine({ nodes: 3, oneProcess: true, config: read('scripts/local-cluster.conf') });
const directory = mkdtempSync(join(tmpdir(), 'millrace-docs-'));
const env = { XDG_CONFIG_HOME: join(directory, 'config') };
const former = process.cwd();
before(() => {
  copyFileSync(join(root, 'package.json'), join(directory, 'package.json'));
  process.chdir(directory);
});
after(() => {
  process.chdir(former);
  rmSync(directory, { recursive: true });
});

/** The README, then the pages in the order of the manual's contents, then any others. */
function pages(): readonly string[] {
  const linked = [...read('docs/README.md').matchAll(/\]\(([\w-]+\.md)\)/g)].map(([, page]) => `docs/${page!}`);
  const all = readdirSync(join(root, 'docs')).flatMap((name) => (name.endsWith('.md') ? `docs/${name}` : []));
  return [...new Set(['README.md', ...linked, ...all])];
}

/** Client commands of each shell block, without the program's name. Later pages use the README's session. */
function blocksOf(page: string): readonly (readonly string[])[] {
  const pattern = page === 'README.md' ? /^```(?:sh|console)\n([^]*?)^```/gm : /^```sh\n([^]*?)^```/gm;
  const blocks = [...read(page).matchAll(pattern)];
  return blocks.map(([, block]) =>
    [...block!.matchAll(/^(?:\$ )?(?:bin\/)?millrace ([a-z].*)$/gm)].map(([, line]) => line!),
  );
}

function wordsOf(line: string): readonly string[] {
  const smaller = line.replace(/(?<=^bench .*--count )\d+/, (count) => String(Math.min(+count, MOST_MEASURED)));
  return shellWords(smaller.replace(/ +# [^'"]*$/, '').replaceAll(LOCAL_URL, millrace.url));
}

async function runBlock(lines: readonly string[]): Promise<void> {
  const lasting = new Map<string, LastingCommand>();
  for (const line of lines) {
    const words = wordsOf(line);
    if (LASTING.test(line)) lasting.set(line, await millrace.begin(words, { env }));
    else if (CHECKING.test(line)) await waitFor(line, async () => (await millrace.run(words, { env })).code === 0);
    else await millrace.output(words, { env });
  }
  for (const [line, command] of lasting) {
    const { code, stderr } = await command.interrupt();
    assert.equal(code, 0, `millrace ${line}: ${stderr}`);
  }
}

test(
  'the documented commands work one after the other, from the README to the last page',
  { skip: process.env['TARGET'] !== undefined && 'needs its own nodes' },
  async () => {
    const blocks = pages().flatMap(blocksOf);
    assert.ok(blocks.flat().length > 110, `${blocks.flat().length} commands`);
    for (const block of blocks) await runBlock(block);
  },
);
