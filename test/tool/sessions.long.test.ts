/**
 * Runs the sessions of the README and the tutorial ("```console" blocks) on three nodes with the configuration of
 * `npm start`, and compares what each command prints with the page. A line `…` stands for any lines.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startServers, type Servers } from '../harness/server-process.ts';
import { CommandLine, shellWords, type Outcome } from './command-line.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, '..', '..', path), 'utf8');

interface Step {
  readonly command: string;
  readonly output: string;
}

function stepsOf(page: string): Step[] {
  const blocks = [...read(page).matchAll(/^```console\n([^]*?)^```/gm)].map(([, block]) => block!);
  return blocks
    .flatMap((block) => block.split(/^\$ /m).slice(1))
    .map((step) => ({ command: step.slice(0, step.indexOf('\n')), output: step.slice(step.indexOf('\n') + 1) }));
}

/** Removes what differs between runs: times, the order of nodes, and the widths of columns. */
function comparable(text: string): string {
  return text
    .replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, 'TIME')
    .replace(/\bn[123]\b/g, 'NODE')
    .replace(/ +/g, ' ')
    .trim();
}

function check({ command, output }: Step, { code, stdout, stderr }: Outcome): void {
  const literal = comparable(output).replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const pattern = new RegExp(`^${literal.replace(/\n…/g, '(\\n.*)*')}$`);
  // Commands print their notes before their results.
  const printed = comparable(stderr + stdout);
  assert.ok(pattern.test(printed), `${command} printed:\n${printed}\n\nThe page has:\n${output}`);
  assert.equal(code, output.startsWith('millrace: ') ? 1 : 0, command);
}

async function follow(steps: readonly Step[], servers: Servers): Promise<void> {
  const millrace = new CommandLine(servers.urls.join(','));
  let subscriber: { readonly step: Step; readonly outcome: Promise<Outcome> } | undefined;
  let printed = '';
  for (const step of steps) {
    const [program, ...words] = shellWords(step.command);
    if (program === 'kill') {
      const leader = /^SHOP .* (n\d)\*/m.exec(printed)?.[1];
      await servers.nodes.find(({ name }) => name === leader)!.kill('SIGKILL');
    } else if (step.output.startsWith('Listening')) {
      // The reader runs this in another terminal, where it ends with the message of the next step.
      await new Promise((said) => (subscriber = { step, outcome: millrace.run(words, { said }) }));
    } else {
      const outcome = await millrace.run(words);
      check(step, outcome);
      printed = outcome.stdout;
      if (subscriber !== undefined) check(subscriber.step, await subscriber.outcome);
      subscriber = undefined;
    }
  }
}

test(
  'the commands of the README and the tutorial print what these pages show',
  { skip: process.env['TARGET'] !== undefined && 'needs its own nodes' },
  async () => {
    const steps = ['README.md', 'docs/tutorial.md'].flatMap(stepsOf);
    assert.ok(steps.length > 25, `${steps.length} commands`);
    const servers = await startServers({ nodes: 3, config: read('scripts/local-cluster.conf') });
    try {
      await follow(steps, servers);
    } finally {
      await servers.stop('SIGKILL');
    }
  },
);
