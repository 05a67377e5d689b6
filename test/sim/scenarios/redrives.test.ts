/** Tests random selections of dead letters against a list, in a stream that holds those of several consumers. */
import assert from 'node:assert/strict';
import { api, fetch, streamInfo } from '../clients/jetstream.ts';
import { scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const CONSUMERS = ['A.one', 'A.two', 'B.one'];
const JOBS = 8;

interface Letter {
  readonly consumer: string;
  readonly subject: string;
  readonly seq: number;
  readonly reason: string;
  readonly payload: string;
}

/** Lets jobs of each consumer die, one after the other. */
async function killJobs(stage: Stage): Promise<Letter[]> {
  const { world, random, operator } = stage;
  const letters: Letter[] = [];
  for (const consumer of random.shuffled(CONSUMERS.flatMap((each) => Array<string>(JOBS).fill(each)))) {
    const [subject, payload] = [`${consumer}.${random.below(2)}`, `job ${letters.length}`];
    const reason = random.pick(['term', 'max_deliver']);
    await operator.admin.request(subject, payload, { headers: { 'Nats-Msg-Id': payload, Colour: 'red' } });
    const [job] = await fetch(world, operator.admin, { consumer, batch: 1, expiresMs: 1000 });
    await operator.admin.request(job!.reply, reason === 'term' ? '+TERM' : '-NAK');
    letters.push({ consumer, subject, seq: job!.seq, reason, payload });
    await holds(stage, letters);
    const { message } = (await api<{ message: { hdrs: string } }>(operator.admin, 'STREAM.MSG.GET.DEAD', {
      last_by_subj: `dead.${subject}`,
    }))!;
    const [stream, name] = consumer.split('.');
    const added = {
      Stream: stream,
      Consumer: name,
      Sequence: job!.seq,
      Subject: subject,
      Deliveries: 1,
      Reason: reason,
    };
    const lines = Object.entries(added).map(([fact, value]) => `Millrace-Dead-${fact}: ${value}`);
    for (const line of [...lines, `Millrace-Original-Nats-Msg-Id: ${payload}`, 'Colour: red'])
      assert.ok(atob(message.hdrs).split('\r\n').includes(line), `the letter lacks ${line}`);
  }
  return letters;
}

function holds(stage: Stage, { length }: readonly Letter[]): Promise<boolean> {
  return stage.eventually(`DEAD has ${length} letters`, async () => {
    return (await streamInfo(stage.operator.admin, 'DEAD'))?.state.messages === length;
  });
}

scenario('a redrive sends back exactly the letters that it selects', { nodes: 3 }, async (stage) => {
  const { world, random, operator } = stage;
  await stage.addStream('DEAD', { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
  for (const name of ['A', 'B']) await stage.addStream(name, { subjects: [`${name}.>`], retention: 'workqueue' });
  const metadata = { 'millrace.dead_letter': 'dead' };
  for (const consumer of CONSUMERS)
    await stage.addConsumer(consumer, { filter_subject: `${consumer}.*`, max_deliver: 1, metadata });
  let letters = await killJobs(stage);
  const maybe = <T>(value: T): T | undefined => (random.chance(0.4) ? value : undefined);
  while (letters.length > 0) {
    const { consumer } = random.pick(letters);
    const request = {
      subject: maybe(`*.*.${random.below(2)}`),
      sequences: maybe([1, 2, 3].map(() => random.pick(letters).seq)),
      reason: maybe(random.pick(letters).reason),
      count: maybe(random.integer(1, 3)),
      from: maybe('DEAD'),
      to: maybe(`${consumer}.again`),
      dry_run: maybe(true),
    };
    const chosen = letters
      .filter((each) => each.consumer === consumer && each.reason === (request.reason ?? each.reason))
      .filter(
        ({ subject, seq }) =>
          subject.endsWith(request.subject?.at(-1) ?? '') && request.sequences?.includes(seq) !== false,
      )
      .slice(0, request.count);
    const report = await api<Record<string, unknown>>(operator.admin, `CONSUMER.REDRIVE.${consumer}`, request);
    assert.deepEqual([report?.['redriven'], report?.['skipped']], [chosen.length, 0], JSON.stringify(request));
    const sent = request.dry_run ? [] : chosen;
    const jobs = await fetch(world, operator.admin, { consumer, batch: JOBS, expiresMs: 50 });
    assert.deepEqual(
      jobs.map(({ subject, payload }) => [subject, payload]),
      sent.map(({ subject, payload }) => [request.to ?? subject, payload]),
    );
    for (const { reply } of jobs) await operator.admin.request(reply, '+ACK');
    letters = letters.filter((each) => !sent.includes(each));
    await holds(stage, letters);
  }
});
