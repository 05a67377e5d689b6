/**
 * Runs seeds of the simulation, and prints a command that replays each failure:
 *
 *     npm run sim -- [--seeds N] [--from M] [--KIND] [--workload NAME] [--fault NAME] [--damage NAME]
 *                    [--ailment NAME] [--duration MS] [--plant BUG] [--verbose | --traffic]
 *
 * A flag such as `--devices` or `--disasters` names the kind of run (plan.ts). Without one, the kinds take turns.
 * `--list 3,17,40` names single seeds. With `--plant`, the servers have one of the bugs in planted/, and the search ends when its symptom shows.
 */
import { spawnSync } from 'node:child_process';
import { bundled } from './bundled.ts';

const args = [...(await bundled('seeds.ts')), ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
