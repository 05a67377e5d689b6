import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { describe, test } from 'node:test';
import type { Command, CommandGroup } from '../../src/tool/command.ts';
import { COMMANDS } from '../../src/tool/commands.ts';
import { COMMON_OPTIONS, type CommonOptions } from '../../src/tool/connection/index.ts';
import { Context, type ProcessIo } from '../../src/tool/context.ts';
import { ToolError, UsageError } from '../../src/tool/failure.ts';
import { commandHelp } from '../../src/tool/help.ts';
import { runTool } from '../../src/tool/index.ts';
import { fill } from '../../src/tool/messages/template.ts';
import { NO_STYLE } from '../../src/tool/output/index.ts';
import { optionName, parse } from '../../src/tool/parse.ts';
import { nearest } from '../../src/tool/suggestion.ts';
import { bufferedText } from '../harness/buffered-text.ts';
import { staticImports } from '../harness/static-imports.ts';
import { shellWords } from './command-line.ts';

interface Placed {
  readonly path: readonly string[];
  readonly command: Command;
}

function walk(found: Command | CommandGroup, path: readonly string[]): readonly Placed[] {
  if (found.kind === 'command') return [{ path, command: found }];
  const within = Object.entries(found.commands).flatMap(([name, next]) => walk(next, [...path, name]));
  return found.alone === undefined ? within : [...within, { path, command: found.alone }];
}

async function allCommands(): Promise<readonly Placed[]> {
  const entries = Object.entries(COMMANDS).map(async ([name, { load }]) => walk(await load(), [name]));
  return (await Promise.all(entries)).flat();
}

/** Runs a command in this process, without a terminal. */
async function run(
  ...words: string[]
): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }> {
  const [stdout, stderr] = [new PassThrough(), new PassThrough()];
  const io = { stdin: new PassThrough(), stdout, stderr, env: {} } as unknown as ProcessIo;
  const code = await runTool(words, io);
  return { code, stdout: bufferedText(stdout), stderr: bufferedText(stderr) };
}

