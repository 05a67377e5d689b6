import { test } from '../harness/computing-test.ts';
import { byTier } from '../harness/seeds.ts';
import { fuzzClients } from './client-fuzzer.ts';

test('thousands of broken clients get the same answers however their bytes are cut, and leave nothing behind', () =>
  fuzzClients({ count: byTier({ sample: 2000, merge: 12_000, all: 50_000 }), seed: 1, webSocketShare: 50 }));
