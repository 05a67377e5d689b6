/** Ends the life of a run's streams. Of what is deleted or purged, neither a disk nor a server may keep anything. */
import { META_GROUP } from '../../../src/raft/index.ts';
import * as keys from '../../../src/storage/keys.ts';
import { BatchBudget } from '../../../src/stream/batches/batch-limits.ts';
import { Stream } from '../../../src/stream/stream.ts';
import { api, STREAM_NOT_FOUND, streamInfo, tryApi } from '../clients/jetstream.ts';
import { groupOf, type Replica } from '../inspector.ts';
import { privateOf, withSmallLimits } from '../probed.ts';
import type { Stage } from '../stage.ts';
import { SETTLING_MS } from './at-rest.ts';
import { objectsOf } from './server-objects.ts';

/** The MQTT broker would create its own streams again. */
const namesOf = ({ streams }: Stage): string[] => streams.filter((name) => !name.startsWith('$'));

export async function checkDeletion(stage: Stage): Promise<void> {
  const { world, operator, inspector, history } = stage;
  const names = namesOf(stage);
  const groups = new Set(names.flatMap((name) => inspector.replicasOf(name).map(({ handle }) => handle.id)));
  for (const name of names) {
    const remove = () =>
      world.within(SETTLING_MS, `${name} is deleted`, async () => {
        const outcome = await tryApi(operator.admin, `STREAM.DELETE.${name}`);
        return outcome.kind === 'done' || (outcome.kind === 'refused' && outcome.error?.err_code === STREAM_NOT_FOUND);
      });
    await (name === names.at(-1) ? interrupted(stage, name, remove) : remove());
  }
  for (const { node, host, disk } of inspector.processes) {
    const isGone = (): boolean => ![...groups].some((id) => host.isStored(id));
    await world.within(SETTLING_MS, `${node} has deleted its replicas`, isGone);
    for (const id of groups) {
      for await (const key of disk.keys(keys.groupRange(id)))
        history.violation(`${node} keeps the key ${key.toString('hex')}`);
    }
    const catalogue = groupOf(host.group(META_GROUP)!);
    await world.within(SETTLING_MS, `the catalogue hibernates on ${node}`, () => catalogue.isResting);
  }
  const isDeleted = ([object]: readonly [object, string]): boolean => {
    if (object instanceof BatchBudget)
      return names.includes('BATCH') && (['#open', '#openFast'] as const).some((name) => privateOf(object, name) !== 0);
    return object instanceof Stream && names.includes(object.config.name);
  };
  for (const node of world.nodes) {
    let place: string | undefined;
    const hasForgotten = (): boolean => (place = [...objectsOf(node.server!)].find(isDeleted)?.[1]) === undefined;
    await world.within(SETTLING_MS, () => `${node.name} forgets the deleted stream at ${place}`, hasForgotten, 2000);
  }
  history.count('deletions checked');
}

/** One of the stream's nodes is killed or stopped when it has deleted a few keys, and starts again. */
async function interrupted(stage: Stage, name: string, remove: () => Promise<unknown>): Promise<void> {
  const { world, random, history } = stage;
  const replicas = stage.inspector.replicasOf(name);
  if (replicas.length < 3) {
    await remove();
    return;
  }
  const { host, disk, handle, node: nodeName } = random.pick(replicas);
  const node = world.node(nodeName);
  // The deletions before this one are over by then. One that has not begun may be left undone, as the manual says.
  await world.sleep(1000);
  await withSmallLimits(['storage/node-storage.ts DESTROY_SLICE'], async () => {
    const removal = remove();
    const hasBegun = (): boolean => !host.isStored(handle.id) || disk.getNow(keys.deletionKey(handle.id)) !== undefined;
    await world.within(SETTLING_MS, `${node.name} deletes ${name}`, hasBegun, 1);
    if (host.isStored(handle.id)) history.count('deletions interrupted');
    if (random.chance(0.5)) node.kill();
    else node.beginStop('stop');
    await world.within(2 * SETTLING_MS, `${node.name} has stopped`, () => !node.isRunning);
    node.start();
    await removal;
  });
  await world.within(SETTLING_MS, `${node.name} is back`, () => stage.operator.areHealthy());
}

/** Once an empty stream has given up its log, no record, pack or former page of it is stored. */
export async function checkPurge(stage: Stage): Promise<void> {
  const { world, operator, inspector, history } = stage;
  for (const name of namesOf(stage)) {
    await checkKeeping(stage, name);
    await api(operator.admin, `STREAM.PURGE.${name}`);
  }
  for (const replica of namesOf(stage).flatMap((name) => inspector.replicasOf(name))) {
    let left: string | undefined;
    const isClean = async (): Promise<boolean> => {
      const group = groupOf(replica.handle);
      // A stream may refuse a purge, or be filled again by its sources or schedules.
      if (!group.isInUse || replica.instance.state().messages > 0) return true;
      group.upkeep.release('fully');
      return (left = await garbageOf(replica)) === undefined;
    };
    const what = (): string => `${replica.node} deletes ${left} of the empty ${replica.instance.config.name}`;
    if (replica.instance.config.storage === 'file') await world.within(SETTLING_MS, what, isClean, 300);
  }
  history.count('purges checked');
}

/** The models follow the sequence that a leader finds for `keep`. Only a stream at rest shows whether it is right. */
async function checkKeeping({ operator: { admin }, random, history }: Stage, name: string): Promise<void> {
  const before = (await streamInfo(admin, name))?.state;
  if (before === undefined || before.messages < 2) return;
  const keep = random.integer(1, before.messages);
  const answer = await api<{ purged: number }>(admin, `STREAM.PURGE.${name}`, { keep });
  const after = (await streamInfo(admin, name))?.state;
  const isAtRest = after?.last_seq === before.last_seq && answer?.purged === before.messages - after.messages;
  history.check(
    !isAtRest || after.messages === keep,
    () => `${name} has kept ${after?.messages} messages, not ${keep}`,
  );
}

async function garbageOf({ disk, handle }: Replica): Promise<string | undefined> {
  const { snapshotIndex, lastIndex } = groupOf(handle).core;
  if (lastIndex - snapshotIndex > 2) return `the entries after ${snapshotIndex}`;
  const pages = new Set<string>();
  for await (const key of disk.keys(keys.groupRange(handle.id))) {
    const [records, page] = [keys.entriesOfKey(key), keys.partsOfPageKey(key)?.page.toString('hex')];
    if (records !== undefined && records.last < snapshotIndex) return `the records up to ${records.last}`;
    if (page !== undefined && pages.size === pages.add(page).size) return `a former version of the page ${page}`;
  }
  return undefined;
}