describe('commands', () => {
  test('every example in the help texts is accepted by its command', async () => {
    for (const { path, command } of await allCommands()) {
      assert.notEqual(command.examples.length, 0, path.join(' '));
      for (const example of command.examples) {
        const words = shellWords(example);
        assert.deepEqual(words.slice(0, path.length), path, example);
        assert.equal(
          parse({ ...command.parameters, ...COMMON_OPTIONS }, words.slice(path.length)).kind,
          'input',
          example,
        );
      }
    }
  });

  test('no option or argument that narrows a command accepts an empty value', async () => {
    const narrows = /\bonly\b(?! the| its)|subjects that it may|\(default: all\)/i;
    let checked = 0;
    for (const { path, command } of await allCommands()) {
      for (const [key, { kind, help, placeholder, read }] of Object.entries(command.parameters)) {
        const isNarrowing =
          help.startsWith('Only ') || narrows.test(help) || (kind === 'argument' && placeholder === 'DIRECTORY');
        if (kind === 'switch' || !isNarrowing) continue;
        assert.throws(() => read(['']), UsageError, `${path.join(' ')}: ${key}`);
        checked += 1;
      }
    }
    assert.ok(checked > 80, `${checked} parameters`);
  });

  test('an empty selection is refused before the command connects', async () => {
    for (const line of [
      'stream purge S --subject "" --force',
      'stream purge S --subject= --force',
      'stream purge S --before 0 --force',
      'stream rm S --server "" --force',
      'consumer redrive S C --sequence ,',
      'mqtt sessions rm --prefix "" --force',
    ]) {
      const { code, stderr } = await run(...shellWords(line));
      assert.equal(code, 2, line);
      assert.match(stderr, /^millrace: --[a-z]+: (the value can not be empty|0 is less than 1)/, line);
    }
  });

  test('every command in the documentation is accepted', async () => {
    const root = join(import.meta.dirname, '..', '..');
    const pages = readdirSync(join(root, 'docs')).filter((name) => name.endsWith('.md'));
    const documented = ['README.md', ...pages.map((name) => `docs/${name}`)].flatMap((file) => {
      const lines = readFileSync(join(root, file), 'utf8').matchAll(/^(?:bin\/)?millrace ([a-z].*)$/gm);
      return [...lines].map(([, line]) => line!);
    });
    assert.ok(documented.length > 50);
    const commands = await allCommands();
    for (const line of documented) {
      const words = shellWords(line);
      const found = commands.find(({ path }) => path.every((word, i) => word === words[i]));
      assert.ok(found, line);
      const { path, command } = found;
      assert.equal(parse({ ...command.parameters, ...COMMON_OPTIONS }, words.slice(path.length)).kind, 'input', line);
    }
  });

  test('no option of a command has the name or letter of a common option', async () => {
    const letters = new Set(Object.values(COMMON_OPTIONS).flatMap((option) => ('short' in option ? option.short : [])));
    for (const { path, command } of await allCommands()) {
      const shorts = Object.values(command.parameters).flatMap(({ short }) => short ?? []);
      assert.equal(new Set(shorts).size, shorts.length, path.join(' '));
      for (const short of shorts) assert.ok(!letters.has(short) && short !== 'h', `${path.join(' ')} -${short}`);
      for (const key of Object.keys(command.parameters))
        assert.ok(!(key in COMMON_OPTIONS), `${path.join(' ')} ${key}`);
    }
  });

  test('help names every option and argument', async () => {
    for (const { path, command } of await allCommands()) {
      const help = commandHelp(command, path, NO_STYLE);
      assert.ok(help.includes(`millrace ${path.join(' ')}`));
      for (const { help: text } of Object.values(command.parameters))
        assert.ok(help.includes(text), `${path.join(' ')}: ${text}`);
    }
  });

  test('help, --help and -h work at every level', async () => {
    for (const words of [
      ['help'],
      ['help', 'stream'],
      ['stream', '--help'],
      ['stream', 'add', '--help'],
      ['help', 'stream', 'add'],
    ]) {
      const { code, stdout, stderr } = await run(...words);
      assert.equal(code, 0, words.join(' '));
      assert.match(stdout, /Examples\n {2}millrace /);
      assert.equal(stderr, '');
    }
  });

  test('for an unknown command the most similar one is suggested, with exit code 2', async () => {
    const cases: readonly (readonly [readonly string[], string])[] = [
      [['strem'], 'millrace: unknown command "strem"; did you mean "stream"?\nTry: millrace help\n'],
      [
        ['kv', 'histroy', 'b'],
        'millrace: unknown command "kv histroy"; did you mean "history"?\nTry: millrace help kv\n',
      ],
      [['zzzzzz'], 'millrace: unknown command "zzzzzz"\nTry: millrace help\n'],
      [['constructor'], 'millrace: unknown command "constructor"\nTry: millrace help\n'],
      [
        ['stream', '--json', 'ls'],
        'millrace: unknown command "stream --json"; options come after the command\nTry: millrace help stream\n',
      ],
      [['stream', 'info'], 'millrace: STREAM is missing\nTry: millrace help stream info\n'],
    ];
    for (const [words, stderr] of cases) assert.deepEqual(await run(...words), { code: 2, stdout: '', stderr });
  });

  test('a group without a command prints its help, with exit code 2', async () => {
    const { code, stdout } = await run('stream');
    assert.equal(code, 2);
    assert.match(stdout, /Commands\n {2}add /);
  });

  test('a failed connection is one line on stderr, with exit code 1', async () => {
    for (const words of [
      ['stream', 'ls', '-s', '127.0.0.1:1'],
      ['--no-context', '-s', '127.0.0.1:1', 'stream', 'ls'],
    ]) {
      const { code, stderr } = await run(...words);
      assert.equal(code, 1);
      assert.equal(stderr, 'millrace: cannot connect to 127.0.0.1:1: connection refused\n');
    }
  });

  test('the executable recognises commands by options that servers do not have', () => {
    const program = readFileSync(join(import.meta.dirname, '..', '..', 'bin', 'millrace'), 'utf8');
    const known = new Set(program.match(/--[a-z-]+/g));
    const names = Object.entries(COMMON_OPTIONS).flatMap(([key, option]) => [
      optionName(key),
      ...('also' in option ? (option.also ?? []) : []),
    ]);
    const missing = names.filter((name) => !known.has(`--${name}`));
    assert.deepEqual(missing, ['user', 'tlscert', 'tlskey', 'trace'], 'these are flags of servers too');
  });
});

