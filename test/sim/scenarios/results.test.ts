/** Results that finish their jobs: the rules, full streams, and acks that don't wait for their result. */
import assert from 'node:assert/strict';
import type { Client } from '../clients/client.ts';
import { ackConfirmed, addConsumer, api, type Delivery, fetch, NS_PER_MS } from '../clients/jetstream.ts';
import { deliveryOf, storedPayloads } from '../clients/jetstream.ts';
import { naming, type QueueOptions, ResultQueue } from '../clients/results.ts';
import { createStream, leaderOf, restart, scenario } from '../scenario.ts';
import { apiOf, HUB as SITES, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

const [BAD_REQUEST, FINISHED, NOT_FINISHED, FULL] = [10_003, 10_071, 10_164, 10_077];
const [ONE, THREE] = [{ nodes: 1 }, { nodes: 3 }];
const SHORT_WAIT = { ack_wait: 100 * NS_PER_MS };
const TOO_LARGE = 'x'.repeat(600);
const keys = (count: number): number[] => Array.from({ length: count }, (_, at) => at);

scenario('a result finishes its job once, under each retention and after a restart', THREE, async (stage) => {
  const advisories: string[] = [];
  stage.operator.admin.subscribe('$JS.EVENT.*.CONSUMER.*.*.w', ({ subject }) => advisories.push(subject));
  const finished: [ResultQueue, Delivery][] = [];
  for (const retention of ['workqueue', 'interest', 'limits']) {
    const consumer = { max_ack_pending: 1, sample_freq: '100' };
    const queue = await ResultQueue.create(stage, retention, { jobs: keys(2), stream: { retention }, consumer });
    await stage.addConsumer(`${retention}.next`, { filter_subject: `${retention}.out.>` });
    const job = await queue.next();
    await stage.world.sleep(200);
    advisories.length = 0;
    assert.deepEqual([await queue.finish(job), await queue.finish(job)], ['stored', FINISHED]);
    assert.deepEqual(await queue.payloads(), [...(retention === 'limits' ? ['job0'] : []), 'job1', 'result']);
    assert.ok(await ackConfirmed(queue.client, job));
    assert.deepEqual(advisories, [`$JS.EVENT.METRIC.CONSUMER.ACK.${retention}.w`]);
    assert.equal((await queue.next()).payload, 'job1');
    finished.push([queue, job]);
  }
  await restart(stage, stage.world.nodes);
  for (const [queue, job] of finished) {
    await leaderOf(stage, queue.name);
    assert.deepEqual([await queue.finish(job), await queue.numOpen()], [FINISHED, 1]);
  }
});

scenario('a refusal tells a finished job from one that is not finished', ONE, async (stage) => {
  const { admin } = stage.operator;
  const call = (name: string, body?: object) => (_: Delivery, queue: ResultQueue) =>
    api(admin, name.replace('*', queue.name), body);
  const again = async (job: Delivery, queue: ResultQueue): Promise<void> => {
    await call('CONSUMER.DELETE.*.w')(job, queue);
    await queue.addConsumer();
    await queue.next();
  };
  const cases: [number, (job: Delivery, queue: ResultQueue) => Promise<unknown>, QueueOptions['consumer']?][] = [
    [FINISHED, (job) => ackConfirmed(admin, job)],
    [FINISHED, (job) => admin.request(job.reply, '+TERM')],
    [FINISHED, call('STREAM.MSG.DELETE.*', { seq: 1 })],
    [NOT_FINISHED, (_, queue) => queue.pull(1), { max_deliver: 1, ...SHORT_WAIT }],
    [NOT_FINISHED, (job) => admin.request(job.reply, '+TERM'), { metadata: { 'millrace.dead_letter': 'nowhere' } }],
    [NOT_FINISHED, call('CONSUMER.DELETE.*.w')],
    [NOT_FINISHED, call('CONSUMER.RESET.*.w', { seq: 1 })],
    [NOT_FINISHED, again],
  ];
  for (const [at, [code, end, consumer = {}]] of cases.entries()) {
    const queue = await ResultQueue.create(stage, `Q${at}`, { stream: { retention: 'limits' }, consumer });
    const job = await queue.next();
    await end(job, queue);
    assert.deepEqual([await queue.finish(job), await queue.results()], [code, []], `case ${at}`);
  }
});

scenario('a result for a stream that was created again does not finish its job', ONE, async (stage) => {
  const job = await (await ResultQueue.create(stage, 'Q')).next();
  await api(stage.operator.admin, 'STREAM.DELETE.Q');
  const queue = await ResultQueue.create(stage, 'Q');
  await queue.next();
  assert.deepEqual([await queue.finish(job), await queue.numOpen()], [NOT_FINISHED, 1]);
});

scenario('any other refusal of a result leaves its job open', ONE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q', { stream: { max_msg_size: 500 } });
  const job = await queue.next();
  assert.equal(await queue.finish(job, TOO_LARGE), 10_054);
  assert.equal(await queue.finish(job, 'r', { 'Nats-Expected-Last-Sequence': 7 }), NOT_FINISHED);
  assert.equal(await queue.publish('in.b', 'job', naming(job)), BAD_REQUEST);
  for (const reply of ['x', '$JS.ACK.Q.w.1.1.1.0.0', job.reply.replace('Q', 'OTHER'), `${job.reply}.1`])
    assert.equal(await queue.finish({ reply }), BAD_REQUEST, reply);
  assert.equal(await queue.publish('out.a', 'first', { 'Nats-Msg-Id': 'x' }), 'stored');
  assert.equal(await queue.finish(job, 'r', { 'Nats-Msg-Id': 'x' }), 'duplicate');
  assert.deepEqual([await queue.numOpen(), await queue.finish(job)], [1, 'stored']);

  await addConsumer(queue.client, 'Q.plain', { filter_subject: 'Q.plain' });
  await queue.publish('plain', 'job');
  const [plain] = await fetch(stage.world, queue.client, { consumer: 'Q.plain', batch: 1, expiresMs: 100 });
  assert.equal(await queue.finish(plain!), BAD_REQUEST);
  assert.ok(await ackConfirmed(queue.client, plain!));
});

