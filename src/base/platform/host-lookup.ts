/**
 * Looks up host names with the system's resolver. A lookup can't be cancelled, and keeps one of a few threads for as
 * long as the name servers take. So all callers that ask for a name meanwhile share it.
 */
import { lookup } from 'node:dns/promises';

const underWay = new Map<string, Promise<readonly string[]>>();

/** All IP addresses of a name, in the system's order. @throws the resolver's error */
export function resolveAll(host: string): Promise<readonly string[]> {
  return underWay.getOrInsertComputed(host, () =>
    lookup(host, { all: true })
      .then((entries) => entries.map(({ address }) => address))
      .finally(() => underWay.delete(host)),
  );
}
