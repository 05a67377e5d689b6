/** Owns the check that no value on a node's disk holds a message that was erased. */
import type { GroupId } from '../../../src/raft/index.ts';
import { entriesOfKey, packOfKey } from '../../../src/storage/keys.ts';
import { decodePack } from '../../../src/storage/packs/pack-format.ts';
import { openValue } from '../../../src/storage/sealed-value.ts';
import type { SimulatedDisk } from '../../storage/simulated-disk.ts';

/** The payloads among `erased` that are still in a record or pack of the group. */
export async function findErased(disk: SimulatedDisk, group: GroupId, erased: readonly string[]): Promise<string[]> {
  const records: Buffer[] = [];
  for (const [hex, value] of erased.length === 0 ? [] : disk.visible()) {
    const key = Buffer.from(hex, 'hex');
    if (entriesOfKey(key)?.group !== group) continue;
    const pack = packOfKey(key);
    const content = pack && openValue(key, value);
    const open = content && (await decodePack(group, content, pack.bytes));
    records.push(...(open?.indexes.map((index) => open.entry(index)!.record) ?? [value]));
  }
  return erased.filter((payload) => records.some((record) => record.includes(payload)));
}
