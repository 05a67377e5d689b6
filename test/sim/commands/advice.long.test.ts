/**
 * Provokes each error of a backup or restore that advises a command, and runs that as it was printed, on a directory
 * whose name needs quotes. The command must succeed, and bring the messages that it promises.
 */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { scenario } from '../scenario.ts';
import { MIRROR, Shop, SOURCE } from './shop.ts';
import { scratch } from './simulated-tool.ts';

const BY_DELETING = /^To (save|delete) \w+ (first|with).*/gm;
const BY_KEEPING = /^To (delete nothing|have both).*/gm;

function advice(situation: string, script: (shop: Shop) => Promise<void>): void {
  scenario(`the advice works if ${situation}`, { nodes: 1 }, (stage) => script(new Shop(stage)));
}

for (const restore of ['server restore DIR', 'stream restore DIR/S']) {
  advice(`"${restore}" finds newer messages`, async (shop) => {
    await shop.saveAndLose({ S: {} });
    await shop.open({ S: {} }, 'new');
    await shop.follow(restore);
    await shop.assertHolds({ S: 'old new' });
  });

  advice(`"${restore}" finds newer messages that can't be merged`, async (shop) => {
    await shop.saveAndLose({ S: {} });
    await shop.open({ S: { retention: 'workqueue' } }, 'new');
    await shop.follow(restore);
    await shop.follow(`${restore} --merge`);
    await shop.assertHolds({ S: 'new', S_OLD: 'old', S_OLD2: 'old' });
  });

  advice(`"${restore}" would repeat messages in a source`, async (shop) => {
    await shop.saveAndLose({ S: {} });
    await shop.open({ S: {}, COPY: SOURCE }, 'new');
    await shop.follow(restore);
    await shop.assertHolds({ S: 'old new', COPY: 'new old new' });
  });

  advice(`"${restore}" finds both a missing file and newer messages`, async (shop) => {
    await shop.open({ S: {} }, 'first');
    await shop.run('server backup DIR');
    await shop.saveAndLose({ S: {} });
    shop.removeFiles(/increment-1\.s2/);
    await shop.open({ S: {} }, 'new');
    await shop.follow(restore);
    await shop.assertHolds({ S: 'first new' });
  });
}

advice('a mirror has come into use since the merge of its origin was interrupted', async (shop) => {
  await shop.saveAndLose({ S: {}, COPY: MIRROR });
  await shop.open({ S: {} }, 'new');
  await shop.kill('server restore DIR --merge', /STREAM\.RESTORE\.MERGING_S_.*STREAM\.UPDATE\.S /s);
  await shop.create({ COPY: MIRROR });
  await shop.assertHolds({ S: 'new', COPY: 'new' });
  await shop.follow('server restore DIR --merge');
  await shop.publish('next');
  await shop.assertHolds({ S: 'old new next', COPY: 'new', COPY_OLD: 'old' });
});

for (const [kind, COPY] of Object.entries({ mirror: MIRROR, source: SOURCE })) {
  advice(`an origin has newer messages, and its ${kind} is missing`, async (shop) => {
    await shop.saveAndLose({ S: {}, COPY });
    await shop.open({ S: {} }, 'new');
    await shop.follow('server restore DIR --dry-run');
    await shop.assertHolds({ S: 'old new', COPY: 'old new' });
  });

  advice(`a queue and its ${kind} are in use again`, async (shop) => {
    const streams = { S: { retention: 'workqueue' }, COPY };
    await shop.saveAndLose(streams);
    await shop.open(streams, 'new');
    await shop.follow('server restore DIR --merge', 1, BY_KEEPING);
    await shop.publish('next');
    await shop.assertHolds({ S: '', COPY: 'new next', S_OLD: '', COPY_OLD: 'old' });
  });

  advice(`a file of the last run of a ${kind} is missing`, async (shop) => {
    await shop.open({ S: {}, COPY }, 'first');
    await shop.run('server backup DIR');
    await shop.saveAndLose({ S: {}, COPY });
    shop.removeFiles(/COPY.increment-1\.s2/);
    await shop.follow('server restore DIR');
    await shop.assertHolds({ S: 'first', COPY: 'first' });
  });
}

const AGGREGATE = { S: {}, T: {}, ALL: { sources: [{ name: 'S' }, { name: 'T' }] } };

async function reopenAggregate(shop: Shop, streams: Readonly<Record<string, object>> = AGGREGATE): Promise<void> {
  await shop.open(streams, 'user', 'T');
  await shop.saveAndLose(streams);
  await shop.open(streams, 'new');
}

