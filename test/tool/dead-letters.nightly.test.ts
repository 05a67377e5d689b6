/** Dead letters from end to end: the options that set them up, the copies that the server makes, and `redrive`. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect, headers, type Msg, type NatsConnection, type StoredMsg } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { commandLine, shellWords } from './command-line.ts';

interface Info {
  readonly config: { readonly metadata: Readonly<Record<string, string>> };
  readonly state: { readonly messages: number; readonly last_seq: number };
  readonly millrace: Readonly<Record<string, unknown>>;
}

const millrace = commandLine();
let connection: Promise<NatsConnection> | undefined;
const directory = temporaryDirectory('dead');
after(async () => {
  await (await connection)?.close();
});

const client = (): Promise<NatsConnection> => (connection ??= connect({ servers: millrace.url }));
const run = (line: string): Promise<string> => millrace.output(shellWords(line));
const info = async (line: string): Promise<Info> => (await millrace.json(shellWords(line))) as Info;

async function message(stream: string, seq: number): Promise<StoredMsg> {
  const { streams } = await (await client()).jetstreamManager(PATIENT);
  return waitFor(`message ${seq} of ${stream}`, () => streams.getMessage(stream, { seq }));
}

function headersOf({ header }: StoredMsg): Record<string, string> {
  return Object.fromEntries(header.keys().map((name) => [name, header.values(name).join('|')]));
}

function holding(stream: string, count: number): Promise<unknown> {
  return waitFor(`${count} in ${stream}`, async () => (await info(`stream info ${stream}`)).state.messages === count);
}

/** A work queue `name` whose consumer `c` has dead letters, and with `target` the stream `<name>_DEAD` for them. */
async function addQueue(name: string, options = '', target: string | false = ''): Promise<void> {
  await run(`stream add ${name} --subjects ${name}.> --retention workqueue ${options}`);
  await run(`consumer add ${name} c --dead-letter dead --max-deliver 2`);
  if (target !== false) await run(`stream add ${name}_DEAD --subjects dead.${name}.> --accept-dead-letters ${target}`);
}

test('options set and remove the settings, info shows them, and a configuration that is sent back is no edit', async () => {
  await run('stream add SET --subjects set.> --reads linearizable --accept-dead-letters');
  await run(
    'consumer add SET c --order-by tokens:2,3 --order-window 9 --nak-delay 1s,1m --dead-letter d --dead-letter-on term',
  );
  assert.match(await run('stream info SET'), /Reads: +linearizable\n +Dead letters: +accepted\n/);
  assert.match(await run('consumer info SET c'), /Ordered by: +tokens:2,3\n +Order window: +9\n[^]*Blocked keys: +0\n/);
  const { config } = await info('consumer info SET c');
  assert.equal(config.metadata['_millrace.active'], 'dead_letter,nak_delay,order_by');
  for (const [call, body] of [
    ['CONSUMER.CREATE.SET.c', { stream_name: 'SET', action: 'create', config }],
    ['STREAM.CREATE.SET', (await info('stream info SET')).config],
  ] as const) {
    const answer = await (await client()).request(`$JS.API.${call}`, JSON.stringify(body), PATIENT);
    assert.doesNotMatch(answer.string(), /"error"/);
  }
  const edited = await info('consumer edit SET c --order-by none --dead-letter none --max-delayed 5 --force');
  assert.equal(edited.config.metadata['_millrace.active'], 'max_delayed,nak_delay');
  const plain = await info('stream edit SET --reads plain --no-accept-dead-letters --force');
  assert.deepEqual(
    Object.entries(plain.config.metadata).filter(([key]) => key.startsWith('millrace')),
    [['millrace.reads', 'plain']],
  );
});

