import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { CLOSED_KEY } from '../../src/base/api/setting-keys.ts';
import {
  indexName,
  LEVEL_OF,
  lineageOfBackup,
  markSourced,
  originOf,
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

function openAtLevel8(config: Partial<StreamConfig>): Promise<Fixture> {
  return openFixture(config, { stampedRules: LEVEL_OF.decidedSourceStarts });
}

function leftOutBy({ stream }: Pick<Fixture, 'stream'>, source: StreamSource): string[] {
  const ranges = stream.sourceHistory(indexName(source))?.leftOut ?? [];
  return ranges.map(({ index, firstSeq, lastSeq }) => `${index} ${firstSeq}-${lastSeq}`);
}

test('an added source leaves out what removed ones have copied, under each identity of the origin', async () => {
  const fixture = await openFixture({ ...FORGETFUL, sources: [A_X, A_Y, B] });
  for (const each of ['A 3 a.x > a.x ID', 'A 5 a.x > a.x ID', 'A 6 a.x > a.x FORK', 'A 4 a.y > a.y ID', 'B 1 > > b B'])
    await storeSourced(fixture, each);
  await edit(fixture, { sources: [A, A_Y] });
  await assertStarts(fixture, [A, 0]);
  assert.deepEqual([leftOutBy(fixture, A), leftOutBy(fixture, A_Y)], [['A a.x > 3-5', 'A a.x > 6-6'], []]);
});

test('an edit of the sources of many sites leaves each the range of its own site', async () => {
  const sites = Array.from({ length: 40 }, (_, site) => ({ ...A, external: { api: `$JS.${site}.API`, deliver: '' } }));
  const before = sites.map((source) => ({ ...source, filterSubject: 'a.x' }));
  const fixture = await openFixture({ sources: before });
  for (const source of before) await storeSourced(fixture, `${originOf(indexName(source))} 1 a.x > a.x ID`);
  await edit(fixture, { sources: sites });
  assert.deepEqual(
    sites.map((source) => leftOutBy(fixture, source).at(-1)),
    before.map((source) => `${indexName(source)} 1-1`),
  );
});

test('a message that reaches the log after its source was removed is left to the successor', async () => {
  const fixture = await openFixture({ sources: [A_X] });
  await storeSourced(fixture, 'A 1 a.x > a.x ID');
  await edit(fixture, { sources: [A] });
  await storeSourced(fixture, 'A 2 a.x > a.x ID');
  assert.deepEqual([fixture.stream.state().lastSeq, leftOutBy(fixture, A)], [1, ['A a.x > 1-1']]);
});

test('a successor with the same start sequence leaves out what was copied, and one with a new one does not', async () => {
  const fixture = await openFixture({ sources: [{ ...A, optStartSeq: 2 }] });
  await storeSourced(fixture, 'A 2 > > a.x ID');
  await edit(fixture, {
    sources: [
      { ...A_X, optStartSeq: 2 },
      { ...A_Y, optStartSeq: 1 },
    ],
  });
  assert.deepEqual([leftOutBy(fixture, A_X), leftOutBy(fixture, A_Y)], [['A > > 2-2'], []]);
});

test('the removal of a start sequence moves a source back only if it has copied nothing from there', async () => {
  const fixture = await openFixture({ sources: [A] });
  const index = indexName(A);
  const restartAfterRemoval = async (seq: number, obey: () => Promise<void>): Promise<number | undefined> => {
    await edit(fixture, { sources: [{ ...A, optStartSeq: seq }] });
    await obey();
    await edit(fixture, { sources: [A] });
    return fixture.stream.sourceHistory(index)?.restartSeq;
  };
  const move = (seq: number): Promise<void> => execute(fixture, { op: 'restartSource', index, seq });
  const notYet = (): Promise<void> => Promise.resolve();
  await storeSourced(fixture, 'A 5 > > a.x ID');
  assert.equal(await restartAfterRemoval(50, notYet), undefined);
  assert.equal(await restartAfterRemoval(3, notYet), 3);
  assert.equal(await restartAfterRemoval(50, () => move(50)), 6);
  assert.equal(
    await restartAfterRemoval(60, () => move(60).then(() => storeSourced(fixture, 'A 60 > > a.x ID'))),
    undefined,
  );
});

test('a reopened source gains no predecessor, and does not obey its start again', async () => {
  const second = { ...A_X, optStartSeq: 1 };
  const fixture = await openFixture({ sources: [{ ...A, optStartSeq: 1 }, second] });
  await storeSourced(fixture, 'A 2 > > a.x ID');
  await edit(fixture, { sources: [second] });
  await edit(fixture, { sources: [], metadata: { [CLOSED_KEY]: '{}' } });
  await edit(fixture, { sources: [second], metadata: {} });
  const { leftOut, restartSeq, generation } = fixture.stream.sourceHistory(indexName(second))!;
  assert.deepEqual([leftOut, restartSeq, generation], [undefined, undefined, undefined]);
});

test('an upgrade keeps stored starts and ignored start sequences, and writes nothing new before it', async () => {
  const fixture = await openAtLevel8({ ...FORGETFUL, sources: [A, B] });
  await storeSourced(fixture, 'B 9 > > b ID');
  const lastUs = await publishLater(fixture);
  const ignored = { ...B, optStartSeq: 4 };
  await edit(fixture, { sources: [A_X, ignored] });
  const pages = new Map<string, Buffer>();
  await checkpoint(fixture.machine, pages);
  assert.doesNotMatch([...pages.values()].join(), /sourceHistories|inheritedCopyId/);
  fixture.group.stampedRules = undefined;
  await edit(fixture, { description: 'upgraded' });
  await assertStarts(fixture, [A_X, lastUs]);
  assert.equal(fixture.stream.sourceHistory(indexName(B))?.restartSeq, undefined);
  const narrowed = { ...B, filterSubject: 'b' };
  await edit(fixture, { sources: [narrowed] });
  assert.deepEqual(leftOutBy(fixture, narrowed), ['B > > 4-9']);
});

test('a restore keeps the histories and the identity of the copy, and refuses a malformed history', async () => {
  const saved = await openFixture({ sources: [A] });
  await storeSourced(saved, 'A 5 > > a.x ID');
  await edit(saved, { sources: [A_X] });
  const json = JSON.stringify(lineageOfBackup({ ...saved.stream.lineage(), copyId: 77 }, ['OWN'], 7));
  const fixture = await openFixture({ restoring: true, sources: [A_X] });
  await execute(fixture, { op: 'inherit', lineage: readLineage(JSON.parse(json))! });
  await edit(fixture, {});
  assert.deepEqual([fixture.stream.copyId, leftOutBy(fixture, A_X)], [77, ['A > > 5-5']]);
  assert.equal(readLineage(JSON.parse(json.replace('"lastSeq":5', '"lastSeq":"5"'))), undefined);
});

test('an imported source continues at the later of its reported position and its last message', async () => {
  const fixture = await openFixture({ mirror: plainSource('OLD'), subjects: [] });
  await storeCopy(fixture, 'NATS/1.0\r\nNats-Stream-Source: A 4 > > a.x\r\n\r\n');
  const sources = [A, B].map((source) => [indexName(source), 3, ''] as const);
  await execute(fixture, { op: 'inherit', lineage: { ancestors: [], sources } });
  await edit(fixture, { mirror: undefined, sources: [A, B, A_X] });
  const positions = [A, B].map((source) => fixture.stream.sourcePosition(indexName(source))?.seq);
  assert.deepEqual(positions, [4, 3]);
  await assertStarts(fixture, [A_X, 0]);
});

test('the source of a new origin starts as configured, whatever the stream has stored or removed', async () => {
  const fixture = await openFixture({ ...FORGETFUL, sources: [A] });
  await publishLater(fixture);
  const timed = { ...B, optStartTimeUs: COPIED_US };
  await edit(fixture, { sources: [A, timed] });
  await assertStarts(fixture, [A, 0], [timed, 0]);
});

test('at level 8, a source whose filter is changed starts at the last message of that moment, also in two edits', async () => {
  const fixture = await openAtLevel8({ ...FORGETFUL, sources: [A] });
  await storeSourced(fixture, 'A 5 > > a.x ID');
  const firstUs = await publishLater(fixture);
  await edit(fixture, { sources: [A_X] });
  await assertStarts(fixture, [A_X, firstUs]);
  await edit(fixture, { sources: [] });
  const secondUs = await publishLater(fixture);
  await edit(fixture, { sources: [A_Y] });
  await assertStarts(fixture, [A_Y, secondUs]);
});

test('at level 8, a start that only a start time has caused goes when that time is removed', async () => {
  const fixture = await openAtLevel8({ sources: [A_X] });
  const lastUs = await publishLater(fixture);
  const timed = { ...A_Y, optStartTimeUs: COPIED_US };
  await edit(fixture, { sources: [timed] });
  await assertStarts(fixture, [timed, lastUs]);
  await edit(fixture, { sources: [A_Y] });
  await assertStarts(fixture, [A_Y, 0]);
});

test('at level 8, a source that replaces one of the same stream name in another place is not new', async () => {
  const external = { ...A, external: { api: '$JS.hub.API', deliver: '' } };
  const fixture = await openAtLevel8({ ...FORGETFUL, sources: [external] });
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
  test(`at level 8, the source of a stream that an earlier version has closed in its ${Object.keys(note)[0]!} is not new`, async () => {
    const fixture = await openBeforeUpgrade({ ...FORGETFUL, sources: [A] });
    const lastUs = await publishLater(fixture);
    await edit(fixture, { sources: [], ...note });
    fixture.group.stampedRules = LEVEL_OF.decidedSourceStarts;
    await edit(fixture, { sources: [A], metadata: {}, description: '' });
    await assertStarts(fixture, [A, lastUs]);
  });
}

test('at level 8, a mirror that becomes a stream fetches nothing old from its sources, or later from its origin', async () => {
  const fixture = await openAtLevel8({ mirror: A, subjects: [] });
  await storeCopy(fixture);
  await edit(fixture, { mirror: undefined, sources: [B] });
  await edit(fixture, { sources: [A, B] });
  await assertStarts(fixture, [A, COPIED_US], [B, COPIED_US]);
});

test('a restored source has the start in its backup, or else starts as configured', async () => {
  const saved = await openFixture({ ...FORGETFUL, sources: [A] });
  await publishLater(saved);
  const lineage = readLineage(JSON.parse(JSON.stringify(lineageOfBackup(saved.stream.lineage(), [], 7))))!;
  const fixture = await openFixture({ restoring: true, sources: [A, B] });
  await storeCopy(fixture);
  await execute(fixture, { op: 'inherit', lineage });
  await edit(fixture, {});
  await assertStarts(fixture, [A, 0], [B, 0]);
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
  await storeSourced(fixture, 'A 5 > > a.x ID');
  await edit(fixture, { sources: [A_X, B, plainSource('C')] });
  await storeSourced(fixture, 'C 1 > > c ID');
  const pages = new Map<string, Buffer>();
  await checkpoint(fixture.machine, pages);
  const restored = await openFixture();
  await restored.machine.restore({ appliedIndex: fixture.stream.appliedIndex, pages: sortedPages(pages) });
  const expected = Object.entries({ 'B > >': 0, 'A a.x >': 0 });
  for (const { stream } of [fixture, restored]) assert.deepEqual(stream.lineage().starts, expected);
  for (const { stream } of [fixture, restored]) assert.deepEqual(leftOutBy({ stream }, A_X), ['A > > 5-5']);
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