scenario(
  'a result names its job in the long layout too',
  { ...ONE, settings: 'feature_flags { js_ack_fc_v2: true }' },
  async (stage) => {
    const queue = await ResultQueue.create(stage, 'Q');
    const job = await queue.next();
    assert.equal(job.reply.split('.').length, 12);
    assert.deepEqual([await queue.finish(job), await queue.payloads()], ['stored', ['result']]);
  },
);

scenario('the first result wins, from whichever attempt, and frees its key and its worker', THREE, async (stage) => {
  const metadata = { 'millrace.order_by': 'subject', 'millrace.max_per_worker': '1' };
  const queue = await ResultQueue.create(stage, 'Q', { jobs: ['a', 'a'], consumer: { ...SHORT_WAIT, metadata } });
  const attempts = [await queue.next(), await queue.next()];
  const answers = await Promise.all(attempts.map((job) => queue.finish(job, `attempt ${job.attempt}`)));
  assert.deepEqual([answers, await queue.results()], [['stored', FINISHED], ['attempt 1']]);
  assert.equal((await queue.next()).payload, 'job1');
});

scenario('an atomic batch finishes all the jobs that it names, or none', THREE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q', { jobs: keys(3) });
  const [a = {}, b = {}, c = {}] = (await queue.pull(3)).map(naming);
  assert.equal(await queue.batch([{}, a, b, a]), 'stored');
  assert.equal(await queue.batch([c, {}, a]), FINISHED);
  assert.equal(await queue.batch([{}, { ...c, 'Nats-Batch-Commit': 'eob' }]), 10_200);
  assert.deepEqual([await queue.payloads(), await queue.numOpen()], [['job2', 'r0', 'r1', 'r2', 'r3'], 1]);
});

