/** Tests which subjects a consumer remembers as selected by all the filters that it has had. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import { ReplicatedConsumer } from '../../src/consumer/state/replicated-state.ts';
import { consumerConfig } from './configs.ts';

test('a change of thousands of filters with wildcards does not compare each with each', () => {
  const filters = (count: number): string[] => Array.from({ length: count }, (_, at) => `device.${at}.>`);
  const state = new ReplicatedConsumer({ id: 1, name: 'C', createdUs: 1 as TimestampUs }, consumerConfig({}), 1);
  const before = process.cpuUsage();
  for (const filterSubjects of [['other', 'device.9000.set', ...filters(5000)], filters(10_000)]) {
    state.config = { ...state.config, filterSubjects };
    state.leaveFilter();
  }
  assert.deepEqual(state.formerFilters, ['device.9000.set', ...filters(5000)]);
  assert.ok(process.cpuUsage(before).user < 2_000_000);
});
