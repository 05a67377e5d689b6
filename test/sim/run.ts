/**
 * Runs seeds of the simulation, and prints a command that replays each failure:
 *
 *     npm run sim -- [--seeds N] [--from M] [--KIND] [--duration MS] [--plant BUG] [--verbose] [--traffic]
 *
 * A flag such as `--devices` or `--disasters` names the kind of run (plan.ts). Without one, the kinds take turns.
 * With `--plant`, the servers have one of the bugs in planted/, and the search ends when its symptom shows.
 */
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { LESS_INLINING } from '../harness/computing-test.ts';
import { bundleTests } from '../harness/test-bundle.ts';

// Seeds run faster from a bundle, in a process without the loader of TypeScript, which wraps every function.
const bundled = await bundleTests(dirname(import.meta.dirname), [join(import.meta.dirname, 'seeds.ts')]);
const args = [LESS_INLINING, '--enable-source-maps', join(bundled, 'sim', 'seeds.mjs'), ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