scenario('a result in a fast batch finishes its job, and its repeat is a duplicate', ONE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q', { stream: { allow_batched: true } });
  const headers = { ...naming(await queue.next()), 'Nats-Msg-Id': 'x' };
  const [inbox, answers] = [queue.client.newInbox(), [] as string[]];
  queue.client.subscribe(`${inbox}.>`, ({ payload }) => answers.push(payload));
  for (const id of ['first', 'again']) {
    queue.client.publish('Q.out.a', 'r', { reply: `${inbox}.${id}.10.fail.1.0.$FI`, headers });
    queue.client.publish('Q.out.a', id, { reply: `${inbox}.${id}.10.fail.2.2.$FI` });
    await stage.world.sleep(100);
  }
  assert.deepEqual(await queue.payloads(), ['r', 'first', 'again'], answers.join());
});

scenario('a job whose term races its result gets either the result or a dead letter', THREE, async (stage) => {
  await createStream(stage, 'DEAD', { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  const consumer = { metadata: { 'millrace.dead_letter': 'dead' } };
  const queue = await ResultQueue.create(stage, 'Q', { jobs: keys(30), consumer });
  for (const [at, job] of (await queue.pull(30)).entries()) {
    queue.client.publish(job.reply, '+TERM');
    await stage.world.sleep(at);
    await queue.finish(job, `r${at}`);
  }
  await stage.world.sleep(1000);
  const [results, letters] = [await queue.payloads(), await storedPayloads(queue.client, 'DEAD')];
  const ended = [...results, ...letters].map((payload) => Number(payload.replace(/\D+/, '')));
  assert.deepEqual(
    ended.toSorted((a, b) => a - b),
    keys(30),
  );
  assert.ok(results.length > 0 && letters.length > 0);
});

scenario('results take a full queue beyond its limit only once', ONE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q', { jobs: keys(3), stream: { max_msgs: 3, discard: 'new' } });
  const [a, b, c] = await queue.pull(3);
  assert.equal(await queue.finish(a!), 'stored');
  assert.equal(await queue.batch([{}, {}, naming(b!)]), 'stored');
  assert.equal(await queue.batch([{}, naming(c!)]), FULL);
  assert.deepEqual([await queue.finish(c!), await queue.publish('in.d', 'job')], ['stored', FULL]);

  const log = await ResultQueue.create(stage, 'L', { stream: { retention: 'limits', max_msgs: 1, discard: 'new' } });
  assert.deepEqual([await log.finish(await log.next()), await log.numOpen()], [FULL, 1]);

  const dropping = await ResultQueue.create(stage, 'D', { jobs: keys(2), stream: { max_msgs: 2 } });
  await dropping.finish((await dropping.pull(2))[1]!);
  assert.deepEqual(await dropping.payloads(), ['job0', 'result']);
});

scenario('a job that its result would also replace makes room only once', ONE, async (stage) => {
  const stream = { max_msgs: 2, discard: 'new', allow_rollup_hdrs: true };
  const consumer = { metadata: { 'millrace.results': 'Q.>' } };
  const queue = await ResultQueue.create(stage, 'Q', { jobs: ['a', 'b'], stream, consumer });
  const [a, b] = await queue.pull(2);
  assert.equal(await queue.batch([{}, naming(a!)]), 'stored');
  for (const [at, subject] of ['in.b', 'in.*'].entries()) {
    const batch = { 'Nats-Batch-Id': `own${at}`, 'Nats-Batch-Sequence': 1 };
    queue.client.publish('Q.out.b', 'further', { headers: batch });
    const commit = { ...batch, 'Nats-Batch-Sequence': 2, 'Nats-Batch-Commit': 1, 'Nats-Rollup': 'sub' };
    assert.equal(await queue.publish(subject, 'r', { ...commit, ...naming(b!) }), FULL, subject);
  }
});

const SMALL = 'SMALL { jetstream { max_file: 64KB }, users: [{ user: small, password: secret }] }';
scenario(
  'a full account accepts a result that is no larger than its job',
  { ...ONE, accounts: SMALL },
  async (stage) => {
    const client = stage.client('owner', { user: 'small' });
    const queue = await ResultQueue.create(stage, 'Q', { jobs: [], client });
    for (const bytes of [5000, 100]) while ((await queue.publish('in.a', 'job'.padEnd(bytes))) === 'stored');
    const [a, b] = await queue.pull(2);
    assert.equal(await queue.finish(a!, 'r'.repeat(6000)), 10_002);
    assert.equal(await queue.finish(a!, 'r'.repeat(4800)), 'stored');
    assert.equal(await queue.batch([{}, naming(b!)]), 'stored');
  },
);

type Pull = (worker: Client) => Promise<Delivery[]>;

/** Acks each job in the same turn as its result. Every third result is refused, so its job must stay. */
async function ackEarly(stage: Stage, connect: () => Client, pull?: Pull): Promise<void> {
  const options = { jobs: keys(30), stream: { max_msg_size: 500 } };
  const queue = await ResultQueue.create(stage, 'Q', options);
  const leader = await leaderOf(stage, 'Q');
  const worker = connect();
  await stage.eventually('the worker reaches the stream', async () => {
    return (await queue.finish({ reply: 'x' }, '', {}, worker)) === BAD_REQUEST;
  });
  const answers = (await (pull?.(worker) ?? queue.pull(30))).map(async (job, at) => {
    const [payload, size] = at % 3 === 0 ? [TOO_LARGE, { 'Nats-Expected-Stream': 'OTHER' }] : ['r', {}];
    const sending = at % 2 === 0 ? queue.finish(job, payload, {}, worker) : queue.batch([naming(job), size], worker);
    const confirming = ackConfirmed(worker, job);
    return [(await sending) === 'stored', await confirming];
  });
  assert.deepEqual(
    await Promise.all(answers),
    keys(30).map((at) => [at % 3 > 0, at % 3 > 0]),
    leader.name,
  );
  assert.equal(await queue.numOpen(), 10);
}

for (const at of keys(3)) {
  scenario(`an ack at node ${at + 1} ends no job before its result is stored`, THREE, (stage) =>
    ackEarly(stage, () => stage.client('worker', { node: stage.world.nodes[at]!, stays: true })),
  );
}

const HUB = { ...THREE, jetstream: 'domain: core', settings: 'leafnodes { port: 7422, compression: off }' };
scenario('an ack from a leaf node ends no job before its result is stored', HUB, (stage) =>
  ackEarly(stage, () => {
    const url = `nats://app:secret@${stage.world.nodes[0]!.host}:7422`;
    const leaf = stage.world.addOutsider('leaf', '192.0.2.50', `leafnodes { remotes: [{ url: "${url}" }] }`);
    leaf.start();
    return stage.client('worker', { node: leaf, stays: true });
  }),
);

scenario(
  'an ack from a leaf node with a stream of the same name waits for its result too',
  { ...SITES, ...ONE },
  async (stage) => {
    const worker = stage.client('worker', { node: startEdge(stage.world, 'west'), stays: true });
    await createStream(stage, 'Q', { subjects: ['local'] }, worker);
    const [inbox, jobs] = [worker.newInbox(), [] as Delivery[]];
    worker.subscribe(inbox, (message) => jobs.push(deliveryOf(message)));
    await ackEarly(
      stage,
      () => worker,
      async () => {
        worker.publish(`${apiOf('hub')}.CONSUMER.MSG.NEXT.Q.w`, '30', { reply: inbox });
        await stage.eventually('the worker has all jobs', () => Promise.resolve(jobs.length === 30));
        return jobs;
      },
    );
  },
);

const IMPORTING = {
  ...THREE,
  app: 'exports: [{ service: "Q.out.>" }, { service: "$JS.ACK.>" }]',
  accounts: `GUEST {
    users: [{ user: guest, password: secret }]
    imports: [{ service: { account: APP, subject: "Q.out.>" } }, { service: { account: APP, subject: "$JS.ACK.>" } }]
  }`,
};
scenario('an ack through an import ends no job before its result is stored', IMPORTING, (stage) =>
  ackEarly(stage, () => stage.client('worker', { user: 'guest' })),
);

scenario('after a refused result only a term, or another result, ends the delivery', ONE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q', { jobs: keys(4), stream: { max_msg_size: 500 } });
  const [a, b, c, d] = await queue.pull(4);
  for (const job of [a!, b!]) await queue.finish(job, TOO_LARGE);
  assert.deepEqual([await ackConfirmed(queue.client, a!), await queue.numOpen()], [false, 4]);
  await queue.client.request(a!.reply, '+TERM');
  assert.equal(await queue.finish(b!, 'r', { 'Nats-Msg-Id': 'x' }), 'stored');
  assert.ok(await ackConfirmed(queue.client, b!));
  // A duplicate finishes nothing, and a job may need no result, so these acks count.
  const duplicate = queue.finish(c!, 'r', { 'Nats-Msg-Id': 'x' });
  assert.ok((await ackConfirmed(queue.client, c!)) && (await ackConfirmed(queue.client, d!)));
  assert.deepEqual([await duplicate, await queue.payloads()], ['duplicate', ['r']]);
});

