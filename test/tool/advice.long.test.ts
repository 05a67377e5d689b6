/** Tests the line of advice after an error, and that commands leave nothing behind. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { commandLine, shellWords, type RunOptions } from './command-line.ts';

const USERS = `authorization { users: [
  { user: app, password: app }
  { user: reader, password: reader, permissions { publish { deny: ["$JS.API.CONSUMER.DELETE.>", "$JS.API.STREAM.NAMES"] } } }
] }
no_auth_user: app
max_payload: 64KB`;
const READER = '--user reader --password reader';

const millrace = commandLine({ config: USERS });
const skip = process.env['TARGET'] !== undefined && 'needs its own server';
const directory = temporaryDirectory('advice');

const run = (line: string, options?: RunOptions): Promise<string> => millrace.output(shellWords(line), options);

/** Runs a command that must fail, and returns the last line of its stderr. */
async function advice(line: string, options?: RunOptions): Promise<string> {
  const { code, stderr } = await millrace.run(shellWords(line), options);
  assert.equal(code, 1, line);
  return stderr.trimEnd().split('\n').at(-1)!;
}

function configFile(config: object): string {
  const path = join(directory, 'config.json');
  writeFileSync(path, JSON.stringify(config));
  return `--config "${path}"`;
}

describe('advice', { skip }, () => {
  test('the replay of a work queue points to stream view', async () => {
    await run('stream add PARCELS --subjects parcels.> --retention workqueue');
    const { stderr } = await millrace.run(shellWords('sub parcels.> --all'));
    assert.match(stderr, /^millrace: PARCELS is a work queue, .*\n.*: millrace stream view PARCELS\n$/);
    await run('stream rm PARCELS --force');
  });

  test('an unanswered publish names both possible causes to a user who may not list streams', async () => {
    assert.equal(await advice('pub nowhere x --jetstream'), 'millrace: no stream stores nowhere');
    assert.match(
      await advice(`pub nowhere x --jetstream ${READER}`),
      /either its stream has no leader, or none stores it$/,
    );
  });

  test('a publish to a stream that times out names a missing leader as a cause', async () => {
    await run('stream add MUTE --subjects mute --no-ack');
    assert.match(await advice('pub mute x --jetstream --timeout 100ms'), /^A stream that has no leader /);
    await run('stream rm MUTE --force');
  });

  test('a misspelt stream, consumer or bucket gets a suggestion', async () => {
    await run('stream add ORDERS --subjects orders.> --max-msg-size 1KiB');
    await run('consumer add ORDERS worker');
    await run('kv add settings');
    await run('object add files');
    for (const line of ['stream info ORDRES', 'consumer next ORDRES worker', 'sub --stream ORDRES'])
      assert.equal(await advice(line), 'No stream is called ORDRES; did you mean "ORDERS"?');
    assert.equal(await advice('stream info orders'), 'No stream is called orders; did you mean "ORDERS"?');
    assert.equal(await advice('consumer next ORDERS wroker'), 'ORDERS has no consumer wroker; did you mean "worker"?');
    assert.match(await advice('kv get setings theme'), /no bucket is called setings; did you mean "settings"\?$/);
    assert.match(await advice('object ls fils'), /no bucket is called fils; did you mean "files"\?$/);
  });

  test('a user who may not list streams gets the error without advice', async () => {
    assert.equal(await advice(`stream info ORDRES ${READER}`), 'millrace: stream not found (10059)');
  });

  test('a refused stream or consumer is told what is in its way', async () => {
    const overlap = /^"orders\.eu\.\*" overlaps "orders\.>" of the stream ORDERS\./;
    assert.match(await advice('stream add OTHER --subjects "free.a.b,orders.eu.*"'), overlap);
    assert.match(await advice('stream add OTHER --replicas 3'), /not part of a cluster.* --replicas 1\.$/);
    assert.match(await advice('stream add ORDERS --subjects other'), /: millrace stream edit ORDERS$/);
    assert.match(await advice('consumer add ORDERS worker --max-deliver 2'), /: millrace consumer edit ORDERS worker$/);
  });

  test('the wrong member of a configuration file is named', async () => {
    const stream = (config: object): Promise<string> => advice(`stream add OTHER ${configFile(config)}`);
    assert.equal(
      await stream({ retention: 'LIMITS' }),
      '"retention" is "LIMITS", but must be one of limits, interest, workqueue; did you mean "limits"?',
    );
    assert.equal(await stream({ max_mgs: 1 }), 'A stream has no setting "max_mgs"; did you mean "max_msgs"?');
    assert.match(await stream({ max_age: '1h' }), /^"max_age" must be a number of nanoseconds/);
    const consumer = (config: object): Promise<string> => advice(`consumer add ORDERS other ${configFile(config)}`);
    assert.equal(await consumer({ ackwait: 1 }), 'A consumer has no setting "ackwait"; did you mean "ack_wait"?');
    assert.match(await consumer({ ack_policy: 'Explicit' }), /^"ack_policy" is "Explicit", .* "explicit"\?$/);
  });

  test('a refused message is told the limit or the missing option', async () => {
    for (const line of ['pub orders.new', 'pub orders.new -J', 'kv put settings big', 'req orders.new -'])
      assert.match(await advice(line, { input: 'x'.repeat(70_000) }), /^The server accepts at most 64(\.0)? KiB/, line);
    assert.match(await advice('pub orders.new -J', { input: 'x'.repeat(2000) }), /^ORDERS accepts at most 1(\.0)? KiB/);
    assert.match(await advice('pub orders.{{Count}} a --count 2 --atomic'), /stream edit ORDERS --allow-atomic$/);
    assert.match(await advice('pub orders.new a --ttl 1h'), /stream edit ORDERS --allow-msg-ttl$/);
    assert.match(await advice('pub orders.a a --schedule 1h --schedule-target orders.b'), /ORDERS --allow-schedules$/);
  });
});

