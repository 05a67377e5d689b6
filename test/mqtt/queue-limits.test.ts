/** Tests the limit of what waits for all absent sessions together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commonLevel } from '../../src/mqtt/sessions/queue-limits.ts';
import { SECOND_TIER, THIRD_TIER } from '../harness/seeds.ts';
import { api, streamInfo } from '../sim/clients/jetstream.ts';
import { scenario } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, LASTING, login } from './probe.ts';

const KIB = 1024;
const APP = { ...login('app'), ...LASTING };

test('a cut takes from the longest queues first, and no more than it must', () => {
  assert.deepEqual(
    [0, 3, 8, 14, 99].map((excess) => commonLevel([1, 10, 6], excess)),
    [10, 7, 4, 1, 0],
  );
});

async function leave(stage: Stage, clientId: string, ...filters: string[]): Promise<void> {
  const device = await connect(stage, clientId, APP);
  await device.subscribe(Object.fromEntries(filters.map((filter) => [filter, 1])));
  await device.disconnect();
}

const LIMITS: Record<string, { readonly app?: string; readonly stream?: object; readonly overlap?: boolean }> = {
  "the account's storage": { app: 'jetstream { max_file: 2MB }' },
  'that, if their filters overlap': { app: 'jetstream { max_file: 2MB }', overlap: true },
  'max_bytes of the stream': { stream: { max_bytes: 2048 * KIB, discard: 'old' } },
  'max_msgs of the stream': { stream: { max_msgs: 200, discard: 'old' } },
};

for (const [limit, { app = '', stream, overlap }] of Object.entries(LIMITS)) {
  scenario(
    `absent sessions leave room, and short queues whole, within ${limit}`,
    { nodes: 1, mqtt: '', app, ...(stream === undefined && (overlap ? THIRD_TIER : SECOND_TIER)) },
    async (stage) => {
      const { admin } = stage.operator;
      for (let n = 0; n < 8; n++)
        await leave(stage, `gone${n}`, `cam/${n}`, ...(overlap ? [`cam/${n ^ 1}`, `own/${n}`] : []));
      await leave(stage, 'sleeper', 'alarm');
      const { config } = (await streamInfo(admin, '$MQTT_msgs'))!;
      assert.ok(await api(admin, 'STREAM.UPDATE.$MQTT_msgs', { ...config, ...stream }));
      const camera = await connect(stage, 'camera', APP);
      await camera.publish('alarm', 'kept', { qos: 1 });
      for (let n = 0; n < 400; n++) {
        assert.equal(await camera.publish(`cam/${n % 8}`, `${n}`.padEnd(10 * KIB), { qos: 1 }), 0);
        await stage.world.sleep(250);
      }
      assert.deepEqual(await (await connect(stage, 'sleeper', APP)).messages(), ['alarm=kept q1']);
      const newest = (await (await connect(stage, 'gone7', APP)).drain()).map(({ payload }) => Number(payload));
      assert.ok(newest.length >= 5 && newest[0]! > 7 && newest.at(-1) === 399, newest.join());
    },
  );
}
