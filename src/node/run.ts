/** Starts a server in this process, and connects it to the process's signals. */
import { errorText } from '../base/text/error-text.ts';
import { logSentence } from '../base/logger.ts';
import { memoryLimitWarning } from '../base/platform/memory-limit.ts';
import { keepStorePrivate } from '../base/platform/private-files.ts';
import { SystemRuntime } from '../base/runtime.ts';
import { memoryStoreWarning } from '../config/index.ts';
import { systemMachine } from './assembly/machine.ts';
import { writePidFile, type ServerCommand } from './cli/index.ts';
import { createLogger } from '../logging/index.ts';
import { Server } from './server.ts';
import { exitOnUncaught, installSignalHandlers, logCaughtBugs } from './signals.ts';
import { tuneV8 } from './v8-tuning.ts';

/** Resolves once the server is ready. If it can't start, the process ends. */
export async function run(
  command: ServerCommand & { readonly kind: 'run' },
  machine = systemMachine(),
): Promise<Server> {
  const { options, program, warnings } = command;
  const log = createLogger(options.log, program);
  exitOnUncaught(log.logger);
  const runtime = new SystemRuntime();
  logCaughtBugs(runtime, log.logger);
  const allowGarbage = tuneV8(runtime);
  for (const warning of [...warnings, memoryLimitWarning(), memoryStoreWarning(options.jetStream)]) {
    if (warning !== undefined) log.logger.warn(logSentence(warning), 'config.warning');
  }
  const exit = (code: number): never => {
    log.close();
    process.exit(code);
  };
  const server = new Server({
    options,
    program,
    log,
    machine,
    allowGarbage,
    readOptions: command.reload,
    drained: () => exit(0),
    fatal: (error) => {
      log.logger.fatal({ reason: errorText(error) }, 'Storage failed, the server stops');
      exit(1);
    },
  });
  installSignalHandlers(
    {
      quit: (signal) => {
        if (signal === 'SIGTERM' && server.inLameDuck) return;
        void server.stop().then(() => exit(0));
      },
      reload: () => {
        server.reload();
      },
      lameDuck: () => {
        void server.lameDuck().then(() => exit(0));
      },
      reopenLog: () => {
        log.reopen();
      },
    },
    log.logger,
  );
  try {
    if (options.pidFile !== undefined) writePidFile(options.pidFile);
    if (options.jetStream !== undefined) keepStorePrivate(options.jetStream.storeDir);
    await server.start();
  } catch (error) {
    log.logger.fatal(logSentence(errorText(error)), 'server.startFailed');
    exit(1);
  }
  return server;
}
