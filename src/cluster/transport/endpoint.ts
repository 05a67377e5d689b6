/**
 * The interface through which a node's links use the network: calls and streams, over gRPC between processes or
 * simulated within one. Each stream carries packets from the node that was called to the caller.
 */
import { type LinkFailure, misconfigured } from '../link-failures.ts';
import type { Description } from '../links.ts';
import type { PeerTlsOptions } from '../options.ts';
import { decodeHello, type Hello } from '../wire/link-frames.ts';

/** Largest frame: a record (MAX_RECORD_BYTES in raft/) or the largest message, with its envelope. */
export const MAX_FRAME_BYTES = 88 * 1024 * 1024;

/** A stream that a peer opened, to which this node writes. */
export interface Outlet {
  /** Once `written` is called, the packet's memory is used for other bytes. */
  write(packet: Buffer, written: () => void): void;
  /** Ends the stream and sends `reason` to the peer. `ended` is not called afterwards. */
  end(reason: LinkFailure): void;
}

/**
 * A stream that this node opened. It delivers frames until it ends or `cancel` is called; after that no callback is
 * called.
 */
export interface Intake {
  /** How long the peer may take to welcome the stream. Undefined while its name is looked up, which doesn't count. */
  readonly welcomeLimitMs: number | undefined;
  cancel(): void;
  /** Stops or resumes reading, which the writer notices once the buffers are full. One more packet may arrive. */
  pause(isPaused: boolean): void;
}

/** Result of an accepted handshake: this node's description, and callbacks for the stream. */
export interface Acceptance {
  readonly welcome: Description;
  open(outlet: Outlet): void;
  ended(): void;
}

/** What a node says on a new connection. */
export interface Caller {
  readonly hello: Hello;
  /** Returns the hello to send on the same connection, if the first one was refused with a challenge. */
  readonly prove: (challenge: string) => Hello;
}

/** A caller's connection. Its challenge can't be guessed, and no other connection has the same. */
export interface Visit {
  readonly remoteHost: string;
  readonly challenge: string;
}

/** Handles requests of peers. `greeted` and `attached` throw a `LinkFailure` to refuse the peer, which receives it. */
export interface EndpointHandler {
  greeted(hello: Hello, visit: Visit): Buffer;
  attached(hello: Hello, visit: Visit): Acceptance;
  /** The endpoint itself has refused a peer, and has told it this reason. */
  refused?(reason: string, remoteHost: string): void;
}

/** Events of a stream that this node opened: `welcomed` first and once, then `packet` repeatedly, `ended` last. */
export interface IntakeEvents {
  welcomed(by: Description): void;
  packet(packet: Buffer): void;
  ended(reason: LinkFailure): void;
}

export interface Endpoint {
  /** Starts to listen. Resolves with the port, which is chosen by the system if `port` is 0. */
  listen(host: string, port: number, handler: EndpointHandler): Promise<number>;
  /**
   * Asks the node at `address` for the nodes that it knows. Rejects `GREET_TIMEOUT_MS` after the lookup of its name, or
   * later if that address has been slow before.
   */
  greet(address: string, caller: Caller): Promise<readonly Description[]>;
  /** Opens one stream. */
  attach(address: string, caller: Caller, on: IntakeEvents): Intake;
  /** Stops listening, and breaks the streams that peers have opened. */
  stop(): void;
  /**
   * Replaces the certificates for new connections, and ends the streams of peers that `tls` no longer admits.
   * @throws the problem that OpenSSL found in the certificates; then nothing changes
   */
  reloadTls(tls: PeerTlsOptions): void;
}

/** Decodes a peer's greeting. @throws {LinkFailure} if it is invalid, which `handler` learns as well */
export function helloOf(bytes: Buffer, remoteHost: string, handler: EndpointHandler): Hello {
  const hello = decodeHello(bytes);
  if (typeof hello !== 'string') return hello;
  handler.refused?.(hello, remoteHost);
  throw misconfigured(hello);
}
