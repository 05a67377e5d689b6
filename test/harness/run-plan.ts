/** Owns which test files share a process, and the order in which the processes start. */

/**
 * Folders whose files run in one process. They test the same code, which is then loaded and optimised once. Their tests
 * must leave the process as they found it.
 */
const SHARED_FOLDERS = ['api', 'base', 'config', 'consumer', 'protocol', 'raft', 'stream'];

/** Beginnings of the names that take longest, longest first. Started late, they would leave the other cores idle. */
const LONGEST = [
  'conformance/cluster',
  'sim/',
  'cluster/client-failover',
  'conformance/conformance',
  'storage/flips',
  'cluster/',
  'leafnode/cluster-processes',
  'tool/',
  'stream',
  'conformance/',
  'storage/',
  'fuzz/',
  'process/',
];

export interface TestProcess {
  /** The path of the only file, or the shared folder. */
  readonly name: string;
  readonly files: readonly string[];
}

/** `files`: paths within the folder of all tests. */
export function planRun(files: readonly string[]): TestProcess[] {
  const byName = new Map<string, string[]>();
  for (const file of files.toSorted()) {
    const name = SHARED_FOLDERS.find((folder) => file.startsWith(`${folder}/`)) ?? file;
    byName.set(name, [...(byName.get(name) ?? []), file]);
  }
  return Array.from(byName, ([name, files]) => ({ name, files })).sort((a, b) => rank(a.name) - rank(b.name));
}

function rank(name: string): number {
  const at = LONGEST.findIndex((beginning) => name.startsWith(beginning));
  return at === -1 ? LONGEST.length : at;
}
