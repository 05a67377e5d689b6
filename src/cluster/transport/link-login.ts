/**
 * Lets two nodes prove to each other that they know the cluster's secret, without sending it. On each connection:
 *
 * 1. The caller sends its hello with a challenge, and is refused with the challenge of the called node.
 * 2. It repeats the hello, with an HMAC over both challenges, its identity, and the node and link that it wants.
 * 3. The called node adds an HMAC to its answer or refusal. It does so last, so that a mere visitor of the port gets
 *    nothing to try passwords on.
 */
import { createHmac, hash, randomBytes, timingSafeEqual } from 'node:crypto';
import type { NodeId } from '../../base/brand.ts';
import type { Runtime } from '../../base/runtime.ts';
import { completeAddress } from '../addresses.ts';
import { LinkFailure, misconfigured } from '../link-failures.ts';
import type { Description } from '../links.ts';
import { REFUSAL_RECENT_MS } from '../time-limits.ts';
import type { Hello } from '../wire/link-frames.ts';
import type { Caller, Visit } from './endpoint.ts';

/** Stands in for the secret, so that nodes without one and nodes of 0.11.0 refuse the hello. */
const WITHHELD = '?';
/** Nodes with an earlier protocol (0.11.0) send the secret itself, and expect it. */
const PROVING_PROTOCOL = 4;

/** What the called node vouches for: its own description, or a refusal. */
export type Prover = (answer: Description | LinkFailure) => string;

/** The caller's side of one connection. */
export interface Login extends Caller {
  /** Returns the description without its proof, or why it can't be trusted. */
  checked(answer: Description): Description | LinkFailure;
  /** Takes from a refusal without proof any code that would make this node act. */
  believed(refusal: LinkFailure): LinkFailure;
}

export function newChallenge(): string {
  return randomBytes(16).toString('hex');
}

export class LinkLogin {
  readonly #runtime: Runtime;
  readonly #instanceOf: (node: NodeId) => string | undefined;
  /** Empty: the cluster has none. */
  #secret = '';
  /** The nodes of 0.11.0 that have sent the right secret. Only these are sent it in return. */
  readonly #older = new Map<NodeId, { addresses: string[]; instance: string; atMs: number }>();

  /** `instanceOf` returns the process that has a link to this node under a name. */
  constructor(runtime: Runtime, instanceOf: (node: NodeId) => string | undefined) {
    this.#runtime = runtime;
    this.#instanceOf = instanceOf;
  }

  setSecret(secret = ''): void {
    if (secret !== this.#secret) this.#older.clear();
    this.#secret = secret;
  }

  /** Begins the login at `address`. */
  call(address: string, unsigned: Omit<Hello, 'secret'>): Login {
    const secret = this.#secret;
    const isPlain = secret === '' || this.#hasShownSecret(address);
    const hello = isPlain ? { ...unsigned, secret } : { ...unsigned, secret: WITHHELD, challenge: newChallenge() };
    let theirs = '';
    const isProven = (answer: Description | LinkFailure): boolean =>
      isPlain || isSame(answer.proof ?? '', proofOf(secret, hello, theirs, answer));
    return {
      hello,
      prove: (challenge) => (isPlain ? hello : { ...hello, proof: proofOf(secret, hello, (theirs = challenge)) }),
      checked: (answer) => {
        const { proof: _, ...description } = answer;
        return isProven(answer) ? description : misconfigured("it has not proven that it knows the cluster's password");
      },
      believed: (refusal) =>
        refusal.code === 'misconfigured' || isProven(refusal) ? refusal : new LinkFailure(refusal.message),
    };
  }

  /**
   * Checks a caller's login. Undefined: it is wrong.
   * @throws {LinkFailure} the challenge, if the caller has yet to answer it
   */
  check(hello: Hello, { remoteHost, challenge }: Visit): Prover | undefined {
    const secret = this.#secret;
    if (secret === '' || hello.challenge === undefined)
      return this.#checkPlain(hello, remoteHost) ? () => '' : undefined;
    if (hello.proof === undefined)
      throw new LinkFailure('the password must be proven', { code: 'challenge', challenge });
    if (!isSame(hello.proof, proofOf(secret, hello, challenge))) return undefined;
    this.#older.delete(hello.from.node);
    return (answer) => proofOf(secret, hello, challenge, answer);
  }

  #checkPlain({ secret, optionalSecret = secret, protocol, from }: Hello, remoteHost: string): boolean {
    if (!isSame(secret, this.#secret) && !isSame(optionalSecret, this.#secret)) return false;
    if (this.#secret === '' || protocol >= PROVING_PROTOCOL) return true;
    // Links go to the address that a node advertises, and greetings to the IP address of its name.
    const addresses = [from.address, from.address.replace(/^.*:/, ':')].map((each) =>
      completeAddress(each, remoteHost),
    );
    this.#older.set(from.node, { addresses, instance: from.instance, atMs: this.#runtime.monotonicMs() });
    return true;
  }

  /** True if an older node at `address` has just sent the secret, or still has the link that it opened with it. */
  #hasShownSecret(address: string): boolean {
    for (const [node, { addresses, instance, atMs }] of this.#older) {
      const isThere = this.#runtime.monotonicMs() - atMs < REFUSAL_RECENT_MS || this.#instanceOf(node) === instance;
      if (!isThere) this.#older.delete(node);
      else if (addresses.includes(address)) return true;
    }
    return false;
  }
}

/** The caller's proof, or with `answer` that of the called node. Neither can stand for the other. */
function proofOf(secret: string, hello: Hello, challenge: string, answer?: Description | LinkFailure): string {
  const identity = ({ node, instance, address, metaId }: Description): string[] => [node, instance, address, metaId];
  const said = answer instanceof LinkFailure ? [answer.code, answer.clusterId] : answer && identity(answer);
  const facts = [hello.challenge, challenge, identity(hello.from), hello.to, hello.link, said];
  return createHmac('sha256', secret).update(JSON.stringify(facts)).digest('hex');
}

/** Compares hashes, because the constant-time comparison needs equal lengths. */
function isSame(one: string, other: string): boolean {
  return timingSafeEqual(hash('sha256', one, 'buffer'), hash('sha256', other, 'buffer'));
}