advice('an aggregate and its mirror are in use again, and the operator deletes them', async (shop) => {
  await reopenAggregate(shop, { ...AGGREGATE, COPY: { mirror: { name: 'ALL' } } });
  await shop.run('consumer add ALL reader --pull');
  const output = await shop.run('server restore DIR', 1);
  assert.match(output, /delete the present COPY, ALL, and then repeat this command with --merge added\./);
  assert.match(
    output,
    /^To delete ALL with its 1 message and \d consumers?, once it is saved: millrace stream rm ALL --force$/m,
  );
  await shop.follow('server restore DIR', 1, BY_DELETING);
  await shop.run('server restore DIR --merge');
  await shop.assertHolds({ S: 'old new', T: 'user', ALL: 'user old new', COPY: 'user old new' });
});

advice('an aggregate is in use again, and the operator keeps it', async (shop) => {
  await reopenAggregate(shop, { ...AGGREGATE, ALL: { sources: [{ name: 'S' }, { name: 'T', filter_subject: 'T' }] } });
  await shop.follow('server restore DIR --merge', 1, BY_KEEPING);
  await shop.lose('ALL');
  await shop.assertHolds({ S: 'old new', T: 'user', ALL_OLD: 'user old' });
});

const ONLY_COPIES: readonly (readonly [message: string, held: string, change: (shop: Shop) => Promise<unknown>])[] = [
  ['its origin has dropped', 'new', (shop) => shop.run('stream purge S --force')],
  ['a deleted origin had', 'new later', (shop) => shop.lose('S').then(() => shop.open({ S: {} }, 'later'))],
  [
    'was published to it',
    'new own',
    (shop) => shop.run('stream edit ALL --subjects own --force').then(() => shop.publish('own', 'own')),
  ],
];

for (const [message, held, change] of ONLY_COPIES) {
  advice(`an aggregate has a message that ${message}, and is saved before it is deleted`, async (shop) => {
    await reopenAggregate(shop);
    await change(shop);
    assert.match(await shop.run('server restore DIR --merge', 1), /messages may exist nowhere else\.$/m);
    const [saving] = await shop.follow('server restore DIR --merge', 1, BY_DELETING);
    await shop.run('server restore DIR --merge');
    await shop.lose('S', 'T', 'ALL');
    await shop.run(`stream restore ${saving![3]!} --detach --subjects saved`);
    await shop.assertHolds({ ALL: held });
  });
}

advice('an aggregate is a work queue, whose finished jobs would come again', async (shop) => {
  await reopenAggregate(shop, { ...AGGREGATE, ALL: { ...AGGREGATE.ALL, retention: 'workqueue' } });
  assert.match(await shop.run('server restore DIR --merge', 1), /Jobs that were finished .* may come again/);
});

advice('a stream outside the backup copies the aggregate, and so is saved as well', async (shop) => {
  await reopenAggregate(shop);
  await shop.open({ LAST: { sources: [{ name: 'ALL' }], max_msgs: 2 } }, 'next');
  const commands = await shop.follow('server restore DIR --merge', 1, BY_DELETING);
  assert.equal(commands.map(([, verb, name]) => `${verb!} ${name!}`).join(), 'backup ALL,backup LAST,rm ALL');
});

const HARMFUL_OPTIONS = {
  max_msgs: 2,
  max_age: 3600e9,
  retention: 'workqueue',
  allow_rollup_hdrs: true,
  allow_msg_ttl: true,
  republish: { src: '>', dest: 'again.>' },
};

for (const [option, value] of Object.entries(HARMFUL_OPTIONS)) {
  advice(`a running aggregate has ${option}, and so must get no old messages`, async (shop) => {
    await reopenAggregate(shop, { ...AGGREGATE, ALL: { ...AGGREGATE.ALL, [option]: value } });
    await shop.follow('server restore DIR --merge', 1, BY_KEEPING);
    await shop.assertHolds({ S: 'new', T: '', ALL: 'new', S_OLD: 'old', T_OLD: 'user', ALL_OLD: 'user old' });
  });
}

for (const name of ['ALL', 'S']) {
  advice(`old messages would evict those of a stream outside the backup that copies ${name}`, async (shop) => {
    await reopenAggregate(shop);
    await shop.open({ LAST: { sources: [{ name }], subjects: ['own'], max_msgs: 2 } }, 'next');
    await shop.publish('own', 'own');
    await shop.follow('server restore DIR --merge', 1, BY_KEEPING);
    const restored = { S_OLD: 'old', T_OLD: 'user', ALL_OLD: 'user old' };
    await shop.assertHolds({ S: 'new next', T: '', ALL: 'new next', LAST: 'next own', ...restored });
  });
}

