/**
 * `npm run fuzz -- [COUNT] [SEED]`: runs a million damaged client sessions, or COUNT, starting with SEED. Some use
 * WebSocket, and a quarter as many MQTT.
 */
import { exitWithUsageIfAsked } from '../../scripts/usage.ts';
import { fuzzClients } from './client-fuzzer.ts';
import { fuzzMqtt } from './mqtt-fuzzer.ts';

exitWithUsageIfAsked(import.meta.filename);

const DEFAULT_COUNT = 1_000_000;
const [count = DEFAULT_COUNT, seed = 1] = process.argv.slice(2).map(Number);
const startMs = performance.now();
await fuzzClients({ count, seed, webSocketShare: 10 });
for (let each = seed; each < seed + count / 4; each++) {
  try {
    fuzzMqtt(each);
  } catch (error) {
    throw new Error(`the MQTT input of seed ${each} failed`, { cause: error });
  }
}
console.log(
  `${count} inputs from seed ${seed} on: no difference, ${Math.round((performance.now() - startMs) / 1000)} s`,
);
