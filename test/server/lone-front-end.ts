/** Creates a front end with its own router: a server without streams and other nodes. */
import { FrontEnd, type FrontEndOptions } from '../../src/server/front-end.ts';
import { createRouting, type RoutingOptions } from '../../src/server/routing.ts';

export type LoneFrontEndOptions = FrontEndOptions & Pick<RoutingOptions, 'traffic' | 'announce' | 'memoryBudget'>;

export function createFrontEnd(options: LoneFrontEndOptions): FrontEnd {
  return new FrontEnd(options, createRouting({ ...options, serverInfo: () => options.serverInfo(0) }));
}
