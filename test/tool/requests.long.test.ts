/** Requests and their answers, and the programs that answer requests and translate messages. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { splitWords } from '../../src/tool/external-command.ts';
import { waitFor } from '../harness/wait-for.ts';
import { commandLine, uniqueName } from './command-line.ts';

const millrace = commandLine();

test('a command line is split as shells do, and a quote without its end is refused', () => {
  assert.deepEqual(splitWords(`jq -r  '.a b' "c \\"d\\" \\n" e\\ f g"h"'i' ''`), [
    'jq',
    '-r',
    '.a b',
    'c "d" \\n',
    'e f',
    'ghi',
    '',
  ]);
  assert.deepEqual(splitWords('a $HOME *;b'), ['a', '$HOME', '*;b']);
  for (const line of [`jq '.`, 'jq "', 'jq \\']) assert.throws(() => splitWords(line), /has a quote without its end/);
});

describe('translating messages', () => {
  test('the content passes through a program, wherever messages are printed', async () => {
    const stream = uniqueName('T');
    await millrace.output(['stream', 'add', stream]);
    await millrace.output(['pub', stream, 'hello', '-J', '-q']);
    const upper = ['--translate', 'tr a-z A-Z'];
    assert.equal(await millrace.output(['stream', 'get', stream, '1', '--raw', ...upper]), 'HELLO');
    assert.match(await millrace.output(['stream', 'get', stream, '1', ...upper]), /\nHELLO\n\n$/);
    assert.equal(await millrace.output(['stream', 'view', stream, '--raw', ...upper]), 'HELLO\n');
    assert.equal(await millrace.output(['sub', '--stream', stream, '-T', '--raw', ...upper]), 'HELLO\n');
    const names = ['--translate', 'printf "%s of %s\\n" {{ Subject }} {{.Stream}}'];
    assert.equal(await millrace.output(['stream', 'view', stream, '--raw', ...names]), `${stream} of ${stream}\n`);
    await millrace.output(['consumer', 'add', stream, 'worker']);
    assert.equal(await millrace.output(['consumer', 'next', stream, 'worker', '--raw', ...upper]), 'HELLO');
    await millrace.output(['stream', 'rm', stream, '--force']);
  });

  test('a subject can not add words or run anything, and a program may ignore its input', async () => {
    const subject = `${uniqueName('quoted')}.';echo`;
    const listener = await millrace.begin(['sub', subject, '--raw', '--translate', 'printf "[%s]" {{Subject}}']);
    await millrace.output(['pub', subject, 'x'.repeat(500_000)]);
    await millrace.output(['pub', subject, 'y']);
    await listener.saying(`[${subject}]\n[${subject}]\n`);
    await listener.interrupt();
  });

  test('a message that the program fails on is printed unchanged, and the exit code tells', async () => {
    const stream = uniqueName('F');
    await millrace.output(['stream', 'add', stream]);
    await millrace.output(['pub', stream, 'hello', '-J', '-q']);
    const get = (...words: string[]): ReturnType<typeof millrace.run> =>
      millrace.run(['stream', 'get', stream, '1', '--raw', ...words]);
    const failed = await get('--translate', "sh -c 'echo no such field >&2; exit 3'");
    assert.deepEqual(failed, {
      code: 1,
      stdout: 'hello',
      stderr: `--translate failed for a message on ${stream}, printed unchanged: exit code 3: no such field\n`,
    });
    const missing = await get('--translate', 'no-such-program-here');
    assert.deepEqual(missing, {
      code: 1,
      stdout: '',
      stderr: 'millrace: cannot run no-such-program-here: no such program\n',
    });
    assert.equal((await get('--translate', '')).code, 2);
    assert.equal((await get('--translate', 'cat', '--json')).code, 2);
    await millrace.output(['stream', 'rm', stream, '--force']);
  });
});

describe('requests', () => {
  test('are printed together with their first answer', async () => {
    const subject = uniqueName('matched');
    const replier = await millrace.begin(['reply', `${subject}.a`, 'answer to {{Request}}', '--quiet']);
    const listener = await millrace.begin(['sub', `${subject}.*`, '--match-replies']);
    await millrace.output(['req', `${subject}.a`, 'first']);
    await millrace.output(['pub', `${subject}.b`, 'unanswered', '--reply', '_INBOX.nobody.here']);
    await millrace.output(['pub', `${subject}.b`, 'no request']);
    await listener.saying('no request');
    const { code, stdout } = await listener.interrupt();
    assert.equal(code, 0);
    const inbox = String.raw`_INBOX\.\S+`;
    assert.match(
      stdout,
      new RegExp(
        `^\\[#1\\] ${subject}\\.a reply to (${inbox})\nfirst\n\n\\[#1\\] \\1 after [\\d.]+[mµ]?s\nanswer to first\n\n` +
          `\\[#2\\] ${subject}\\.b\nno request\n\n\\[#3\\] ${subject}\\.b reply to ${inbox}\nunanswered\n\n$`,
      ),
    );
    await replier.interrupt();
  });

  test('are answered with what a program prints, and stay unanswered when it fails', async () => {
    const subject = uniqueName('program');
    const line = `sh -c 'test {{1}} = good && printf "%s %s %s" "$NATS_REQUEST_BODY" "$1" "$(cat)"' sh {{Request}}`;
    const replier = await millrace.begin(['reply', `${subject}.*`, '--command', line, '--quiet']);
    assert.equal(await millrace.output(['req', `${subject}.good`, 'a "b"', '--raw']), 'a "b" a "b" a "b"');
    const refused = await millrace.run(['req', `${subject}.bad`, 'x', '--timeout', '1s']);
    assert.deepEqual([refused.code, refused.stdout], [1, '']);
    await replier.saying(`No answer to a request on ${subject}.bad: exit code 1\n`);
    await replier.interrupt();
  });

  test('end at an empty answer, or after a silence', async () => {
    const subject = uniqueName('many');
    const repliers = [];
    for (const [group, command] of [
      ['a', 'echo one'],
      ['b', 'true'],
    ] as const)
      repliers.push(await millrace.begin(['reply', subject, '--command', command, '--queue', group, '--quiet']));
    const ask = (...words: string[]): Promise<string> => millrace.output(['req', subject, 'x', '--raw', ...words]);
    assert.match(await ask('--wait-for-empty'), /^(one\n\n)?$/);
    assert.equal((await ask('--reply-timeout', '2s')).replaceAll('\n', ''), 'one');
    for (const replier of repliers) await replier.interrupt();
  });
});

test('a service of the command line is found, answers, and counts', async () => {
  const name = uniqueName('served');
  const service = await millrace.begin(['service', 'serve', name, '--header', 'Region: eu', '--quiet']);
  assert.match(
    await millrace.output(['service', 'ls', name]),
    new RegExp(`^${name} +1\\.0\\.0 +\\w+ +Echo service`, 'm'),
  );
  const answer = await millrace.output(['req', `${name}.echo`, 'hello', '--header', 'Trace: 7']);
  assert.match(answer, new RegExp(`\nTrace: 7\nHandler: \\w+\nSubject: ${name}\\.echo\nRegion: eu\n\nhello\n`));
  const [statistics] = (await millrace.json(['service', 'stats', name])) as readonly {
    readonly endpoints: readonly { readonly num_requests: number; readonly average_processing_time: number }[];
  }[];
  const [endpoint] = statistics!.endpoints;
  assert.equal(endpoint!.num_requests, 1);
  assert.ok(endpoint!.average_processing_time > 0);
  assert.equal((await service.interrupt()).code, 0);
  assert.equal((await millrace.run(['service', 'serve', 'a.b'])).code, 2);
});

test('listening with a durable consumer resumes where it stopped', async () => {
  const stream = uniqueName('D');
  await millrace.output(['stream', 'add', stream]);
  await millrace.output(['pub', stream, 'm{{Count}}', '--count', '5', '-J', '-q']);
  const listen = (...words: string[]): Promise<string> =>
    millrace.output(['sub', '--stream', stream, '--durable', 'reader', '--raw', ...words]);
  assert.equal(await listen('--count', '2'), 'm1\nm2\n');
  await waitFor('both acknowledgements', async () => {
    const info = (await millrace.json(['consumer', 'info', stream, 'reader'])) as { ack_floor: { stream_seq: number } };
    return info.ack_floor.stream_seq === 2;
  });
  await millrace.output(['stream', 'rm', stream, '--force']);
});

test('streams and consumers are found by an expression', async () => {
  const stream = uniqueName('E');
  await millrace.output(['stream', 'add', stream, '--max-msgs', '7']);
  await millrace.output(['consumer', 'add', stream, 'worker', '--ack-wait', '2m']);
  const mine = `config.name == "${stream}"`;
  const find = (...words: string[]): ReturnType<typeof millrace.run> =>
    millrace.run(['stream', 'find', '-n', ...words]);
  assert.equal((await find('--expression', `${mine} and config.max_msgs == 7`)).stdout, `${stream}\n`);
  assert.equal((await find('--expression', `${mine} and config.max_msgs == 8`)).stdout, '');
  const misspelt = await find('--expression', `state.mesages > 0`);
  assert.deepEqual(misspelt, {
    code: 0,
    stdout: '',
    stderr: '--expression: none of the documents has state.mesages\n',
  });
  const wrong = await find('--expression', `state.messages >`);
  assert.equal(wrong.code, 2);
  assert.equal(
    await millrace.output(['consumer', 'find', stream, '-n', '--expression', 'config.ack_wait == duration("2m")']),
    `${stream} worker\n`,
  );
  await millrace.output(['stream', 'rm', stream, '--force']);
});
