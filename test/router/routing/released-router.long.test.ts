/** The router of the last release and the present one, as two nodes that exchange interest and frames. */
import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type { NodeId } from '../../../src/base/brand.ts';
import * as present from '../../../src/router/index.ts';
import type { ReceivedMessage } from '../../../src/router/types.ts';
import { extractSources, LAST_RELEASE, missingReleases } from '../../harness/releases.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { ManualRuntime } from '../../harness/manual-runtime.ts';
import { runOfOne } from '../run-of-one.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..');
/** The router of the last release, and the folders that it imports. */
const SOURCES = ['src/router', 'src/base', 'src/protocol'];

const same = (subject: string) => ({
  account: 'A',
  subject,
  local: `b.${subject}`,
  localMapping: `b.${subject}`,
  remoteMapping: subject,
});
const IMPORTS: readonly present.AccountImport[] = [
  { kind: 'stream', ...same('news') },
  { kind: 'service', ...same('help'), share: false, response: { type: 'singleton', timeoutMs: 1000 } },
];
const payload = Buffer.from('x');

describe('nodes of the last release and of this version', { skip: missingReleases() }, () => {
  let directory: string;
  let released: typeof present;
  before(async () => {
    directory = temporaryDirectory('router');
    extractSources(LAST_RELEASE.commit, directory, SOURCES);
    symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
    const outfile = join(directory, 'router.mjs');
    await build({
      entryPoints: [join(directory, 'src/router/index.ts')],
      outfile,
      bundle: true,
      format: 'esm',
      platform: 'node',
      packages: 'external',
    });
    released = (await import(pathToFileURL(outfile).href)) as typeof present;
  });

  for (const senderIsOld of [true, false]) {
    const way = senderIsOld ? 'from an old node to a new one' : 'from a new node to an old one';
    const pair = (): present.SubjectRouter[] => joined(senderIsOld ? [released, present] : [present, released]);

    test(`subscribers, queue groups and importers get a message once ${way}`, async () => {
      const [sender, other] = pair();
      const plain = listen(other!, 'A', 'news');
      const importer = listen(other!, 'B', 'b.*');
      const members = [
        listen(sender!, 'A', 'news', 'q'),
        listen(other!, 'A', 'news', 'q'),
        listen(other!, 'B', 'b.news', 'q'),
      ];
      const second = listen(other!, 'A', '*', 'w');
      await settled();
      for (let i = 0; i < 60; i++) assert.ok(sender!.publish('A', { subject: 'news', payload }));
      await settled();
      assert.deepEqual([plain.length, importer.length, members.flat().length, second.length], [60, 60, 60, 60]);
      assert.ok(members.every((member) => member.length > 0));
      assert.equal(importer[0]!.subject, 'b.news');
    });

    test(`a request through an import is answered ${way}`, async () => {
      const [sender, other] = pair();
      const [requests, answers] = [listen(other!, 'A', 'help'), listen(sender!, 'B', 'inbox')];
      await settled();
      sender!.publish('B', { subject: 'b.help', reply: 'inbox', payload });
      await settled();
      other!.publish('A', { subject: requests[0]!.reply, payload });
      await settled();
      assert.deepEqual([requests.length, answers.map(({ subject }) => subject)], [1, ['inbox']]);
    });

    test(`a stored message keeps its subject ${way}`, async () => {
      const [sender, other] = pair();
      const received = listen(other!, 'B', 'b.news');
      await settled();
      const route = sender!.openRoute('A', 'news', () => undefined);
      const stored = { buffer: Buffer.from('ordersx'), subjectStart: 0, headersStart: 6, payloadStart: 6, end: 7 };
      assert.equal(route.exactPlain(), 1);
      const reply = Buffer.from('$JS.ACK.1');
      sender!.deliver(route, runOfOne(stored, reply));
      await settled();
      assert.deepEqual(
        received.map(({ subject, reply }) => [subject, reply]),
        [['orders', '$JS.ACK.1']],
      );
    });
  }
});

function joined(versions: readonly (typeof present)[]): present.SubjectRouter[] {
  const routers = versions.map(({ SubjectRouter, TurnEnd }, i): present.SubjectRouter => {
    const [self, runtime] = [`n${i}` as NodeId, new ManualRuntime(i + 1)];
    const send = (_node: NodeId, frame: Buffer): boolean => {
      routers[1 - i]!.remoteMessages(self, frame);
      return true;
    };
    return new SubjectRouter({
      runtime,
      turnEnd: new TurnEnd(runtime),
      traffic: { send, pendingTraffic: () => 0 },
      announce: (interest) => {
        routers[1 - i]!.remoteInterest(self, interest);
      },
    });
  });
  for (const router of routers) for (const imported of IMPORTS) router.addImport('B', imported);
  return routers;
}

function listen(router: present.SubjectRouter, account: string, subject: string, queue?: string): ReceivedMessage[] {
  const received: ReceivedMessage[] = [];
  router.subscribe(account, subject, (message) => received.push(message), queue);
  return received;
}

/** Each node sends at the end of its turn. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 3; turn++) await nextTurn();
}