test('a dead letter has the payload, the headers and the facts of its message, and only its stream gets it', async () => {
  await addQueue('COPY');
  const overhearing = (await client()).subscribe('dead.>');
  await (await client()).flush();
  await run('pub COPY.a one --msg-id mine -H Trace:x -H Nats-Expected-Stream:COPY');
  const original = await millrace.json(['stream', 'get', 'COPY', '1']);
  await run('consumer next COPY c --nak --count 2');
  const letter = await message('COPY_DEAD', 1);
  const { 'Nats-Msg-Id': id, ...others } = headersOf(letter);
  assert.deepEqual([letter.subject, letter.string()], ['dead.COPY.a', 'one']);
  assert.match(id!, /^COPY\.\w{8}\.c\.1$/);
  assert.deepEqual(others, {
    'Millrace-Dead-Stream': 'COPY',
    'Millrace-Dead-Consumer': 'c',
    'Millrace-Dead-Sequence': '1',
    'Millrace-Dead-Subject': 'COPY.a',
    'Millrace-Dead-Time': (original as { readonly message: { readonly time: string } }).message.time,
    'Millrace-Dead-Deliveries': '2',
    'Millrace-Dead-Reason': 'max_deliver',
    'Millrace-Original-Nats-Msg-Id': 'mine',
    'Millrace-Original-Nats-Expected-Stream': 'COPY',
    Trace: 'x',
  });
  await holding('COPY', 0);
  await (await client()).flush();
  assert.equal(overhearing.getReceived(), 0);
});

