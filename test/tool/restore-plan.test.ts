/** Tests the plan of a restore: which streams form a unit, the order of its steps, and when it is refused. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StreamInfo } from '@nats-io/jetstream';
import { planRestore, type Member, type PlanOptions } from '../../src/tool/restore/plan.ts';

function info(config: object, messages: number, lastSeq = messages): StreamInfo {
  return { config, state: { messages, first_seq: lastSeq - messages + 1, last_seq: lastSeq } } as StreamInfo;
}

function member(name: string, facts: Partial<Member> = {}): Member {
  const part = { identity: name, state: info({}, 100).state };
  const usual = { config: {}, origins: [], isStale: false, isBegun: false, followers: [], obstacle: undefined };
  return { name, part, occupant: { kind: 'none' }, ...usual, ...facts };
}

const recreated = (running: StreamInfo): Member['occupant'] => ({ kind: 'recreated', info: running, holdings: [] });

/** One line for each unit. */
function plan(members: readonly Member[], options: Partial<PlanOptions> = {}): string[] {
  return planRestore(members, { merge: false, allowRepeats: false, dryRun: false, ...options }).map(
    ({ steps, refusals }) =>
      [
        ...steps.map((step) => `${step.action} ${step.member.name}`),
        ...refusals.map((refusal) => `${refusal.member.name} needs ${refusal.remedy}`),
      ].join(', '),
  );
}

test('all streams of a unit make way before any is restored, origins first, in whichever order they were saved', () => {
  const occupant = recreated(info({}, 0));
  const [a, b, c] = [
    member('A', { occupant }),
    member('B', { origins: ['A'], occupant }),
    member('C', { origins: ['B'] }),
  ];
  const unit = 'make way C, make way B, make way A, replace A, replace B, restore C';
  assert.deepEqual(plan([a, b, c]), [unit]);
  assert.deepEqual(plan([c, member('X'), b, a]), [unit, 'restore X']);
});

test('a copy that was restored before is no success if it has newer messages, and its origin is restored again', () => {
  const beside = (origin: Member['occupant'], lastSeq: number): Member[] => [
    member('A', { occupant: origin }),
    member('B', { origins: ['A'], occupant: kept(lastSeq) }),
  ];
  const kept = (lastSeq: number): Member['occupant'] => {
    return { kind: 'restored', info: info({}, lastSeq), ancestors: [], isWhole: true };
  };
  const options = { keepsRestored: true };
  assert.deepEqual(plan(beside({ kind: 'none' }, 120), options), ['restore A', 'B needs other name']);
  assert.deepEqual(plan(beside({ kind: 'none' }, 100), options), ['restore A', 'keep B']);
  assert.deepEqual(plan(beside(kept(120), 120), options), ['keep A', 'keep B']);
});

test('a queue makes way before its source', () => {
  const members = [
    member('A', { occupant: recreated(info({ retention: 'interest' }, 0)) }),
    member('B', { origins: ['A'] }),
  ];
  assert.deepEqual(plan(members), ['make way A, make way B, replace A, restore B']);
});

test('streams that source each other form one unit', () => {
  const members = [member('A', { origins: ['B'] }), member('B', { origins: ['A', 'ABSENT'] })];
  assert.deepEqual(plan(members), ['make way A, make way B, restore B, restore A']);
});

test('one stream that is refused leaves its whole unit without steps, and no other', () => {
  const cases: Readonly<Record<string, Partial<Member>>> = {
    'other name': { occupant: { kind: 'other' } },
    merge: { occupant: { kind: 'written', info: info({}, 1) } },
    partial: { isStale: true },
    'earlier run': { part: undefined, obstacle: { reason: 'damaged', remedy: 'earlier run' } },
  };
  for (const [remedy, facts] of Object.entries(cases)) {
    const members = [member('A'), member('B', facts), member('BOTH', { origins: ['A', 'B'] }), member('X')];
    assert.deepEqual(plan(members), [`B needs ${remedy}`, 'restore X']);
  }
});

test('an origin that has survived, or was restored before, does not hold up its source', () => {
  const beside = (occupant: Member['occupant']): Member[] => [
    member('A', { occupant }),
    member('B', { origins: ['A'] }),
  ];
  assert.deepEqual(plan(beside({ kind: 'original' })), ['A needs other name', 'restore B']);
  assert.deepEqual(plan(beside({ kind: 'original' }), { dryRun: true }), ['verify A', 'restore B']);
  const restored = beside({ kind: 'restored', info: info({}, 100), ancestors: [], isWhole: false });
  assert.deepEqual(plan(restored, { merge: true }), ['keep A', 'restore B']);
});

test('a merge never stops a mirror, but one that has begun is finished', () => {
  const followers = [{ info: info({ name: 'COPY', mirror: { name: 'A' } }, 20), seq: 20 }];
  const merging = (config: object, isBegun = false): string[] =>
    plan([member('A', { occupant: recreated(info(config, 20)), followers, isBegun })], { allowRepeats: true });
  assert.deepEqual(merging({}), ['A needs other name']);
  assert.deepEqual(merging({ storage: 'memory' }), ['merge A']);
  assert.deepEqual(merging({}, true), ['merge A']);
});

test('a merge needs consent only if a source would store messages again', () => {
  const followers = [{ info: info({ name: 'LEDGER' }, 120), seq: 20 }];
  const merging = (running: StreamInfo, allowRepeats = false): string[] =>
    plan([member('A', { occupant: recreated(running), followers })], { allowRepeats });
  assert.deepEqual(merging(info({}, 20)), ['A needs allow-repeats']);
  assert.deepEqual(merging(info({}, 0, 20)), ['A needs allow-repeats']);
  assert.deepEqual(merging(info({}, 20), true), ['merge A']);
  assert.deepEqual(merging(info({ retention: 'workqueue' }, 5, 25)), ['merge A']);
});

test('a stream that failed in the run comes from an earlier one if it exchanges no messages', () => {
  assert.deepEqual(plan([member('A', { isStale: true }), member('B')]), ['restore A', 'restore B']);
});

test('a unit with dead letters awaits the other dead letters before its first other stream', () => {
  const config = { metadata: { 'millrace.accept_dead_letters': 'true', '_millrace.active': 'accept_dead_letters' } };
  const members = [member('JOBS', { origins: ['DEAD'] }), member('DEAD', { config }), member('LATER', { config })];
  assert.deepEqual(plan(members), [
    'make way JOBS, make way DEAD, restore DEAD, await letters JOBS, restore JOBS',
    'restore LATER',
  ]);
});

test('the MQTT broker is paused first, and its gate is the last of its streams', () => {
  assert.deepEqual(plan(['X', '$MQTT_out', '$MQTT_sess'].map((name) => member(name))), [
    'reserve $MQTT_out, make way $MQTT_sess, restore $MQTT_sess, restore $MQTT_out',
    'restore X',
  ]);
});
