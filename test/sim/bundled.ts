/** Bundles a program of the simulator. It runs faster without the loader of TypeScript, and needs the bundler's probes. */
import { dirname, join } from 'node:path';
import { LESS_INLINING } from '../harness/computing-test.ts';
import { bundleTests, type SourceEdit } from '../harness/test-bundle.ts';

/** Returns the arguments with which Node.js runs it. `program` is relative to this folder. */
export async function bundled(program: string, edit?: SourceEdit): Promise<string[]> {
  const folder = await bundleTests(dirname(import.meta.dirname), [join(import.meta.dirname, program)], edit);
  return [LESS_INLINING, '--enable-source-maps', join(folder, 'sim', program.replace(/ts$/, 'mjs'))];
}
