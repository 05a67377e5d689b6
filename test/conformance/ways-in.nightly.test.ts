/**
 * Confirms on the reference server that the scenarios in obstacles.ts fail there too, unless they are listed as our own
 * differences. It gets no decoys, because it would count acks at them.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { freePorts } from '../harness/free-ports.ts';
import { type Servers, startServers } from '../harness/server-process.ts';
import { PEER } from '../leafnode/linked-processes.ts';
import { RawClient } from '../rig/raw-client.ts';
import { obstacleTo } from './obstacles.ts';
import type { Scenario } from './scenario.ts';
import { TOPICS } from './topics.ts';
import {
  edgesOf,
  EXPORTS,
  GUEST_ACCOUNT,
  isThroughImports,
  playThrough,
  type Side,
  userAt,
  type Way,
  WAYS,
} from './ways-in.ts';

const APP = 'jetstream: enabled, users: [{ user: app, password: secret }]';

/** Resolves with the error of the step that has failed, if any. */
async function failureOf(scenario: Scenario, way: Way): Promise<unknown> {
  const sides = new Map<Side, Servers>();
  const start = async (name: Side, config: string, jetstream = `domain: ${name}`): Promise<void> => {
    sides.set(name, await startServers({ nodes: 1, binary: PEER!, name, jetstream, config }));
  };
  const connect = (side: Side): Promise<RawClient> =>
    RawClient.connect(`nats://${userAt(side)}:secret@127.0.0.1:${(sides.get(side) ?? sides.get('hub')!).first.port}`);
  let failure: unknown;
  try {
    const address = `127.0.0.1:${(await freePorts(1))[0]!}`;
    if (isThroughImports(way)) await start('hub', `accounts { APP { ${APP}, ${EXPORTS} }, ${GUEST_ACCOUNT} }`, '');
    else await start('hub', `accounts { APP { ${APP} } }, leafnodes { listen: "${address}" }`);
    const remote = `{ url: "nats://app:secret@${address}", account: APP }`;
    for (const edge of edgesOf(way))
      await start(edge, `accounts { APP { ${APP} } }, leafnodes { remotes: [${remote}] }`);
    await playThrough(way, [], connect, async (client) => {
      // The first step creates a stream, which must work by every way.
      await scenario.steps[0]!(client);
      try {
        for (const step of scenario.steps.slice(1)) await step(client);
      } catch (error) {
        failure = error;
      }
    });
    return failure;
  } finally {
    for (const servers of sides.values()) await servers.stop('SIGKILL');
  }
}

describe('obstacles on the reference server', { concurrency: true, skip: PEER === undefined && 'needs PEER' }, () => {
  for (const [topic, scenarios] of Object.entries(TOPICS)) {
    describe(topic, { concurrency: 1 }, () => {
      for (const [scenario, way] of scenarios.flatMap((each) => WAYS.map((way) => [each, way] as const))) {
        const obstacle = obstacleTo(scenario, way);
        if (obstacle === undefined) continue;
        test(`${way.title}: ${scenario.title}`, async (t) => {
          const failure = await failureOf(scenario, way);
          if (obstacle.isOurs) assert.ifError(failure);
          else assert.ok(failure instanceof Error, `it passes, although ${obstacle.why}`);
          if (failure instanceof Error) t.diagnostic(failure.message.replaceAll('\n', ' '));
        });
      }
    });
  }
});
