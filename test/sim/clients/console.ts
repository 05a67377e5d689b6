/** Runs the console's actions on a simulated server, which has no monitoring port. */
import { silentLogger } from '../../../src/base/logger.ts';
import { Console, type ConsoleParts } from '../../../src/monitoring/console/index.ts';
import { History } from '../../../src/monitoring/history/index.ts';
import type { Identity } from '../../../src/server/index.ts';
import type { ServerNode } from '../server-node.ts';
import type { World } from '../world.ts';

/** `identity`: the user who has logged in. */
interface Visitor {
  readonly node: ServerNode;
  readonly identity: Identity;
}

/** Resolves with the HTTP status. */
export async function press(
  world: World,
  visitor: Visitor,
  action: string,
  input: object,
): Promise<number | undefined> {
  return (await answerTo(world, visitor, action, input))?.status;
}

export function answerTo(
  world: World,
  { node, identity }: Visitor,
  action: string,
  input: object,
): ReturnType<Console['answer']> {
  return consoleOf(world, node, identity).answer({
    method: 'POST',
    path: `/console/do/${action}`,
    parameters: new URLSearchParams(),
    headers: { 'content-type': 'application/json', authorization: `Basic ${btoa(identity.user)}` },
    remoteAddress: node.host,
    body: () => Promise.resolve(Buffer.from(JSON.stringify(input))),
  });
}

function consoleOf(world: World, { server }: ServerNode, identity: Identity): Console {
  const { sources } = server!.monitored;
  const authenticate: ConsoleParts['authenticator']['authenticate'] = (_attempt, answer) => {
    answer({ kind: 'accepted', identity });
    return undefined;
  };
  const parts: ConsoleParts = {
    sources,
    runtime: world.clients,
    logger: silentLogger,
    router: server!.controlled.frontEnd.router,
    authenticator: { authenticate } as ConsoleParts['authenticator'],
    options: () => ({ enabled: true, messages: true, actions: true }),
    loginRefused: () => undefined,
    peers: {
      nodes: () => sources.nodes(),
      ask: (peer, json) => consoleOf(world, world.node(peer), identity).answerPeer(json),
    },
  };
  const history = new History({ ...parts, loads: sources, traffic: () => sources.traffic(), isWanted: () => false });
  return new Console(parts, history);
}
