import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  closeSync,
  constants,
  createReadStream,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { logSentence } from '../../src/base/logger.ts';
import type { LogOptions } from '../../src/config/index.ts';
import { LogFile } from '../../src/logging/log-file.ts';
import { createLogger, type ServerLog } from '../../src/logging/log.ts';
import { problemsOf } from '../config/fixture.ts';
import { RecordingSink } from '../harness/recording-sink.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';

const OPTIONS: LogOptions = {
  file: undefined,
  remoteSyslog: undefined,
  syslog: false,
  format: 'text',
  sizeLimitBytes: 0,
  maxFiles: 0,
  time: true,
  timeUtc: false,
  debug: false,
  trace: false,
  traceVerbose: false,
  traceHeaders: false,
  maxTracedBytes: 0,
};

/** Runs `body` with a log in its own file. */
async function withLog(
  options: Partial<LogOptions>,
  body: (log: ServerLog, file: string, directory: string) => Promise<void> | void,
): Promise<void> {
  const directory = temporaryDirectory('log');
  const file = join(directory, 'server.log');
  const log = createLogger({ ...OPTIONS, file, ...options });
  try {
    await body(log, file, directory);
  } finally {
    log.close();
  }
}

/** Returns the file's text as soon as it contains `part`. */
async function written(file: string, part = '\n'): Promise<string> {
  await waitFor(`${JSON.stringify(part)} in the log`, () => readFileSync(file, 'utf8').includes(part));
  return readFileSync(file, 'utf8');
}

test('a line has the process id, the time in microseconds, the level and the text', () =>
  withLog({}, async ({ logger }, file) => {
    logger.info({}, 'Server is ready');
    assert.match(await written(file), /^\[\d+\] \d{4}\/\d\d\/\d\d \d\d:\d\d:\d\d\.\d{6} \[INF\] Server is ready\n$/);
  }));

test('fields follow the event, those of a child logger first, and a log entry is always one line', () =>
  withLog({ time: false }, async ({ logger }, file) => {
    const child = logger.child({ group: 7 });
    child.warn({ reason: 'a "b"\nc', error: new Error('gone'), list: [1] }, 'leader changed');
    assert.equal(
      await written(file),
      `[${process.pid}] [WRN] leader changed group=7 reason="a \\"b\\"\\nc" error=gone list=[1]\n`,
    );
  }));

test('lines below the log level are hidden, and a reload changes the level for child loggers too', () =>
  withLog({ time: false }, (log, file) => {
    const child = log.logger.child({});
    child.debug({}, 'hidden');
    log.configure({ ...OPTIONS, file, time: false, debug: true });
    child.debug({}, 'shown');
    child.error({}, 'bad');
    log.logger.fatal({}, 'last');
    const labels = [...readFileSync(file, 'utf8').matchAll(/\[(\w{3})\] (\w+)/g)].map((match) => match.slice(1));
    assert.deepEqual(labels, [
      ['DBG', 'shown'],
      ['ERR', 'bad'],
      ['FTL', 'last'],
    ]);
  }));

test('a log file that was moved is opened again on request, with the mode that it had', () =>
  withLog({}, async (log, file) => {
    log.logger.info({}, 'before');
    await written(file);
    chmodSync(file, 0o664);
    renameSync(file, `${file}.1`);
    log.reopen();
    await waitFor('the new file', () => existsSync(file));
    await written(file, 're-opened');
    await waitFor('the mode', () => (statSync(file).mode & 0o777) === 0o664);
    log.logger.info({}, 'after');
    assert.match(readFileSync(`${file}.1`, 'utf8'), /before/);
    assert.match(await written(file, 'after'), /after/);
  }));

test('a log file is renamed at its size limit, and only a limited number is kept', () =>
  withLog({ sizeLimitBytes: 60, maxFiles: 3, time: false }, async ({ logger }, file, directory) => {
    for (let line = 0; line < 20; line += 1) logger.info({ line }, 'some text of a certain length');
    logger.info({}, 'end');
    await waitFor('the last line', () => existsSync(file) && readFileSync(file, 'utf8').includes('end'));
    const names = readdirSync(directory);
    assert.equal(names.length, 3);
    assert.ok(
      names.every((name) => /^server\.log(\.\d{4}(\.\d\d){5}\.\d{9})?$/.test(name)),
      names.join(),
    );
  }));

test('an error is logged with its cause', () =>
  withLog({ time: false }, async ({ logger }, file) => {
    const cause = new Error('EMFILE: too many open files', { cause: new Error('open files') });
    logger.error({ error: new Error('writing the log failed', { cause }) }, 'storage.failed');
    const line = await written(file);
    assert.match(line, / error="writing the log failed: EMFILE: too many open files"\n$/);
  }));

