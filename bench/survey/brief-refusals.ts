/** Repeats a publish that a cluster of `nats-server` has refused only for a moment. Other failures end the survey. */
import { setTimeout as delay } from 'node:timers/promises';
import { JetStreamApiError, type PubAck } from '@nats-io/jetstream';
import { RequestError } from '@nats-io/transport-node';

const WRITE_IN_PROGRESS = 10164;
const PAUSE_MS = 400;

/** It may count the previous conditional publish as in progress, or not yet route the subjects of a new stream. */
function isBriefRefusal(error: unknown): boolean {
  if (error instanceof JetStreamApiError) return error.code === WRITE_IN_PROGRESS;
  return error instanceof Error && error.cause instanceof RequestError && error.cause.isNoResponders();
}

export async function retryingOnce(publish: () => Promise<PubAck>): Promise<PubAck> {
  try {
    return await publish();
  } catch (error) {
    if (!isBriefRefusal(error)) throw error;
    await delay(PAUSE_MS);
    return publish();
  }
}
