/**
 * The invariants of leaf links, and of the mirrors and sources across them, at rest: a link has announced exactly what
 * its side wants, the other end has noted exactly that, and every copy runs and holds nothing back.
 */
import { replySubjects } from '../../../src/consumer/index.ts';
import { type LinkParts, OpenLink } from '../../../src/leafnode/open-link.ts';
import type { AnnouncedInterestOptions } from '../../../src/leafnode/announced-interest.ts';
import type { OwnServicesOptions } from '../../../src/leafnode/own-services.ts';
import { Upstream, type UpstreamOptions } from '../../../src/sourcing/upstream.ts';
import { privateOf } from '../probed.ts';
import type { ServerNode } from '../server-node.ts';
import type { World } from '../world.ts';
import { SETTLING_MS } from './at-rest.ts';
import { objectsOf } from './server-objects.ts';

type Members = ReadonlyMap<string, number>;

/** Checks the links between these servers. */
export async function checkLinksAtRest(world: World, nodes: readonly ServerNode[]): Promise<void> {
  const held = nodes.flatMap(({ name, server }) =>
    [...objectsOf(server ?? {}).keys()].flatMap((part) =>
      part instanceof OpenLink || part instanceof Upstream ? { name, part } : [],
    ),
  );
  const links = held.flatMap(({ name, part }) => (part instanceof OpenLink ? { name, link: part } : []));
  for (const { name, link } of links) {
    world.history.count('links checked at rest');
    const far = link.settings.far.name;
    const announced = privateOf(announcerOf(link), '#announced') as Members;
    await checkSame(world, link, `${name} has announced to ${far} what it wants`, announced, () => wantedThrough(link));
    for (const other of links.filter((each) => each.name === far && each.link.settings.far.name === name)) {
      const noted = (): Members => (other.link.connection.closed ? announced : other.link.wanted);
      await checkSame(world, link, `${far} has noted what ${name} has announced`, announced, noted);
    }
  }
  for (const { name, part } of held) if (part instanceof Upstream) await checkUpstream(world, name, part);
}

/** Other workloads may still be subscribing, so each key only has to agree at some moment. */
async function checkSame(world: World, link: OpenLink, what: string, one: Members, other: () => Members) {
  let differing = [...new Set([...one.keys(), ...other().keys()])];
  await world.within(
    SETTLING_MS,
    () => `${what} (${differing.join(', ')})`,
    () => {
      const now = other();
      differing = differing.filter((key) => one.get(key) !== now.get(key));
      return differing.length === 0 || link.connection.closed;
    },
  );
}

function announcerOf(link: OpenLink): object {
  return privateOf(link, '#announced') as object;
}

/** Computes from the subscriptions and the catalogue what the link itself keeps up change by change. */
function wantedThrough(link: OpenLink): Members {
  const { account, peer, gate } = privateOf(announcerOf(link), '#options') as AnnouncedInterestOptions;
  const { services } = privateOf(link, '#parts') as LinkParts;
  const { cluster, domain } = privateOf(services, '#options') as OwnServicesOptions;
  const wanted = new Map<string, number>();
  for (const interest of account.interests()) {
    if (interest.wantedBy(peer) > 0 || services.announcesTo(peer, interest)) wanted.set(interest.filter, 1);
    for (const group of interest.queues.values()) wanted.set(`${interest.filter} ${group.name}`, group.wantedBy(peer));
  }
  for (const { name: stream } of peer.reach.handlers ? (cluster?.catalogue.streams(account.name) ?? []) : []) {
    for (const layout of ['short', 'long'] as const) {
      const { ack, flowControl } = replySubjects(layout, { domain, account: account.name, stream });
      wanted.set(`${ack}>`, 1).set(`${flowControl}>`, 1);
    }
  }
  return new Map([...wanted].filter(([key, members]) => members > 0 && gate.passesInterest(key.split(' ')[0]!)));
}

async function checkUpstream(world: World, node: string, upstream: Upstream): Promise<void> {
  const { source, downstream } = privateOf(upstream, '#options') as UpstreamOptions;
  if (source.external === undefined) return;
  world.history.count('copies checked at rest');
  const isIdle = (): boolean =>
    upstream.isRunning && upstream.error === undefined && upstream.lag === 0 && upstream.pendingBytes === 0;
  await world.within(
    SETTLING_MS,
    () => `${downstream.stream} on ${node} is level with its origin (${upstream.error?.description ?? upstream.lag})`,
    () => isIdle() || privateOf(upstream, '#state') === 'stopped',
  );
}
