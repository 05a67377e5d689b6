/** Checks the background work of servers whose clients have left: it gets done, and then it ends. */
import assert from 'node:assert/strict';
import { readSafeInteger } from '../../../src/base/bytes/safe-integer.ts';
import { Host } from '../../../src/raft/host/host.ts';
import type { NodeStorage } from '../../../src/storage/index.ts';
import { peerCounterKey } from '../../../src/storage/keys.ts';
import { openValue } from '../../../src/storage/sealed-value.ts';
import type { Inside } from '../inspector.ts';
import { fieldsOf } from '../probed.ts';
import type { Stage } from '../stage.ts';
import { SETTLING_MS } from './at-rest.ts';

const QUIET_MS = 1200;

export async function checkHousekeeping({ world, inspector, history }: Stage, scrubs: boolean): Promise<void> {
  const sinceUs = world.time.wallUs;
  const { processes } = inspector;
  for (const inside of processes) {
    const { node, host, process } = inside;
    assert(host instanceof Host);
    const until = (what: string, holds: () => boolean) => world.within(3 * SETTLING_MS, `${node} ${what}`, holds);
    const hasScrubbed = (): boolean => (host.scrubStatus().passedUs ?? 0) - process.wallOffsetUs > sinceUs;
    if (scrubs) await until('reads all that it stores', hasScrubbed);
    for (const id of await host.storedGroups())
      await until(`finishes the deletion of group ${id}`, () => !host.isStored(id) || host.nameOf(id) !== undefined);
    // By these numbers a peer would learn that its disk was rolled back.
    for (const peer of processes.filter((other) => other !== inside))
      await until(
        `stores how far ${peer.node} has written`,
        () => counterOf(inside, peer) >= storageOf(peer).durableCounter,
      );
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
  return fieldsOf(host)['#storage'] as NodeStorage;
}

function counterOf({ disk }: Inside, peer: Inside): number {
  const key = peerCounterKey(peer.node);
  const content = openValue(key, disk.getNow(key) ?? Buffer.alloc(4));
  return content === undefined ? 0 : readSafeInteger(content, 0);
}
