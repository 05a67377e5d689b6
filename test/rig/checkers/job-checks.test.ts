/** Tests that the checks of the job trial notice each broken promise, and only that one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkJobs, type Hand, type JobHistory } from './job-checks.ts';
import { ACK_WAIT_MS } from '../loads/jobs.ts';

function hand(id: number, fromMs: number, answer: Hand['answer'], untilMs = fromMs + 5): Hand {
  return { worker: `w${id}`, isRedriven: false, id, seq: id + 1, fromMs, untilMs, answer };
}

const POISON = hand(2, 0, 'term');
const REDRIVEN = { ...hand(2, 50, 'ack'), seq: 4, isRedriven: true };
const FLAWLESS: JobHistory = {
  jobs: [
    { id: 0, key: 1, fate: 'failsOnce' },
    { id: 1, key: 1, fate: 'succeeds' },
    { id: 2, key: 2, fate: 'terminated' },
  ],
  hands: [POISON, REDRIVEN, hand(0, 0, 'nak'), hand(0, 10, 'ack'), hand(1, 20, 'ack')],
  deadLetters: [2],
  left: 0,
};

function broken(change: Partial<JobHistory>): string {
  const violations = Object.entries(checkJobs({ ...FLAWLESS, ...change }));
  return violations.flatMap(([promise, cases]) => (cases.length > 0 ? promise : [])).join();
}

test('the job trial accepts repeated deliveries, and an overlap after ack_wait', () => {
  assert.equal(broken({}), '');
  const slow = hand(0, 0, 'ack', 2 * ACK_WAIT_MS);
  assert.equal(
    broken({ hands: [POISON, REDRIVEN, slow, hand(0, ACK_WAIT_MS, 'ack'), hand(1, 3 * ACK_WAIT_MS, 'ack')] }),
    '',
  );
});

test('the job trial notices each broken promise', () => {
  const overtaken = [POISON, REDRIVEN, hand(0, 0, 'nak'), hand(1, 10, 'ack'), hand(0, 20, 'ack')];
  assert.equal(broken({ hands: overtaken }), 'no key is out of order');
  assert.equal(
    broken({ hands: [POISON, REDRIVEN, hand(0, 0, 'ack'), hand(1, 4, 'ack')] }),
    'no key is in two hands within ack_wait',
  );
  for (const deadLetters of [[], [2, 2], [1, 2]]) {
    assert.equal(broken({ deadLetters }), 'each poison job is a dead letter exactly once');
  }
  assert.equal(broken({ hands: [POISON, REDRIVEN, hand(0, 0, undefined), hand(1, 20, 'ack')] }), 'nothing is lost');
  for (const hands of [
    FLAWLESS.hands.filter((each) => each !== REDRIVEN),
    [...FLAWLESS.hands, { ...REDRIVEN, seq: 5, fromMs: 60 }],
  ]) {
    assert.equal(broken({ hands }), 'each dead letter goes back exactly once');
  }
  const crowded = [hand(0, 10, 'ack'), hand(1, 11, 'ack'), hand(2, 12, 'term')].map((each) => ({
    ...each,
    worker: 'w',
  }));
  assert.match(broken({ hands: [REDRIVEN, ...crowded] }), /no worker holds more than its limit/);
  assert.equal(broken({ left: 1 }), 'nothing is lost');
});
