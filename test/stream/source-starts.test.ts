import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { CLOSED_KEY } from '../../src/base/api/setting-keys.ts';
import {
  indexName,
  LEVEL_OF,
  lineageOfBackup,
  markSourced,
  readLineage,
  SequencedBatchWriter,
  type StreamConfig,
  type StreamOperation,
  type StreamSource,
  withWholeNames,
} from '../../src/stream/index.ts';
import type { SourcePosition } from '../../src/stream/source-positions.ts';
import { plainSource } from '../harness/stream-config.ts';
import { checkpoint, encodeMessage, type Fixture, openFixture, sortedPages, THREE } from './stream-fixture.ts';

const [A, B] = [plainSource('A'), plainSource('B')];
const A_X: StreamSource = { ...A, filterSubject: 'a.x' };
const A_Y: StreamSource = { ...A, filterSubject: 'a.y' };
/** Each publish removes the message before it. */
const FORGETFUL = { maxMsgs: 1 };
const COPIED_US = 1e15 as TimestampUs;

async function execute({ stream, group }: Fixture, operation: StreamOperation): Promise<void> {
  await Promise.all([stream.execute(operation), group.run()]);
}

function edit(fixture: Fixture, changes: Partial<StreamConfig>): Promise<void> {
  const { restoring: _, ...config } = fixture.stream.config;
  const revision = fixture.stream.configRevision + 1;
  return execute(fixture, { op: 'configure', config: { ...config, ...changes }, revision });
}

/** Stores two messages a second later. Returns the time of the last one. */
async function publishLater({ runtime, publish, stream }: Fixture): Promise<number> {
  runtime.advance(1000);
  for (const subject of ['s.1', 's.2']) await publish(subject);
  return stream.state().lastTimestampUs;
}

/** Stores message 7 of another history, as a mirror or a restore does. */
async function storeCopy({ stream, group }: Fixture, headers = ''): Promise<void> {
  const writer = new SequencedBatchWriter();
  writer.add(7 as Seq, COPIED_US, {
    subject: Buffer.from('s.1'),
    headers: Buffer.from(headers),
    payload: Buffer.alloc(0),
  });
  await Promise.all([stream.storeSequenced(writer.take()), group.run()]);
}

async function storeSourced({ stream, group }: Fixture, provenance: string): Promise<void> {
  const messages = encodeMessage('s.1', '', `NATS/1.0\r\nNats-Stream-Source: ${provenance}\r\n\r\n`);
  markSourced(messages, 0);
  stream.submit({ messages, count: 1, isSourced: true, settle: () => undefined });
  await group.run();
}

/** Checks the starts after further messages, which must not move them. */
async function assertStarts(fixture: Fixture, ...expected: readonly [StreamSource, number][]): Promise<void> {
  await publishLater(fixture);
  for (const [source, startUs] of expected)
    assert.equal(fixture.stream.sourceStartUs(source), startUs, indexName(source));
}

/** A stream whose entries have the level only after `upgrade`. */
async function openBeforeUpgrade(config: Partial<StreamConfig>): Promise<Fixture & { upgrade(): void }> {
  const fixture = await openFixture(config, { stampedRules: LEVEL_OF.decidedSourceStarts - 1 });
  const upgrade = (): void => {
    fixture.group.stampedRules = undefined;
  };
  return { ...fixture, upgrade };
}

test('the source of a new origin starts as configured, whatever the stream has stored or removed', async () => {
  const fixture = await openFixture({ ...FORGETFUL, sources: [A] });
  await publishLater(fixture);
  const timed = { ...B, optStartTimeUs: COPIED_US };
  await edit(fixture, { sources: [A, timed] });
  await assertStarts(fixture, [A, 0], [timed, 0]);
});

test('a source whose filter is changed starts at the last message of that moment, also in two edits', async () => {
  const fixture = await openFixture({ ...FORGETFUL, sources: [A] });
  await storeSourced(fixture, 'A 5 > > a.x ID');
  const firstUs = await publishLater(fixture);
  await edit(fixture, { sources: [A_X] });
  await assertStarts(fixture, [A_X, firstUs]);
  await edit(fixture, { sources: [] });
  const secondUs = await publishLater(fixture);
  await edit(fixture, { sources: [A_Y] });
  await assertStarts(fixture, [A_Y, secondUs]);
});

