/** Tests the commands that ask for more by a header, on a server that takes none. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandLine, shellWords } from './command-line.ts';

const millrace = commandLine({ config: 'no_header_support: true' });
const output = (line: string): Promise<string> => millrace.output(shellWords(line));

test('consumer info works on a server without headers', async () => {
  await output('stream add JOBS --subjects jobs');
  await output('consumer add JOBS worker');
  assert.match(await output('consumer info JOBS worker'), /worker/);
});
