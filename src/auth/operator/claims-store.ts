/** Finds and stores the claims of accounts in the way that `resolver` configures. */
import type { Logger } from '../../base/logger.ts';
import type { DirectoryResolverOptions, OperatorOptions } from '../../config/index.ts';
import { decodeClaims } from '../../base/logins/nats-jwt.ts';
import type { Runtime } from '../../base/runtime.ts';
import { GrowingLimit } from '../../base/time/growing-limit.ts';
import { type Resolved, RESOLVER_AWAY } from '../login/index.ts';
import { DOWNLOAD_TIMEOUT_MS } from '../time-limits.ts';
import { ClaimsDirectory, isNewer } from './claims-directory.ts';
import type { ClaimsInquiry } from './claims-inquiry.ts';

export const STORE_FULL = 'jwt store is full';
export const NOT_WRITTEN = 'the change is in force, but could not be written yet';

export class ClaimsStore {
  readonly #operator: OperatorOptions;
  readonly #logger: Logger;
  readonly #downloadLimit = new GrowingLimit(DOWNLOAD_TIMEOUT_MS);
  /** Undefined if claims are not stored on disk. */
  readonly directory: ClaimsDirectory | undefined;
  /** Undefined until other servers can be asked. */
  inquiry: ClaimsInquiry | undefined;

  /** @throws errors of the file system */
  constructor(operator: OperatorOptions, logger: Logger, runtime: Runtime) {
    this.#operator = operator;
    this.#logger = logger;
    const from = this.directoryOptions;
    this.directory =
      from && new ClaimsDirectory(from.directory, from.kind === 'full' ? from.limit : 0, { runtime, logger });
  }

  get directoryOptions(): DirectoryResolverOptions | undefined {
    const { resolver } = this.#operator;
    return resolver.kind === 'full' || resolver.kind === 'cache' ? resolver : undefined;
  }

  /**
   * Returns all claims known without asking other servers. Claims from the configuration are stored, unless newer ones
   * exist.
   */
  known(): readonly string[] {
    const { directory } = this;
    const { preload } = this.#operator;
    if (directory === undefined) return preload.map(({ jwt }) => jwt);
    for (const { account, jwt } of preload) {
      if (isNewer(jwt, directory.get(account))) void directory.save(account, jwt);
    }
    return directory.entries().map(([, jwt]) => jwt);
  }

  /** Logs a warning if the configured URL does not answer. The server starts anyway, because it may do so later. */
  async probe(): Promise<void> {
    const { resolver } = this.#operator;
    if (resolver.kind === 'url') await this.#download(resolver.url, '');
  }

  /** Asks the configured URL or the other servers for an account. Resolves with undefined if it is not found. */
  async find(account: string): Promise<Resolved<string>> {
    const { resolver } = this.#operator;
    if (resolver.kind === 'url') return this.#download(resolver.url, account);
    if (resolver.kind === 'memory') return undefined;
    const jwt = await this.inquiry?.lookup(account, resolver.timeoutMs);
    // A full resolver has all accounts itself, so its own word counts when no other one answers.
    if (jwt === RESOLVER_AWAY) return resolver.kind === 'full' ? undefined : jwt;
    return jwt !== undefined && subjectOf(jwt) === account ? jwt : undefined;
  }

  /** Stores the claims if the configuration asks for that. Resolves with an error text, or undefined. */
  async keep(account: string, jwt: string): Promise<string | undefined> {
    const { directory, directoryOptions: options } = this;
    if (directory === undefined || options === undefined) return undefined;
    if (!directory.hasCapacityFor(account)) return STORE_FULL;
    const written = directory.save(account, jwt);
    if (options.kind === 'cache') makeRoom(directory, options.limit);
    return (await written) ? undefined : NOT_WRITTEN;
  }

  async #download(url: string, account: string): Promise<Resolved<string>> {
    const { downloadClaims } = await import('./claims-download.ts');
    const limitMs = this.#downloadLimit.ms;
    const signal = AbortSignal.timeout(limitMs);
    try {
      return await downloadClaims(url + account, this.#operator.resolverTls, signal);
    } catch (thrown) {
      if (signal.aborted) this.#downloadLimit.exceeded(limitMs);
      const error = signal.aborted ? `no complete answer in ${limitMs} ms` : String(thrown);
      this.#logger.warn({ account: account || undefined, error }, 'account.notResolved');
      return RESOLVER_AWAY;
    }
  }
}

/** Deletes the accounts that were stored longest ago. */
function makeRoom(directory: ClaimsDirectory, limit: number): void {
  const accounts = directory.accounts();
  const surplus = limit > 0 ? accounts.slice(0, Math.max(0, accounts.length - limit)) : [];
  for (const account of surplus) void directory.delete(account, { forever: true });
}

export function subjectOf(jwt: string): string | undefined {
  const decoded = decodeClaims(jwt);
  return decoded.ok ? decoded.claims.subject : undefined;
}
