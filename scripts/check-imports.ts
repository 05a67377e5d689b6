/**
 * Fails if a file of src/ imports against the order of the modules, if files import each other in a circle, or if a file
 * in a folder former/ has several importers outside it. Imports of types count, because each file of a circle can only
 * be understood together with the others. `npm run lint` runs it.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { importProblem } from './module-order.ts';

/** Relative paths that a file imports or exports from, as the formatter writes them. */
const IMPORT = /^(?:import|export) (?:[^'"]*?from )?'(\.[^']+)'|\bimport\('(\.[^']+)'\)/gm;
const root = join(import.meta.dirname, '..', 'src');

type Imports = ReadonlyMap<string, readonly string[]>;

function readImports(): Imports {
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
  const known = new Set(files);
  return new Map(
    files.map((file) => {
      const found = [...readFileSync(join(root, file), 'utf8').matchAll(IMPORT)];
      return [file, found.map((each) => join(dirname(file), each[1] ?? each[2]!)).filter((to) => known.has(to))];
    }),
  );
}

/** Drops files that import no other remaining file, again and again: only cycles and what leads to them are left. */
function withoutLeaves(imports: Imports): Imports {
  const rest = new Map(imports);
  let size: number;
  do {
    size = rest.size;
    for (const [file, to] of rest) if (!to.some((each) => rest.has(each))) rest.delete(file);
  } while (rest.size < size);
  return rest;
}

/** The shortest way from `start` back to itself; undefined if there is none. */
function shortestCycle(start: string, imports: Imports): string[] | undefined {
  const cameFrom = new Map<string, string>();
  const queue = [start];
  for (const file of queue) {
    for (const next of imports.get(file) ?? []) {
      if (next === start) return pathTo(file, cameFrom);
      if (cameFrom.has(next)) continue;
      cameFrom.set(next, file);
      queue.push(next);
    }
  }
  return undefined;
}

function pathTo(end: string, cameFrom: ReadonlyMap<string, string>): string[] {
  const path = [end];
  for (let file = cameFrom.get(end); file !== undefined; file = cameFrom.get(file)) path.unshift(file);
  return path;
}

const allImports = readImports();
for (const [importer, files] of allImports) {
  for (const imported of files) {
    const problem = importProblem({ importer, imported });
    if (problem === undefined) continue;
    console.error(`src/${importer} must not import src/${imported}: ${problem}`);
    process.exitCode = 1;
  }
}

// Code that converts the data of old releases has one way in, so that readers can skip it, and a release can drop it.
const isFormer = (file: string): boolean => file.split('/').includes('former');
for (const former of [...allImports.keys()].filter(isFormer)) {
  const importers = [...allImports].filter(([file, to]) => !isFormer(file) && to.includes(former));
  if (importers.length <= 1) continue;
  console.error(`src/${former} may have only one importer: ${importers.map(([file]) => `src/${file}`).join(', ')}`);
  process.exitCode = 1;
}

const imports = withoutLeaves(allImports);
const cycles = new Map<string, string[]>();
for (const file of imports.keys()) {
  const cycle = shortestCycle(file, imports);
  if (cycle !== undefined) cycles.set([...cycle].sort().join(), cycle);
}
for (const cycle of cycles.values()) {
  console.error(`import cycle: ${[...cycle, cycle[0]!].map((file) => join('src', file)).join(' -> ')}`);
}
if (cycles.size > 0) process.exitCode = 1;
