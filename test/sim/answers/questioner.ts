/**
 * The program that answers.ts runs in a simulated process. It has the clients of two testers that were written for real
 * servers: the conformance scenarios, and the random programs of the differential tester.
 */
import assert from 'node:assert/strict';
import type { Duplex } from 'node:stream';
import type { Scenario } from '../../conformance/scenario.ts';
import { TOPICS } from '../../conformance/topics.ts';
import { generateProgram } from '../../differential/generator.ts';
import { Performer } from '../../differential/performer.ts';
import { describeStep } from '../../differential/program.ts';
import { Session } from '../../differential/session.ts';
import { Trial } from '../../differential/trial.ts';
import { RawClient } from '../../rig/raw-client.ts';

export { playThrough } from '../../conformance/ways-in.ts';

export const SCENARIOS: readonly Scenario[] = Object.values(TOPICS).flat();

export function logIn(socket: Duplex, user = 'app'): Promise<RawClient> {
  return RawClient.over(socket, { user, pass: 'secret' });
}

export async function play(scenario: Scenario, client: RawClient): Promise<void> {
  for (const step of scenario.steps) await step(client);
  client.closeSubscriptions();
  for (const name of scenario.streams) await client.request(`$JS.API.STREAM.DELETE.${name}`);
}

export interface Comparison {
  readonly nodes: number;
  readonly connect: () => Promise<RawClient>;
  /** Crashes some of the nodes, and resolves when all are healthy again. */
  readonly crash: () => Promise<void>;
  /** The connection to a single server that nothing disturbs. */
  readonly undisturbed: RawClient;
}

/** @throws if the seed's program gets another answer from the nodes than from the undisturbed server */
export async function compare(seed: number, { nodes, connect, crash, undisturbed }: Comparison): Promise<void> {
  const program = generateProgram(seed);
  let client = await connect();
  const { finding } = await new Trial(program, {
    ours: new Performer(new Session({ options: { nodes, restarts: 'crash' }, client: () => client }, seed)),
    theirs: new Performer(new Session({ options: { nodes: 1, restarts: 'never' }, client: () => undisturbed }, seed)),
    rules: [],
    async restart() {
      client.close();
      await crash();
      client = await connect();
    },
  }).run();
  client.close();
  if (finding === undefined) return;
  const steps = program.steps.filter(({ position }) => position <= (finding.position ?? Infinity));
  assert.fail([JSON.stringify(finding), ...steps.map(({ step }) => describeStep(step))].join('\n'));
}
