/**
 * Deletes the imported messages that the source has removed since they were copied: acknowledged, purged, deleted or
 * expired ones.
 */
import type { StreamInfo } from '@nats-io/jetstream';
import type { ApiClient } from '../connection/index.ts';
import { ApiRefusal } from '../failure.ts';
import { streamInfo } from '../streams/configure.ts';
import { sourceState, type Move, type Sides } from './moves.ts';

/** Number of concurrent requests. */
const AT_ONCE = 256;

/** Fails once another run has opened the copy, whose messages are then its own. */
export async function removeGone({ from, to: target }: Sides, move: Move): Promise<void> {
  const to = target.onlyIf({ isMirror: true });
  const { name } = move;
  const [source, held] = await Promise.all([sourceState(from, move), streamInfo(to, name)]);
  const { first_seq: first, messages } = source;
  // The first sequence of an empty stream is the one after its last message.
  const begins = Math.min(first, held.state.last_seq + 1);
  if (begins > held.state.first_seq) await to.request(`STREAM.PURGE.${name}`, { seq: begins });
  const isSame = source.last_seq === held.state.last_seq && messages === (await streamInfo(to, name)).state.messages;
  if (isSame) return;
  const [gone, gaps] = await Promise.all([deletedOf(from, name), deletedOf(to, name)]);
  const known = new Set(gaps);
  const removed = gone.filter((seq) => seq >= begins && seq <= held.state.last_seq && !known.has(seq));
  for (let at = 0; at < removed.length; at += AT_ONCE) {
    await Promise.all(removed.slice(at, at + AT_ONCE).map((seq) => remove(to, name, seq)));
  }
}

async function deletedOf(api: ApiClient, name: string): Promise<readonly number[]> {
  const { state } = await api.request<StreamInfo>(`STREAM.INFO.${name}`, { deleted_details: true });
  return (state as { readonly deleted?: readonly number[] | null }).deleted ?? [];
}

/** Ignores errors of the API, because the message may have expired meanwhile. */
async function remove(api: ApiClient, name: string, seq: number): Promise<void> {
  try {
    await api.request(`STREAM.MSG.DELETE.${name}`, { seq, no_erase: true });
  } catch (error) {
    if (!(error instanceof ApiRefusal)) throw error;
  }
}
