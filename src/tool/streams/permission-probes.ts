/**
 * Tries the user's permission for the calls that a command will need, before its first change. Each call is made in a
 * form that changes nothing. All of these reject if the server denies it.
 */
import type { ApiClient } from '../connection/index.ts';
import { ApiRefusal, isForbidden } from '../failure.ts';
import { PROBE_MS } from '../time-limits.ts';

/** No stream was created then, so a deletion on this condition deletes none. */
const NEVER_CREATED = { created: '1970-01-01T00:00:01Z' };

/** Any answer shows that the user may make the call. */
export async function tryCall(api: ApiClient, call: string, body?: object): Promise<void> {
  await api.request(call, body).catch((error: unknown) => {
    if (!(error instanceof ApiRefusal)) throw error;
  });
}

export function tryDeleting(api: ApiClient, stream: string): Promise<void> {
  return tryCall(api, `STREAM.DELETE.${stream}`, NEVER_CREATED);
}

export function tryUpdating(api: ApiClient, stream: string): Promise<void> {
  return tryCall(api, `STREAM.UPDATE.${stream}`, { name: '' });
}

export async function tryRestoring(api: ApiClient, stream: string): Promise<void> {
  await tryCall(api, `STREAM.RESTORE.${stream}`);
  await tryPublishing(api, `$JS.SNAPSHOT.RESTORE.${stream}.trial`);
}

export async function tryReading(api: ApiClient, stream: string): Promise<void> {
  await tryCall(api, `STREAM.INFO.${stream}`);
  await tryCall(api, `STREAM.SNAPSHOT.${stream}`);
  await tryPublishing(api, `$JS.SNAPSHOT.ACK.${stream}.trial.0.0`);
}

export async function tryPausing(api: ApiClient, stream: string, consumers: readonly string[]): Promise<void> {
  await tryCall(api, `CONSUMER.LIST.${stream}`);
  for (const name of consumers) await tryCall(api, `CONSUMER.PAUSE.${stream}.${name}`, { pause_until: 'trial' });
}

async function tryPublishing({ connection }: ApiClient, subject: string): Promise<void> {
  await connection.request(subject, '', { timeout: PROBE_MS }).catch((error: unknown) => {
    if (isForbidden(error)) throw error;
  });
}
