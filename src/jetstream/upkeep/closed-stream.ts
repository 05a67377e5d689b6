/** Makes a stream that is filled from stored data while its group is closed. It never leads, and nobody can reach it. */
import { FIRST_REVISION } from '../../cluster/index.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import { type ConsumerSet, createConsumers, type Outlet } from '../../consumer/index.ts';
import type { GroupHandle } from '../../raft/index.ts';
import { createStream } from '../../stream/index.ts';

export interface ClosedStreamParts {
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** The consumers need one, although they never deliver. */
  readonly outlet: (account: string) => Outlet;
}

/** `config` is the one with which the stream's log starts. */
type Creation = Pick<Parameters<typeof createStream>[0], 'account' | 'createdUs' | 'config'>;

export function closedStream(
  parts: ClosedStreamParts,
  { account, createdUs, config }: Creation,
  group: GroupHandle,
): { readonly stream: ReturnType<typeof createStream>; readonly consumers: ConsumerSet } {
  const { runtime, outlet } = parts;
  const logger = parts.logger.child({ account, stream: config.name });
  let consumers: ConsumerSet | undefined;
  const stream = createStream({
    ...{ account, createdUs, group, runtime, logger, config, revision: FIRST_REVISION },
    createConsumerMachine: (host) => (consumers = createConsumers(host, { runtime, logger, outlet: outlet(account) })),
  });
  return { stream, consumers: consumers! };
}
