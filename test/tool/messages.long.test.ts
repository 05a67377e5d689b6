import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { connect } from 'nats';
import { waitFor } from '../harness/wait-for.ts';
import { commandLine, uniqueName, type Outcome } from './command-line.ts';

const millrace = commandLine();

describe('publishing and listening', () => {
  test('sub prints published messages with their headers', async () => {
    const subject = uniqueName('chat');
    const listener = millrace.start(['sub', `${subject}.>`, '--count', '3']);
    await listener.saying('Listening on');
    await millrace.output(['pub', `${subject}.a`, 'hello', '--header', 'Who: anna', '--reply', 'answers']);
    await millrace.output(['pub', `${subject}.{{Count}}`, 'number {{Count}}', '--count', '2']);
    const { code, stdout } = await listener.ended;
    assert.equal(code, 0);
    assert.equal(
      stdout,
      `[#1] ${subject}.a reply to answers\nWho: anna\n\nhello\n\n[#2] ${subject}.1\nnumber 1\n\n[#3] ${subject}.2\nnumber 2\n\n`,
    );
  });

  test('pub reads stdin, as one message or by lines, and sub prints raw content or JSON', async () => {
    const subject = uniqueName('stdin');
    const raw = millrace.start(['sub', subject, '--count', '3', '--raw']);
    const json = millrace.start(['sub', subject, '--count', '3', '--json']);
    await Promise.all([raw.saying('Listening'), json.saying('Listening')]);
    assert.equal(
      await millrace.output(['pub', subject], { input: 'from stdin' }),
      `Published 1 message to ${subject}\n`,
    );
    assert.equal(
      await millrace.output(['pub', subject, '--lines'], { input: 'one\ntwo\n' }),
      `Published 2 messages to ${subject}\n`,
    );
    assert.equal((await raw.ended).stdout, 'from stdin\none\ntwo\n');
    const documents = (await json.ended).stdout.trim().split('\n');
    assert.deepEqual(
      documents.map((line) => JSON.parse(line) as unknown),
      ['from stdin', 'one', 'two'].map((data) => ({ subject, data })),
    );
  });

  test('stdin is published unchanged, unless --templates is given', async () => {
    const stream = uniqueName('DATA');
    await millrace.output(['stream', 'add', stream]);
    const publish = (input: string | Buffer, ...words: string[]): Promise<string> =>
      millrace.output(['pub', stream, '-J', '-q', ...words], { input });
    const last = (): Promise<string> => millrace.output(['stream', 'get', stream, '--last', '--raw']);
    await publish('{{Nonsense}} {{Count}}\r\n');
    assert.equal(await last(), '{{Nonsense}} {{Count}}\r\n');
    await publish('{{Count}}\n{{ID}}', '--send-on', 'newline');
    assert.equal(await last(), '{{ID}}');
    await publish('number {{Count}}', '--templates');
    assert.equal(await last(), 'number 1');
    const bytes = Buffer.from([0xff, 0x00, 0x0a, 0xfe]);
    await publish(bytes);
    const { message } = (await millrace.json(['stream', 'get', stream, '--last'])) as { message: { data: string } };
    assert.deepEqual(Buffer.from(message.data, 'base64'), bytes);
    await millrace.output(['stream', 'rm', stream, '--force']);
  });

  test('several messages for a stream are in flight, and acknowledgements are printed in order', async () => {
    const stream = uniqueName('WINDOW');
    await millrace.output(['stream', 'add', stream, '--max-msgs', '500', '--discard', 'new']);
    const answers = await millrace.output(['pub', stream, '{{Count}}', '--count', '500', '-J']);
    const expected = Array.from({ length: 500 }, (_, i) => `Stored in ${stream} as ${i + 1}\n`);
    assert.equal(answers, expected.join(''));
    const refused = await millrace.run(['pub', stream, 'x', '--count', '500', '-J']);
    assert.deepEqual([refused.code, refused.stdout], [1, '']);
    assert.match(refused.stderr, /maximum messages exceeded \(10077\)/);
    await millrace.output(['stream', 'rm', stream, '--force']);
  });

  test('the exit code after Ctrl-C is 0 for commands that run until Ctrl-C, otherwise 130', async () => {
    const subject = uniqueName('interrupted');
    const listener = millrace.start(['sub', subject]);
    await listener.saying('Listening');
    listener.interrupt();
    assert.deepEqual(await listener.ended, { code: 0, stdout: '', stderr: `Listening on ${subject}\n` });

    const first = millrace.start(['sub', subject, '--count', '1']);
    await first.saying('Listening');
    const publisher = millrace.start(['pub', subject, 'x', '--count', '2', '--sleep', '1h']);
    await first.ended;
    publisher.interrupt();
    assert.equal((await publisher.ended).code, 130);
  });

  test('Ctrl-C also ends a command that is still starting', async () => {
    const [stream, bucket] = [uniqueName('EARLY'), uniqueName('early')];
    await millrace.output(['stream', 'add', stream]);
    await millrace.output(['consumer', 'add', stream, 'worker']);
    await millrace.output(['kv', 'add', bucket]);
    await millrace.output(['object', 'add', bucket]);
    for (const words of [
      ['sub', 'early'],
      ['reply', 'early', 'answer'],
      ['sub', '--stream', stream],
      ['consumer', 'sub', stream, 'worker'],
      ['consumer', 'sub', stream, 'worker', '--count', '1'],
      ['kv', 'watch', bucket],
      ['object', 'watch', bucket],
      ['bench', 'sub', 'early'],
    ])
      assert.equal((await millrace.interruptedAtOnce(words)).code, 0, words.join(' '));
    await millrace.output(['stream', 'rm', stream, '--force']);
    await millrace.output(['kv', 'rm', bucket, '--force']);
    await millrace.output(['object', 'rm', bucket, '--force']);
  });

  test('members of a queue group share the messages', async () => {
    const subject = uniqueName('queue');
    const members = [1, 2].map(() => millrace.start(['sub', subject, '--queue', 'q', '--raw']));
    await Promise.all(members.map((member) => member.saying('Listening')));
    const all = millrace.start(['sub', subject, '--count', '20', '--raw']);
    await all.saying('Listening');
    await millrace.output(['pub', subject, '{{Count}}', '--count', '20']);
    await all.ended;
    for (const member of members) member.interrupt();
    const received = await Promise.all(members.map(({ ended }) => ended));
    assert.deepEqual(
      received.map(({ code }) => code),
      [0, 0],
    );
    const numbers = received.flatMap(({ stdout }) => stdout.trim().split('\n').filter(Boolean).map(Number));
    assert.deepEqual(
      numbers.sort((a, b) => a - b),
      Array.from({ length: 20 }, (_, i) => i + 1),
    );
  });

  test('reply answers or echoes requests, and req reports a missing responder', async () => {
    const subject = uniqueName('help');
    const answering = millrace.start(['reply', subject, '{{Count}}: {{Request}}', '--count', '1', '--quiet']);
    await answering.saying('Answering on');
    assert.equal(await millrace.output(['req', subject, 'anybody?', '--raw']), '1: anybody?');
    assert.equal((await answering.ended).code, 0);

    const echoes = [1, 2].map((i) => millrace.start(['reply', subject, '--echo', '--queue', `q${i}`, '--count', '1']));
    await Promise.all(echoes.map((echo) => echo.saying('Answering')));
    assert.equal(await millrace.output(['req', subject, 'both', '--replies', '2', '--raw']), 'both\nboth\n');
    await Promise.all(echoes.map(({ ended }) => ended));

    const { code, stderr } = await millrace.run(['req', subject, 'x']);
    assert.deepEqual([code, stderr], [1, 'millrace: no client answers on this subject\n']);
  });

  test('service commands find a service with its endpoints and statistics', async () => {
    const name = uniqueName('shop');
    assert.deepEqual((await millrace.run(['service', 'info', name])).stderr, `millrace: no service ${name} answers\n`);
    const connection = await connect({ servers: millrace.url });
    try {
      const service = await connection.services.add({ name, version: '1.2.3', description: 'Sells' });
      service.addEndpoint('price', { subject: `${name}.price`, handler: (_, message) => void message.respond('7') });
      assert.equal(await millrace.output(['req', `${name}.price`, 'x', '--raw']), '7');
      assert.match(await millrace.output(['service', 'ls']), new RegExp(`^${name} +1\\.2\\.3 +\\w+ +Sells$`, 'm'));
      assert.match(await millrace.output(['service', 'info', name]), new RegExp(`^ +price: +${name}\\.price$`, 'm'));
      assert.match(await millrace.output(['service', 'stats', name]), new RegExp(`^${name} +\\w+ +price +1 +0 `, 'm'));
      const [instance] = (await millrace.json(['service', 'ping', name, service.info().id])) as { version: string }[];
      assert.equal(instance?.version, '1.2.3');
    } finally {
      await connection.close();
    }
  });

  test('sub reads a stream from every starting point', async () => {
    const stream = uniqueName('REPLAY');
    await millrace.output(['stream', 'add', stream, '--subjects', `${stream}.*`]);
    const stored = await millrace.output(['pub', `${stream}.{{Count}}`, 'm{{Count}}', '--count', '4', '--jetstream']);
    assert.equal(stored, [1, 2, 3, 4].map((seq) => `Stored in ${stream} as ${seq}\n`).join(''));

    const replay = async (...words: string[]): Promise<string> =>
      (await millrace.output(['sub', '--stream', stream, '--until-end', '--raw', ...words]))
        .replaceAll('\n', ' ')
        .trim();
    assert.equal(await replay('--all'), 'm1 m2 m3 m4');
    assert.equal(await replay('--last'), 'm4');
    assert.equal(await replay('--start-sequence', '3'), 'm3 m4');
    assert.equal(await replay('--since', '1h', '--count', '2'), 'm1 m2');
    assert.equal(await replay('--last-per-subject'), 'm1 m2 m3 m4');
    assert.equal(await replay('--all', `${stream}.2`), 'm2');
    const [line] = (await millrace.output(['sub', `${stream}.2`, '--since', '1h', '--count', '1', '--json'])).split(
      '\n',
    );
    const { seq, pending, data } = JSON.parse(line!) as Record<string, unknown>;
    assert.deepEqual([seq, pending, data], [2, 0, 'm2']);
    await millrace.output(['stream', 'rm', stream, '--force']);
  });

  test('sub --until-end ends even if the last message is removed before it is read', async () => {
    const stream = uniqueName('SHORTENED');
    await millrace.output(['stream', 'add', stream]);
    await millrace.output(['pub', stream, 'm{{Count}}', '--count', '2', '--sleep', '2s', '--jetstream']);
    const replay = millrace.start(['sub', '--stream', stream, '--until-end', '--original-pace', '--raw']);
    await replay.saying('Reading');
    await millrace.output(['stream', 'rmm', stream, '2', '--force']);
    const { code, stdout } = await replay.ended;
    // On a busy machine the message may have been read before its removal.
    assert.ok(code === 0 && /^m1\n(m2\n)?$/.test(stdout), `${code}: ${stdout}`);
    await millrace.output(['stream', 'rm', stream, '--force']);
  });

  test('pub sends the options for streams as headers, and prints errors of the stream', async () => {
    const stream = uniqueName('STORE');
    const config = ['--allow-msg-ttl', '--allow-batch', '--allow-schedules'];
    await millrace.output(['stream', 'add', stream, '--subjects', `${stream}.*`, ...config]);
    const pub = (...words: string[]): Promise<Outcome> => millrace.run(['pub', ...words]);
    const subject = `${stream}.a`;
    assert.equal(
      (await pub(subject, 'x', '--msg-id', 'n{{Count}}', '--ttl', '1h')).stdout,
      `Stored in ${stream} as 1\n`,
    );
    assert.match(await millrace.output(['stream', 'get', stream, '1']), /\nNats-Msg-Id: n1\nNats-TTL: 3600s\n/);
    const wrong = await pub(subject, 'x', '--expect-last-subject-sequence', '7');
    assert.deepEqual([wrong.code, wrong.stderr], [1, 'millrace: wrong last sequence: 1 (10071)\n']);
    const batch = await pub(subject, '{{Count}}', '--atomic', '--count', '3', '--expect-last-sequence', '1');
    assert.equal(batch.stdout, `Stored 3 messages in ${stream} as 4\n`);
    const lines = await millrace.run(['pub', subject, '--lines', '--atomic', '--json'], { input: 'a\nb\n' });
    const { seq, count } = JSON.parse(lines.stdout) as Record<string, unknown>;
    assert.deepEqual([seq, count], [6, 2]);
    const refused = await pub(subject, 'x', '--atomic', '--count', '2', '--expect-last-sequence', '1');
    assert.deepEqual([refused.code, refused.stderr], [1, 'millrace: wrong last sequence: 6 (10071)\n']);
    await pub(`${stream}.s`, 'later', '--schedule', '1h', '--schedule-target', `${stream}.due`);
    assert.match(await millrace.output(['stream', 'get', stream, '--last']), /\nNats-Schedule: @at \d{4}-.*Z\n/);
    for (const words of [
      ['--schedule', '1h'],
      ['--schedule-ttl', '1h'],
      ['--schedule', 'soon', '--schedule-target', 'x'],
    ])
      assert.equal((await pub(subject, 'x', ...words)).code, 2, words.join(' '));
    await millrace.output(['stream', 'rm', stream, '--force']);
  });

  test('sub ends after --wait, leaves out --ignore, and counts with --report-subjects', async () => {
    const subject = uniqueName('counted');
    const words = [`${subject}.>`, '--ignore', `${subject}.no.*`, '--count', '3'];
    const counting = millrace.start(['sub', ...words, '--report-subjects', '--json']);
    const names = millrace.start(['sub', ...words, '--subjects-only']);
    const silence = millrace.start(['sub', uniqueName('silence'), '--wait', '1ms']);
    await Promise.all([counting.saying('Listening'), names.saying('Listening')]);
    for (const [token, times] of [
      ['a', 2],
      ['no.x', 1],
      ['b', 1],
    ] as const)
      await millrace.output(['pub', `${subject}.${token}`, 'xy', '--count', String(times)]);
    assert.deepEqual(JSON.parse((await counting.ended).stdout), [
      { subject: `${subject}.a`, messages: 2, bytes: 4 },
      { subject: `${subject}.b`, messages: 1, bytes: 2 },
    ]);
    assert.equal((await names.ended).stdout, `${subject}.a\n${subject}.a\n${subject}.b\n`);
    assert.equal((await silence.ended).code, 0);
  });

  test('sub --ack acknowledges messages of a push consumer', async () => {
    const stream = uniqueName('PUSHED');
    const target = uniqueName('target');
    await millrace.output(['stream', 'add', stream]);
    const listener = millrace.start(['sub', target, '--ack', '--count', '1', '--raw']);
    await listener.saying('Listening');
    await millrace.output(['consumer', 'add', stream, 'pusher', '--target', target, '--defaults']);
    await millrace.output(['pub', stream, 'pushed']);
    assert.equal((await listener.ended).stdout, 'pushed');
    await waitFor('the acknowledgement', async () => {
      const info = (await millrace.json(['consumer', 'info', stream, 'pusher'])) as Record<string, unknown>;
      return info['num_ack_pending'] === 0;
    });
    await millrace.output(['stream', 'rm', stream, '--force']);
  });

  test('invalid subjects are refused', async () => {
    for (const subject of ['', 'a b', 'a..b', 'a.*', '>'])
      assert.equal((await millrace.run(['pub', subject, 'x'])).code, 2);
    assert.equal((await millrace.run(['sub', 'a.>.b'])).code, 2);
  });

  test('pub reports a duplicate message id, and a subject without a stream', async () => {
    const stream = uniqueName('DEDUPE');
    await millrace.output(['stream', 'add', stream]);
    const publish = ['pub', stream, 'x', '--header', 'Nats-Msg-Id:1', '--jetstream'];
    assert.equal(await millrace.output(publish), `Stored in ${stream} as 1\n`);
    assert.equal(await millrace.output(publish), `Stored in ${stream} as 1 (duplicate)\n`);
    assert.deepEqual(await millrace.json(publish), { stream, seq: 1, duplicate: true });
    await millrace.output(['stream', 'rm', stream, '--force']);
    const { code, stderr } = await millrace.run(publish);
    assert.deepEqual([code, stderr], [1, `millrace: no stream stores ${stream}\n`]);
  });
});
