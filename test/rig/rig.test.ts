/** Tests the parts that all runs share: the course of a trial, its report, the options, and the steady client. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { amount, count, flag, parse, someOf, UsageError } from './options.ts';
import { reportLines } from './report.ts';
import { SteadyClient } from './steady-client.ts';
import { isBroken, trial, type Findings } from './trial.ts';

/** Runs a trial whose parts only note that they were called. */
async function runWith(faults: () => Findings) {
  const events: string[] = [];
  const report = await trial({
    name: 'kill',
    cluster({ atEnd }) {
      atEnd(() => events.push('nodes stop'));
      return Promise.resolve({ nodes: [{ name: 'n1', log: () => Promise.resolve('Healthcheck\nlast words') }] });
    },
    load(_, { atEnd }) {
      atEnd(() => events.push('clients close'));
      return Promise.resolve({ finish: () => Promise.resolve(events.push('load finishes')) });
    },
    faults: () => Promise.resolve(faults()),
    checkers: [() => ({ figures: { 'events before the check': events.length }, promises: { 'nothing is lost': [] } })],
  }).run((line) => events.push(line));
  return { report, events };
}

test('a trial finishes its load before the checkers run, and releases its parts in reverse order', async () => {
  const { report, events } = await runWith(() => ({ figures: { faults: 2 } }));
  assert.deepEqual(events, ['load finishes', 'clients close', 'nodes stop']);
  assert.deepEqual(report.figures, { faults: 2, 'events before the check': 1 });
  assert.equal(isBroken(report), false);
});

test('an error breaks a trial, which prints the ends of the logs and still releases its parts', async () => {
  const { report, events } = await runWith(() => assert.fail('no leader'));
  assert.deepEqual(events, ['--- n1\nlast words', 'clients close', 'nodes stop']);
  assert.match(report.promises['the trial runs to its end']![0]!, /no leader/);
  assert.equal(isBroken(report), true);
});

test('a report has a column for each trial, and lists the cases of a broken promise', () => {
  const lines = reportLines([
    { name: 'stop', figures: { pause: 0.26 }, promises: { kept: [] } },
    { name: 'kill', figures: {}, promises: { kept: ['message 7'] } },
  ]);
  const table = ['       stop      kill', 'pause   0.3          ', 'kept   held  BROKEN 1'];
  assert.deepEqual(lines, [...table, '', 'kill, broken: kept', '  message 7']);
});

test('options have their defaults, and refuse values of another kind', () => {
  const options = { rounds: count(5, ''), minutes: amount(10, ''), plain: flag(''), only: someOf(['a', 'b'], '') };
  assert.deepEqual(parse(options, ['jobs', '--minutes', '0.5', '--only', 'b']), {
    values: { rounds: 5, minutes: 0.5, plain: false, only: ['b'] },
    words: ['jobs'],
  });
  for (const wrong of ['--rounds=0', '--rounds=1.5', '--minutes=soon', '--only=a,c', '--other']) {
    assert.throws(() => parse(options, [wrong]), UsageError, wrong);
  }
});

test('the steady client repeats a publish with its id, and counts that as one failure', async () => {
  const client = new SteadyClient({ retryMs: 0 });
  const ids: string[] = [];
  const publish = (_subject: string, _payload: unknown, { msgID }: { msgID: string }): Promise<number> =>
    ids.push(msgID) < 3 ? Promise.reject(new Error('timeout')) : Promise.resolve(41);
  assert.equal(await client.publish({ publish }, { subject: 's', id: 7, payload: '' }), 41);
  const { answered, failures } = client.takeTally();
  assert.deepEqual([ids, answered, failures.length, client.tally.answered], [['7', '7', '7'], 1, 1, 0]);
});

test('stopping the steady client ends its repetitions, and reports a task that had failed before', async () => {
  const client = new SteadyClient({ retryMs: 0 });
  client.repeat(0, () => client.persist('a call', () => Promise.reject(new Error('no leader'))));
  await client.stop();

  const failed = new SteadyClient();
  failed.inBackground(Promise.reject(new Error('a bug')));
  await failed.attempt('a call', () => Promise.reject(new Error('no leader')));
  await assert.rejects(failed.stop(), { cause: new Error('a bug') });
});
