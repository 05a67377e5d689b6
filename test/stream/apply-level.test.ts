/** Tests the rules of apply levels 3 and later, that old entries keep theirs, and which level a leader writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { APPLY_LEVEL, headerRules, IDS_OUTLAST_PAUSE, OLDEST_PEER_LEVEL } from '../../src/stream/apply-level.ts';
import { entryRules } from '../../src/stream/entries/entry-format.ts';
import { SequencedBatchWriter } from '../../src/stream/index.ts';
import { parseProvenance } from '../../src/stream/provenance.ts';
import { plainSource } from '../harness/stream-config.ts';
import {
  baseConfig,
  checkpoint,
  encodeHeaders,
  openFixture,
  readAll,
  sortedPages,
  START_US,
  type Fixture,
} from './stream-fixture.ts';
import { pass } from './timed.ts';

const ORIGIN = plainSource('O');

function openAtLevel(level: number): Promise<Fixture> {
  return openFixture({ allowRollupHdrs: true }, { stampedRules: level });
}

/** Publishes a rollup on `a.*` in one entry with a match, and returns the subjects that are left. */
async function rollUp({ submit, group, stream }: Fixture): Promise<string[]> {
  submit([{ subject: 'a.2' }, { subject: 'a.*', headers: { 'Nats-Rollup': 'sub' } }, { subject: 'a.3' }]);
  await group.run();
  return readAll(stream).map((message) => message.split(' ')[1]!);
}

test('a rollup on a subject with a wildcard removes all earlier matches, also those of its own batch', async () => {
  const fixture = await openAtLevel(3);
  for (const subject of ['a.1', 'b', 'a.*', 'a.1.x']) await fixture.publish(subject);
  assert.deepEqual(await rollUp(fixture), ['b', 'a.1.x', 'a.*', 'a.3']);
});

test('the expected sequence of a subject with a wildcard is that of the last match', async () => {
  const { publish } = await openAtLevel(3);
  for (const subject of ['a.1', 'a.2', 'b']) await publish(subject);
  assert.deepEqual(await publish('a.*', { 'Nats-Expected-Last-Subject-Sequence': '2' }), { stream: 'S', seq: 4 });
});

test('a full interest stream that discards new messages accepts one that no consumer needs', async () => {
  const { publish, consumerMachine } = await openFixture({ retention: 'interest', discard: 'new', maxMsgs: 1 });
  consumerMachine.interest = (subject) => subject === 'wanted';
  await publish('wanted');
  assert.deepEqual(await publish('other'), { stream: 'S', seq: 2 });
  assert.match(JSON.stringify(await publish('wanted')), /maximum messages exceeded/);
});

test('each entry is applied by the rules of its own level', async () => {
  const fixture = await openAtLevel(1);
  assert.deepEqual(await rollUp(fixture), ['a.2', 'a.*', 'a.3']);
  fixture.group.stampedRules = undefined;
  assert.deepEqual(await rollUp(fixture), ['a.*', 'a.3']);
});

/** A mirror without `allow_msg_ttl` that has copied one message for each of `ttls`. */
async function mirrorOf(ttls: readonly string[], maxAgeMs: number): Promise<Fixture> {
  const fixture = await openFixture({ mirror: ORIGIN, maxAgeMs });
  const writer = new SequencedBatchWriter();
  for (const [at, ttl] of ttls.entries()) {
    const headers = Buffer.from(encodeHeaders({ 'Nats-TTL': ttl }));
    writer.add((at + 1) as Seq, START_US as TimestampUs, {
      subject: Buffer.from('s'),
      headers,
      payload: Buffer.from(ttl),
    });
  }
  const stored = fixture.stream.storeSequenced(writer.take());
  await fixture.group.run();
  await stored;
  return fixture;
}

test('the time to live of a copied message counts from the moment in which the stream allows it', async () => {
  const fixture = await mirrorOf(['1s', '1h'], 0);
  await pass(fixture, 2000);
  assert.equal(fixture.stream.state().messages, 2);
  const config = { ...baseConfig, mirror: ORIGIN, allowMsgTtl: true };
  void fixture.stream.execute({ op: 'configure', config, revision: 2 });
  await pass(fixture, 1000);
  assert.deepEqual(readAll(fixture.stream), ['2 s 1h']);
});

test('a copied message that never expires is removed by max_age while the stream allows no time to live', async () => {
  const fixture = await mirrorOf(['never'], 1000);
  await pass(fixture, 2000);
  assert.equal(fixture.stream.state().messages, 0);
});

