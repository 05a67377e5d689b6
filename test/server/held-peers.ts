/** A node with a memory limit, and clients that read only when a test lets them. */
import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import type { ConnectionLimits } from '../../src/server/connection-context.ts';
import type { ClientConnection } from '../../src/server/connection.ts';
import { type Authenticator, type Identity, openAuthenticator } from '../../src/server/rights/connection-auth.ts';
import { UserPermissions } from '../../src/server/rights/permissions.ts';
import { LINGER_MS } from '../../src/server/time-limits.ts';
import { startServer, type TestServer, until } from './harness.ts';

export const KIB = 1024;
export const MIB = 1024 * KIB;

/** The user's name is its account, and then perhaps a subject that it may not receive. */
export function identityOf(user: string): Identity {
  const [account = '', denied] = user.split(' ');
  const subscribe = { allow: undefined, deny: denied === undefined ? [] : [denied] };
  const permissions = new UserPermissions({ publish: { allow: undefined, deny: [] }, subscribe, responses: undefined });
  return { account, user, isSystemAccount: false, permissions };
}

const authenticator: Authenticator = {
  ...openAuthenticator,
  authenticate({ options }, done) {
    done({ kind: 'accepted', identity: identityOf(options.name) });
    return undefined;
  },
};

export interface Node extends TestServer {
  readonly budget: MemoryBudget;
}

export function startNode(limitBytes: number, limits: Partial<ConnectionLimits> = {}): Node {
  const budget = new MemoryBudget(limitBytes);
  return { ...startServer({ memoryBudget: budget, authenticator, limits }), budget };
}

/** A client whose socket reads a write only when it completes that, so that it notices a buffer that was reused. */
export class Peer {
  readonly connection: ClientConnection;
  /** Undefined: the bytes are only counted. */
  chunks: Buffer[] | undefined;
  bytes = 0;
  readonly #stream: Duplex;
  /** What a TCP socket would tell about its current write. */
  readonly #handle = { bytesWritten: 0, writeQueueSize: 0 };
  #isHeld = false;
  #finishWrite: (() => void) | undefined;

  constructor(
    { frontEnd }: Node,
    first: string,
    { name = 'A', headers = true, echo = true, isEncrypted = false } = {},
  ) {
    this.#stream = new Duplex({
      read: () => undefined,
      writev: (writes, done) => {
        this.#finishWrite = () => {
          this.#finishWrite = undefined;
          for (const { chunk } of writes as { chunk: Buffer }[]) {
            this.bytes += chunk.length;
            this.chunks?.push(Buffer.from(chunk));
          }
          done();
        };
        if (!this.#isHeld) this.#finishWrite();
      },
    });
    Object.assign(this.#stream, { _handle: this.#handle });
    const security = isEncrypted ? { security: { version: '1.3', cipher: '' } as never } : {};
    this.connection = frontEnd.accept(this.#stream, { host: '127.0.0.1', port: 50_001, ...security });
    this.send(`CONNECT ${JSON.stringify({ verbose: false, name, headers, echo })}\r\n${first}`);
  }

  send(text: string): void {
    if (!this.#stream.destroyed) this.#stream.push(Buffer.from(text, 'latin1'));
  }

  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    if (!isHeld) this.#finishWrite?.();
  }

  /** Lets a held client take some bytes of its current write. */
  makeProgress(): void {
    this.#handle.writeQueueSize = 1;
    this.#handle.bytesWritten++;
  }

  /** Lets a held client take one write. */
  takeWrite(): void {
    this.#finishWrite?.();
  }
}

export async function crowd(node: Node, count: number, subject = 'wide', sids = 1): Promise<Peer[]> {
  const peers = Array.from({ length: count }, (_, at) => new Peer(node, `SUB ${subject} ${(at % sids) + 1}\r\n`));
  await nextTurn();
  for (const peer of peers) peer.bytes = 0;
  return peers;
}

/** Lets one turn take this long. */
export function pass({ runtime }: Node, ms: number): Promise<void> {
  runtime.advance(ms);
  return nextTurn();
}

export function drained(peers: readonly Peer[]): Promise<void> {
  return until('all output is written', () => peers.every(({ connection }) => connection.pendingBytes === 0));
}

export async function assertAllReleased({ frontEnd, budget, runtime }: Node): Promise<void> {
  for (const connection of [...frontEnd.connections()]) connection.kick();
  runtime.advance(2 * LINGER_MS);
  await until('the release', () => budget.kept.heldBytes === 0);
  assert.deepEqual([budget.shares.output.heldBytes, budget.shares.output.sharedBacklogBytes], [0, 0]);
}
