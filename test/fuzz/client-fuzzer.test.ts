import { test } from '../harness/computing-test.ts';
import { fuzzClients } from './client-fuzzer.ts';

test('50,000 broken clients get the same answers however their bytes are cut, and leave nothing behind', () =>
  fuzzClients({ count: 50_000, seed: 1, webSocketShare: 50 }));
