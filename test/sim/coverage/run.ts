/**
 * Runs the first seeds of the default mix, and prints which share of the lines in functions they execute. It fails
 * below the shares in gate.ts.
 *
 *     npm run sim:lines -- [--seeds N] [--missed]
 *
 * `--missed` also lists the lines that no seed has executed.
 */
import { spawnSync } from 'node:child_process';
import { exitWithUsageIfAsked } from '../../../scripts/usage.ts';
import { bundled } from '../bundled.ts';

exitWithUsageIfAsked(import.meta.filename);

const args = [...(await bundled('coverage/gate.ts')), ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
