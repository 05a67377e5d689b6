/**
 * Runs seeds of the simulation, and prints a command that replays each failure:
 *
 *     npm run sim -- [--seeds N] [--from M] [--KIND] [--workload NAME] [--fault NAME] [--damage NAME]
 *                    [--ailment NAME] [--duration MS] [--plant BUG] [--verbose | --traffic]
 *
 * It runs 200 seeds from 1, unless `--list 3,17,40` names single ones. A seed takes about three seconds.
 *
 * `--workload` chooses the clients, `--fault` the only fault, `--damage` what happens to a disk, `--ailment` how a node is
 * sick, and `--duration` how long the faults last. With `--plant`, the servers have one of the bugs in planted/, and the
 * search ends when its symptom shows. `--verbose` prints the faults and the servers' logs, and `--traffic` also what each
 * client sent and received.
 *
 * A flag names the kind of run. Without one, two seeds in eight are `--clients`, one is `--answers`, one `--scenarios`,
 * and the even ones go through the other kinds.
 *
 *     --clients                 a few of the workloads, drills, and faults that last up to seconds
 *     --devices, --workers      the same, with only MQTT devices or only workers
 *     --sick                    a minority that stays sick, while the clients of the other nodes are timed
 *     --gentle                  only disk pauses, step-downs and planned restarts, with one to five replicas
 *     --disasters               disks that are lost or rolled back
 *     --disks                   one cell of the sweep of disk faults, half of the time on a single server
 *     --answers                 exact answers from three nodes or a single server
 *     --bursts                  a burst between two nodes, while bystanders are timed
 *     --scenarios               a few of the written scenarios, with the seed's timings and the checkers of causes
 *     --models                  one or two busy streams that are compared with models, under short and dense faults,
 *                               damaged disks among them
 *
 * The remaining kinds are variations of `--models`:
 *
 *     --moving                  five nodes, and an operator who scales and moves the streams without waiting
 *     --taking                  mirrors and sources; together with `--moving`, these move too
 *     --drifting                clocks that run a ninth too fast or too slow
 *     --timing                  daily schedules, and clocks that are hours behind
 *     --starved                 too little CPU time
 *     --blackouts, --survivors  memory streams whose nodes restart at once: all of them, or most
 *     --reading                 linearizable gets through every node, with read leases, and leaders that wake up deposed
 *     --jobs                    order by key, delayed retries and releases
 *     --replays                 a busy consumer without acks
 *     --deadLetters             a queue in which half of the jobs fail, and whose dead-letter stream is missing or full
 *                               at first
 *     --results                 a pipeline of two stages, whose results finish their jobs
 */
import { spawnSync } from 'node:child_process';
import { exitWithUsageIfAsked } from '../../scripts/usage.ts';
import { bundled } from './bundled.ts';

exitWithUsageIfAsked(import.meta.filename);

const args = [...(await bundled('seeds.ts')), ...process.argv.slice(2)];
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
