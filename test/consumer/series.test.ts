/**
 * Tests that a subscription's node drops only messages that the subscription has had, while leaders fail, deliveries are
 * lost, messages are removed and the consumer changes, in a random sequence given by a seed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DeliveryTracking } from '../../src/base/delivery/delivery-stamp.ts';
import type { SeriesPosition } from '../../src/base/delivery/series-position.ts';
import type { Outlet } from '../../src/consumer/index.ts';
import { ReceivedSeries } from '../../src/router/received-series.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup } from './consumer-group.ts';

const SEEDS = 12;
const ACTIONS = 80;
const CONFIG = consumerConfig({
  ...{ durableName: '', ackPolicy: 'none', inactiveThresholdMs: 300_000 },
  ...{ deliverSubject: 'd', flowControl: true, idleHeartbeatMs: 30_000 },
});

for (const seed of seedsUpTo(SEEDS)) {
  test(`only a message that a subscription has had from this epoch of its consumer is dropped (SIM_SEED=${seed})`, async () => {
    const random = new Random(seed);
    const group = await ConsumerGroup.open({ replicas: 3, seed });
    const received = new ReceivedSeries();
    const had = new Set<number>();
    const dropped: number[] = [];
    const droppedWrongly: number[] = [];
    let lossRate = 0;
    let stored = 0;
    const arrive = ({ position }: DeliveryTracking, seq: number): void => {
      assert.equal(position?.seq, seq);
      if (random.chance(lossRate)) return;
      if (received.includes(position)) {
        (had.has(seq) ? dropped : droppedWrongly).push(seq);
        return;
      }
      received.add(position);
      had.add(seq);
    };
    for (const { outlet } of group.replicas) {
      outlet.listen('d');
      (outlet as Outlet).deliver = (_target, run, tracking) => {
        do arrive(tracking, Number(run.reply.toString('latin1', 0, run.replyBytes).split('.').at(-4)));
        while (run.advance());
        return true;
      };
    }
    const store = async (): Promise<void> => {
      await group.store(random.pick(['a', 'b']), random.pick(['a', 'b']));
      stored += 2;
    };
    const failOver = () => group.failOver({ lose: random.chance(0.5) });
    const remove = () => group.remove(Math.max(1, stored - random.below(8)));
    const refilter = () => group.create({ ...CONFIG, filterSubjects: random.pick([[], ['a'], ['b']]) });
    const reset = async (): Promise<void> => {
      had.clear();
      await group.settle(group.consumers.reset('C', 1));
    };
    const createAgain = async (): Promise<void> => {
      await group.settle(group.consumers.delete('C'));
      had.clear();
      await group.create(CONFIG);
    };

    await group.create(CONFIG);
    for (const act of [store, failOver]) await act().then(() => group.run(500));
    assert.deepEqual(dropped, [1, 2]);
    for (let action = 0; action < ACTIONS; action++) {
      lossRate = random.pick([0, 0, 0.3, 0.9]);
      const actions = random.chance(0.85) ? [store, failOver, remove] : [refilter, refilter, reset, createAgain];
      await random.pick<() => Promise<unknown>>(actions)();
      await group.run(500);
    }
    assert.deepEqual(droppedWrongly, []);
  });
}

const THIRD: SeriesPosition = { series: 7, consumerSeq: 3, seq: 30, timeUs: 3000, afterSeq: 20 };

test('a delivery is new if any of its numbers lies beyond those that the subscription has had', () => {
  const received = new ReceivedSeries();
  received.add({ series: 7, consumerSeq: 2, seq: 20, timeUs: 2000, afterSeq: 10 });
  received.add(THIRD);
  for (const seq of [20, 30]) assert.ok(received.includes({ ...THIRD, seq }));
  for (const change of [{ series: 8 }, { consumerSeq: 4 }, { seq: 31 }, { seq: 10 }, { timeUs: 3001 }])
    assert.ok(!received.includes({ ...THIRD, ...change }), JSON.stringify(change));
});

test('the next consumer sequence does not close a gap, since another leader may have numbered the messages', () => {
  const received = new ReceivedSeries();
  received.add(THIRD);
  received.add({ series: 7, consumerSeq: 4, seq: 50, timeUs: 5000, afterSeq: 40 });
  assert.ok(!received.includes({ series: 7, consumerSeq: 3, seq: 40, timeUs: 4000, afterSeq: 30 }));
});
