/** Tests which positions a leader passes to its followers in a handover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemRuntime } from '../../src/base/runtime.ts';
import type { DeliveringNodePort, SentPosition } from '../../src/consumer/index.ts';
import type { Consumer } from '../../src/consumer/leader/consumer.ts';
import { passOnUnconfirmed } from '../../src/consumer/leader/unconfirmed-handover.ts';
import { consumerConfig } from './configs.ts';

const ORDERED = { ackPolicy: 'none', durableName: '', numReplicas: 1, flowControl: true } as const;

function reader(id: number) {
  const config = consumerConfig({ ...ORDERED, deliverSubject: `inbox.${id}` });
  const ledger = { unconfirmed: true, state: { id, config, deliveredConsumerSeq: 5, deliveredStreamSeq: 9 } };
  return { config, core: { ledger, pushDeliveringNodes: 'n2', pushActive: true, draining: false } };
}

test('only followers that watch a reader get its position, and only if it has stayed until then', async () => {
  const [staying, reconnecting] = [reader(1), reader(2)];
  const calls: string[][] = [];
  const port = {
    reachedNodes: (deliveringNodes: ReadonlySet<string>) => Promise.resolve(deliveringNodes),
    passOn(voters: readonly string[], _term: number, positions: readonly SentPosition[]) {
      calls.push([voters.join(), ...positions.map(({ consumerId, consumerSeq }) => `${consumerId} at ${consumerSeq}`)]);
      reconnecting.core.draining = true;
      return Promise.resolve(['n2']);
    },
  } as unknown as DeliveringNodePort;
  const consumers = [staying, reconnecting] as unknown as Consumer[];
  await passOnUnconfirmed(consumers, { port, runtime: new SystemRuntime(), term: 1, voters: ['n1', 'n2', 'n3'] });
  assert.deepEqual(calls, [
    ['n1,n2,n3', '1 at 0', '2 at 0'],
    ['n2', '1 at 5'],
  ]);
});
