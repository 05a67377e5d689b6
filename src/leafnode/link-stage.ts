/**
 * Base classes for the stages of a leaf link (handshake, then open link). They handle pings, and close the link if the
 * other side breaks the protocol.
 */
import type { LinkConnection } from './link-connection.ts';
import type { LinkFailure, LinkOperations } from './link-parser.ts';
import type { Message } from '../protocol/index.ts';

/** For each failure: the error for the other side, and the reason that monitoring shows. */
const FAILURES: Record<LinkFailure, { readonly error: string | undefined; readonly reason: string }> = {
  unknownOperation: { error: 'Unknown Protocol Operation', reason: 'Protocol Violation' },
  malformed: { error: undefined, reason: 'Protocol Violation' },
  controlLineTooLong: { error: 'maximum control line exceeded', reason: 'Maximum Control Line Exceeded' },
  payloadTooLarge: { error: 'Maximum Payload Violation', reason: 'Maximum Message Payload Exceeded' },
};

export abstract class LinkStage implements LinkOperations {
  readonly connection: LinkConnection;

  constructor(connection: LinkConnection) {
    this.connection = connection;
  }

  abstract onMessage(message: Message, groups: readonly string[], sameSubject: boolean): void;
  abstract onInterest(subject: string, queue: string | undefined, weight: number): void;
  abstract onInterestGone(subject: string, queue: string | undefined): void;
  abstract onInfo(json: Buffer): void;
  abstract onConnect(json: Buffer): void;
  abstract onError(text: string): void;

  onOversized(subject: string, bytes: number): void {
    this.connection.oversized({ subject, bytes }, 'this server');
  }

  onPing(): void {
    this.connection.line('PONG\r\n');
  }

  onPong(): void {
    this.connection.pongArrived();
  }

  onFailure(failure: LinkFailure): void {
    const { error, reason } = FAILURES[failure];
    this.connection.logRefusal('warn', `leaf link broke the protocol: ${failure}`);
    this.connection.close(reason, error);
  }
}

/** A stage before both sides have identified themselves. Messages and interest are not allowed yet. */
export abstract class HandshakeStage extends LinkStage {
  override onMessage(): void {
    this.unexpected();
  }

  override onOversized(): void {
    this.unexpected();
  }

  override onInterest(): void {
    this.unexpected();
  }

  override onInterestGone(): void {
    this.unexpected();
  }

  protected unexpected(): void {
    this.connection.logRefusal('warn', 'leaf link began with the wrong operation');
    this.connection.close('Protocol Violation', 'Authorization Violation');
  }
}
