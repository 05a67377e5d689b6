/** Tests where sources continue after a restore from backups that name no identities, as those of the reference server. */
import assert from 'node:assert/strict';
import { ArchiveWriter, S2Encoder } from '../../../src/archive/index.ts';
import { formatRfc3339 } from '../../../src/base/time/rfc3339.ts';
import { api } from '../clients/jetstream.ts';
import { contentOf, createStream, restart, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const LONG_AGO_US = 1e15;
const COPIED = ['a', 'b', 'c'];

interface Config {
  readonly name: string;
  readonly sources?: readonly object[];
}

async function restore(
  stage: Stage,
  config: Config,
  payloads: readonly string[],
  firstUs: number,
  stepUs = 0,
): Promise<void> {
  const writer = new ArchiveWriter();
  writer.state({ last_seq: payloads.length, consumer_count: 0 });
  for (const [at, payload] of payloads.entries()) {
    const headers = config.sources ? `NATS/1.0\r\nNats-Stream-Source: LOG ${at + 1} > > LOG formerId\r\n\r\n` : '';
    const buffer = Buffer.from(`LOG${headers}${payload}`);
    const offsets = { subjectStart: 0, headersStart: 3, payloadStart: 3 + headers.length, end: buffer.length };
    writer.message({ seq: at + 1, timestampUs: firstUs + at * stepUs, buffer, ...offsets });
  }
  await sendArchive(stage, config, writer);
}

async function sendArchive({ operator: { admin } }: Stage, config: Config, writer: ArchiveWriter): Promise<void> {
  writer.end();
  const begun = await api<{ deliver_subject: string }>(admin, `STREAM.RESTORE.${config.name}`, { config, state: {} });
  const archive = new S2Encoder().encodeNow(writer.take(), undefined).toString('latin1');
  for (const chunk of [archive, '']) await admin.request(begun!.deliver_subject, chunk);
}

const restoreCopy = (stage: Stage) => restore(stage, { name: 'ALL', sources: [{ name: 'LOG' }] }, COPIED, LONG_AGO_US);
const restoreOrigin = (stage: Stage, payloads: string, afterCopyUs = -1, stepUs = 0) =>
  restore(stage, { name: 'LOG' }, payloads.split(' '), LONG_AGO_US + afterCopyUs, stepUs);

async function assertAdded(stage: Stage, added: string): Promise<void> {
  const expected = [...COPIED, ...added.split(' ')];
  const content = await contentOf(stage, 'ALL', expected.length);
  assert.deepEqual(
    content.map(([, payload]) => payload),
    expected,
  );
}

const ORIGINS: readonly (readonly [origin: string, make: (stage: Stage) => Promise<void>, added: string])[] = [
  ['comes from a later backup', (stage) => restoreOrigin(stage, 'a b c d'), 'd new'],
  ['comes from an earlier backup', (stage) => restoreOrigin(stage, 'a'), 'new'],
  ['was replaced between the two backups', (stage) => restoreOrigin(stage, 'x y', 1), 'x y new'],
  ['was rolled back before its backup', (stage) => restoreOrigin(stage, 'a x y z', -1, 60e6), 'x y z new'],
  ['had a clock that was ahead', (stage) => restoreOrigin(stage, 'a b c d', -1, 2e6), 'd new'],
  ['is created again', (stage) => createStream(stage, 'LOG', { num_replicas: 1 }), 'new'],
];

for (const [origin, make, added] of ORIGINS) {
  scenario(
    `a source from a foreign backup takes each message once if its origin ${origin}`,
    { nodes: 1 },
    async (stage) => {
      await make(stage);
      await stage.operator.admin.request('LOG', 'new');
      await restoreCopy(stage);
      await assertAdded(stage, added);
    },
  );
}

scenario(
  'the time from a foreign backup outlasts a restart, and counts for one origin only',
  { nodes: 1 },
  async (stage) => {
    await restoreCopy(stage);
    await restart(stage, stage.world.nodes);
    await restoreOrigin(stage, 'a b c d');
    await assertAdded(stage, 'd');
    await api(stage.operator.admin, 'STREAM.DELETE.LOG');
    await restoreOrigin(stage, 'x y');
    await assertAdded(stage, 'd x y');
  },
);

scenario(
  'a source from the foreign backup of an emptied stream skips nothing, since it may have been behind',
  { nodes: 1 },
  async (stage) => {
    await restoreOrigin(stage, 'a b c');
    await stage.operator.admin.request('LOG', 'new');
    const writer = new ArchiveWriter();
    writer.state({ last_seq: 3, last_ts: formatRfc3339(LONG_AGO_US), consumer_count: 0 });
    await sendArchive(stage, { name: 'ALL', sources: [{ name: 'LOG' }] }, writer);
    assert.deepEqual(
      (await contentOf(stage, 'ALL', 4)).map(([, payload]) => payload),
      ['a', 'b', 'c', 'new'],
    );
  },
);