test('a start that only a start time has caused goes when that time is removed', async () => {
  const fixture = await openFixture({ sources: [A_X] });
  const lastUs = await publishLater(fixture);
  const timed = { ...A_Y, optStartTimeUs: COPIED_US };
  await edit(fixture, { sources: [timed] });
  await assertStarts(fixture, [timed, lastUs]);
  await edit(fixture, { sources: [A_Y] });
  await assertStarts(fixture, [A_Y, 0]);
});

test('a source that replaces one of the same stream name in another place is not new', async () => {
  const external = { ...A, external: { api: '$JS.hub.API', deliver: '' } };
  const fixture = await openFixture({ ...FORGETFUL, sources: [external] });
  const lastUs = await publishLater(fixture);
  await edit(fixture, { sources: [A, B] });
  await assertStarts(fixture, [A, lastUs], [B, 0]);
});

test('a further source of the same origin starts as configured', async () => {
  const fixture = await openFixture({ ...FORGETFUL, sources: [A_X] });
  await storeSourced(fixture, 'A 5 a.x > a.x ID');
  await publishLater(fixture);
  await edit(fixture, { sources: [A_X, A_Y] });
  await assertStarts(fixture, [A_Y, 0]);
});

test('a source that is removed and added again keeps its start', async () => {
  const fixture = await openFixture({ ...FORGETFUL, sources: [A] });
  await edit(fixture, { sources: [], metadata: { [CLOSED_KEY]: '{}' } });
  await publishLater(fixture);
  await edit(fixture, { sources: [A], metadata: {} });
  await assertStarts(fixture, [A, 0]);
});

test('the start of a source from before the apply level moves until the first entry of that level', async () => {
  const fixture = await openBeforeUpgrade({ ...FORGETFUL, sources: [A] });
  await publishLater(fixture);
  await edit(fixture, { sources: [A, B] });
  const lastUs = await publishLater(fixture);
  assert.equal(fixture.stream.lineage().starts, undefined);
  fixture.upgrade();
  await assertStarts(fixture, [A, lastUs], [B, lastUs]);
});

for (const note of [{ metadata: { [CLOSED_KEY]: '{}' } }, { description: `${CLOSED_KEY}={}` }]) {
  test(`the source of a stream that an earlier version has closed in its ${Object.keys(note)[0]!} is not new`, async () => {
    const fixture = await openBeforeUpgrade({ ...FORGETFUL, sources: [A] });
    const lastUs = await publishLater(fixture);
    await edit(fixture, { sources: [], ...note });
    fixture.upgrade();
    await edit(fixture, { sources: [A], metadata: {}, description: '' });
    await assertStarts(fixture, [A, lastUs]);
  });
}

test('a mirror that becomes a stream fetches nothing old from its sources, or later from its origin', async () => {
  const fixture = await openFixture({ mirror: A, subjects: [] });
  await storeCopy(fixture);
  await edit(fixture, { mirror: undefined, sources: [B] });
  await edit(fixture, { sources: [A, B] });
  await assertStarts(fixture, [A, COPIED_US], [B, COPIED_US]);
});

test('a restored source has the start in its backup, or else starts at the last restored message', async () => {
  const saved = await openFixture({ ...FORGETFUL, sources: [A] });
  await publishLater(saved);
  const lineage = readLineage(JSON.parse(JSON.stringify(lineageOfBackup(saved.stream.lineage(), [], 7))))!;
  const fixture = await openFixture({ restoring: true, sources: [A, B] });
  await storeCopy(fixture);
  await execute(fixture, { op: 'inherit', lineage });
  await edit(fixture, {});
  await assertStarts(fixture, [A, 0], [B, COPIED_US]);
  assert.equal(readLineage({ ...lineage, starts: [['A > >', -1]] }), undefined);
});

