/** Defines the order of the modules in src/, and so which file may import which. `npm run lint` checks it. */

/** The modules of the server. Each may import only from the lines below its own. */
const MODULES = [
  ['node'],
  ['monitoring'],
  ['leafnode', 'mqtt'],
  ['jetstream'],
  ['auth'],
  ['server'],
  ['api', 'logging'],
  ['consumer', 'kv', 'sourcing', 'config', 'router'],
  ['stream', 'cluster'],
  ['raft'],
  ['storage', 'protocol', 'archive'],
  ['base'],
];

/** Programs of their own, and the modules that each may import. */
const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  tool: ['archive', 'base'],
  console: ['base'],
  launcher: ['base'],
};

/** The parts of a stream work alike on a single server, so they don't know the cluster. */
const WITHOUT_CLUSTER = ['consumer', 'kv', 'sourcing'];

/** The folders of raft/. Each may import only the later ones. */
const RAFT_FOLDERS = ['host', 'group', 'fitness', 'core'];

/** A module is imported through its index.ts, or through one of these files. Those of base/ are imported one by one. */
const OTHER_ENTRIES = [
  // The pure cores may know the stored forms, but not the engine.
  'storage/format/index.ts',
  // Only loaded if it is configured.
  'server/websocket/index.ts',
];

/** Files that the server shares with the other programs: the JSON for the console's page, and the names of a bucket. */
const SHARED_FILES = ['console/shapes.ts', 'kv/bucket.ts'];

/** Both paths are relative to src/. Returns why `importer` must not import `imported`, or undefined if it may. */
export function importProblem({ importer, imported }: { importer: string; imported: string }): string | undefined {
  const [from = '', fromFolder = ''] = importer.split('/');
  const [to = '', toFolder = ''] = imported.split('/');
  if (from === 'raft' && to === 'raft') {
    const at = RAFT_FOLDERS.indexOf(toFolder);
    return at >= 0 && at < RAFT_FOLDERS.indexOf(fromFolder) ? `raft/${toFolder}/ lies above it` : undefined;
  }
  if (from === to || (SHARED_FILES.includes(imported) && (from in PROGRAMS || to in PROGRAMS))) return undefined;
  if (!modulesBelow(from).includes(to)) return `${to}/ does not lie below ${from}/ (scripts/module-order.ts)`;
  if (to === 'cluster' && WITHOUT_CLUSTER.includes(from)) return `${from}/ must work without a cluster`;
  if (importer.startsWith('raft/core/') && imported === 'storage/index.ts')
    return 'the core knows only storage/format/';
  const isEntry = to === 'base' || imported === `${to}/index.ts` || OTHER_ENTRIES.includes(imported);
  return isEntry ? undefined : `import ${to}/ through its index.ts`;
}

function modulesBelow(name: string): readonly string[] {
  const line = MODULES.findIndex((modules) => modules.includes(name));
  return line === -1 ? (PROGRAMS[name] ?? []) : MODULES.slice(line + 1).flat();
}
