/** Handles the process's signals, and logs the errors that point to a bug, whether they were caught or not. */
import { onCaughtBug } from '../base/caught-bugs.ts';
import { LimitedLog } from '../base/limited-log.ts';
import { logSentence, type Logger } from '../base/logger.ts';
import { sourceStack } from '../base/platform/source-stack.ts';
import type { Runtime } from '../base/runtime.ts';
import type { ServerLogger } from '../logging/index.ts';

export interface SignalActions {
  /**
   * SIGINT always stops the server. SIGTERM has no effect in lame duck mode, in which the server is already stopping.
   */
  quit(signal: 'SIGINT' | 'SIGTERM'): void;
  reload(): void;
  lameDuck(): void;
  reopenLog(): void;
}

/** Signal names as the reference server logs them. */
const DESCRIPTIONS = {
  SIGINT: 'interrupt',
  SIGTERM: 'terminated',
  SIGHUP: 'hangup',
  SIGUSR1: 'user defined signal 1',
  SIGUSR2: 'user defined signal 2',
} as const;

type Handled = keyof typeof DESCRIPTIONS;

/** Returns a function that removes the handlers. */
export function installSignalHandlers(actions: SignalActions, logger: ServerLogger): () => void {
  const handlers: Readonly<Record<Handled, () => void>> = {
    SIGINT: () => {
      actions.quit('SIGINT');
    },
    SIGTERM: () => {
      actions.quit('SIGTERM');
    },
    SIGHUP: () => {
      actions.reload();
    },
    // Without this handler, Node.js would start its debugger.
    SIGUSR1: () => {
      actions.reopenLog();
    },
    SIGUSR2: () => {
      actions.lameDuck();
    },
  };
  const trap = (signal: NodeJS.Signals): void => {
    logger.info(logSentence(`Trapped "${DESCRIPTIONS[signal as Handled]}" signal`, { signal }), 'signal.trapped');
    handlers[signal as Handled]();
  };
  const names = Object.keys(handlers) as Handled[];
  for (const name of names) process.on(name, trap);
  return () => {
    for (const name of names) process.off(name, trap);
  };
}

/**
 * Ends the process after an uncaught error, because that is a bug and the state is unknown. After a restart, Raft
 * recovers the data. Returns a function that removes the handlers.
 */
export function exitOnUncaught(logger: ServerLogger): () => void {
  const uncaught = (error: unknown): void => {
    const stack = error instanceof Error ? sourceStack(error) : String(error);
    logger.fatal({ stack }, 'Uncaught failure');
    process.exit(1);
  };
  process.on('uncaughtException', uncaught);
  process.on('unhandledRejection', uncaught);
  return () => {
    process.off('uncaughtException', uncaught);
    process.off('unhandledRejection', uncaught);
  };
}

/** Logs the bugs after which the server continues, at a bounded rate. Returns a function that ends the logging. */
export function logCaughtBugs(runtime: Runtime, logger: Logger): () => void {
  const log = new LimitedLog(runtime, logger);
  return onCaughtBug((bug) => {
    // Reading the source maps would hold up a running server, and the build keeps the names of functions.
    log.write('error', { kind: 'bug', source: bug.message }, 'bug.caught', () => ({ stack: bug.stack }));
  });
}
