/** Tests the consent to edits against the server: if a message is gone after an edit, the rule has asked. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { answerTo } from '../clients/console.ts';
import { api, fetch, streamInfo } from '../clients/jetstream.ts';
import { Random } from '../random.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { runCommand } from './simulated-tool.ts';

const SECOND = 1e9;
const HOUR = 3600 * SECOND;
const SINGLE = { nodes: 1, isTestOnly: true };
const SLOW = { ...SINGLE, ...THIRD_TIER };
const DRAWS = 240;
const DRAWS_AT_ONCE = 40;
/** Sweeps, short ages and short inactive thresholds end within this time. */
const SETTLED_MS = 5000;
const LETTERS = 'millrace.dead_letter';
const REASONS = 'millrace.dead_letter_on';
/** The values that edits choose from. */
const OF_STREAM = {
  ...{ max_msgs: [-1, 2, 2, 100], max_bytes: [-1, 40, 40], max_age: [0, SECOND, SECOND, 2 * HOUR] },
  ...{ max_msgs_per_subject: [1, 100], discard: ['old', 'old', 'new'], retention: ['limits', 'interest', 'interest'] },
};
const OF_CONSUMER = {
  ...{ filter_subject: ['', '*.b', '*.c'], max_deliver: [-1, 1], inactive_threshold: [SECOND] },
  ...{ [LETTERS]: [undefined, '', 'elsewhere'], [REASONS]: ['term'] },
};
const TARGETS = [...Object.keys({ ...OF_STREAM, ...OF_CONSUMER }), 'resetConsumer', 'resetConsumer', 'deleteConsumer'];

type Config = Record<string, unknown>;

interface Answer {
  readonly error?: string;
  readonly consent?: string;
  readonly outcome?: string;
}

async function act({ world }: Stage, action: string, input: object): Promise<Answer> {
  const visitor = { node: world.nodes[0]!, identity: { account: 'APP', isSystemAccount: false, user: 'app' } };
  return JSON.parse((await answerTo(world, visitor, action, { account: 'APP', ...input }))!.body) as Answer;
}

async function held({ operator }: Stage, stream: string): Promise<number> {
  return (await streamInfo(operator.admin, stream))!.state.messages;
}

async function publish({ operator }: Stage, subjects: readonly string[]): Promise<void> {
  await Promise.all(subjects.map((subject) => operator.admin.request(subject, 'job')));
}

/** Creates a stream with its consumer `w`, whose dead letters no stream takes, and leaves some work half done. */
async function drawStream(stage: Stage, random: Random, name: string): Promise<void> {
  const retention = random.pick(['limits', 'interest', 'interest', 'workqueue']);
  await createStream(stage, name, {
    ...{ subjects: [`${name}.*`], retention, storage: 'memory', discard: random.pick(['old', 'new']) },
    ...{ max_msgs: random.pick([-1, 15]), max_age: random.pick([0, 0, HOUR, 2 * SECOND]), duplicate_window: SECOND },
  });
  const reasons = random.pick([undefined, 'term,max_deliver', 'term,expired']);
  await stage.addConsumer(`${name}.w`, {
    ...{ filter_subject: random.pick(['', '', `${name}.a`]), ack_wait: HOUR, max_deliver: random.pick([-1, 1, 2]) },
    metadata: reasons && { [LETTERS]: 'nowhere', [REASONS]: reasons },
  });
  if (retention !== 'workqueue' && random.chance(0.3))
    await stage.addConsumer(`${name}.other`, { filter_subject: `${name}.b` });
  await publish(
    stage,
    Array.from({ length: 12 }, () => `${name}.${random.pick(['a', 'b'])}`),
  );
  const { admin } = stage.operator;
  for (let rounds = random.pick([0, 1, 2, 2]); rounds > 0; rounds--) {
    const jobs = await fetch(stage.world, admin, { consumer: `${name}.w`, batch: 4, expiresMs: 0 });
    for (const { reply } of jobs) await admin.request(reply, random.pick(['+ACK', '-NAK', '+TERM', '+WPI']));
  }
  // A stream with `discard: new` stays above its limits.
  const { config } = (await api<{ config: Config }>(admin, `STREAM.INFO.${name}`))!;
  const lower = random.pick([{}, { max_msgs: 2 }, { max_bytes: 40 }]);
  if (config['discard'] === 'new') await api(admin, `STREAM.UPDATE.${name}`, { ...config, ...lower });
}

/** Returns one of the console's actions with its input. It changes `target`, and sometimes a second field. */
async function drawEdit(
  { operator }: Stage,
  random: Random,
  stream: string,
  target: string,
): Promise<[string, object]> {
  const edits = async (call: string, values: Record<string, unknown[]>): Promise<object[]> => {
    const { config } = (await api<{ config: Config }>(operator.admin, call))!;
    const fields = new Set(random.chance(0.75) ? [target] : [target, random.pick(Object.keys(values))]);
    return [...fields].map((field) => {
      const isMetadata = field.startsWith('millrace.');
      const from = (isMetadata ? (config['metadata'] as Config) : config)[field];
      return { field, isMetadata, from, to: random.pick(values[field]!) };
    });
  };
  const consumer = { stream, consumer: 'w' };
  if (target in OF_STREAM) return ['saveStream', { stream, edits: await edits(`STREAM.INFO.${stream}`, OF_STREAM) }];
  if (target in OF_CONSUMER)
    return ['saveConsumer', { ...consumer, edits: await edits(`CONSUMER.INFO.${stream}.w`, OF_CONSUMER) }];
  return [target, { ...consumer, seq: random.pick([0, 0, 1, 6, 12]) }];
}

