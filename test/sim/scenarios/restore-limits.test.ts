/** Tests that restores which overlap in time keep to the limits of their account. */
import assert from 'node:assert/strict';
import { ACCOUNT_TASK_TIMEOUT_MS } from '../../../src/api/time-limits.ts';
import { ArchiveWriter, S2Encoder } from '../../../src/archive/index.ts';
import { RESTORE_IDLE_MS } from '../../../src/jetstream/time-limits.ts';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, streamInfo, tryApi } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import { stallDisk } from '../sick/ailments.ts';

const BACKUP_BYTES = 4000;
const ROOM_FOR_TWO = 2.5 * BACKUP_BYTES;

const accountWith = (limits: string): string =>
  `OTHER { users: [{ user: other, password: secret }], jetstream { ${limits} } }`;

/** Resolves with the subject for the chunks, or with undefined if the restore is refused. */
async function begin(client: Client, name: string, config = {}, trial = false): Promise<string | undefined> {
  const request = { config: { name, ...config }, state: {}, trial };
  return (await api<{ deliver_subject: string }>(client, `STREAM.RESTORE.${name}`, request))?.deliver_subject;
}

/** Resolves with true if the restore is confirmed. */
async function upload(client: Client, subject: string | undefined): Promise<boolean> {
  assert.ok(subject !== undefined);
  const writer = new ArchiveWriter();
  const offsets = { subjectStart: 0, headersStart: 1, payloadStart: 1, end: BACKUP_BYTES };
  writer.state({ last_seq: 1 });
  writer.message({ seq: 1, timestampUs: 1e15, buffer: Buffer.alloc(BACKUP_BYTES, 'x'), ...offsets });
  writer.end();
  await client.request(subject, new S2Encoder().encodeNow(writer.take(), undefined).toString('latin1'));
  const outcome = outcomeOf(await client.request(subject, '', { timeoutMs: 2 * ACCOUNT_TASK_TIMEOUT_MS }));
  if (outcome.kind !== 'done') assert.match(JSON.stringify(outcome), /failed: resource limits exceeded for account/);
  return outcome.kind === 'done';
}

for (const limits of ['max_streams: 2', `max_file: ${ROOM_FOR_TWO}`]) {
  const shape = { nodes: 1, accounts: accountWith(limits) };
  scenario(`a restore counts against ${limits} until it is given up`, shape, async (stage) => {
    const [client, config] = [stage.client('other', { user: 'other' }), { max_bytes: BACKUP_BYTES }];
    for (const name of ['A', 'B']) assert.ok(await begin(client, name, config));
    assert.equal(await begin(client, 'C', config), undefined);
    assert.equal((await tryApi(client, 'STREAM.CREATE.C', { name: 'C', ...config })).kind, 'refused');
    await stage.world.sleep(RESTORE_IDLE_MS);
    for (const name of ['C', 'D']) await createStream(stage, name, config, client);
  });
}

for (const storage of ['file', 'memory']) {
  const shape = { nodes: 3, accounts: accountWith(`max_${storage}: ${ROOM_FOR_TWO}`) };
  scenario(`restores on several nodes stay within their account's ${storage} limit together`, shape, async (stage) => {
    const client = stage.client('other', { user: 'other' });
    const subjects = await Promise.all(['A', 'B', 'C'].map((name) => begin(client, name, { storage })));
    const trial = await begin(client, 'TRIAL', { storage }, true);
    const results = await Promise.all(subjects.map((subject) => upload(client, subject)));
    assert.equal(results.filter(Boolean).length, 2);
    assert.equal(await upload(client, trial), false);
    assert.equal((await api<{ total: number }>(client, 'STREAM.NAMES'))?.total, 2);
  });
}

scenario(
  'a restore waits for a disk that stalls in its last step, and its stream stays',
  { nodes: 1 },
  async (stage) => {
    const { world, operator } = stage;
    // For a stream in memory, only the change of the catalogue needs the disk.
    const subject = await begin(operator.admin, 'A', { storage: 'memory' });
    await world.sleep(RESTORE_IDLE_MS / 2);
    const cure = stallDisk(stage, world.nodes[0]!, 'syncs');
    const cured = world.sleep(1.5 * ACCOUNT_TASK_TIMEOUT_MS).then(cure);
    assert.equal(await upload(operator.admin, subject), true);
    await cured;
    await world.sleep(RESTORE_IDLE_MS);
    assert.equal((await streamInfo(operator.admin, 'A'))?.state.messages, 1);
  },
);
