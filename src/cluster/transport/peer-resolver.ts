/**
 * Looks up a peer's host for gRPC. Its own resolver asks the system in the same way, but first creates a DNS client,
 * even for an IP address. That keeps a file open until it is garbage collected, and each greeting would make one.
 */
import { lookup, type LookupAddress } from 'node:dns';
import { experimental, Metadata, status } from '@grpc/grpc-js';
import { parseAddress } from '../addresses.ts';

const SCHEME = 'millrace';

/** Each client makes one call, so one lookup is enough. */
class PeerResolver implements experimental.Resolver {
  readonly #address: string;
  readonly #listener: experimental.ResolverListener;
  #state: 'unused' | 'asked' | 'destroyed' = 'unused';

  constructor({ path }: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#address = path;
    this.#listener = listener;
  }

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    if (this.#state !== 'unused') return;
    this.#state = 'asked';
    const { host = '', port = 0 } = parseAddress(this.#address) ?? {};
    const answer = (error?: Error | null, found: readonly LookupAddress[] = []): void => {
      this.#answer(error ? [] : found, port);
    };
    // gRPC expects the answer in a later turn.
    if (host === '') setImmediate(answer);
    else lookup(host, { all: true }, answer);
  }

  destroy(): void {
    this.#state = 'destroyed';
  }

  #answer(found: readonly LookupAddress[], port: number): void {
    if (this.#state === 'destroyed') return;
    const value = found.map(({ address }) => ({ addresses: [{ host: address, port }] }));
    const details = `Name resolution failed for ${this.#address}`;
    const error = { code: status.UNAVAILABLE, details, metadata: new Metadata() };
    this.#listener(value.length > 0 ? { ok: true, value } : { ok: false, error }, {}, null, '');
  }
}

experimental.registerResolver(SCHEME, PeerResolver);

/** Returns the target for a gRPC client of `host:port`. */
export function targetOf(address: string): string {
  return `${SCHEME}:${address}`;
}
