/**
 * Entry point of the command-line tool. It connects a command to the process's arguments, standard streams and exit
 * code.
 */
import { sourceStack } from '../base/platform/source-stack.ts';
import { runTool } from './index.ts';
import { isClosedPipe } from './output/index.ts';

// A reader such as `head` may close a pipe early. The command decides what follows from that (output/output.ts).
for (const stream of [process.stdout, process.stderr]) {
  stream.on('error', (error) => {
    if (!isClosedPipe(error)) process.exit(1);
  });
}
// Only bugs get here: runTool reports all other errors in one line.
process.on('uncaughtException', (error) => {
  process.stderr.write(`${sourceStack(error)}\n`, () => process.exit(1));
});
const words = process.argv.slice(2);
// Scripts find servers by their command line, which begins with an option. This process must not look like one.
if (words[0]?.startsWith('-') === true) process.title = `millrace command ${words[0]}`;
void runTool(words, process).then((code) => {
  process.exitCode = code;
  // A failed or interrupted command may leave something open, such as stdin or a connection attempt.
  process.stdout.write('', () => process.exit());
});
