/**
 * An outbox: a booking and its message are written in one database transaction, and a relay publishes the message
 * later. The relay dies at the worst moment, and the stream still gets each message once.
 *
 *     node examples/outbox.ts
 */
import { randomUUID } from 'node:crypto';
import { DatabaseSync } from 'node:sqlite';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect, nanos } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { retry } from './lib/retry.ts';

/** The stream recognises a repeat for this long, so the relay must not be down for longer. */
const DUPLICATE_WINDOW_MS = 3_600_000;

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
const manager = await retry(() => jetstreamManager(connection));
const js = jetstream(connection);
await retry(() =>
  manager.streams.add({ name: 'BOOKINGS', subjects: ['bookings.>'], duplicate_window: nanos(DUPLICATE_WINDOW_MS) }),
);

const db = new DatabaseSync(':memory:');
db.exec(`
  CREATE TABLE bookings (guest TEXT PRIMARY KEY);
  CREATE TABLE outbox (position INTEGER PRIMARY KEY, id TEXT UNIQUE, subject TEXT, body TEXT);
`);

/** Writes the booking and its message, or neither. */
function book(guest: string): void {
  db.exec('BEGIN');
  try {
    const { changes } = db.prepare('INSERT OR IGNORE INTO bookings (guest) VALUES (?)').run(guest);
    if (changes === 0) console.log(`${guest} is booked already`);
    else
      db.prepare('INSERT INTO outbox (id, subject, body) VALUES (?, ?, ?)').run(randomUUID(), 'bookings.made', guest);
    db.exec('COMMIT');
  } catch (error) {
    db.exec('ROLLBACK');
    throw error;
  }
}

/** Publishes one row at a time, which keeps their order. A real relay does this in a loop. */
async function relay({ dies }: { dies: boolean }): Promise<void> {
  const rows = db.prepare('SELECT * FROM outbox ORDER BY position').all();
  for (const { id, subject, body } of rows as Record<'id' | 'subject' | 'body', string>[]) {
    const { seq, duplicate } = await retry(() => js.publish(subject, body, { msgID: id }));
    console.log(`${body} is message ${seq}${duplicate ? ', a duplicate' : ''}`);
    if (dies) {
      console.log('the relay dies before it has deleted its row');
      return;
    }
    db.prepare('DELETE FROM outbox WHERE id = ?').run(id);
  }
}

for (const guest of ['anna', 'ben', 'anna']) book(guest);
await relay({ dies: true });
await relay({ dies: false });

const rowsOf = (table: string): number => db.prepare(`SELECT * FROM ${table}`).all().length;
const { state } = await retry(() => manager.streams.info('BOOKINGS'));
console.log(`${rowsOf('bookings')} bookings, ${state.messages} messages, ${rowsOf('outbox')} rows in the outbox`);
db.close();
await connection.drain();