scenario('an ack ends no job whose result went to another stream', ONE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q');
  const other = await ResultQueue.create(stage, 'OTHER');
  const job = await queue.next();
  const answers = await Promise.all([other.finish(job), ackConfirmed(queue.client, job)]);
  assert.deepEqual([...answers, await queue.numOpen()], [BAD_REQUEST, false, 1]);
  assert.equal(await queue.finish(job), 'stored');
  assert.ok(await ackConfirmed(queue.client, job));
});

scenario('an ack waits for its own batch, although an earlier one has the same id', ONE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q', { jobs: keys(2) });
  const part = (seq: number) => ({ 'Nats-Batch-Id': 'same', 'Nats-Batch-Sequence': seq });
  const confirmed = (await queue.pull(2)).map((job, at) => {
    const last = { ...part(2), 'Nats-Batch-Commit': 1, 'Nats-Expected-Stream': at === 0 ? 'Q' : 'OTHER' };
    queue.client.publish('Q.out.a', 'r', { headers: { ...part(1), ...naming(job) } });
    queue.client.publish('Q.out.a', 'r', { headers: last });
    return ackConfirmed(queue.client, job);
  });
  assert.deepEqual([await Promise.all(confirmed), await queue.numOpen()], [[true, false], 1]);
});

scenario('an ack ends no job whose result is lost with its leader, or waits in an open batch', THREE, async (stage) => {
  const queue = await ResultQueue.create(stage, 'Q', { jobs: keys(2), consumer: { ack_wait: 600e9 } });
  const leader = await leaderOf(stage, 'Q');
  const worker = stage.client('worker', { node: stage.world.nodes.find((node) => node !== leader)!, stays: true });
  const [a, b] = await queue.pull(2);
  await worker.connected();
  worker.publish('Q.out.a', 'r', { headers: { ...naming(b!), 'Nats-Batch-Id': 'open', 'Nats-Batch-Sequence': 1 } });
  worker.publish(b!.reply);
  await stage.world.sleep(100);
  worker.publish('Q.out.a', 'r', { headers: naming(a!) });
  worker.publish(a!.reply);
  await restart(stage, [leader]);
  await stage.world.sleep(70_000);
  assert.equal((await queue.results()).length + (await queue.numOpen())!, 2);
});
