/** Stores many messages quickly, for the benchmarks that begin with a full stream. */
import assert from 'node:assert/strict';
import type { StreamState } from 'nats';
import type { ServerProcess } from '../test/harness/server-process.ts';
import { runLoad } from './load-generator.ts';

/** For each publisher. The reference server drops messages if too many are waiting. */
const IN_FLIGHT = { messages: 8000, bytes: 4 * 2 ** 20 };

interface Fill {
  readonly stream: string;
  /** Each gets a publisher and an equal share of the messages. A `#` becomes one of `keys` numbers. */
  readonly subjects: readonly string[];
  readonly keys: number;
  readonly messages: number;
  readonly payloadBytes: number;
}

interface Jsz {
  readonly account_details?: readonly {
    readonly stream_detail?: readonly { readonly name: string; readonly state: StreamState }[];
  }[];
}

/** The state of a node's own replica, which may be behind the leader's. @throws if it has none */
export async function stateAt(node: ServerProcess, stream: string): Promise<StreamState> {
  const { account_details: accounts = [] } = await node.document<Jsz>('/jsz?streams=1');
  const replica = accounts.flatMap((account) => account.stream_detail ?? []).find(({ name }) => name === stream);
  if (replica === undefined) throw new Error(`${node.name} has no replica of ${stream}`);
  return replica.state;
}

/** Adds messages of random text to a stream that has no other publisher. @throws unless all were stored */
export async function fill(
  leader: ServerProcess,
  { stream, subjects, keys, messages, payloadBytes }: Fill,
): Promise<void> {
  const before = await stateAt(leader, stream);
  const window = Math.min(IN_FLIGHT.messages, Math.ceil(IN_FLIGHT.bytes / payloadBytes));
  const shareOf = (at: number): number => Math.floor((messages + at) / subjects.length);
  await Promise.all(
    subjects.map((subject, at) => runLoad('fill', leader.port, subject, shareOf(at), payloadBytes, window, keys)),
  );
  assert.equal((await stateAt(leader, stream)).messages, before.messages + messages);
}
