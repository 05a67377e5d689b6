/**
 * Puts a megabyte into each field of each API request, on servers with 256 MiB. They answer, stay within their memory,
 * and repeat only excerpts in errors and logs. The second tier sends a sample.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ENDPOINTS, findEndpoint } from '../../src/api/routes.ts';
import { PATIENT } from '../harness/patience.ts';
import { byTier } from '../harness/seeds.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RawClient, type Reply } from '../rig/raw-client.ts';
import { bodyWith, REQUESTS } from './request-fields.ts';
import { withSmallServers } from './small-server.ts';

const MAX_ERROR_BYTES = 4096;
const CONFIG = `system_account: SYS
accounts { SYS { users: [{ user: sys, password: p }] }, A { users: [{ user: a, password: p }], jetstream: enabled } }`;
/** A single server refuses these calls before it reads their fields. */
const NEEDS_CLUSTER = /PEER|LEADER|META|SERVER|MOVE/;

const megabyteOf = (unit: string): string => unit.repeat(1_000_000 / Buffer.byteLength(unit));
const INPUTS = {
  // Almost a number, which is the worst case for patterns that backtrack.
  ASCII: `"${megabyteOf('0')}x"`,
  'non-ASCII': `"${megabyteOf('é')}"`,
  escapes: `"${megabyteOf(String.raw`\"\\\n\u0001`)}"`,
  digits: megabyteOf('9'),
};
/** Odd, so that the sample has each kind of input. */
const STEP = byTier({ merge: 37, all: 1 });

async function call(client: RawClient, subject: string, body = '', what = subject): Promise<Reply> {
  const [answer] = await client.request(`$JS.API.${subject}`, body, { timeoutMs: PATIENT.timeout });
  assert.ok(answer !== undefined, `${what}: no answer`);
  return answer;
}

const isError = ({ headers, payload }: Reply): boolean =>
  /^NATS\/1\.0 \d/.test(headers) || /^\{"type":"[^"]+","error"/.test(payload);

/** Undoes what an accepted request may have changed. */
async function reset(client: RawClient, replicas: number): Promise<void> {
  for (const name of ['KEPT', 'NEW']) await call(client, `STREAM.DELETE.${name}`);
  const creations = {
    'STREAM.CREATE.KEPT': { name: 'KEPT', allow_direct: true, num_replicas: replicas },
    'CONSUMER.CREATE.KEPT.worker': { stream_name: 'KEPT', config: { durable_name: 'worker', ack_policy: 'explicit' } },
  };
  for (const [subject, body] of Object.entries(creations)) {
    await waitFor(subject, async () => !isError(await call(client, subject, JSON.stringify(body))));
  }
}

test('the list of fields names every call of the API', () => {
  const listed = new Set(REQUESTS.map(({ subject }) => findEndpoint(`$JS.API.${subject}`)?.endpoint));
  for (const endpoint of ENDPOINTS) assert.ok(listed.has(endpoint), endpoint.subject);
});

for (const nodes of byTier({ merge: [1], all: [1, 3] })) {
  const isCluster = nodes > 1;
  const trials = REQUESTS.filter(({ subject }) => NEEDS_CLUSTER.test(subject) === isCluster)
    .flatMap((request) => request.fields.map((field) => ({ ...request, field })))
    .flatMap((trial) => Object.entries(INPUTS).map(([kind, input]) => ({ ...trial, kind, input })))
    .filter((_, at) => at % STEP === 0);

  test(`a megabyte in any field of a request does not harm ${isCluster ? 'a cluster' : 'a server'}`, (t) =>
    withSmallServers({ nodes, config: CONFIG }, async (servers) => {
      const login = (user: string): Promise<RawClient> => RawClient.connect(servers.first.url, { user, pass: 'p' });
      const clients = { a: await login('a'), sys: await login('sys') };
      t.after(() => {
        for (const client of Object.values(clients)) client.close();
      });
      await reset(clients.a, nodes);
      for (const { subject, user, body = {}, field, kind, input } of trials) {
        const what = `${subject} with ${kind} in ${field}`;
        const answer = await call(clients[user ?? 'a'], subject, bodyWith(body, field, input), what);
        const bytes = Buffer.byteLength(answer.headers) + answer.bytes.length;
        if (isError(answer)) assert.ok(bytes <= MAX_ERROR_BYTES, `${what}: an error of ${bytes} bytes`);
        else await reset(clients.a, nodes);
      }
      t.diagnostic(`${trials.length} requests`);
      for (const node of servers.nodes) {
        for (const line of (await node.log()).split('\n'))
          assert.ok(line.length <= MAX_ERROR_BYTES, line.slice(0, 200));
      }
    }));
}
