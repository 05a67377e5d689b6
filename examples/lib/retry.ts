/** What a program needs to outlast a stream that has lost its majority: it asks again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { JetStreamApiError, type JsMsg } from '@nats-io/jetstream';
import { RequestError, TimeoutError } from '@nats-io/transport-node';

const UNAVAILABLE = 503;
const PAUSE_MS = 500;

/** Repeats a call until its stream answers. The call must be safe to repeat, as a publish with a message id is. */
export async function retry<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isOutage(error)) throw error;
      await sleep(PAUSE_MS);
    }
  }
}

/**
 * Acknowledges a job, and returns false if the confirmation doesn't come in time. The server keeps the ack until the
 * stream is back, so the job is unlikely to come again.
 */
export async function acknowledge(job: JsMsg): Promise<boolean> {
  try {
    return await job.ackAck();
  } catch (error) {
    if (!isOutage(error)) throw error;
    return false;
  }
}

/** The library reports a publish that found no responders as an error whose cause says so. */
function isOutage(error: unknown): boolean {
  if (error instanceof JetStreamApiError) return error.status === UNAVAILABLE;
  if (error instanceof TimeoutError || error instanceof RequestError) return true;
  return error instanceof Error && isOutage(error.cause);
}
