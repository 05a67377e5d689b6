/** Tests which pull requests end the abandoned ones of a JavaScript ordered consumer, and with which counts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Unfilled } from '../../src/consumer/index.ts';
import { joinParts } from '../../src/jetstream/consume/consumer-frames.ts';
import { ReplacedReaders } from '../../src/jetstream/consume/replaced-readers.ts';

interface Pull {
  readonly serial: number;
  readonly batch: number;
  readonly bytes?: number;
  readonly inbox?: string;
  readonly body?: string;
  readonly account?: string;
}

/** Returns what each request abandons. */
function abandonedBy(...pulls: Pull[]): (Unfilled | undefined)[] {
  const readers = new ReplacedReaders();
  return pulls.map(({ serial, batch, bytes = 0, inbox = `_INBOX.abc.${serial}`, body, account = 'A' }) => {
    const text = body ?? JSON.stringify({ batch, max_bytes: bytes, idle_heartbeat: 15e9, expires: 30e9 });
    const subject = `$JS.API.CONSUMER.MSG.NEXT.S.oc_${serial}`;
    return readers.abandonedBy(account, joinParts({ subject, reply: inbox, headers: '' }, Buffer.from(text)));
  });
}

const FIRST: Pull = { serial: 1, batch: 100 };

test('only the first request to a replacement abandons the rest of the buffer', () => {
  const later = [1, 2, 2, 3].map((serial, at) => ({ serial, batch: at === 1 ? 0 : 25 }));
  assert.deepEqual(
    abandonedBy(FIRST, ...later).map((counts) => counts?.messages),
    [undefined, undefined, 99, undefined, 75],
  );
});

test('a limit of bytes is abandoned too', () => {
  const [, counts] = abandonedBy({ ...FIRST, bytes: 4000 }, { serial: 2, batch: 3, bytes: 300 });
  assert.deepEqual(counts, { messages: 97, bytes: 3700 });
});

test('a request for a former consumer with the new inbox shows the size of the buffer, and abandons nothing', () => {
  const counts = abandonedBy({ ...FIRST, inbox: '_INBOX.abc.2' }, { serial: 2, batch: 0 });
  assert.deepEqual(counts, [undefined, { messages: 99, bytes: 0 }]);
});

test('a buffer of one message abandons nothing, so that next() does not return empty', () => {
  assert.deepEqual(abandonedBy({ serial: 1, batch: 1 }, { serial: 2, batch: 0 }), [undefined, undefined]);
});

const OTHERS: Readonly<Record<string, Partial<Pull>>> = {
  'asks for a whole buffer': { batch: 100 },
  'belongs to a later fetch': { inbox: '_INBOX.def.2' },
  'has an inbox without the number': { inbox: '_INBOX.abc' },
  'comes from another account': { account: 'B' },
  'has only a batch of 0': { body: '{"batch":0}' },
  'has no batch': { body: '{"expires":30000000000}' },
  'has no body': { body: '' },
  'goes to the same consumer': { serial: 1 },
};

for (const [title, changes] of Object.entries(OTHERS)) {
  test(`a request abandons nothing if it ${title}`, () => {
    assert.deepEqual(abandonedBy(FIRST, { serial: 2, batch: 0, ...changes }), [undefined, undefined]);
  });
}
