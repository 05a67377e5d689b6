/**
 * Runs the conformance scenarios on one server: Millrace, or the server in TARGET=nats://host:port. On Millrace, each
 * topic has an account of its own, and several run side by side. The streams in the scenarios are deleted from the
 * server.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test, type TestContext } from 'node:test';
import { startServers, type Servers } from '../harness/server-process.ts';
import { RawClient } from '../rig/raw-client.ts';
import type { Scenario } from './scenario.ts';
import { OUR_OWN, TOPICS } from './topics.ts';

const TOPICS_AT_ONCE = 5;
const FORGET_TIMEOUT_MS = 5000;
/** URL of the server to test instead of Millrace. */
export const target = process.env['TARGET'];

/** Defines a test for each scenario. Millrace has this number of nodes, of which the clients know one. */
export function conformanceOf(title: string, nodes: number): void {
  describe(title, { concurrency: target === undefined ? TOPICS_AT_ONCE : 1 }, () => {
    let servers: Servers | undefined;
    before(async () => {
      const accounts = Object.keys(TOPICS).map(
        (name) => `${name} { jetstream: enabled, users: [{ user: ${name}, password: p }] }`,
      );
      const config = `accounts {\n${accounts.join('\n')}\n}`;
      if (target === undefined) servers = await startServers({ nodes, config, oneProcess: true });
    });
    after(() => servers?.stop());
    for (const [account, scenarios] of Object.entries(TOPICS)) {
      describe(account, { concurrency: 1 }, () => {
        runAll(scenarios, () => target ?? `nats://${account}:p@127.0.0.1:${servers!.first.port}`);
      });
    }
  });
}

function runAll(scenarios: readonly Scenario[], url: () => string): void {
  let client: RawClient;
  before(async () => {
    client = await RawClient.connect(url());
  });
  after(() => {
    client.close();
  });
  for (const scenario of scenarios) {
    test(scenario.title, async (t: TestContext) => {
      if (target !== undefined && OUR_OWN.has(scenario)) t.skip('an intended difference');
      else if (client.clustered && scenario.singleServerOnly === true) t.skip('a cluster answers otherwise');
      else if (!client.clustered && scenario.clusterOnly === true) t.skip('a single server answers otherwise');
      else await run(scenario, client);
    });
  }
}

async function run(scenario: Scenario, client: RawClient): Promise<void> {
  await removeStreams(scenario, client);
  try {
    for (const step of scenario.steps) await step(client);
  } finally {
    client.closeSubscriptions();
    await removeStreams(scenario, client);
  }
}

async function removeStreams({ streams }: Scenario, client: RawClient): Promise<void> {
  for (const name of streams) {
    await client.request(`$JS.API.STREAM.DELETE.${name}`);
    if (target !== undefined) await forgetContents(client, name);
  }
}

/**
 * Creates and deletes a stream until it is empty. The reference server removes its files only after the answer to a
 * delete, and a new stream of the same name may find them.
 */
async function forgetContents(client: RawClient, name: string): Promise<void> {
  const deadline = performance.now() + FORGET_TIMEOUT_MS;
  for (;;) {
    const [created] = await client.request(`$JS.API.STREAM.CREATE.${name}`, JSON.stringify({ name }));
    await client.request(`$JS.API.STREAM.DELETE.${name}`);
    const { state } = JSON.parse(created!.payload) as { readonly state?: { readonly last_seq: number } };
    if (state === undefined || state.last_seq === 0) return;
    assert.ok(performance.now() < deadline, `${name} is not forgotten`);
  }
}
