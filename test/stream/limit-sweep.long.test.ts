/** Tests lowering the limits of a large stream: messages are removed in several steps, the same on every replica. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  encodeMessages,
  openFixture,
  baseConfig,
  checkpoint,
  sortedPages,
  type Fixture,
  THREE,
} from './stream-fixture.ts';
import { pass } from './timed.ts';

const MESSAGES = 60_000;

/** Stores messages on ten subjects in turn, with 1000 messages per log entry. */
async function fill(fixture: Fixture): Promise<void> {
  const batch = encodeMessages(Array.from({ length: 1000 }, (_, i) => ({ subject: `s.${i % 10}` })));
  for (let stored = 0; stored < MESSAGES; stored += 1000) {
    fixture.stream.submit({ messages: batch, count: 1000, settle: () => undefined });
    await fixture.group.run();
  }
}

async function update(fixture: Fixture, limits: Partial<typeof baseConfig>): Promise<void> {
  const done = fixture.stream.execute({ op: 'configure', config: { ...baseConfig, ...limits }, revision: 2 });
  await fixture.group.step();
  await done;
}

test('after max_msgs_per_subject is lowered, messages are removed in steps, also while others are published', async () => {
  const fixture = await openFixture();
  await fill(fixture);
  await update(fixture, { maxMsgsPerSubject: 5 });
  assert.ok(fixture.stream.state().messages > 50);
  fixture.submit([{ subject: 's.0' }]);
  await pass(fixture, 250);
  assert.equal(fixture.stream.state().messages, 50);
  assert.equal(fixture.stream.state().lastSeq, MESSAGES + 1);
});

test('after max_msgs is lowered, messages are removed in steps, and publishes do not wait for that', async () => {
  const fixture = await openFixture();
  await fill(fixture);
  await update(fixture, { maxMsgs: 10 });
  const before = fixture.stream.state().messages;
  assert.ok(before > 10);
  await fixture.publish('s.0');
  await pass(fixture, 250);
  assert.equal(fixture.stream.state().messages, 10);
});

test('lowering a limit continues after a restart from a checkpoint between two steps', async () => {
  const fixture = await openFixture({}, THREE);
  await fill(fixture);
  await update(fixture, { maxMsgsPerSubject: 5 });
  await fixture.group.depose();
  const pages = new Map<string, Buffer>();
  await checkpoint(fixture.machine, pages);
  const restored = fixture.machine.restore({
    appliedIndex: fixture.group.status.lastApplied,
    pages: sortedPages(pages),
  });
  await pass(fixture, 50, 1);
  await restored;
  await fixture.group.reelect();
  await pass(fixture, 250);
  assert.equal(fixture.stream.state().messages, 50);
});

test('after a change to retention "interest", messages without a consumer are removed in steps', async () => {
  const fixture = await openFixture();
  await fill(fixture);
  fixture.consumerMachine.interest = (subject) => subject === 's.3';
  await update(fixture, { retention: 'interest' });
  await pass(fixture, 250);
  assert.equal(fixture.stream.state().messages, MESSAGES / 10);
});