describe('confirmation of changes that can not be undone', () => {
  function io(isTTY: boolean, answer: string): ProcessIo {
    const stdin = Object.assign(new PassThrough(), { isTTY });
    const stderr = Object.assign(new PassThrough(), { isTTY });
    stdin.end(answer);
    return { stdin, stdout: new PassThrough(), stderr, env: {} } as unknown as ProcessIo;
  }

  function context(isTTY: boolean, answer: string): Context {
    const parsed = parse(COMMON_OPTIONS, []);
    assert.equal(parsed.kind, 'input');
    return new Context(parsed.values as CommonOptions, io(isTTY, answer));
  }

  test('on a terminal only y and yes confirm', async () => {
    for (const answer of ['y\n', 'YES\n']) await context(true, answer).confirm('Sure?', false);
    for (const answer of ['\n', 'n\n', 'yesterday\n']) {
      await assert.rejects(context(true, answer).confirm('Sure?', false), ToolError, answer);
    }
  });

  test('the end of input does not confirm', async () => {
    await assert.rejects(context(true, '').confirm('Sure?', false), /^ToolError: not done$/);
  });

  test('without a terminal --force is required', async () => {
    await assert.rejects(context(false, 'y\n').confirm('Sure?', false), /without --force/);
    await context(false, '').confirm('Sure?', true);
  });
});

test('placeholders are replaced, and unknown ones are refused', () => {
  assert.equal(fill('a {{Count}} b {{ .Count }}', { count: 7 }), 'a 7 b 7');
  assert.equal(fill('to {{Request}}', { count: 1, request: 'x' }), 'to x');
  assert.match(fill('{{Random 3 5}}', { count: 1 }), /^\w{3,5}$/);
  assert.match(fill('{{ID}}-{{Unix}}', { count: 1 }), /^[0-9a-f]{24}-\d{10}$/);
  assert.throws(() => fill('{{Nonsense}}', { count: 1 }), /\{\{Nonsense\}\} is an unknown placeholder/);
  assert.equal(fill('{"a":{"b":1}}', { count: 1 }), '{"a":{"b":1}}');
});

test('only similar words are suggested', () => {
  const words = ['stream', 'consumer', 'kv', 'sub'];
  assert.equal(nearest('straem', words), 'stream');
  assert.equal(nearest('vk', words), 'kv');
  assert.equal(nearest('consumers', words), 'consumer');
  assert.equal(nearest('completely-else', words), undefined);
});

test('neither the server nor the help of a command loads the client library', () => {
  const source = join(import.meta.dirname, '..', '..', 'src');
  const groups = [
    'messages',
    'streams',
    'consumers',
    'buckets',
    'objects',
    'services',
    'servers',
    'system',
    'auth',
    'bench',
    'mqtt',
  ];
  const entries = ['node/main.ts', 'tool/main.ts', ...groups.map((name) => `tool/${name}/index.ts`)];
  for (const entry of entries) {
    const loaded = [...staticImports(join(source, entry))];
    assert.ok(loaded.length > 3, entry);
    assert.deepEqual(
      loaded.filter((file) => file.startsWith('@nats-io/')),
      [],
      entry,
    );
  }
  assert.ok(!staticImports(join(source, 'node/main.ts')).has(join(source, 'tool/index.ts')));
});
