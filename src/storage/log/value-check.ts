/** Tells whether a stored value is as it was written, by the checksum or the tag that it got then. */
import type { ValueCipher } from '../encryption/value-cipher.ts';
import { openRecord } from '../format/record.ts';
import { entriesOfKey, indexOfEntryKey } from '../keys.ts';
import { openValue } from '../sealed-value.ts';

export type ValueCheck = (key: Buffer, value: Buffer) => boolean;

/** An encrypted store has plain values too: positions in the log, and those of the index itself. */
export function valueCheck(cipher: ValueCipher | undefined): ValueCheck {
  return (key, value) =>
    isRecordOf(key, value) || openValue(key, value) !== undefined || cipher?.open(key, value) !== undefined;
}

function isRecordOf(key: Buffer, value: Buffer): boolean {
  const group = entriesOfKey(key)?.group;
  const index = group === undefined ? undefined : indexOfEntryKey(key);
  return group !== undefined && index !== undefined && typeof openRecord(value, { group, index }) !== 'string';
}
