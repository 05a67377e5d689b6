/** Describes the sender of an API call, on the node where the call arrives. */
import type { RoutedRequest } from '../../api/index.ts';
import type { Caller } from '../../base/api/caller.ts';
import { OPEN_JOBS_HEADER } from '../../base/api/open-jobs.ts';
import { headerValue } from '../../base/headers/header-block.ts';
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

/**
 * Undefined unless the call lists open jobs, whose keys are parts of messages. The permissions of a client behind an
 * import or a leaf link are unknown.
 */
export function mayReadMessages(publisher: Publisher, { endpoint, headers, args }: RoutedRequest): boolean | undefined {
  if (endpoint.subject !== 'CONSUMER.INFO.*.*' || headerValue(headers, OPEN_JOBS_HEADER) === undefined)
    return undefined;
  return publisher.role !== 'outsider' && publisher.mayPublish?.(`$JS.API.STREAM.MSG.GET.${args[0]}`) === true;
}
