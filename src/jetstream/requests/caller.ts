/** Describes the sender of an API call, on the node where the call arrives. */
import type { Caller } from '../../base/api/caller.ts';
import { excerpt } from '../../base/text/excerpt.ts';
import { ImportedPublisher, type Publisher } from '../../router/index.ts';

export function callerOf(publisher: Publisher, node: string): Caller {
  // An import hides the client from the other account, but not from the operator.
  if (publisher instanceof ImportedPublisher) return callerOf(publisher.original, node);
  const { account, connectionId, description } = publisher;
  const { user, host, name } = description;
  const isServer = connectionId === 0 && name === '';
  return { user: excerpt(user), account, host, name: excerpt(name), node, connectionId, isServer };
}
