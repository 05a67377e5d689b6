/**
 * `npm run bench -- backup`: how long `millrace server backup` takes for a stream of 1,000,000 messages on one node, and
 * again after 10,000 more. The times include the command's start, and its reading back what it has written. SCALE
 * multiplies only the first number. The same command backs up PEER, and the backups lie beside the logs, not on a volume.
 * The later run saves PEER's whole stream again.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { MILLRACE, type ServerProcess } from '../test/harness/server-process.ts';
import { folderBytes } from '../test/harness/store-size.ts';
import { repeatedContest, scaled, type Figure } from './contest.ts';
import { fill, stateAt } from './fill.ts';

const MESSAGES = scaled(1_000_000);
const LATER_MESSAGES = 10_000;
const PAYLOAD_BYTES = 128;
const SUBJECTS = 1000;
const STREAM = 'BACKUP';

async function addAndBackUp(name: string, node: ServerProcess, messages: number): Promise<Figure[]> {
  await fill(node, { stream: STREAM, subjects: ['backup.#'], keys: SUBJECTS, messages, payloadBytes: PAYLOAD_BYTES });
  const folder = join(node.directory, 'backups');
  const words = ['server', 'backup', folder, '--server', node.url, '--no-context', '--json'];
  const beginMs = performance.now();
  const { stdout } = await promisify(execFile)(MILLRACE, words);
  const seconds = (performance.now() - beginMs) / 1000;
  assert.deepEqual(JSON.parse(stdout), [{ stream: STREAM, messages: (await stateAt(node, STREAM)).messages }]);
  return [
    [`${name}: time, s`, seconds],
    [`${name}: all files, MiB`, folderBytes(folder) / 2 ** 20],
  ];
}

await repeatedContest(`${MESSAGES} messages of ${PAYLOAD_BYTES} B`, { nodes: 1 }, async ({ jsm, servers }) => {
  await jsm.streams.add({ name: STREAM, subjects: ['backup.*'] });
  const first = await addAndBackUp('first backup', servers.first, MESSAGES);
  return [...first, ...(await addAndBackUp(`${LATER_MESSAGES} more`, servers.first, LATER_MESSAGES))];
});