advice('no run of a mirror is whole', async (shop) => {
  await shop.saveAndLose({ S: {}, COPY: MIRROR });
  shop.removeFiles(/COPY.stream\./);
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old' });
});

advice('another stream has the subjects of a source', async (shop) => {
  await shop.saveAndLose({ S: {}, COPY: { ...SOURCE, subjects: ['taken'] } });
  await shop.open({ OTHER: { subjects: ['taken'] } }, 'other', 'taken');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old', OTHER: 'other' });
});

advice('the original streams still run', async (shop) => {
  const S = { subjects: ['S'], republish: { src: 'S', dest: 'seen' } };
  const T = { subjects: ['T'], subject_transform: { src: 'T', dest: 'stored' } };
  await shop.open({ S, T, COPY: MIRROR }, 'old');
  await shop.run('server backup DIR');
  await shop.publish('new');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old new', T: '', COPY: 'old new', S_OLD: 'old', T_OLD: '', COPY_OLD: 'old' });
});

advice('a bucket and its mirror still run', async (shop) => {
  const bucket = { subjects: ['$KV.a.>'], max_msgs_per_subject: 1, allow_direct: true };
  await shop.open({ KV_a: bucket, KV_b: { mirror: { name: 'KV_a' }, mirror_direct: true } }, 'old', '$KV.a.key');
  await shop.run('server backup DIR');
  await shop.publish('new', '$KV.a.key');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ KV_a: 'new', KV_b: 'old new', KV_a_OLD: 'old', KV_b_OLD: 'old' });
});

advice('the new name that was asked for has newer messages', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.open({ T: { subjects: ['t.>'] } }, 'new', 't.a');
  await shop.follow('stream restore DIR/S --name T --subjects t.>');
  await shop.assertHolds({ T: 'old new' });
});

advice('a stream was deleted before the last run', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.saveAndLose({ T: {} }, 'T');
  await shop.follow('server restore DIR', 0);
  await shop.assertHolds({ S: 'old', T: 'old' });
});

advice('no run has finished', async (shop) => {
  await shop.open({ S: {}, T: {} }, 'old');
  await shop.kill('server backup DIR', /STREAM\.SNAPSHOT\.T/);
  await shop.lose('S', 'T');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old' });
});

advice('the manifest is lost, and the stream has newer messages', async (shop) => {
  await shop.saveAndLose({ S: {} });
  shop.removeFiles(/run-.*json/);
  await shop.open({ S: {} }, 'new');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'old new' });
});

advice('a source has failed in the last run', async (shop) => {
  await shop.open({ S: {}, COPY: SOURCE }, 'first');
  await shop.run('server backup DIR');
  await shop.publish('second');
  const delay = (_count: number, head: string): Promise<void> | undefined =>
    head.includes('STREAM.SNAPSHOT.COPY') ? shop.lose('COPY') : undefined;
  assert.equal((await shop.attempt('server backup DIR', { delay })).code, 1);
  await shop.lose('S');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ S: 'first second', COPY: 'first second' });
});

advice('the merge of another backup is unfinished', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.open({ S: {} }, 'new');
  await shop.run('stream backup S DIR-later');
  // The first deletion only tries the user's permission.
  await shop.kill('stream restore DIR/S --merge', /STREAM\.DELETE\.S .*STREAM\.DELETE\.S /s);
  await shop.follow('stream restore DIR-later');
  await shop.run('stream restore DIR-later');
  await shop.assertHolds({ S: 'new' });
});

advice('version 0.4 has left the newer messages in a folder', async (shop) => {
  await shop.saveAndLose({ S: {} });
  await shop.open({ S: {} }, 'new');
  await shop.run('stream backup S DIR/.merging-1/S');
  await shop.lose('S');
  await shop.follow('server restore DIR', 0);
  await shop.assertHolds({ S: 'old', S_NEWER: 'new' });
});

advice("a backup can't read its chain", async (shop) => {
  await shop.open({ S: {} }, 'first');
  await shop.run('server backup DIR');
  shop.removeFiles(/stream\.tar\.s2/);
  symlinkSync('stream.tar.s2', join(shop.backups, 'S', 'stream.tar.s2'));
  execSync(/: (mv .*)/.exec(await shop.run('server backup DIR', 1))![1]!, { cwd: scratch });
  await shop.saveAndLose({ S: {} });
  await shop.run('server restore DIR');
  await shop.assertHolds({ S: 'first old' });
});
