/** Checks the background work of servers whose clients have left: it gets done, and then it ends. */
import assert from 'node:assert/strict';
import { readSafeInteger } from '../../../src/base/bytes/safe-integer.ts';
import { Host } from '../../../src/raft/host/host.ts';
import { SCRUB_OPENING_MS } from '../../../src/raft/time-limits.ts';
import type { NodeStorage } from '../../../src/storage/index.ts';
import { LoggedDisk } from '../../../src/storage/log/logged-disk.ts';
import { peerCounterKey } from '../../../src/storage/keys.ts';
import { LostGroups } from '../../../src/storage/lost-groups.ts';
import { openValue } from '../../../src/storage/sealed-value.ts';
import type { Inside } from '../inspector.ts';
import type { Directory } from '../machine/volume.ts';
import { privateOf } from '../probed.ts';
import type { Stage } from '../stage.ts';
import { SETTLING_MS } from './at-rest.ts';

const QUIET_MS = 1200;
/** The part of a segment that the next start of an idle node may have to read. */
const IDLE_REPLAY = 1 / 16;

export async function checkHousekeeping({ world, inspector, history }: Stage, scrubs: boolean): Promise<void> {
  const sinceUs = world.time.wallUs;
  const { processes } = inspector;
  for (const inside of processes) {
    const { node, host, process } = inside;
    assert(host instanceof Host);
    const until = (what: string, holds: () => boolean | Promise<boolean>) =>
      world.within(3 * SETTLING_MS, `${node} ${what}`, holds);
    const hasScrubbed = (): boolean => (host.scrubStatus().passedUs ?? 0) - process.wallOffsetUs > sinceUs;
    if (scrubs) await world.within(SCRUB_OPENING_MS + SETTLING_MS, `${node} reads all that it stores`, hasScrubbed);
    for (const id of await host.storedGroups())
      await until(`finishes the deletion of group ${id}`, () => !host.isStored(id) || host.nameOf(id) !== undefined);
    const store = world.node(node).volume.root.names.get('jetstream') as Directory;
    const identities = [...store.names.keys()].filter((name) => name.startsWith('identity'));
    history.check(identities.length >= 2, () => `${node} keeps its identity in ${identities.length} files`);
    await until('leaves little of its log for the next start', () => unsettledShare(inside) <= IDLE_REPLAY);
    // The next process would otherwise take a group for new in which it has made promises.
    const lostBelow = (groups: LostGroups): unknown => privateOf(groups, '#below');
    await until(
      'stores which groups it may have lost',
      async () => lostBelow(await LostGroups.read(inside.disk)) === lostBelow(storageOf(inside).lostGroups),
    );
    for (const peer of processes.filter((other) => other !== inside)) {
      // By these numbers a peer would learn that its disk was rolled back.
      await until(
        `stores how far ${peer.node} has written`,
        () => counterOf(inside, peer) >= storageOf(peer).durableCounter,
      );
      const flow = host.flows.to(peer.node);
      await until(
        `counts nothing as on its way to ${peer.node}`,
        () => flow.inFlightBytes === 0 && !flow.window.isInUse,
      );
    }
  }
  const written = (): string => world.nodes.map(({ volume }) => volume.writes).join();
  let before = '';
  await world.within(
    3 * SETTLING_MS,
    'idle nodes leave their disks alone',
    () => before === (before = written()),
    QUIET_MS,
  );
  history.count('idle clusters checked');
}

function storageOf({ host }: Inside): NodeStorage {
  return privateOf(host, '#storage') as NodeStorage;
}

function counterOf({ disk }: Inside, peer: Inside): number {
  const key = peerCounterKey(peer.node);
  const content = openValue(key, disk.getNow(key) ?? Buffer.alloc(4));
  return content === undefined ? 0 : readSafeInteger(content, 0);
}

function unsettledShare({ disk }: Inside): number {
  if (!(disk instanceof LoggedDisk)) return 0;
  const upkeep = privateOf(disk, '#upkeep') as object;
  const { segmentBytes } = privateOf(upkeep, '#disk') as { segmentBytes: number };
  return Number(privateOf(upkeep, '#bytesSinceSettled')) / segmentBytes;
}
