/** Bundles a program of the simulator. It runs faster without the loader of TypeScript, and needs the bundler's probes. */
import { dirname, join } from 'node:path';
import { LESS_INLINING } from '../harness/computing-test.ts';
import { bundleTests, type SourceEdit } from '../harness/test-bundle.ts';

/** Most objects of a run die with it, so fewer collections copy less. */
const LARGE_NURSERY = '--min-semi-space-size=64';

/** Returns the arguments with which Node.js runs it. `program` is relative to this folder. */
export async function bundled(program: string, edit?: SourceEdit): Promise<string[]> {
  const folder = await bundleTests(dirname(import.meta.dirname), [join(import.meta.dirname, program)], edit);
  return [LESS_INLINING, LARGE_NURSERY, '--enable-source-maps', join(folder, 'sim', program.replace(/ts$/, 'mjs'))];
}