test('a dead message waits for a stream that accepts it, also through a backup, and holds up no other', async () => {
  await addQueue('WAIT', '', false);
  await run('stream add WAIT_DEAD --subjects dead.WAIT.> --max-msg-size 1000');
  const advisories = (await client()).subscribe('$JS.EVENT.ADVISORY.CONSUMER.DEAD_LETTER_FAILED.WAIT.c', { max: 1 });
  await (await client()).flush();
  await run(`pub WAIT.large ${'x'.repeat(1000)} -J`);
  await run('pub WAIT.small x -J');
  await run('consumer next WAIT c --term --count 2');
  for await (const advisory of advisories) assert.match(advisory.string(), /"stream_seq":1,"error":"no stream with/);
  assert.equal((await info('consumer info WAIT c')).millrace['num_dead'], 2);
  await run(`stream backup WAIT ${directory}/wait --consumers`);
  await run('stream rm WAIT --force');
  await run('stream edit WAIT_DEAD --accept-dead-letters --force');
  await run(`stream restore ${directory}/wait`);
  assert.equal((await message('WAIT_DEAD', 1)).subject, 'dead.WAIT.small');
  await holding('WAIT', 1);
  assert.match(
    await run('consumer info WAIT c'),
    /sent: +1\n.*\n +Dead letter problem: +stream WAIT_DEAD: message size/,
  );
  await run('stream edit WAIT_DEAD --max-msg-size unlimited --force');
  await holding('WAIT', 0);
  await holding('WAIT_DEAD', 2);
});

test('a cycle through two streams ends after four copies, and the last one stays', async () => {
  const nats = await client();
  for (const [name, prefix] of [
    ['ping', 'pong'],
    ['pong', 'ping'],
  ]) {
    nats.subscribe(`worker.${name}`, { callback: (_, delivery) => void delivery.respond('+TERM') });
    await nats.flush();
    await run(`stream add ${name} --subjects ${name}.> --retention workqueue --accept-dead-letters`);
    await run(`consumer add ${name} c --target worker.${name} --dead-letter ${prefix}`);
  }
  await run('pub ping.a ball -J');
  await waitFor('the end of the cycle', async () => /cycle/.test(await run('consumer info ping c')));
  assert.equal((await message('ping', 3)).subject, 'ping.pong.ping.pong.ping.a');
  assert.equal((await info('stream info pong')).state.last_seq, 2);
});

test('redrive sends the chosen dead letters back with their own headers, and then the rest', async () => {
  await addQueue('BACK');
  await run('pub "BACK.{{Count}}" "m{{Count}}" --count 4 -J -H Trace:x');
  await run('consumer next BACK c --term --count 4');
  await holding('BACK', 0);
  assert.equal(await run('consumer redrive BACK c --dry-run'), 'Would send 4 dead letters back to BACK.\n');
  assert.match(await run('consumer redrive BACK c --reason max_deliver'), /^Sent 0 /);
  assert.match(await run('consumer redrive BACK c --subject BACK.3'), /^Sent 1 /);
  assert.match(await run('consumer redrive BACK c --sequence 2,4 --count 1'), /^Sent 1 /);
  assert.match(await run('consumer redrive BACK c'), /^Sent 2 /);
  const back = await Promise.all([5, 6, 7, 8].map((seq) => message('BACK', seq)));
  assert.deepEqual(
    back.map((each) => `${each.subject} ${each.string()}`),
    ['BACK.3 m3', 'BACK.2 m2', 'BACK.1 m1', 'BACK.4 m4'],
  );
  assert.deepEqual(
    back[0]!.header.keys().filter((name) => !name.startsWith('Nats-')),
    ['Trace'],
  );
  await holding('BACK_DEAD', 0);
});

test('a redrive that ended before its deletes sends nothing twice, even after the duplicate window', async () => {
  await addQueue('AGAIN', '--dupe-window 100ms');
  await run('pub AGAIN.a job -J');
  await run('consumer next AGAIN c --term');
  await holding('AGAIN', 0);
  await run(`stream backup AGAIN_DEAD ${directory}/again`);
  await run('consumer redrive AGAIN c');
  await run('stream rm AGAIN_DEAD --force');
  await run(`stream restore ${directory}/again`);
  const js = (await client()).jetstream(PATIENT);
  const clock = (): Promise<{ readonly duplicate: boolean }> => js.publish('AGAIN.clock', '', { msgID: 'clock' });
  await clock();
  await waitFor('the end of the duplicate window', async () => !(await clock()).duplicate);
  const { last_seq: last } = (await info('stream info AGAIN')).state;
  await run('consumer redrive AGAIN c');
  assert.equal((await info('stream info AGAIN')).state.last_seq, last);
  await holding('AGAIN_DEAD', 0);
});

test('redrive publishes on no subject outside the stream, whatever a dead letter says', async () => {
  await addQueue('OUT');
  await run(
    'pub dead.OUT.a x -J -H Millrace-Dead-Stream:OUT -H Millrace-Dead-Consumer:c -H Millrace-Dead-Subject:other',
  );
  await assert.rejects(run('consumer redrive OUT c'), /message 1 of OUT_DEAD: OUT does not have the subject other/);
  await run('consumer redrive OUT c --to OUT.a');
  assert.equal((await message('OUT', 1)).subject, 'OUT.a');
});

test('redrive passes over a dead letter that is refused, and applies no subject transform twice', async () => {
  await addQueue('PART', '--transform-source PART.* --transform-destination PART.v1.$1 --max-msg-size 300');
  await run(`pub PART.large ${'x'.repeat(290)} -J`);
  await run('pub PART.small x -J');
  await run('consumer next PART c --term --count 2');
  await holding('PART', 0);
  await assert.rejects(run('consumer redrive PART c'), /message 1 of PART_DEAD: message size/);
  assert.equal((await message('PART', 3)).subject, 'PART.v1.small');
  await holding('PART_DEAD', 1);
});

/** Lets `count` jobs of the queue die one after the other. */
async function killJobs(queue: string, count: number, subjectOf: (at: number) => string): Promise<void> {
  const nats = await client();
  for (let at = 0; at < count; at++) {
    await nats.jetstream(PATIENT).publish(subjectOf(at), `job ${at}`);
    const job = await nats.request(`$JS.API.CONSUMER.MSG.NEXT.${queue}.c`, '', { ...PATIENT, noMux: true });
    await nats.request(job.reply!, '+TERM', PATIENT);
    await holding(queue, 0);
  }
}

test('100 letters go back into a queue with room for 20 in five runs, and each job arrives once', async () => {
  await addQueue('ROOM');
  await run('pub ROOM.a "{{Count}}" --count 100 -J');
  await run('consumer next ROOM c --term --count 100');
  await holding('ROOM', 0);
  await run('stream edit ROOM --max-msgs 20 --force');
  const dry = await millrace.run(shellWords('consumer redrive ROOM c --dry-run'));
  assert.match(dry.stderr, /ROOM now has room for 20 messages/);
  const done: string[] = [];
  for (let left = 80; left >= 0; left -= 20) {
    const { code, stdout, stderr } = await millrace.run(shellWords('consumer redrive ROOM c'));
    assert.deepEqual([code, stdout], [left > 0 ? 1 : 0, 'Sent 20 dead letters back to ROOM.\n']);
    if (left > 0) assert.match(stderr, new RegExp(`${left} dead letters can't go back:\n.*maximum messages exceeded`));
    assert.equal((await info('stream info ROOM_DEAD')).state.messages, left);
    for (let seq = done.length + 101; seq <= 200 - left; seq++) done.push((await message('ROOM', seq)).string());
    await run('stream purge ROOM --force');
  }
  assert.equal(new Set(done).size, 100);
});

for (const [queue, limit, options, fitting, problem] of [
  ['BYTES', '--max-bytes 400', '', 3, 'maximum bytes'],
  ['EACH', '--max-msgs-per-subject 1', '', 2, 'per subject'],
  ['NEW', '--max-msgs-per-subject 2 --discard new', '', 4, 'per subject'],
  [
    'TO',
    '--max-msgs-per-subject 3 --transform-source TO.* --transform-destination TO.v1.$1',
    '--to TO.0',
    3,
    'per subject',
  ],
] as const) {
  test(`a redrive pushes no job out of a queue with ${limit}`, async () => {
    await addQueue(queue, limit);
    await killJobs(queue, 6, (at) => `${queue}.${at % 2}`);
    for (let round = 0; round < 2; round++) {
      await assert.rejects(run(`consumer redrive ${queue} c ${options}`), new RegExp(problem));
      const { state } = await info(`stream info ${queue}`);
      assert.deepEqual([state.messages, state.last_seq], [fitting, 6 + fitting]);
      assert.equal((await info(`stream info ${queue}_DEAD`)).state.messages, 6 - fitting);
    }
  });
}

test('a dead letter stays until an interest stream has a consumer for its job', async () => {
  await addQueue('WANT', '--retention interest');
  await run('pub WANT.a job -J');
  await run('consumer next WANT c --term');
  await holding('WANT', 0);
  await run('consumer rm WANT c --force');
  await assert.rejects(run('consumer redrive WANT c --from WANT_DEAD'), /none wants this one/);
  await run('consumer add WANT other');
  assert.match(await run('consumer redrive WANT c --from WANT_DEAD'), /^Sent 1 /);
  await holding('WANT', 1);
});

test('a dead letter has the text of its term, and no header of a publisher keeps it from being stored', async () => {
  await addQueue('WHY');
  const forged = headers();
  for (let hop = 0; hop < 5; hop++) forged.append('Millrace-Dead-Stream', 'X');
  forged.set('Long', 'x'.repeat(65_200));
  const nats = await client();
  await nats.jetstream(PATIENT).publish('WHY.a', 'job', { headers: forged });
  (await nats.request('$JS.API.CONSUMER.MSG.NEXT.WHY.c', '', { ...PATIENT, noMux: true })).respond(
    '+TERM no such\r\nNats-Rollup: café',
  );
  const { header } = await message('WHY_DEAD', 1);
  assert.deepEqual(
    ['Detail', 'Dropped-Headers'].map((name) => header.get(`Millrace-Dead-${name}`)),
    ['no such Nats-Rollup: café', '1'],
  );
});

test('jobs that reach their age or time to live unprocessed become dead letters, and the others just expire', async () => {
  await run('stream add AGE --subjects AGE.> --max-age 1500ms --allow-msg-ttl');
  await run('consumer add AGE c --filter AGE.job.* --dead-letter dead --dead-letter-on expired');
  const nats = await client();
  const timed = headers();
  timed.set('Nats-TTL', '1s');
  for (const name of ['job.done', 'job.running', 'job.waiting', 'other']) nats.publish(`AGE.${name}`);
  await nats.jetstream(PATIENT).publish('AGE.job.timed', '', { headers: timed });
  const next = (): Promise<Msg> => nats.request('$JS.API.CONSUMER.MSG.NEXT.AGE.c', '', { ...PATIENT, noMux: true });
  (await next()).respond();
  await next();
  await holding('AGE', 3);
  await run('stream add AGE_DEAD --subjects dead.AGE.> --accept-dead-letters');
  await holding('AGE', 0);
  const letters = await Promise.all([1, 2, 3].map((seq) => message('AGE_DEAD', seq)));
  const facts = letters.map(({ subject, header }) =>
    [subject, header.get('Millrace-Dead-Reason'), header.get('Millrace-Dead-Deliveries')].join(' '),
  );
  assert.deepEqual(facts.sort(), [
    'dead.AGE.job.running expired 1',
    'dead.AGE.job.timed expired 0',
    'dead.AGE.job.waiting expired 0',
  ]);
  assert.equal((await info('stream info AGE_DEAD')).state.messages, 3);
});

test('the command line warns of prefetching, unlimited attempts and a missing dead-letter stream', async () => {
  await run('stream add WARN --subjects WARN.>');
  const warnings = async (line: string): Promise<string> => (await millrace.run(shellWords(line))).stderr;
  assert.match(
    await warnings('consumer add WARN c --dead-letter warned'),
    /--max-per-worker[^]*unlimited[^]*no stream/,
  );
  await run('stream add WARN_DEAD --subjects warned.> --accept-dead-letters');
  assert.equal(await warnings('consumer edit WARN c --max-per-worker 2 --max-deliver 3 --rate 30/m --force'), '');
});