test('JSON has the event and the facts of a sentence as fields, and a reload changes to text', () =>
  withLog({ format: 'json' }, async (log, file) => {
    const fields = { ...logSentence('Listening on 7', { port: 7 }), level: 6, error: new Error('gone') };
    log.logger.child({ group: 1 }).warn(fields, 'listener.opened');
    const { time, ...line } = JSON.parse(await written(file)) as Record<string, unknown>;
    assert.match(String(time), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
    const own = { level: 'warn', pid: process.pid, event: 'listener.opened', msg: 'Listening on 7' };
    assert.deepEqual(line, { ...own, port: 7, group: 1, level_: 6, error: 'gone' });
    log.configure({ ...OPTIONS, file });
    log.logger.warn(fields, 'listener.opened');
    await written(file, '[WRN] Listening on 7 level=6 error=gone\n');
    assert.match(problemsOf('log_format: xml').join(), /log_format: expected one of text, json, got "xml"/);
  }));

const FLOOD_LINES = 6_000;

/** Logs more than may wait, within one turn of the event loop. */
function flood({ logger }: ServerLog): void {
  for (let line = 0; line < FLOOD_LINES; line++) logger.info({ line, text: 'x'.repeat(1000) }, 'flood');
}

function assertCountsTheDropped(text: string): void {
  const kept = [...text.matchAll(/flood line=(\d+) text=x{1000}\n/g)].map((match) => Number(match[1]));
  assert.deepEqual(kept, [...kept.keys()]);
  assert.ok(kept.length < FLOOD_LINES);
  assert.match(text, new RegExp(`log.dropped lines=${FLOOD_LINES - kept.length} bytes=\\d+\\n$`));
}

test('lines that a file has no time for are dropped, and counted', () =>
  withLog({}, async (log, file) => {
    flood(log);
    assertCountsTheDropped(await written(file, 'log.dropped'));
  }));

test('a pipe without a reader blocks nothing, and a late reader learns how much was dropped', async () => {
  const file = join(temporaryDirectory('log'), 'pipe');
  execFileSync('mkfifo', [file]);
  const log = createLogger({ ...OPTIONS, file });
  flood(log);
  let text = '';
  const reader = createReadStream(file, 'utf8').on('data', (chunk) => (text += String(chunk)));
  try {
    await waitFor('the warning', () => text.includes('log.dropped'));
  } finally {
    log.close();
  }
  await once(reader, 'close');
  assertCountsTheDropped(text);
});

test('lines that a file refuses go to stderr, with one warning', async () => {
  const stderr = new RecordingSink();
  const path = join(temporaryDirectory('log'), 'server.log');
  const warnings: string[] = [];
  const descriptor = openSync(path, constants.O_CREAT | constants.O_RDONLY);
  const file = new LogFile(
    { descriptor, path, sizeLimitBytes: 0, maxFiles: 0 },
    { stderr, warn: (_, event) => warnings.push(event) },
  );
  for (const body of ['one', 'two']) {
    file.write({ level: 'info', prefix: '', body });
    await waitFor('the line', () => stderr.text.includes(body));
  }
  file.close();
  assert.deepEqual([stderr.text, warnings], ['one\ntwo\n', ['log.writeFailed']]);
});

test('a fatal line follows all earlier ones, though the process ends at once', () => {
  const directory = temporaryDirectory('log');
  const program = `
    import { createLogger } from './src/logging/log.ts';
    const { logger } = createLogger({ ...${JSON.stringify(OPTIONS)}, time: false });
    for (let line = 0; line < 2000; line++) {
      logger.info({ line, text: 'x'.repeat(1000) }, 'flood');
      if (line % 100 === 0) await new Promise(setImmediate);
    }
    logger.fatal({}, 'last');
    process.exit(1);`;
  const run = (stderr: number | 'pipe') =>
    spawnSync(process.execPath, ['--input-type', 'module', '--eval', program], {
      stdio: ['ignore', 'ignore', stderr],
      encoding: 'utf8',
      maxBuffer: Infinity,
    });
  const descriptor = openSync(join(directory, 'stderr'), 'w');
  run(descriptor);
  closeSync(descriptor);
  for (const text of [run('pipe').stderr, readFileSync(join(directory, 'stderr'), 'utf8')]) {
    const lines = [...text.matchAll(/line=(\d+)/g)].map((match) => Number(match[1]));
    assert.deepEqual(lines, [...Array(2000).keys()]);
    assert.match(text.slice(-50), /\[FTL\] last\n$/);
  }
});

test(
  'the log leaves a shared pipe or socket blocking for other programs',
  { skip: process.platform !== 'linux' },
  () => {
    const program = `
    import { readFileSync } from 'node:fs';
    import { createLogger } from './src/logging/log.ts';
    createLogger(${JSON.stringify(OPTIONS)}).logger.info({}, 'started');
    // Sockets and workers of Node.js use these streams.
    void [process.stdout, process.stderr];
    console.log(readFileSync('/proc/self/fdinfo/2', 'utf8'));`;
    for (const rest of ['2>&1', '2>&1 | cat']) {
      const script = `"$0" --input-type module --eval "$1" ${rest}`;
      const output = execFileSync('sh', ['-c', script, process.execPath, program], { encoding: 'utf8' });
      assert.match(output, /started/);
      assert.equal(Number.parseInt(/^flags:\s*(\d+)/m.exec(output)![1]!, 8) & constants.O_NONBLOCK, 0, rest);
    }
  },
);

for (const format of ['text', 'json'] as const) {
  test(`a line of the ${format} log has only an excerpt of a long text`, () =>
    withLog({ format }, async ({ logger }, file) => {
      const long = `first${'é\u0000'.repeat(100_000)}last`;
      logger.warn({ ...logSentence(long, { fact: long }), error: new Error(long) }, 'refused');
      const line = await written(file);
      assert.ok(Buffer.byteLength(line) < 10_000, `${line.length} characters`);
      assert.match(line, /first.*\.\.\..*last/);
    }));
}

test('the list of lost messages, and the command that gives them up, stay whole', () =>
  withLog({ format: 'json' }, async ({ logger }, file) => {
    const sequences = Array.from({ length: 500 }, (_, at) => 1_000_000 + 2 * at).join();
    const fields = { sequences, lost: sequences, giveUpWith: `millrace stream rmm ORDERS ${sequences}` };
    logger.error(fields, 'messages.lost');
    const line = JSON.parse(await written(file)) as Record<string, unknown>;
    for (const [key, value] of Object.entries(fields)) assert.equal(line[key], value);
  }));
