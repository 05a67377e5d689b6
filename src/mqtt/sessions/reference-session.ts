/**
 * Takes over an MQTT session that the reference server has stored. Such a session has a consumer for each subject, and
 * notes of its PUBRELs in `$MQTT_out`. Here one consumer replaces them, which starts at the oldest message that any of
 * them still needs.
 */
import { headerValue } from '../../base/headers/header-block.ts';
import { shortHash } from '../../base/text/short-hash.ts';
import { NEW_OUTBOX, type SavedFlight, type SessionRecord } from '../core/index.ts';
import type { Consumers } from '../store/consumers.ts';
import { MESSAGES, RELEASE_PREFIX, RELEASES, type Streams } from '../store/streams.ts';

interface Stores {
  readonly streams: Streams;
  readonly consumers: Consumers;
}

/** Returns what the record must say to continue where the former consumers are. @throws {StoreError} */
export async function progressOf(
  record: SessionRecord,
  { streams, consumers }: Stores,
): Promise<Partial<SessionRecord>> {
  const floors = new Map<string, number>();
  let sentSeq = 0;
  for (const { name, filter } of record.former) {
    const info = filter === undefined ? undefined : await consumers.info(name);
    if (info === undefined) continue;
    const floor = info.num_ack_pending === 0 ? info.delivered.stream_seq : info.ack_floor.stream_seq;
    if (info.num_ack_pending + info.num_pending > 0)
      floors.set(filter!, Math.min(floor, floors.get(filter!) ?? Infinity));
    if (info.num_ack_pending > 0) sentSeq = Math.max(sentSeq, info.delivered.stream_seq);
  }
  const lastSeq = (await streams.info(MESSAGES)).state.last_seq;
  const filters = record.filters.map((filter) => ({ ...filter, afterSeq: floors.get(filter.filter) ?? lastSeq }));
  const flights = record.former.some(({ filter }) => filter === undefined) ? await releasesOf(record, streams) : [];
  const startSeq = Math.min(lastSeq, ...floors.values()) + 1;
  return { filters, startSeq, outbox: { ...NEW_OUTBOX, sentSeq, flights }, isOutboxFinal: true };
}

/** Call it once the session's own consumer holds its messages, or the session has ended. @throws {StoreError} */
export async function removeFormerConsumers({ former }: SessionRecord, consumers: Consumers): Promise<void> {
  await Promise.all(
    former.map(({ name, filter }) => consumers.remove(name, filter === undefined ? RELEASES : MESSAGES)),
  );
}

async function releasesOf({ clientId }: SessionRecord, streams: Streams): Promise<SavedFlight[]> {
  const ids = new Set<number>();
  for await (const page of streams.read(RELEASES, [RELEASE_PREFIX + shortHash(clientId)])) {
    for (const { headers } of page) ids.add(Number(headerValue(headers, 'Nmqtt-PubRel')) & 0xffff);
  }
  return [...ids].filter((id) => id > 0).map((id) => ({ source: 'stored', seq: 0, id, qos: 2, step: 'released' }));
}
