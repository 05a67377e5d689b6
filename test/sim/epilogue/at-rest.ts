/** The checks at the end of a run, when the workloads have ended: what the servers have taken, they give back. */
import assert from 'node:assert/strict';
import { Group } from '../../src/raft/group/group.ts';
import { Host } from '../../src/raft/host/host.ts';
import { type GroupHandle, META_GROUP } from '../../src/raft/index.ts';
import { MatchCache } from '../../src/router/match/match-cache.ts';
import { BatchBudget } from '../../src/stream/batches/batch-limits.ts';
import { Stream } from '../../src/stream/stream.ts';
import { groupRange } from '../../src/storage/keys.ts';
import { STREAM_NOT_FOUND, tryApi } from './clients/jetstream.ts';
import { Socket } from './machine/network.ts';
import { Process } from './machine/process.ts';
import { fieldsOf } from './probed.ts';
import type { Stage } from './stage.ts';

/** Time for what no client waits for: the last entries on followers, and requests whose clients have given up. */
const SETTLING_MS = 10_000;

export async function checkAtRest({ world, operator, inspector }: Stage, wasCalm: boolean): Promise<void> {
  await world.within(
    SETTLING_MS,
    () => `the replicas agree (${operator.problem})`,
    () => operator.replicasAgree(),
  );
  for (const node of world.nodes) {
    const what = (): string => `${node.name} has released its memory (${node.bytesInTransit().join(', ')})`;
    await world.within(SETTLING_MS, what, () => node.bytesInTransit().length === 0);
  }
  for (const { node, host } of inspector.processes) {
    assert(host instanceof Host);
    const { afterEntries, trailingEntries } = host.checkpointPolicy;
    for (const handle of host.groups()) {
      const group = groupOf(handle);
      const until = (what: string, holds: () => boolean) =>
        world.within(SETTLING_MS, `${node} has ${what} group ${handle.id}`, () => !group.isInUse || holds());
      await until('stored the end of the repair of', () => !group.storage.repairing);
      // A log that was kept for a slow follower stays until the next checkpoint.
      if (!wasCalm) continue;
      await until(
        'truncated the log of',
        () => group.core.lastIndex - group.core.snapshotIndex <= 2 * (afterEntries + trailingEntries),
      );
    }
  }
}

function groupOf(handle: GroupHandle): Group {
  const group = fieldsOf(handle)['#group'];
  assert(group instanceof Group);
  return group;
}

/** Deletes the lasting streams. Neither a disk nor a server's objects may keep any of them, and the catalogue must rest. */
export async function checkDeletion({ world, operator, inspector, streams, history }: Stage): Promise<void> {
  // The MQTT broker would create its own again.
  const names = streams.filter((name) => !name.startsWith('$'));
  const groups = new Set(names.flatMap((name) => inspector.replicasOf(name).map(({ handle }) => handle.id)));
  for (const name of names) {
    await world.within(SETTLING_MS, `${name} is deleted`, async () => {
      const outcome = await tryApi(operator.admin, `STREAM.DELETE.${name}`);
      return outcome.kind === 'done' || (outcome.kind === 'refused' && outcome.error?.err_code === STREAM_NOT_FOUND);
    });
  }
  for (const { node, host, disk } of inspector.processes) {
    await world.within(
      SETTLING_MS,
      `${node} has deleted its replicas`,
      () => ![...groups].some((id) => host.isStored(id)),
    );
    for (const id of groups) {
      for await (const key of disk.keys(groupRange(id)))
        history.violation(`${node} keeps the key ${key.toString('hex')}`);
    }
    const catalogue = groupOf(host.group(META_GROUP)!);
    await world.within(SETTLING_MS, `the catalogue hibernates on ${node}`, () => catalogue.isResting);
  }
  const isDeleted = (object: object): boolean => {
    if (object instanceof BatchBudget)
      return names.includes('BATCH') && ['#open', '#openFast'].some((name) => fieldsOf(object)[name] !== 0);
    return object instanceof Stream && names.includes(object.config.name);
  };
  for (const node of world.nodes) {
    let path: string | undefined;
    const hasForgotten = (): boolean => (path = pathTo(node.server!, isDeleted)) === undefined;
    await world.within(SETTLING_MS, () => `${node.name} forgets the deleted stream at ${path}`, hasForgotten, 2000);
  }
  history.count('deletions checked');
}

/** Searches the objects that a server holds in fields and collections. What closures hold, it can't see. */
function pathTo(server: object, isWanted: (object: object) => boolean): string | undefined {
  const paths = new Map<object, string>([[server, 'server']]);
  for (const [object, path] of paths) {
    if (isWanted(object)) return path;
    for (const [name, part] of partsOf(object)) {
      if (typeof part === 'object' && part !== null && !ArrayBuffer.isView(part) && !paths.has(part))
        paths.set(part, `${path}.${name}`);
    }
  }
  return undefined;
}

function partsOf(object: object): (readonly [name: string, part: unknown])[] {
  if (object instanceof Map) return [...object].flat().map((part: unknown) => ['*', part]);
  if (object instanceof Set || Array.isArray(object)) return [...(object as unknown[])].map((part) => ['*', part]);
  // The first two lead to the other servers. The router's cache drops its stale entries only as new ones come.
  return [Process, Socket, MatchCache].some((kind) => object instanceof kind) ? [] : Object.entries(fieldsOf(object));
}
