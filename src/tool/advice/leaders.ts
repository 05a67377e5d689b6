/** Tells the user when a command has failed because a stream or the cluster has no leader. */
import type { Context } from '../context.ts';
import { isNoResponders, ToolError, type UnansweredPublish } from '../failure.ts';
import type { Advice } from './adviser.ts';

export function noLeader(): Advice {
  return 'Most likely the stream or the cluster has no leader. If that lasts, look for servers that are down: millrace server check';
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
