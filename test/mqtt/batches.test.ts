/** Tests that a device has only one write under way to a stream, so that a failing leader can't lose just the first. */
import assert from 'node:assert/strict';
import { StreamIngest } from '../../src/jetstream/publish/stream-ingest.ts';
import { faulty, sound, withFaulty } from '../sim/faulty.ts';
import { scenario } from '../sim/scenario.ts';
import { connect, LASTING, type Probe } from './probe.ts';

const capture = sound(StreamIngest, 'capture');

/** Publishes so many messages in one write, and expects their acknowledgements in order. */
async function burst(device: Probe, count: number): Promise<void> {
  const ids = Array.from({ length: count }, (_, at) => at + 1);
  const packet = { cmd: 'publish', topic: 't', qos: 1, dup: false, retain: false } as const;
  device.wire.write(Buffer.concat(ids.map((messageId) => device.wire.encode({ ...packet, messageId, payload: '' }))));
  for (const id of ids) assert.equal((await device.next('puback')).messageId, id);
}

scenario('a read that fills a submission continues only when that is stored', { nodes: 1, mqtt: '' }, async (stage) => {
  const device = await connect(stage, 'device', LASTING);
  const submissions: number[] = [];
  let overlaps = 0;
  const watching = faulty(StreamIngest, {
    capture(...parts) {
      const isTaken = capture.apply(this, parts);
      const last = submissions.at(-1);
      if (this.stream !== '$MQTT_msgs' || last === this.latestSubmission) return isTaken;
      if (last !== undefined && this.isWorkingOn(last)) overlaps++;
      submissions.push(this.latestSubmission);
      return isTaken;
    },
  });
  await withFaulty(watching, () => burst(device, 9000));
  assert.deepEqual([submissions.length > 1, overlaps], [true, 0]);
});
