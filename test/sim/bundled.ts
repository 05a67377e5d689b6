/** Bundles a program of the simulator. It runs faster without the loader of TypeScript, and needs the bundler's probes. */
import { dirname, join } from 'node:path';
import { bundleTests, type SourceEdit } from '../harness/test-bundle.ts';
import { V8_OPTIONS } from '../harness/v8-options.ts';

/** Returns the arguments with which Node.js runs it. `program` is relative to this folder. */
export async function bundled(program: string, edit?: SourceEdit): Promise<string[]> {
  const folder = await bundleTests(dirname(import.meta.dirname), [join(import.meta.dirname, program)], edit);
  return [...V8_OPTIONS, '--enable-source-maps', join(folder, 'sim', program.replace(/ts$/, 'mjs'))];
}
