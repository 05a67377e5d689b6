/** Runs every example against one server, in this process: each prints what it shows. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, mock, test } from 'node:test';
import { inspect, promisify } from 'node:util';
import { startServers, type Servers } from '../harness/server-process.ts';

const directory = join(import.meta.dirname, '..', '..', 'examples');

/** The lines that matter, in any order: workers and watchers run at the same time. */
const SHOWN: Readonly<Record<string, readonly (string | RegExp)[]>> = {
  'work-queue.ts': [/^worker \d failed at "resize dog.png"$/, /^worker \d did "resize dog.png"$/, 'all jobs are done'],
  'event-log.ts': [
    'from the start: { anna: 25, ben: 20 }',
    'anna only: { anna: 25 }',
    'from the third event: { anna: -25 }',
  ],
  'kv-configuration.ts': [
    'shop.currency is EUR',
    'shop.discount is 10',
    'somebody else has changed the discount meanwhile',
    'shop.currency is gone',
  ],
  'lock.ts': [
    'ben has to wait',
    'the report takes "anna 1"',
    'the report takes "ben 1"',
    'the report refuses "anna 2"',
    'anna has lost the lock',
    'the lock is free again',
  ],
  'outbox.ts': [
    'anna is booked already',
    'the relay dies before it has deleted its row',
    'anna is message 1, a duplicate',
    'ben is message 2',
    '2 bookings, 2 messages, 0 rows in the outbox',
  ],
  'request-reply.ts': ['{"article":"bread","price":50}', '{"article":"cheese","price":60}', 'nobody tells the weather'],
  'order-by-key.ts': [
    "anna's payment failed, so her other steps wait",
    'anna: pay, pack, ship',
    'ben: pay, pack, ship',
  ],
  'dead-letters.ts': [
    'mail.ben: "full mailbox", max_deliver at attempt 3',
    'mail.nobody: "wrong address", term at attempt 1',
  ],
  'retries.ts': ['a worker dies in attempt 1', /^attempt 2 comes after \d+ ms$/, /^attempt 3 comes after \d+ ms$/],
  'pipeline.ts': ['sales.placed.anna is finished already', 'sales.billed.anna: 1', 'sales.billed.ben: 1'],
  'linearizable-reads.ts': [/^wrote 9, and read 9 through /],
};

let servers: Servers;
before(async () => {
  servers = await startServers({ nodes: 1 });
  process.env['NATS_URL'] = servers.first.url;
});
after(() => servers.stop());

for (const file of readdirSync(directory).filter((name) => name.endsWith('.ts'))) {
  test(`the example ${file} shows what it promises`, async () => {
    const printed: string[] = [];
    const log = mock.method(console, 'log', (...parts: unknown[]) => {
      printed.push(parts.map((part) => (typeof part === 'string' ? part : inspect(part))).join(' '));
    });
    try {
      await import(join(directory, file));
    } finally {
      log.mock.restore();
    }
    const expected = SHOWN[file];
    assert.ok(expected !== undefined, `${file} is new: say here what it shows`);
    for (const line of expected) {
      const found = printed.some((one) => (typeof line === 'string' ? one === line : line.test(one)));
      assert.ok(found, `${String(line)} in:\n${printed.join('\n')}`);
    }
  });
}

test('without NATS_URL, an example starts a server of its own, and ends', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['event-log.ts'], {
    cwd: directory,
    env: { ...process.env, NATS_URL: undefined },
  });
  assert.match(stdout, /^anna only: \{ anna: 25 \}$/m);
});
