/** Creates the server's log, based on pino, and reopens or reconfigures it after a signal or a reload. */
import { pino, type Logger as PinoLogger } from 'pino';
import { errorWithClass } from '../base/text/error-text.ts';
import { excerpt, SENTENCE_BYTES } from '../base/text/excerpt.ts';
import type { Logger } from '../base/logger.ts';
import { systemTimeUs } from '../base/runtime.ts';
import type { LogOptions } from '../config/index.ts';
import {
  jsonTime,
  type LevelName,
  type LogLine,
  type LogSink,
  type SinkFallback,
  textBody,
  textPrefix,
  textTime,
} from './log-line.ts';
import { destinationOf, openSink, stderrSink } from './sinks.ts';

type Fields = Record<string, unknown>;

/** Additional log methods for the code that starts the server. */
export interface ServerLogger extends Logger {
  trace(fields: Fields, event: string): void;
  /** For the error that ends the process. Returns when this line and all earlier ones are written. */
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
  /** Returns when the waiting lines are written. */
  close(): void;
}

/** Fields that every JSON line has. A caller's field of the same name gets an underscore. */
const OWN_KEYS = new Set(['level', 'time', 'pid', 'event']);

/** `program`: the server's name in the lines for syslog. @throws errors of the file system */
export function createLogger(initial: LogOptions, program = 'millrace', openStderr = stderrSink): ServerLog {
  let options = initial;
  const root = createPino(
    () => options,
    (line) => {
      (sink ?? stderr).write(line);
    },
  );
  const flush = (): void => {
    sink?.flush();
    stderr.flush();
  };
  const logger = adapt({ root, flush, options: () => options });
  const fallback: SinkFallback = {
    get stderr() {
      return stderr;
    },
    warn: (fields, event) => {
      logger.warn(fields, event);
    },
  };
  const stderr: LogSink = openStderr(fallback);
  let sink = openSink(options, program, fallback);
  return {
    logger,
    reopen: () => void reopen(sink, logger),
    configure: (changed) => {
      if (destinationOf(changed) !== destinationOf(options)) {
        const old = sink;
        sink = openSink(changed, program, fallback);
        old?.close();
      }
      options = changed;
    },
    close: () => {
      flush();
      sink?.close();
    },
  };
}

async function reopen(sink: LogSink | undefined, logger: ServerLogger): Promise<void> {
  if (sink?.reopen === undefined) {
    logger.info({}, 'File log re-open ignored, not a file logger');
    return;
  }
  try {
    await sink.reopen();
    logger.info({}, 'File log re-opened');
  } catch (error) {
    logger.error({ error }, 'File log re-open failed');
  }
}

function createPino(options: () => LogOptions, write: (line: LogLine) => void): PinoLogger {
  // Before each write, pino puts the arguments of the call into a destination that has this symbol.
  const destination = {
    [Symbol.for('pino.metadata')]: true,
    lastLevel: 0,
    lastMsg: '',
    lastObj: {},
    write(json: string): void {
      const { format, time, timeUtc } = options();
      const level = pino.levels.labels[this.lastLevel] as LevelName;
      if (format === 'json') {
        write({ level, prefix: '', body: json.slice(0, -1) });
        return;
      }
      const prefix = textPrefix(level, process.pid, time ? textTime(systemTimeUs(), timeUtc) : undefined);
      write({ level, prefix, body: textBody(this.lastMsg, this.lastObj) });
    },
  };
  return pino(
    {
      level: 'trace',
      base: { pid: process.pid },
      messageKey: 'event',
      timestamp: () => (options().time ? `,"time":"${jsonTime(systemTimeUs())}"` : ''),
      formatters: { level: (level) => ({ level }), log: jsonFields },
    },
    destination,
  );
}

/** Puts the facts of a `logSentence` beside the other fields. */
function jsonFields({ facts, ...fields }: Fields): Fields {
  const all = Object.entries({ ...(facts as Fields | undefined), ...fields });
  return Object.fromEntries(all.map(([key, value]) => [OWN_KEYS.has(key) ? `${key}_` : key, value]));
}

/** Logs an error's message and causes, but no stack. Stacks are only logged for bugs, which end the process. */
function describeErrors(fields: Fields): Fields {
  const described: Fields = {};
  for (const [key, value] of Object.entries(fields))
    described[key] = value instanceof Error ? errorWithClass(value) : value;
  return described;
}

/** The log is the only record of lost messages, and an operator pastes the command that gives them up. */
const WHOLE_KEYS = new Set(['sequences', 'lost', 'giveUpWith']);
/** This error lists all problems of the operator's own files. */
const WHOLE_ERROR = 'config.reloadFailed';

/** Shortens the texts of a line, which may repeat a client's input. Traces and the reason for an exit stay whole. */
function withExcerpts(fields: Fields): Fields {
  const shortened = { ...fields };
  for (const [key, value] of Object.entries(fields)) {
    if (WHOLE_KEYS.has(key)) continue;
    if (typeof value === 'string') shortened[key] = excerpt(value, SENTENCE_BYTES);
    else if (key === 'facts') shortened[key] = withExcerpts(value as Fields);
  }
  return shortened;
}

interface Output {
  readonly root: PinoLogger;
  readonly options: () => LogOptions;
  readonly flush: () => void;
}

/**
 * Adds context fields to log calls, and filters them. Pino's own levels won't do: its child loggers keep theirs after a
 * reload, and tracing the protocol is possible without debug messages.
 */
function adapt(output: Output, bindings: Fields = {}): ServerLogger {
  const { root, options, flush } = output;
  const bind = (fields: Fields): Fields => describeErrors({ ...bindings, ...fields });
  return {
    trace: (fields, event) => {
      if (options().trace) root.trace(bind(fields), event);
    },
    debug: (fields, event) => {
      if (options().debug) root.debug(withExcerpts(bind(fields)), event);
    },
    info: (fields, event) => {
      root.info(withExcerpts(bind(fields)), event);
    },
    warn: (fields, event) => {
      root.warn(withExcerpts(bind(fields)), event);
    },
    error: (fields, event) => {
      root.error(event === WHOLE_ERROR ? bind(fields) : withExcerpts(bind(fields)), event);
    },
    fatal: (fields, event) => {
      root.fatal(bind(fields), event);
      flush();
    },
    child: (fields) => adapt(output, bind(fields)),
  };
}
