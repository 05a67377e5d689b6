/** Prints the end of the servers' logs below each test that fails. The logs themselves are removed with the servers. */
import { readFileSync } from 'node:fs';
import { afterEach, type TestContext } from 'node:test';

const LINES = 40;
const MAX_LINE_CHARS = 400;

interface LoggingServer {
  readonly name: string;
  readonly logFile: string;
}

const running = new Set<LoggingServer>();
/** The servers that have stopped since the last test ended, with the end of their logs. */
const stopped = new Map<LoggingServer, string>();
/** `test/run.ts` names itself in this variable. Programs that a test starts inherit it, but must not declare hooks. */
const isTestProcess = process.env['TEST_RUNNER_PID'] === String(process.ppid);

export function serverStarted(server: LoggingServer): void {
  stopped.delete(server);
  running.add(server);
}

export function serverStopped(server: LoggingServer, log: string): void {
  running.delete(server);
  if (isTestProcess) stopped.set(server, endOf(log));
}

function endOf(log: string): string {
  const lines = log.trimEnd().split('\n').slice(-LINES);
  return lines.map((line) => line.slice(0, MAX_LINE_CHARS)).join('\n');
}

function logOf({ logFile }: LoggingServer): string {
  try {
    return readFileSync(logFile, 'utf8');
  } catch (error) {
    return String(error);
  }
}

function printIfFailed(test: TestContext): void {
  if (!test.passed) {
    const ends = [...stopped, ...[...running].map((server) => [server, endOf(logOf(server))] as const)];
    for (const [{ name }, end] of ends) test.diagnostic(`The log of ${name} ends with:\n${end}`);
  }
  stopped.clear();
}

// Suites inherit the hooks that exist when they are declared, so this one can't wait for the first server.
if (isTestProcess) {
  afterEach((test) => {
    printIfFailed(test as TestContext);
  });
}
