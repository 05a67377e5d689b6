import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { commandLine, uniqueName } from './command-line.ts';

interface Info {
  readonly config: Readonly<Record<string, unknown>>;
  readonly state: Readonly<Record<string, unknown>>;
}

const millrace = commandLine();

describe('streams', () => {
  const directory = temporaryDirectory('tool');
  async function withStream(words: readonly string[], work: (stream: string) => Promise<void>): Promise<void> {
    const stream = uniqueName('S');
    await millrace.output(['stream', 'add', stream, '--subjects', `${stream}.>`, ...words]);
    try {
      await work(stream);
    } finally {
      await millrace.output(['stream', 'rm', stream, '--force']);
    }
  }

  test('info shows its own state for each of two sources with the same name', async () => {
    const name = uniqueName('S');
    const sources = ['west', 'east'].map((domain) => ({ name: 'FAR', external: { api: `$JS.${domain}.API` } }));
    await millrace.output(['request', `$JS.API.STREAM.CREATE.${name}`, JSON.stringify({ name, sources })]);
    await waitFor('an error for each source', async () =>
      /receives \$JS\.west.*\n.*receives \$JS\.east/.test(await millrace.output(['stream', 'info', name])),
    );
    await millrace.output(['stream', 'rm', name, '--force']);
  });

  test('add converts options and their units to the configuration', async () => {
    const options = ['--max-age', '1h30m', '--max-bytes', '10MiB', '--max-msgs', '1000', '--max-msg-size', '1KiB'];
    const more = [
      '--dupe-window',
      '1m',
      '--discard',
      'new',
      '--no-ack',
      '--metadata',
      'team=a',
      '--description',
      'Test',
    ];
    await withStream([...options, ...more], async (stream) => {
      const { config } = (await millrace.json(['stream', 'info', stream])) as Info;
      assert.equal(config['max_age'], 5_400_000_000_000);
      assert.equal(config['max_bytes'], 10 * 1024 ** 2);
      assert.equal(config['max_msgs'], 1000);
      assert.equal(config['max_msg_size'], 1024);
      assert.equal(config['duplicate_window'], 60_000_000_000);
      assert.equal(config['discard'], 'new');
      assert.equal(config['no_ack'], true);
      assert.equal((config['metadata'] as Record<string, string>)['team'], 'a');
      const text = await millrace.output(['stream', 'info', stream]);
      assert.match(text, /Limits\n {2}Messages: +1,000\n/);
      assert.match(text, / Age: +1h30m\n/);
      assert.match(text, / Bytes: +10 MiB\n/);
      assert.match(text, /Metadata\n {2}team: +a\n$/);
    });
  });

  test('info of a mirror shows no duplicate window, as mirrors have none', () =>
    withStream([], async (origin) => {
      const mirror = uniqueName('M');
      await millrace.output(['stream', 'add', mirror, '--mirror', origin]);
      try {
        const text = await millrace.output(['stream', 'info', mirror]);
        assert.match(text, / Consumers: +unlimited\n/);
        assert.doesNotMatch(text, /\bNaN|undefined|Duplicate window/);
      } finally {
        await millrace.output(['stream', 'rm', mirror, '--force']);
      }
    }));

  test('--config reads the output of info --json', async () => {
    await withStream(['--max-msgs', '7'], async (stream) => {
      const file = join(directory, 'info.json');
      writeFileSync(file, await millrace.output(['stream', 'info', stream, '--json']));
      const copy = uniqueName('COPY');
      const words = ['stream', 'add', copy, '--config', file, '--subjects', copy, '--max-bytes', '1MiB'];
      const { config } = (await millrace.json(words)) as Info;
      assert.deepEqual([config['name'], config['max_msgs'], config['max_bytes']], [copy, 7, 1024 ** 2]);
      await millrace.output(['stream', 'rm', copy, '--force']);
    });
  });

  test('edit changes only the given options, and needs --force if messages may be removed', async () => {
    await withStream(['--max-msgs', '10'], async (stream) => {
      const text = await millrace.output(['stream', 'edit', stream, '--description', 'New', '--max-msgs', '20']);
      assert.match(text, /^description: not set -> "New"\nmax_msgs: 10 -> 20\n/);
      const refused = await millrace.run(['stream', 'edit', stream, '--max-msgs', '5']);
      assert.equal(refused.code, 1);
      assert.match(refused.stderr, /without --force/);
      const { config } = (await millrace.json(['stream', 'edit', stream, '--max-msgs', '5', '--force'])) as Info;
      assert.deepEqual([config['description'], config['max_msgs']], ['New', 5]);
      assert.match(await millrace.output(['stream', 'edit', stream, '--max-msgs', '5']), /^Nothing changes/);
      assert.match(await millrace.output(['stream', 'edit', stream, '--max-msgs', '3', '--dry-run']), /5 -> 3/);
    });
  });

  test('edit says what a lower limit keeps, also in a dry run and with --force', async () => {
    await withStream([], async (stream) => {
      const edit = (words: string): Promise<string> => millrace.output(['stream', 'edit', stream, ...words.split(' ')]);
      await millrace.output(['pub', `${stream}.a`, 'x', '--count', '5', '--jetstream']);
      assert.doesNotMatch(await edit('--max-msgs 2 --discard new --dry-run'), /keeps/);
      assert.match(await edit('--max-bytes 50 --dry-run'), /keeps only the newest 50 B; it has \d+ B now/);
      assert.match(
        await edit('--max-age 1h --dry-run'),
        /keeps messages only for 1h; it has 5 messages now, the oldest/,
      );
      assert.match(await edit('--max-msgs-per-subject 4 --dry-run'), /the newest 4 messages of each subject/);
      assert.match(
        await edit('--max-msgs 2 --force'),
        /the newest 2 messages; it has 5 .*held 5 messages and holds 2\.\n$/s,
      );
    });
  });

  test('get finds messages by sequence, subject and time; rmm and purge remove them', async () => {
    await withStream([], async (stream) => {
      await millrace.output([
        'pub',
        `${stream}.{{Count}}`,
        'm{{Count}}',
        '--count',
        '5',
        '-J',
        '-q',
        '-H',
        'K:v{{Count}}',
      ]);
      const get = (...words: string[]): Promise<string> => millrace.output(['stream', 'get', stream, ...words]);
      assert.equal(await get('2', '--raw'), 'm2');
      assert.equal(await get('--last', '--raw'), 'm5');
      assert.equal(await get('--last', '--subject', `${stream}.3`, '--raw'), 'm3');
      assert.equal(await get('-S', `${stream}.3`, '--raw'), 'm3');
      assert.equal(await get('--subject', `${stream}.*`, '4', '--raw'), 'm4');
      assert.equal(await get('--since', '1h', '--raw'), 'm1');
      assert.match(await get('1'), new RegExp(`^${stream}\\.1 ${stream} #1 at .*\nK: v1\n\nm1\n\n$`));
      const { message } = JSON.parse(await get('1', '--json')) as { readonly message: Record<string, unknown> };
      assert.deepEqual([message['seq'], message['data']], [1, Buffer.from('m1').toString('base64')]);

      assert.equal(
        await millrace.output(['stream', 'rmm', stream, '2', '--force']),
        `Deleted message 2 of ${stream}.\n`,
      );
      const gone = await millrace.run(['stream', 'get', stream, '2']);
      assert.deepEqual([gone.code, gone.stderr], [1, 'millrace: no message found (10037)\n']);
      assert.equal((await millrace.run(['stream', 'get', stream])).code, 2);

      assert.deepEqual(await millrace.json(['stream', 'subjects', stream]), {
        [`${stream}.1`]: 1,
        [`${stream}.3`]: 1,
        [`${stream}.4`]: 1,
        [`${stream}.5`]: 1,
      });
      const purge = ['stream', 'purge', stream, '--force'];
      assert.equal(await millrace.output([...purge, '--subject', `${stream}.5`]), `Removed 1 message of ${stream}.\n`);
      assert.equal(await millrace.output([...purge, '--keep', '1']), `Removed 2 messages of ${stream}.\n`);
      const { state } = (await millrace.json(['stream', 'info', stream])) as Info;
      assert.deepEqual([state['messages'], state['first_seq']], [1, 4]);
    });
  });

  test('view prints pages of messages, and gaps lists removed ones', async () => {
    await withStream([], async (stream) => {
      await millrace.output(['pub', `${stream}.{{Count}}`, 'm{{Count}}', '--count', '9', '-J', '-q']);
      for (const seq of ['2', '3', '7']) await millrace.output(['stream', 'rmm', stream, seq, '--force']);
      const view = (...words: string[]): Promise<string> => millrace.output(['stream', 'view', stream, ...words]);
      assert.equal(await view('3', '--raw'), 'm1\nm4\nm5\n');
      assert.equal(await view('--raw', '--start-seq', '6'), 'm6\nm8\nm9\n');
      assert.equal(await view('--raw', '--since', '1h', '--subject', `${stream}.9`), 'm9\n');
      assert.deepEqual(await millrace.json(['stream', 'gaps', stream]), [
        { first: 2, last: 3 },
        { first: 7, last: 7 },
      ]);
      assert.match(await millrace.output(['stream', 'state', stream]), /^State of .*\n {2}Messages: +6\n/);
    });
  });

  test('find filters streams', async () => {
    await withStream(['--replicas', '1'], async (stream) => {
      const find = (...words: string[]): Promise<unknown> =>
        millrace.json(['stream', 'find', '--name', `^${stream}$`, '--names', ...words]);
      for (const words of [
        ['--empty'],
        ['--idle', '1h'],
        ['--consumers', '0'],
        ['--subject', `${stream}.x`],
        ['-r', '1'],
      ])
        assert.deepEqual(await find(...words), [stream], words.join(' '));
      for (const words of [['--sealed'], ['--mirrored'], ['--sourced'], ['--created', '1h'], ['--subject', 'other']])
        assert.deepEqual(await find(...words), [], words.join(' '));
      const others = (await find('--empty', '--invert')) as readonly string[];
      assert.ok(!others.includes(stream));
      assert.equal((await millrace.run(['stream', 'find', '--name', '('])).code, 2);
    });
  });

  test('ls and report list streams, also by subject', async () => {
    await withStream([], async (stream) => {
      await millrace.output(['pub', `${stream}.x`, 'y', '-J', '-q']);
      const row = new RegExp(
        `^${stream} +${stream}\\.> +1 +\\d+ B +\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d:\\d\\d +[\\dms.]+ ago$`,
        'm',
      );
      const list = await millrace.output(['stream', 'ls']);
      assert.match(list, /^Name +Subjects +Messages +Bytes +Created +Last message\n/);
      assert.match(list, row);
      assert.equal(await millrace.output(['stream', 'ls', '--names', '--subject', `${stream}.x`]), `${stream}\n`);
      assert.deepEqual(await millrace.json(['stream', 'ls', '--names', '--subject', `${stream}.x`]), [stream]);
      assert.match(
        await millrace.output(['stream', 'report']),
        new RegExp(`^${stream} +file +0 +1 +\\d+ B +1 +0 +`, 'm'),
      );
    });
  });

  test('copy and seal work', async () => {
    await withStream(['--max-msgs', '9'], async (stream) => {
      const copy = uniqueName('C');
      const { config } = (await millrace.json(['stream', 'copy', stream, copy, '--subjects', copy])) as Info;
      assert.deepEqual([config['max_msgs'], config['subjects']], [9, [copy]]);
      assert.match(await millrace.output(['stream', 'seal', copy, '--force']), /Sealed: +yes/);
      const refused = await millrace.run(['pub', copy, 'x', '-J']);
      assert.deepEqual([refused.code, refused.stderr], [1, 'millrace: invalid operation on sealed stream (10109)\n']);
      await millrace.output(['stream', 'rm', copy, '--force']);
    });
  });

  test('without a terminal, destructive commands need --force', async () => {
    await withStream([], async (stream) => {
      for (const words of [['rm'], ['purge'], ['seal'], ['rmm', '1']]) {
        const [name, ...rest] = words as [string, ...string[]];
        const { code, stdout, stderr } = await millrace.run(['stream', name, stream, ...rest]);
        assert.deepEqual([code, stdout], [1, ''], name);
        assert.match(stderr, /^millrace: not done without --force/);
      }
    });
  });

  test('errors of the API are one line with their code, followed by advice', async () => {
    const missing = await millrace.run(['stream', 'info', 'NOPE']);
    const advice = 'No stream is called NOPE. List them with: millrace stream ls';
    assert.deepEqual(missing, { code: 1, stdout: '', stderr: `millrace: stream not found (10059)\n${advice}\n` });
    const file = join(directory, 'broken.json');
    writeFileSync(file, '{');
    const broken = await millrace.run(['stream', 'add', 'X', '--config', file]);
    assert.equal(broken.code, 1);
    assert.match(broken.stderr, /^millrace: .*broken\.json: .*\n$/);
    for (const [content, problem] of [
      ['```json\n{}\n```', 'is not valid JSON'],
      ['\n', 'the file is empty'],
    ] as const) {
      writeFileSync(file, content);
      const { stderr } = await millrace.run(['stream', 'add', 'X', '--config', file]);
      assert.match(stderr, new RegExp(`^millrace: .*broken\\.json: .*${problem}\n$`));
    }
  });

  test('configuration files are read in UTF-8 and UTF-16, and other encodings are reported', async () => {
    const json = '{"subjects":["grüße"]}';
    const file = join(directory, 'written.json');
    const add = (): ReturnType<typeof millrace.run> =>
      millrace.run(['stream', 'add', 'X', '--config', file, '--output', file]);
    for (const bytes of [`\ufeff${json}`, Buffer.from(`\ufeff${json}`, 'utf16le')]) {
      writeFileSync(file, bytes);
      assert.equal((await add()).code, 0);
      assert.deepEqual(JSON.parse(readFileSync(file, 'utf8')), { subjects: ['grüße'], name: 'X' });
    }
    writeFileSync(file, Buffer.from(json, 'latin1'));
    assert.match((await add()).stderr, /written\.json: line 1: unreadable character/);
  });

  test('common options of the nats tool work', async () => {
    await withStream([], async (stream) => {
      await millrace.output(['pub', `${stream}.{{Count}}`, 'x', '--count', '4', '-J', '-q']);
      const state = (await millrace.json(['stream', 'info', stream, '--state'])) as Readonly<Record<string, unknown>>;
      assert.equal(state['messages'], 4);
      assert.match(await millrace.output(['str', 'ls', '-a', '-v', '-f']), new RegExp(`^${stream} +file +0 +4 `, 'm'));
      assert.match(await millrace.output(['stream', 'purge', stream, '--seq', '3', '-f']), /^Removed 2 messages/);
      assert.equal(await millrace.output(['sub', '--stream', stream, '--all', '-T', '--raw']), 'x\nx\n');
      assert.match(
        await millrace.output(['stream', 'graph', stream, '--count', '1']),
        new RegExp(`^Messages of ${stream}\n`),
      );
    });
  });

  test('restore recreates a stream with its sequences, gaps and consumers', async (t) => {
    const stream = uniqueName('B');
    const backup = join(directory, 'backup');
    await millrace.output(['stream', 'add', stream, '--subjects', `${stream}.>`]);
    await millrace.output(['pub', `${stream}.a`, '{{Count}} {{Random 2000 2000}}', '--count', '400']);
    await millrace.output(['stream', 'rmm', stream, '3', '--force']);
    await millrace.output(['consumer', 'add', stream, 'worker']);
    await millrace.output(['consumer', 'next', stream, 'worker']);
    const first = await millrace.output(['stream', 'get', stream, '1', '--raw']);

    const backedUp = await millrace.run(['stream', 'backup', stream, backup, '--consumers', '--json']);
    if (backedUp.stderr.includes('not supported by this server')) {
      t.skip('the server takes no snapshots');
      return;
    }
    const report = JSON.parse(backedUp.stdout) as Info;
    assert.equal(report.state['messages'], 399);
    assert.deepEqual(readdirSync(backup).sort(), ['backup.json', 'stream.tar.s2']);
    assert.match((await millrace.run(['stream', 'backup', stream, backup])).stderr, /already has a backup/);
    assert.match((await millrace.run(['stream', 'restore', backup])).stderr, /\(10130\)/);
    await millrace.output(['pub', `${stream}.b`, 'new', '--count', '5']);
    await millrace.output(['stream', 'rmm', stream, '5', '--force']);
    await millrace.output(['consumer', 'next', stream, 'worker']);
    const added = await millrace.output(['stream', 'backup', stream, backup, '--consumers', '--incremental']);
    if (process.env['TARGET'] === undefined) assert.match(added, /^Added the new messages/);

    await millrace.output(['stream', 'rm', stream, '--force']);
    const { state } = (await millrace.json(['stream', 'restore', backup])) as Info;
    assert.deepEqual([state['messages'], state['last_seq'], state['num_deleted']], [403, 405, 2]);
    assert.equal(await millrace.output(['stream', 'get', stream, '1', '--raw']), first);
    assert.equal(await millrace.output(['stream', 'get', stream, '--last', '--raw']), 'new');
    const next = (await millrace.json(['consumer', 'next', stream, 'worker'])) as { readonly seq: number };
    assert.equal(next.seq, 4);
    await millrace.output(['stream', 'rm', stream, '--force']);
  });
});