/** Publishes the same id after each pause, and returns whether the stream took it for a duplicate. */
async function duplicatesAfter({ publish, runtime }: Fixture, pausesMs: readonly number[]): Promise<boolean[]> {
  const found: boolean[] = [];
  for (const pauseMs of pausesMs) {
    runtime.advance(pauseMs);
    found.push(((await publish('a', { 'Nats-Msg-Id': 'one' })) as { duplicate?: boolean }).duplicate === true);
  }
  return found;
}

const HOUR_MS = 3_600_000;
const FIRST_LEVEL_WITH_FLAG = 6;

function openWithIds(name: string, level: number, idsOutlastPauses = true): Promise<Fixture> {
  const hasFlag = idsOutlastPauses && level >= FIRST_LEVEL_WITH_FLAG;
  return openFixture(
    { name, duplicateWindowMs: 5000 },
    { stampedRules: headerRules(level, hasFlag), idsOutlastPauses },
  );
}

test('ids age during a pause unless the entry after it says otherwise', async () => {
  for (const [name, level, isTold] of [
    ['S', 5, true],
    ['$MQTT_msgs', 4, true],
    ['$MQTT_msgs', 6, false],
  ] as const) {
    assert.deepEqual(await duplicatesAfter(await openWithIds(name, level, isTold), [0, HOUR_MS]), [false, false]);
  }
});

for (const [how, name, level] of [
  ['by a flag', 'S', 6],
  ['by the name, as in entries of version 0.2', '$MQTT_msgs', 5],
] as const) {
  test(`ids age only while the log moves, also after a checkpoint: ${how}`, async () => {
    const live = await openWithIds(name, level);
    assert.deepEqual(await duplicatesAfter(live, [0, HOUR_MS]), [false, true]);
    const pages = new Map<string, Buffer>();
    await checkpoint(live.machine, pages);
    const restored = await openWithIds(name, level);
    await restored.group.continueLog(live.group);
    await restored.machine.restore({ appliedIndex: live.group.status.lastApplied, pages: sortedPages(pages) });
    assert.deepEqual(await duplicatesAfter(live, [HOUR_MS, 500, 1000]), [true, true, false]);
    const later = [...live.group.entries].filter(([index]) => !restored.group.entries.has(index));
    await restored.group.replay(later.map(([, entry]) => entry));
    assert.equal(restored.machine.digest(), live.machine.digest());
  });
}

test('a message from a source may name a sequence of 16 digits from level 7 on', () => {
  const seqAt = (level: number, seq: string) => parseProvenance(`O ${seq} > > a`, level)?.seq;
  assert.equal(seqAt(6, '999999999999999'), 1e15 - 1);
  assert.equal(seqAt(6, '1000000000000000'), undefined);
  assert.equal(seqAt(7, '1000000000000000'), 1e15);
  assert.equal(seqAt(7, '9007199254740992'), undefined);
});

/** Publishes a message, and returns the level and the flag of its entry. */
async function rulesOfNext({ publish, group }: Fixture): Promise<number> {
  await publish('a');
  return entryRules([...group.entries.values()].at(-1)!.body);
}

test('a leader writes the level of its cluster, and never a lower one than its log has', async () => {
  for (const flag of [0, IDS_OUTLAST_PAUSE]) {
    let level = OLDEST_PEER_LEVEL;
    const fixture = await openFixture({}, { clusterLevel: () => level, idsOutlastPauses: flag !== 0 });
    assert.equal(await rulesOfNext(fixture), OLDEST_PEER_LEVEL | flag);
    level = APPLY_LEVEL;
    assert.equal(await rulesOfNext(fixture), APPLY_LEVEL | flag);
    level = OLDEST_PEER_LEVEL;
    assert.equal(await rulesOfNext(fixture), APPLY_LEVEL | flag);
  }
});

test('a stream that has reached the newest level keeps it after a restart, although the catalogue has lost it', async () => {
  const live = await openFixture();
  await live.publish('a');
  const pages = new Map<string, Buffer>();
  await checkpoint(live.machine, pages);
  const restarted = await openFixture({}, { clusterLevel: () => OLDEST_PEER_LEVEL });
  await restarted.group.continueLog(live.group);
  await restarted.machine.restore({ appliedIndex: live.group.status.lastApplied, pages: sortedPages(pages) });
  assert.equal(await rulesOfNext(restarted), APPLY_LEVEL);
});
