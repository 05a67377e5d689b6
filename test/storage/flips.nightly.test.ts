/** Flips bits in a sample of the bytes of a small data directory. The program flip-all.ts tries every byte. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { flipBytes, type FlipOutcome } from './flips.ts';

/** Odd, so that the sample contains every part of the records. */
const EVERY = 199;
const EVERY_ENCRYPTED = 4001;

function assertNoticed(outcomes: readonly FlipOutcome[], atLeast: number): void {
  assert.ok(outcomes.length > atLeast, `only ${outcomes.length} bytes tried`);
  assert.deepEqual(
    outcomes.filter(({ result }) => result === 'SILENT' || result === 'died'),
    [],
  );
  assert.ok(outcomes.some(({ result }) => result !== 'harmless'));
}

test('a flipped bit anywhere in a stopped node’s data is either detected or does no harm', async () => {
  assertNoticed(await flipBytes((_file, offset) => offset % EVERY === 0), 20);
});

test('a flipped bit in encrypted data is either detected or does no harm', async () => {
  const encryption = { passphrase: 'key', previousPassphrase: undefined, cipher: 'aes' } as const;
  assertNoticed(await flipBytes((_file, offset) => offset % EVERY_ENCRYPTED === 7, encryption), 5);
});
