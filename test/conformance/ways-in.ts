/**
 * The ways by which a scenario's client can reach JetStream from outside: over leaf links, or through imports. The
 * scenarios stay as they are. Their client names the other side, as a library does that is given a domain or a prefix.
 *
 * They lead from an edge to its hub, from the hub to an edge, between two edges, and from another account. The client's
 * own side, and a hub on the way, hold *decoys*: streams, buckets and consumers with the scenario's names, which must
 * stay untouched. The second tier plays a sample, and the third all. `TEST_TITLE='between two edges' npm test -- --all
 * conformance/simulated` plays one way.
 */
import { waitFor } from '../harness/wait-for.ts';
import type { RawClient } from '../rig/raw-client.ts';
import { Decoys } from './decoys.ts';

/** A hub and its two edges, whose domains have these names, and another account at the hub. */
export type Side = 'hub' | 'west' | 'east' | 'guest';

export interface Way {
  readonly title: string;
  /** The client's side, and then those that it passes. All of them hold decoys. */
  readonly from: readonly [Side, ...Side[]];
  readonly to: Side;
}

export const WAYS: readonly Way[] = [
  { title: 'from an edge to the hub', from: ['west'], to: 'hub' },
  { title: 'from the hub to an edge', from: ['hub'], to: 'west' },
  { title: 'between two edges', from: ['west', 'hub'], to: 'east' },
  { title: 'through imports', from: ['guest'], to: 'hub' },
];

/** Settings of the hub's account APP, and the account that imports from it. */
export const EXPORTS = 'exports: [{ service: ">", response_type: stream }, { stream: ">" }]';
export const GUEST_ACCOUNT = `GUEST {
  jetstream: enabled, users: [{ user: guest, password: secret }]
  imports: [
    { service: { account: APP, subject: ">" }, to: "imported.>" }
    { service: { account: APP, subject: "$JS.ACK.>" } }, { service: { account: APP, subject: "$JS.FC.>" } }
    { stream: { account: APP, subject: ">" } }
  ]
}`;

const API = '$JS.API.';
const ECHO = 'echo.at.the.end.of.the.way';

export function isThroughImports({ from }: Way): boolean {
  return from[0] === 'guest';
}

export function edgesOf({ from, to }: Way): ('west' | 'east')[] {
  return [...from, to].filter((side) => side === 'west' || side === 'east');
}

export function userAt(side: Side): string {
  return side === 'guest' ? 'guest' : 'app';
}

function subjectOn(way: Way, subject: string): string {
  if (isThroughImports(way)) return /^(\$JS\.(ACK|FC)|_R_)\./.test(subject) ? subject : `imported.${subject}`;
  const prefix = `$JS.${way.to}.API.`;
  if (subject.startsWith(API)) return prefix + subject.slice(API.length);
  return /^\$(KV|OBJ)\./.test(subject) ? prefix + subject : subject;
}

/** Calls `play` with a client that takes this way. @throws if it fails, or touches a decoy */
export async function playThrough(
  way: Way,
  decoyNames: readonly string[],
  connect: (side: Side) => Promise<RawClient>,
  play: (client: RawClient) => Promise<void>,
): Promise<void> {
  const [client, resident] = [await connect(way.from[0]), await connect(way.to)];
  const keepers = await Promise.all(way.from.map(connect));
  const decoys = keepers.map((keeper) => new Decoys(keeper));
  try {
    for (const each of decoys) await each.addStreams(decoyNames);
    await redirect(client, resident, way);
    const request = client.request.bind(client);
    client.request = async (subject, body, options) => {
      if (subject.includes('.CREATE.')) for (const each of decoys) await each.imitate(subject);
      return request(subject, body, options);
    };
    await play(client);
    for (const each of decoys) await each.assertUntouched();
  } finally {
    for (const each of decoys) await each.remove();
    for (const each of [client, resident, ...keepers]) each.close();
  }
}

/** Makes `client` stand for `resident`, a client at the end of the way. Resolves when the way is open. */
async function redirect(client: RawClient, resident: RawClient, way: Way): Promise<void> {
  const publish = client.publish.bind(client);
  client.publish = (subject, body, options) => {
    publish(subjectOn(way, subject), body, options);
  };
  Object.defineProperties(client, {
    account: { value: resident.account },
    serverName: { value: resident.serverName },
    // The reference server names a cluster even if an edge is a single server.
    clustered: { value: way.to === 'hub' && resident.clustered },
  });
  const answered = async (subject: string): Promise<void> => {
    await waitFor(`an answer to ${subject} ${way.title}`, async () => {
      const [answer] = await client.request(subject, '', { timeoutMs: 1000 });
      return answer?.headers === '';
    });
  };
  // A PING would end at the client's own server.
  resident.listen(ECHO, ({ replyTo }) => {
    resident.publish(replyTo);
  });
  client.flush = () => answered(ECHO);
  await answered(`${API}STREAM.NAMES`);
  await client.flush();
}
