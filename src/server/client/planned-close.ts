/** Owns closing a connection in a planned stop, at a moment when no request is open on it. */
import type { Runtime } from '../../base/runtime.ts';
import type { ClientConnection } from './connection.ts';
import { QUIET_MS } from './open-questions.ts';
import type { QueueDepartures } from './queue-departures.ts';
import type { CloseReason } from '../../protocol/index.ts';

/**
 * How long the server waits for a moment without open requests, and serves the client meanwhile. A busy client may
 * never have one.
 */
const SERVING_MS = 1_000;
/** After `SERVING_MS`, the server closes the connection when the client next sends something, or after this time. */
const NEXT_INPUT_WITHIN_MS = 250;
const POLL_MS = 10;
/** Time to log in for a client that reconnects to a stopping node. */
const LOGIN_MS = 3_000;
/** Time to subscribe and to send buffered messages, after the login. */
const SETTLING_MS = 50;

/**
 * Closes the connection once its client has all answers, and then resolves. If a request is always open, the client
 * gets its last answers through another node (`router/stopping/late-replies.ts`). If there is no other node, the server
 * stops reading from the client, and closes the connection after the last answer.
 *
 * A client loses messages that it writes just when it learns of the end. This is least likely right after it has sent
 * something.
 */
export function closeOnceAnswered(
  connection: ClientConnection,
  options: {
    readonly runtime: Runtime;
    readonly departures: QueueDepartures;
    readonly isAlone: boolean;
    readonly reason: CloseReason;
    /** 0: the connection may be closed as soon as the client sends something. */
    readonly servingMs?: number;
  },
): Promise<void> {
  const { runtime, departures, isAlone, reason, servingMs = SERVING_MS } = options;
  const questions = connection.watchQuestions();
  const servedUntilMs = runtime.monotonicMs() + servingMs;
  let isRead = true;
  return new Promise((resolve) => {
    const end = (): void => {
      if (isAlone) connection.close(reason);
      else if (departures.tryLeave(connection.queueGroups())) connection.handOver(reason);
      if (connection.closed) resolve();
    };
    const closeIfAnswered = (): void => {
      if (!connection.closed && questions.areAnswered()) end();
    };
    // Deferred, so that requests that have already arrived are read first.
    const soon = (): void => {
      runtime.defer(closeIfAnswered);
    };
    const look = (): void => {
      closeIfAnswered();
      const overtimeMs = runtime.monotonicMs() - servedUntilMs;
      const isTimeUp = overtimeMs >= 0;
      if (connection.closed || (!isAlone && overtimeMs >= NEXT_INPUT_WITHIN_MS)) end();
      if (connection.closed) return;
      if (isTimeUp && !isAlone) connection.afterNextRead(end);
      if (isRead && isTimeUp && isAlone) {
        isRead = false;
        connection.pause();
        questions.forgetOwed();
      }
      runtime.after(POLL_MS, () => {
        runtime.defer(look);
      });
    };
    questions.onAnswered(() => {
      runtime.after(QUIET_MS, soon);
    });
    runtime.defer(look);
  });
}

/**
 * Closes the connection like `closeOnceAnswered`, for a client that reconnects to this stopping node. Many clients
 * first try the server that they know, and another one only after that. A client that is refused here would lose the
 * messages that it writes meanwhile.
 */
export async function sendOn(
  connection: ClientConnection,
  options: { readonly runtime: Runtime; readonly departures: QueueDepartures; readonly reason: CloseReason },
): Promise<void> {
  const { runtime } = options;
  const pause = (ms: number): Promise<void> => new Promise((resolve) => void runtime.after(ms, resolve));
  const untilMs = runtime.monotonicMs() + LOGIN_MS;
  while (!connection.closed && !connection.greeted && runtime.monotonicMs() < untilMs) await pause(POLL_MS);
  await pause(SETTLING_MS);
  await closeOnceAnswered(connection, { ...options, isAlone: false, servingMs: 0 });
}
