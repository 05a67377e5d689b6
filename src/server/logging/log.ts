/** Owns creating the server's log, based on pino, and applying changes after a signal or a reload. */
import { pino, type Logger as PinoLogger } from 'pino';
import { errorWithClass } from '../../base/error-text.ts';
import type { Logger } from '../../base/logger.ts';
import { systemTimeUs } from '../../base/runtime.ts';
import { type LogOptions, parseSyslogAddress } from '../config/index.ts';
import { LogFile, stderrSink, type LogSink } from './log-file.ts';
import { EVENT_KEY, LEVEL_KEY, TIME_KEY, type LineFormat } from './log-line.ts';
import { localSyslog, remoteSyslog } from './syslog.ts';

type Fields = Record<string, unknown>;

/** Additional log methods for the code that starts the server. */
export interface ServerLogger extends Logger {
  trace(fields: Fields, event: string): void;
  /** For the error that ends the process. */
  fatal(fields: Fields, event: string): void;
  child(fields: Fields): ServerLogger;
}

export interface ServerLog {
  readonly logger: ServerLogger;
  /** Opens the log file again after it was moved, and logs the result. If that fails, the old file stays open. */
  reopen(): void;
  /**
   * Applies the options of a reload. If the new file can't be opened, the old one stays open. @throws errors of the
   * file system
   */
  configure(options: LogOptions): void;
  close(): void;
}

/** `program`: the server's name in the lines for syslog. */
export function createLogger(options: LogOptions, program = 'millrace'): ServerLog {
  let sink = openSink(options, program);
  let destination = destinationOf(options);
  let format = lineFormat(options);
  const write = (json: string): void => {
    sink.write(JSON.parse(json) as Fields, format);
  };
  const root = createPino(options, write);
  const wanted = { debug: options.debug };
  const logger = adapt(root, wanted);
  return {
    logger,
    reopen: () => {
      reopen(sink, logger);
    },
    configure: (changed) => {
      if (destinationOf(changed) !== destination) {
        const opened = openSink(changed, program);
        sink.close();
        sink = opened;
        destination = destinationOf(changed);
      }
      format = lineFormat(changed);
      root.level = levelOf(changed);
      wanted.debug = changed.debug;
    },
    close: () => {
      sink.close();
    },
  };
}

function reopen(sink: LogSink, logger: ServerLogger): void {
  try {
    if (sink.reopen()) logger.info({}, 'File log re-opened');
    else logger.info({}, 'File log re-open ignored, not a file logger');
  } catch (error) {
    logger.error({ error }, 'File log re-open failed');
  }
}

function openSink(options: LogOptions, program: string): LogSink {
  if (options.file !== undefined) return new LogFile(options.file, options);
  if (options.remoteSyslog !== undefined) return remoteSyslog(parseSyslogAddress(options.remoteSyslog)!, program);
  return options.syslog ? localSyslog(program) : stderrSink();
}

/** Equal for options that lead to the same sink. */
function destinationOf({ file, remoteSyslog: address, syslog }: LogOptions): string | boolean {
  return file ?? address ?? syslog;
}

function lineFormat(options: LogOptions): LineFormat {
  return { pid: process.pid, time: options.time, timeUtc: options.timeUtc };
}

function levelOf(options: LogOptions): 'trace' | 'debug' | 'info' {
  if (options.trace) return 'trace';
  return options.debug ? 'debug' : 'info';
}

function createPino(options: LogOptions, write: (json: string) => void): PinoLogger {
  return pino(
    {
      level: levelOf(options),
      base: null,
      messageKey: EVENT_KEY,
      timestamp: () => `,"${TIME_KEY}":${systemTimeUs()}`,
      formatters: { level: (label) => ({ [LEVEL_KEY]: label }), log: describeErrors },
    },
    { write },
  );
}

/** Logs an error's message and causes, but no stack. Stacks are only logged for bugs, which end the process. */
function describeErrors(fields: Fields): Fields {
  const described: Fields = {};
  for (const [key, value] of Object.entries(fields))
    described[key] = value instanceof Error ? errorWithClass(value) : value;
  return described;
}

/**
 * Adds context fields to log calls. Pino's own child loggers would keep their level after a reload, so only the root
 * logger has a level. `wanted`: tracing the protocol without debug messages is possible, although its level is lower.
 */
function adapt(root: PinoLogger, wanted: { readonly debug: boolean }, bindings: Fields = {}): ServerLogger {
  const bind = (fields: Fields): Fields => ({ ...bindings, ...fields });
  return {
    trace: (fields, event) => {
      if (root.isLevelEnabled('trace')) root.trace(bind(fields), event);
    },
    debug: (fields, event) => {
      if (wanted.debug) root.debug(bind(fields), event);
    },
    info: (fields, event) => {
      root.info(bind(fields), event);
    },
    warn: (fields, event) => {
      root.warn(bind(fields), event);
    },
    error: (fields, event) => {
      root.error(bind(fields), event);
    },
    fatal: (fields, event) => {
      root.fatal(bind(fields), event);
    },
    child: (fields) => adapt(root, wanted, bind(fields)),
  };
}
