/**
 * Runs seeds of the simulation, and prints a command that replays each failure:
 *
 *     npm run sim -- [--seeds N] [--from M] [--KIND] [--workload NAME] [--fault NAME] [--damage NAME]
 *                    [--ailment NAME] [--duration MS] [--plant BUG] [--verbose | --traffic]
 *
 * It runs 200 seeds from 1, unless `--list 3,17,40` names single ones. A flag such as `--devices` or `--disasters` names
 * the kind of run, and docs/internals/simulation.md lists them all. Without one, the kinds take turns.
 *
 * `--workload` chooses the clients, `--fault` the only fault, `--damage` what happens to a disk, `--ailment` how a node is
 * sick, and `--duration` how long the faults last. With `--plant`, the servers have one of the bugs in planted/, and the
 * search ends when its symptom shows. `--verbose` prints the faults and the servers' logs, and `--traffic` also what each
 * client sent and received.
 */
import { spawnSync } from 'node:child_process';
import { exitWithUsageIfAsked } from '../../scripts/usage.ts';
import { bundled } from './bundled.ts';

exitWithUsageIfAsked(import.meta.filename);

const args = [...(await bundled('seeds.ts')), ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
