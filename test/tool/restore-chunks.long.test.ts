/** Tests a restore into a server whose `max_payload` is smaller than the chunks of an archive. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { BackupStage } from './backup-stage.ts';
import { commandLine } from './command-line.ts';

const stage = new BackupStage(commandLine({ config: 'max_payload: 4KB' }));

/** Random text, so that the archive stays large when it is compressed. */
function randomWords(count: number): string {
  return Array.from({ length: count }, () => randomBytes(1500).toString('hex')).join(' ');
}

test('a full backup and a chain are restored whole, although their archives exceed max_payload', async () => {
  const directory = temporaryDirectory('chunks') + '/ORDERS';
  await stage.add('ORDERS');
  for (const kind of ['the full backup', 'the chain']) {
    await stage.publish('ORDERS', randomWords(10));
    await stage.output(`stream backup ORDERS ${directory} --incremental`);
    assert.equal(await stage.restored(directory), await stage.content('ORDERS'), kind);
  }
});