/** Returns the rules that have asked, if the edit has removed messages. */
async function tryEdit(stage: Stage, random: Random, number: number): Promise<string | undefined> {
  const name = `S${number}`;
  await drawStream(stage, random, name);
  await stage.world.sleep(SETTLED_MS);
  const before = await held(stage, name);
  const [action, input] = await drawEdit(stage, random, name, TARGETS[number % TARGETS.length]!);
  const what = `${action} ${JSON.stringify(input)}`;
  const { consent } = await act(stage, action, input);
  await stage.world.sleep(SETTLED_MS);
  assert.equal(await held(stage, name), before, `${what} has removed messages without consent`);
  if (consent === undefined) return undefined;
  assert.equal((await act(stage, action, { ...input, consent })).consent, undefined, `${what} asks twice`);
  await stage.world.sleep(SETTLED_MS);
  return (await held(stage, name)) < before ? consent.replaceAll(/=\d+/g, '') : undefined;
}

scenario('a drawn edit removes messages only with consent, and each rule is needed', SLOW, async (stage) => {
  // The draws don't depend on the server's timing, so the same rules are reached after any change of it.
  const random = new Random(Number(process.env['SIM_SEED'] ?? 1));
  const removing = new Set<string | undefined>();
  for (let first = 0; first < DRAWS; first += DRAWS_AT_ONCE) {
    const draw = (_: unknown, at: number) => tryEdit(stage, random.fork(), first + at);
    for (const rules of await Promise.all(Array.from({ length: DRAWS_AT_ONCE }, draw))) removing.add(rules);
  }
  const ofStreams = ['max_msgs', 'max_bytes', 'max_age', 'max_msgs_per_subject', 'retention'];
  for (const rule of [...ofStreams, 'filter', 'inactive_threshold', 'dead_letter', 'seq', 'consumer'])
    assert.ok(removing.has(rule), `no edit has removed a message by ${rule} alone`);
});

scenario("the console's consent ends when the stream has doubled, and it tells the outcome", SINGLE, async (stage) => {
  await createStream(stage, 'S');
  await publish(stage, Array(12).fill('S') as string[]);
  const input = { stream: 'S', edits: [{ field: 'max_msgs', from: -1, to: 10 }] };
  const first = await act(stage, 'saveStream', input);
  assert.equal(first.error, 'S keeps only the newest 10 messages; it has 12 messages now.');
  await publish(stage, Array(12).fill('S') as string[]);
  const { consent, error } = await act(stage, 'saveStream', { ...input, consent: first.consent });
  assert.match(error!, /it has 24 messages now/);
  await publish(stage, ['S']);
  assert.equal((await act(stage, 'saveStream', { ...input, consent })).outcome, 'S held 25 messages and holds 10.');
});

scenario('a script needs --force for the edits that may remove messages, and no others', SINGLE, async (stage) => {
  const { world, operator } = stage;
  const passes = async (line: string): Promise<void> => {
    const { code, text } = await runCommand(world, line);
    assert.deepEqual([code, /keeps|held/.test(text)], [0, false], `${line}: ${text}`);
  };
  const asks = async (line: string, outcome: string): Promise<void> => {
    assert.match((await runCommand(world, line)).text, /keeps .*not done without --force/s, line);
    const { stdout } = await runCommand(world, `${line} --force`);
    assert.ok(stdout.endsWith(`${outcome}\n`), `${line}: ${stdout}`);
  };
  await createStream(stage, 'S', { subjects: ['s.*'], discard: 'new' });
  await stage.addConsumer('S.w', { metadata: { [LETTERS]: 'nowhere' } });
  await publish(stage, ['s.a', 's.b', 's.a', 's.b', 's.a', 's.b', 's.a', 's.b']);
  await passes('stream edit S --max-msgs 7');
  await asks('stream edit S --discard old', 'S held 8 messages and holds 7.');
  await asks('stream edit S --retention interest', 'S held 7 messages and holds 7.');
  await passes('consumer reset S w 1');
  await asks('consumer reset S w 3', 'S held 7 messages and holds 6.');
  const [job] = await fetch(world, operator.admin, { consumer: 'S.w', batch: 1, expiresMs: 0 });
  await operator.admin.request(job!.reply, '+TERM');
  await asks('consumer edit S w --dead-letter none', 'S held 6 messages and holds 5.');
  await asks('consumer edit S w --filter s.a', 'S held 5 messages and holds 2.');
  await asks('consumer rm S w', 'S held 2 messages and holds 0.');
  assert.match((await runCommand(world, 'consumer reset S w 9')).text, /consumer not found/);
  await createStream(stage, 'COPY', { mirror: { name: 'S' } });
  await asks('stream edit COPY --follow-new-origin', 'COPY held 0 messages and holds 0.');
});
