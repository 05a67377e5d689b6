/**
 * Writes and reads the header in which a client's node names the connection that sent a pull request. The consumer's
 * leader counts the jobs of each connection by it.
 */

export const WORKER_HEADER = 'Millrace-Worker';
/** A connection's name as a worker is a token of this length, which differs between the runs of all nodes, and its id. */
export const RUN_TOKEN_LENGTH = 8;
const CONNECTION_NAME = new RegExp(`^[A-Za-z0-9]{${RUN_TOKEN_LENGTH}}\\d+$`);
const BLOCK_START = `NATS/1.0\r\n${WORKER_HEADER}: `;
const CR = 0x0d;
const LF = 0x0a;

/** Returns the header block as a byte string. The worker's header comes first, so one from the client has no effect. */
export function withWorker(headers: string, worker: string): string {
  const others = headers.indexOf('\n') + 1;
  return `${BLOCK_START}${worker}\r\n${others === 0 ? '\r\n' : headers.slice(others)}`;
}

/** Returns the worker that `withWorker` has named; empty if the node did not know the connection. */
export function workerIn(headers: Buffer): string {
  const end = headers.indexOf(LF, BLOCK_START.length) - 1;
  const isNamed = headers[end] === CR && headers.toString('latin1', 0, BLOCK_START.length) === BLOCK_START;
  return isNamed ? headers.toString('latin1', BLOCK_START.length, end) : '';
}

/** False for the inbox that stands in for an unknown connection. */
export function namesConnection(worker: string): boolean {
  return CONNECTION_NAME.test(worker);
}
