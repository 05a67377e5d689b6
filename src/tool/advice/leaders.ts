/** Tells the user when a command has failed because a stream or the cluster has no leader. */
import type { Context } from '../context.ts';
import { isNoResponders, ToolError, type UnansweredPublish } from '../failure.ts';
import type { Advice, Failure } from './adviser.ts';

export function noLeader(): Advice {
  return 'Most likely the stream or the cluster has no leader. If that lasts, look for servers that are down: millrace server check';
}

/** A server holds a request for a stream until that has a leader, which can take longer than the command waits. */
export function lateStream({ input }: Failure): Advice {
  const isForStream = input['jetstream'] === true || (input['stream'] ?? input['bucket']) !== undefined;
  return isForStream ? 'A stream that has no leader does not answer either: millrace server check' : undefined;
}

/** Asks which stream stores the subject, and returns the exact error. Without an answer, both causes remain possible. */
export async function exactCause(error: UnansweredPublish, context: Context): Promise<ToolError> {
  const { subject, cause } = error;
  context.ignoreComplaints();
  try {
    const [stream] = await (await context.api()).list<string>('STREAM.NAMES', 'streams', { subject });
    if (stream === undefined) return new ToolError(`no stream stores ${subject}`, { cause });
    return new ToolError(`${stream} stores ${subject}, but does not answer: it may have no leader`, { cause });
  } catch (failure) {
    return isNoResponders(failure) ? new ToolError(`no stream stores ${subject}`, { cause }) : error;
  }
}
