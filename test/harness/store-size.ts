/** Measures the size of a node's store from outside the server. */
import { readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { RESERVE_FILE } from '../../src/base/files/store-files.ts';
import type { ServerProcess } from './server-process.ts';

/** The room that the files below a folder take, without those that are named `except`. */
export function folderBytes(folder: string, except?: string): number {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => basename(name) !== except)
    .map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.blocks ?? 0)
    .reduce((sum, blocks) => sum + blocks * 512, 0);
}

/** The room that a store takes without its reserve, whose size doesn't depend on the messages. */
export function dataBytes({ storeDir }: ServerProcess): number {
  return folderBytes(storeDir, RESERVE_FILE);
}

/** `diskBytes`: the room that all files take, the reserve included. `liveBytes`: the messages, as the node counts them. */
export async function storeSize(node: ServerProcess): Promise<{ diskBytes: number; liveBytes: number }> {
  const { storage } = (await (await fetch(`http://127.0.0.1:${node.monitorPort}/jsz`)).json()) as { storage: number };
  return { diskBytes: folderBytes(node.storeDir), liveBytes: storage };
}