describe('commands that read', { skip }, () => {
  test('pub --lines drops the byte order mark of its input', async () => {
    await run('stream add LINES');
    await run('pub LINES --lines -J', { input: '\uFEFFone\r\ntwo\n' });
    // Decoding the content as text would hide the mark.
    assert.equal((await run('stream get LINES 1 --translate "wc -c" --raw')).trim(), '3');
  });

  test('pub --lines refuses UTF-16, and publishes no part of it', async () => {
    await run('stream add WIDE');
    const input = Buffer.from('\uFEFFone\r\ntwo\r\n', 'utf16le');
    assert.match((await millrace.run(['pub', 'WIDE', '--lines', '-J'], { input })).stderr, /stdin is UTF-16/);
    assert.match(await run('stream info WIDE --json'), /"messages": 0/);
  });

  test('ordered consumers are deleted when the command ends, and durable ones stay', async () => {
    await run('kv add colours');
    await run('kv put colours sky blue');
    await run('object add notes');
    await run('object put notes - --name note', { input: 'text' });
    for (const line of [
      'sub --stream LINES --all -T',
      'sub --stream LINES --durable kept -T',
      'bench js ordered --stream LINES',
      'kv keys colours',
      'kv history colours',
      'kv watch colours --count 1',
      'object ls notes',
      `object get notes note --output "${join(directory, 'note')}"`,
    ])
      await run(line);
    await (await millrace.begin(['sub', '--stream', 'LINES'])).interrupt();
    // On a busy machine, a command may end before the server has confirmed the deletion.
    for (const [stream, left] of Object.entries({ LINES: 'kept\n', KV_colours: '', OBJ_notes: '' }))
      await waitFor(`consumers of ${stream}`, async () => (await run(`consumer ls ${stream} --names`)) === left);
  });

  test('a user who may not delete consumers reads without an error', async () => {
    const outcome = await millrace.run(shellWords(`kv keys colours ${READER}`));
    assert.deepEqual(outcome, { code: 0, stdout: 'sky\n', stderr: '' });
  });
});
