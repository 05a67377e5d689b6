/**
 * Plays some of the conformance scenarios (test/conformance/) on the servers of a run, after all that they have been
 * through and with its small limits. The models know the common cases in depth; these know the exact answer of the
 * reference server to each option and each mistake.
 */
import { join } from 'node:path';
import { NodeProgram } from '../machine/node-program.ts';
import { streamOf } from '../machine/simulated-door.ts';
import type { Plan } from '../plan.ts';
import type { Stage } from '../stage.ts';
import { CLIENT_PORT } from '../world.ts';
import type * as Program from './conformance-program.ts';

/** So many consecutive seeds play every scenario. It is a prime, so that each meets all kinds of runs in time. */
export const SEEDS_PER_ROUND = 73;
export const CONFORMING_ACCOUNT = 'CONFORMING { jetstream: enabled, users: [{ user: conforming, password: secret }] }';
const TOO_LARGE = "-ERR 'Maximum Payload Violation'";

const program = new NodeProgram<typeof Program>(join(import.meta.dirname, 'conformance-program.ts'));

export async function checkConformance({ world, random, history }: Stage, { seed, limits }: Plan): Promise<void> {
  const { SCENARIOS, play } = program.start({ world, process: world.clients });
  for (const scenario of SCENARIOS.filter((_, at) => at % SEEDS_PER_ROUND === seed % SEEDS_PER_ROUND)) {
    const { name, host } = random.pick(world.nodes);
    history.note('SCENARIO', `at ${name}: ${scenario.title}`);
    const socket = streamOf(world.network.connect(world.clients, `${host}:${CLIENT_PORT}`));
    // Some scenarios need more than the `max_payload` of a run with small limits.
    const isTooLarge = new Promise<void>((resolve) => {
      socket.on('data', (bytes: Buffer) => {
        if (limits !== undefined && bytes.includes(TOO_LARGE)) resolve();
      });
    });
    await Promise.race([play(scenario, socket, 'conforming'), isTooLarge]).catch((error: unknown) => {
      history.violation(`"${scenario.title}": ${String(error)}`);
    });
    history.count('conformance scenarios');
  }
}
