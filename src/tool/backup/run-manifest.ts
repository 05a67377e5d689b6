/**
 * Reads and writes the manifest with which a run of an account's backup ends. It lies in the directories of two of the
 * run's chains, because the `nats` tool takes every entry beside them for a stream. Either copy can tell that the other
 * one's chain is lost.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isObject } from '../../base/text/json-fields.ts';
import { readJsonFile } from '../config-file.ts';
import { ToolError } from '../failure.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import type { Chains } from './chains.ts';
import { digestOf, MANIFEST_FILE, replaceFile, type Backup, type BackupFile } from './chain-files.ts';
import { originsOf } from '../streams/stream-links.ts';

export interface ManifestEntry {
  readonly stream: string;
  /** Tells which streams belong together, even if the files are lost. */
  readonly origins: readonly string[];
  /** The files of the chain's last part. */
  readonly files: readonly BackupFile[];
  /** Covers the names, checksums and times of all parts, so that a manifest doesn't grow with its chains. */
  readonly chain: string;
  /** Why the stream may lack a message that moved during the run. */
  readonly doubt?: string;
}

export interface Manifest {
  /** See `RunStamp`. */
  readonly id: string;
  /** When the run ended. */
  readonly time: string;
  /** The account of these streams, and all that the run should have saved. Since version 0.11. */
  readonly account?: string | undefined;
  readonly accounts?: readonly string[];
  readonly streams: readonly ManifestEntry[];
  readonly failed: readonly { readonly stream: string; readonly error: string }[];
}

export interface ManifestCopies {
  readonly id: string;
  readonly paths: readonly string[];
}

export function entryOf(stream: string, { parts }: Backup): ManifestEntry {
  const { config, file, sha256, live } = parts.at(-1)!;
  return {
    stream,
    origins: originsOf(config),
    files: [{ file, sha256 }, ...(live === undefined ? [] : [live])],
    chain: digestOf(parts.map((part) => [part.file, part.sha256, part.live?.sha256, part.time])),
  };
}

/** `directories`: the chains that the run has changed. */
export async function writeManifest(manifest: Manifest, directories: readonly string[]): Promise<void> {
  const file = `run-${manifest.id.replaceAll(':', '-')}.json`;
  const text = JSON.stringify({ ...manifest, checksum: digestOf(manifest) });
  const hosts = directories.toSorted().filter((_, at) => at === 0 || at === directories.length - 1);
  await mapConcurrently(hosts, (directory) => replaceFile(directory, file, text));
}

/** Finds the manifests of all finished runs, newest first. */
export async function manifestsIn(all: ReadonlyMap<string, Chains>): Promise<ManifestCopies[]> {
  const copies = new Map<string, string[]>();
  const everyChain = [...all.values()].flatMap(({ directory, retired, leftBehind = [] }) => [
    directory,
    ...leftBehind,
    ...retired.map((each) => each.directory),
  ]);
  await mapConcurrently(everyChain, async (directory) => {
    // An unreadable directory fails its own stream, and must not hold up the others.
    for (const file of await readdir(directory).catch(() => [])) {
      const id = MANIFEST_FILE.exec(file)?.slice(1).join(':');
      if (id !== undefined) copies.getOrInsert(id, []).push(join(directory, file));
    }
  });
  return [...copies].map(([id, paths]) => ({ id, paths: paths.sort() })).sort((a, b) => (a.id < b.id ? 1 : -1));
}

/** @throws if no copy is intact */
export async function readManifest({ paths }: ManifestCopies): Promise<Manifest> {
  let problem: unknown;
  for (const path of paths) {
    try {
      const json: unknown = await readJsonFile(path);
      const { checksum, ...manifest } = isObject(json) ? json : {};
      if (checksum === digestOf(manifest)) return json as Manifest;
      problem = new ToolError(`${path} is damaged: its checksum is wrong`);
    } catch (error) {
      problem = error;
    }
  }
  throw problem;
}
