/** The program that conformance.ts runs in a simulated process: it plays a share of the conformance scenarios. */
import type { Duplex } from 'node:stream';
import type { Scenario } from '../../conformance/scenario.ts';
import { TOPICS } from '../../conformance/topics.ts';
import { RawClient } from '../../rig/raw-client.ts';

export const SCENARIOS: readonly Scenario[] = Object.values(TOPICS).flat();

export async function play(scenario: Scenario, socket: Duplex, user: string): Promise<void> {
  const client = await RawClient.over(socket, { user, pass: 'secret' });
  if (!(client.clustered ? scenario.singleServerOnly : scenario.clusterOnly)) {
    const removeStreams = async (): Promise<void> => {
      for (const name of scenario.streams) await client.request(`$JS.API.STREAM.DELETE.${name}`);
    };
    // The scenario before it may have lost its connection.
    await removeStreams();
    for (const step of scenario.steps) await step(client);
    client.closeSubscriptions();
    await removeStreams();
  }
  client.close();
}