test('a restore below the apply level ignores the starts in its backup, as older replicas do', async () => {
  const fixture = await openBeforeUpgrade({ restoring: true, sources: [A] });
  await execute(fixture, {
    op: 'inherit',
    lineage: { ancestors: [], sources: [], starts: [[indexName(A), 0]] },
  });
  assert.equal(fixture.stream.lineage().starts, undefined);
});

test('followers and checkpoints have the starts, and a first message replaces a start by a position', async () => {
  const fixture = await openFixture({ ...FORGETFUL, sources: [A, B] }, THREE);
  const lastUs = await publishLater(fixture);
  await edit(fixture, { sources: [A_X, B, plainSource('C')] });
  await storeSourced(fixture, 'C 1 > > c ID');
  const pages = new Map<string, Buffer>();
  await checkpoint(fixture.machine, pages);
  const restored = await openFixture();
  await restored.machine.restore({ appliedIndex: fixture.stream.appliedIndex, pages: sortedPages(pages) });
  const expected = Object.entries({ 'A > >': 0, 'B > >': 0, 'A a.x >': lastUs });
  for (const { stream } of [fixture, restored]) assert.deepEqual(stream.lineage().starts, expected);
  for (const { machine } of fixture.followers) assert.equal(machine.digest(), fixture.machine.digest());
});

test('a source with several spaces in its destination keeps its position in an upgrade, and learns the identity', async () => {
  const source = { ...A, subjectTransforms: [{ src: 'a.*', dest: 's.{{partition(3, 1)}}.{{ wildcard(1) }}' }] };
  const mapping = indexName(source).slice('A '.length);
  const fixture = await openBeforeUpgrade({ sources: [source] });
  await storeSourced(fixture, `A 5 ${mapping} a.x ID`);
  fixture.upgrade();
  await publishLater(fixture);
  assert.deepEqual(fixture.stream.lineage().sources, [[indexName(source), 5, '']]);
  await storeSourced(fixture, `A 6 ${mapping} a.{{x ID`);
  assert.deepEqual(fixture.stream.lineage().sources, [[indexName(source), 6, 'ID']]);
});

test('after an upgrade, a source whose destination has one space takes the messages of a recreated origin', async () => {
  const source = { ...A, subjectTransforms: [{ src: 'a.*', dest: 's.{{partition(3, 1)}}' }] };
  const mapping = indexName(source).slice('A '.length);
  const fixture = await openBeforeUpgrade({ sources: [source] });
  await storeSourced(fixture, `A 5 ${mapping} a.x OLD`);
  fixture.upgrade();
  await publishLater(fixture);
  await storeSourced(fixture, `A 1 ${mapping} a.y NEW`);
  assert.deepEqual(fixture.stream.lineage().sources.at(-1), [indexName(source), 1, 'NEW']);
});

/** Restores a backup of version 0.8 that has message 1 of the first source, and the position 3 under its cut name. */
async function restoreWithCutName(...destinations: readonly string[]): Promise<SourcePosition | undefined> {
  const sources = destinations.map((dest) => ({ ...A, subjectTransforms: [{ src: 'a.*', dest }] }));
  const fixture = await openFixture({ restoring: true, sources });
  await storeCopy(fixture, `NATS/1.0\r\nNats-Stream-Source: A 1 a.* ${destinations[0]!} a.x ID\r\n\r\n`);
  const cutName = `A a.* ${destinations[0]!.split(' ')[0]!}`;
  const lineage = withWholeNames({ ancestors: [], sources: [[cutName, 3, '}}']] }, fixture.stream);
  await execute(fixture, { op: 'inherit', lineage });
  await edit(fixture, {});
  return fixture.stream.sourcePosition(indexName(sources[0]!));
}

test('a restored source with spaces in its destination continues at the saved position, with its identity', async () => {
  for (const dest of ['s.{{ wildcard(1) }}', 's.{{partition(3, 1)}}'])
    assert.deepEqual(await restoreWithCutName(dest), { seq: 3, identity: 'ID' }, dest);
});

test('a restored source ignores a saved position that it has shared with another source', async () => {
  const position = await restoreWithCutName('s.{{ wildcard(1) }}.x', 's.{{ wildcard(1) }}.y');
  assert.deepEqual(position, { seq: 1, identity: 'ID' });
});
