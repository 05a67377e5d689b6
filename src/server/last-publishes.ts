/**
 * Handles the operations that a client sent before it noticed that the server is closing the connection. Its messages
 * are still published. All other operations concern only the closed connection, and are ignored.
 */
import type { Message, OperationHandler } from '../protocol/index.ts';

export class LastPublishes implements OperationHandler {
  readonly #operations: OperationHandler;

  constructor(operations: OperationHandler) {
    this.#operations = operations;
  }

  onPublish(message: Message, sameSubject: boolean): void {
    this.#operations.onPublish(message, sameSubject);
  }

  onSubscribe(): void {
    // The client subscribes again when it reconnects.
  }

  onUnsubscribe(): void {
    // The subscriptions have ended already.
  }

  onPing(): void {
    // No answer can reach the client.
  }

  onPong(): void {
    // The server no longer checks whether the client is alive.
  }

  /** Ends the parsing, because the following messages are meant for another login. */
  onConnect(): boolean {
    return false;
  }

  onFailure(): void {
    // The connection ends anyway.
  }
}
