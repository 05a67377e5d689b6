/** Recognises a data directory of nats-server, which this server may be given when it is started as a replacement. */
import { join } from 'node:path';
import type { FileSystem } from '../base/files/file-system.ts';

/** nats-server's directories in each account: for streams, and for the data that a cluster replicates. */
const STREAMS = 'streams';
const REPLICATED = '_js_';

/**
 * Undefined unless `directory`, which contains `accounts`, belongs to nats-server. Otherwise explains how to transfer
 * its data.
 */
export async function describeForeignData(
  files: FileSystem,
  directory: string,
  accounts: readonly string[],
): Promise<string | undefined> {
  let streams = 0;
  let isForeign = false;
  for (const account of accounts) {
    const names = await namesIn(files, join(directory, account));
    if (!names.includes(STREAMS) && !names.includes(REPLICATED)) continue;
    isForeign = true;
    streams += (await namesIn(files, join(directory, account, STREAMS))).length;
  }
  if (!isForeign) return undefined;
  return (
    `${directory} holds data of nats-server (streams: ${streams}), and nothing in it was changed. To bring it over, ` +
    'set another store_dir for this server, run nats-server on this one, and then "millrace import --from URL" with ' +
    'the address of nats-server, for each account'
  );
}

/** Names in a directory; none if `path` is a file. */
async function namesIn(files: FileSystem, path: string): Promise<string[]> {
  return files.list(path).catch(() => []);
}
