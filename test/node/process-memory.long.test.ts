/** Tests that a collection gives memory back to the kernel, in a process of its own. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const MIB = 2 ** 20;
const MODULE = new URL('../../src/node/memory/process-memory.ts', import.meta.url).href;
/** Ends when the memory has returned. Some versions of V8 leave that to another thread. */
const PROGRAM = `
  import { ProcessMemory } from ${JSON.stringify(MODULE)};
  const meter = new ProcessMemory();
  let objects = Array.from({ length: 2e6 }, (_, at) => ({ at, next: at + 1 }));
  const { resident } = meter.read(0);
  objects = undefined;
  meter.collectNow();
  const returned = () => resident - meter.read(0).resident;
  for (let look = 0; look < 200 && returned() < ${60 * MIB}; look++) await new Promise((end) => setTimeout(end, 10));
  console.log(returned());
`;

test('the pages of a heap that has shrunk return to the kernel', { skip: process.platform !== 'linux' }, () => {
  const flags = ['--max-semi-space-size=4', '--input-type=module', '--eval', PROGRAM];
  const returnedBytes = Number(execFileSync(process.execPath, flags, { encoding: 'utf8' }));
  assert.ok(returnedBytes >= 60 * MIB, `only ${returnedBytes} bytes`);
});
