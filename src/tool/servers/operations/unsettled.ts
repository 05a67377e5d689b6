/**
 * Asks the servers which streams are still being moved to other nodes (jetstream/upkeep/unsettled-streams.ts answers).
 */
import type { Context } from '../../context.ts';
import { isNoResponders, ToolError } from '../../failure.ts';
import { documentOf, type AnsweringServer } from '../all-servers.ts';

export interface UnsettledStream {
  readonly account: string;
  readonly stream: string;
  /** The servers that are meant to hold the stream; during a move, the new ones. */
  readonly members: readonly string[];
  /** Servers that still hold a replica, and must give it up. */
  readonly leaving: readonly string[];
  readonly moving: boolean;
  /** Why the stream can't move now. */
  readonly obstacle?: { readonly kind: 'noPlace' | 'unavailable'; readonly reason: string };
}

export interface Unsettled {
  /** Position of the answering server's catalogue. */
  readonly index: number;
  /** Number of such streams. `streams` may list fewer. */
  readonly total: number;
  readonly streams: readonly UnsettledStream[];
  /** This and the following members are about the `node` of the question. */
  readonly node?: string;
  readonly removed?: boolean;
  /** Whether the node has a vote in the meta group. */
  readonly votes?: boolean;
  /** Number of further streams that keep a majority without the node, in a cluster too small to replace it. */
  readonly dispensable?: number;
}

/** Returns the answer from the most recent catalogue. Undefined: no server knows the request, as nats-server doesn't. */
export async function askUnsettled(
  context: Context,
  servers: readonly AnsweringServer[],
  question: { readonly node?: string; readonly account?: string; readonly stream?: string },
): Promise<Unsettled | undefined> {
  const results = await Promise.allSettled(
    servers.map((server) => documentOf<Unsettled>(context, server, 'MILLRACE.UNSETTLED', question)),
  );
  const answers = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  if (answers.length > 0) return answers.reduce((best, one) => (one.index > best.index ? one : best));
  for (const result of results) {
    const error: unknown = result.status === 'rejected' && result.reason;
    if (!(error instanceof ToolError && isNoResponders(error.cause))) throw error;
  }
  return undefined;
}
