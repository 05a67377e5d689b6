/** Public interface of logging/: the lines of the log, and where they are written. */
export { ClockReport } from './clock-report.ts';
export { createLogger, type ServerLog, type ServerLogger } from './log.ts';
export { printable, quoted, quotedBytes } from './printable.ts';
export { NO_PROTOCOL_LOG, protocolLog, type ProtocolLog } from './protocol-log.ts';
export { namingStreams } from './stream-names.ts';
