/**
 * Carries the duplicate window through a backup. A restored message brings its own id, so a backup lists only the ids
 * whose messages are gone, such as those of finished jobs: `f64 seq | f64 timeUs | u16 length | id`, by ascending
 * sequence. A restore puts each into the stub of its message (sequenced-batch.ts), so that the window fills in order.
 */
import { MQTT_STREAM_PREFIX } from '../../base/api/mqtt-session-api.ts';
import { startsWith } from '../../base/bytes/starts-with.ts';
import { SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import { REDRIVE_ID_PREFIX } from '../../base/delivery/dead-letter-headers.ts';
import { MAX_GAP } from '../entries/sequenced-batch.ts';
import type { MessageView } from '../messages/message-format.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { ENTRY_BYTES } from './dedupe-window.ts';

/** They are part of one JSON document, which is written and parsed without a pause. Older ones are left out. */
export const MAX_SAVED_ID_BYTES = 1024 * 1024;
/**
 * A restore fills a narrow gap between two ids with stubs, and begins a new entry after a wide one, while its sender waits
 * for a single answer. So it spends at most this many stubs on ids, and an entry counts as `STUBS_PER_ENTRY`.
 */
const MAX_STUBS = 512 * 1024;
const STUBS_PER_ENTRY = 512;
const REDRIVE_ID = Buffer.from(REDRIVE_ID_PREFIX);
const NONE = Buffer.alloc(0);

/**
 * Leaves out the ids that the server gives itself. They refer to dead letters or MQTT sessions in other streams, whose
 * backups may be older, and a duplicate would then drop the only copy of a message.
 */
export function* savedIds({ dedupe, store, config }: ReplicatedState): Sliced<Buffer> {
  if (config.name.startsWith(MQTT_STREAM_PREFIX)) return NONE;
  const meter = new SliceMeter();
  let ids = NONE;
  let at = MAX_SAVED_ID_BYTES;
  for (let ordinal = dedupe.head + dedupe.size - 1; ordinal >= dedupe.head; ordinal--) {
    const seq = dedupe.seqAt(ordinal);
    if (seq > 0 && !store.isLive(seq)) {
      const start = at - dedupe.bytesAt(ordinal);
      if (start < 0) break;
      if (ids === NONE) ids = Buffer.allocUnsafeSlow(MAX_SAVED_ID_BYTES);
      dedupe.encode(ordinal, ids, start, dedupe.pausedUs);
      if (!startsWith(ids, start + ENTRY_BYTES, at, REDRIVE_ID)) at = start;
    }
    spend(1);
    if (meter.isOver) yield* meter.pause();
  }
  return ids.subarray(at);
}

/** Yields the ids of a backup with their sequences, without the oldest ones if they would take too many stubs. */
export function* readSavedIds(ids: Buffer, lastSeq: number): Generator<readonly [seq: number, id: Buffer], undefined> {
  let left = soundIds(ids, lastSeq).reduce((sum, { stubs }) => sum + stubs, 0);
  for (const { seq, start, end, stubs } of soundIds(ids, lastSeq)) {
    if (left <= MAX_STUBS) yield [seq, ids.subarray(start, end)];
    left -= stubs;
  }
}

/** Ends at an id that is malformed, since the messages matter more. */
function* soundIds(ids: Buffer, lastSeq: number): Generator<Record<'seq' | 'start' | 'end' | 'stubs', number>> {
  for (let at = 0, before = 0; at + ENTRY_BYTES < ids.length;) {
    const [seq, end] = [ids.readDoubleBE(at), at + ENTRY_BYTES + ids.readUInt16BE(at + 16)];
    const isSound =
      Number.isInteger(seq) && seq > before && seq <= lastSeq && Number.isSafeInteger(ids.readDoubleBE(at + 8));
    if (!isSound || end > ids.length) return;
    yield { seq, start: at, end, stubs: seq - before > MAX_GAP ? STUBS_PER_ENTRY : seq - before };
    [at, before] = [end, seq];
  }
}

/** Keeps the window in order of time: an id from before a jump of the clock is saved as if it were younger. */
export function dateNoLaterThan(id: Buffer, timeUs: number): void {
  id.writeDoubleBE(Math.min(id.readDoubleBE(8), timeUs), 8);
}

/**
 * Adds the id in a stub to the window, unless it has expired. `lastUs`: the time of the last message before it. An id that
 * is ahead of both that and the clock counts from now, or it would keep all later ones from expiring.
 */
export function restoreId(
  { dedupe, clockUs, config }: ReplicatedState,
  { buffer, payloadStart, end }: MessageView,
  seq: number,
  lastUs: number,
): void {
  const start = payloadStart + ENTRY_BYTES;
  const timeUs = Math.min(buffer.readDoubleBE(payloadStart + 8), Math.max(clockUs, lastUs));
  if (timeUs > clockUs - config.duplicateWindowMs * 1000) dedupe.add(buffer, start, end, seq, timeUs);
}
