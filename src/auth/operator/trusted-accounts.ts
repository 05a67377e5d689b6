/**
 * The accounts with claims signed by the operator, as far as this server knows them. It accepts new claims, updates the
 * registry of accounts, and informs the code that checks connected clients.
 */
import type { Logger } from '../../base/logger.ts';
import { objectsIn, textIn } from '../../base/text/json-fields.ts';
import { timeProblem } from '../../base/logins/nats-jwt.ts';
import { isNkey } from '../../base/logins/nkey.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { AccountRegistry } from '../accounts/index.ts';
import { type DefaultDomains, type OperatorOptions, withDefaultDomain } from '../../config/index.ts';
import { type AccountClaims, flawOf, type ReadAccount, readAccount, shareAccounts } from '../claims/index.ts';
import { type Resolved, RESOLVER_AWAY } from '../login/index.ts';
import { MAX_REVIEW_MS, RENEWAL_GAP_MS } from '../time-limits.ts';

export interface TrustedAccountsOptions {
  readonly operator: OperatorOptions;
  readonly registry: AccountRegistry;
  /** They apply to accounts whose claims give them no JetStream. */
  readonly defaultDomains: DefaultDomains;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Finds the claims of an account that is not known yet, or whose claims have expired. */
  readonly find: (account: string) => Promise<Resolved<string>>;
}

export class TrustedAccounts {
  readonly #options: TrustedAccountsOptions;
  readonly #accounts = new Map<string, AccountClaims>();
  readonly #lookups = new Map<string, Promise<Resolved<AccountClaims>>>();
  /** When new claims were last requested for expired ones. */
  readonly #renewedMs = new WeakMap<AccountClaims, number>();
  readonly #listeners: ((account: string) => void)[] = [];
  #problems: readonly string[] = [];
  #review: Timer | undefined;

  constructor(options: TrustedAccountsOptions) {
    this.#options = options;
  }

  /** Calls `listener` for each account whose claims have changed or were removed. */
  onChange(listener: (account: string) => void): void {
    this.#listeners.push(listener);
  }

  get(account: string): AccountClaims | undefined {
    return this.#accounts.get(account);
  }

  /** Like `get`, but undefined if the resolver may have claims that replace expired ones. */
  current(account: string): AccountClaims | undefined {
    const known = this.#accounts.get(account);
    const { operator, runtime } = this.#options;
    // Resolvers of other kinds are given all claims, and never ask.
    const asks = operator.resolver.kind === 'url' || operator.resolver.kind === 'cache';
    if (known === undefined || !asks || timeProblem(known.claims, runtime.wallUs() / 1e6) === undefined) return known;
    return runtime.monotonicMs() - (this.#renewedMs.get(known) ?? -Infinity) < RENEWAL_GAP_MS ? known : undefined;
  }

  /**
   * Like `get`, but requests unknown and expired accounts from the resolver. Callers that wait for the same account
   * share one request.
   */
  async lookup(account: string): Promise<Resolved<AccountClaims>> {
    const known = this.current(account);
    if (known !== undefined) return known;
    return this.#lookups.getOrInsertComputed(account, () =>
      this.#find(account).finally(() => this.#lookups.delete(account)),
    );
  }

  /** Accepts new claims. Returns the reason if they are not valid. */
  put(jwt: string): string | undefined {
    return this.putAll([jwt])[0];
  }

  /** Like `put`, for several claims. Returns the reasons for those that are not valid. */
  putAll(jwts: readonly string[]): readonly string[] {
    const changed: string[] = [];
    const refused: string[] = [];
    for (const jwt of jwts) {
      const read = readAccount(jwt, this.#options.operator.trustedKeys);
      if (!read.ok) {
        refused.push(read.reason);
      } else if (this.#accounts.get(read.account.key)?.jwt !== jwt) {
        const { key: account } = read.account;
        const flaw = flawOf(read.account);
        if (flaw !== undefined && this.#accounts.has(account)) {
          refused.push(`${account}: ${flaw}`);
          continue;
        }
        if (flaw !== undefined) this.#options.logger.warn({ account, reason: flaw }, 'account.claimsFlawed');
        this.#accounts.set(account, read.account);
        changed.push(account);
      }
    }
    this.#changed(changed);
    return refused;
  }

  /** Returns all accepted claims. */
  claims(): readonly string[] {
    return Array.from(this.#accounts.values(), ({ jwt }) => jwt);
  }

  /** Like `putAll`, but removes all other accounts. */
  replace(jwts: readonly string[]): readonly string[] {
    const refused = this.putAll(jwts);
    const { trustedKeys } = this.#options.operator;
    const believed = new Set(jwts.flatMap((jwt) => accountKey(readAccount(jwt, trustedKeys))));
    for (const account of [...this.#accounts.keys()]) if (!believed.has(account)) this.remove(account);
    return refused;
  }

  remove(account: string): void {
    if (!this.#accounts.delete(account)) return;
    this.#changed([account]);
    this.#options.registry.remove(account);
  }

  stop(): void {
    this.#review?.cancel();
  }

  async #find(account: string): Promise<Resolved<AccountClaims>> {
    const jwt = await this.#options.find(account);
    // The claims may have been pushed meanwhile. Expired ones may have been renewed, which only the resolver knows.
    if (jwt === RESOLVER_AWAY) return this.current(account) ?? jwt;
    if (jwt !== undefined) {
      const refused = this.put(jwt);
      if (refused !== undefined) this.#options.logger.warn({ account, reason: refused }, 'account.claimsRefused');
    }
    const found = this.#accounts.get(account);
    if (found === undefined) return undefined;
    this.#renewedMs.set(found, this.#options.runtime.monotonicMs());
    // Imports work only with the claims of the exporting account, whose clients may all be on other servers.
    const exporters = objectsIn(found.claims.nats, 'imports').map((imported) => textIn(imported, 'account'));
    const unknown = exporters.filter((exporter) => isNkey('account', exporter) && !this.#accounts.has(exporter));
    await Promise.all(unknown.map((exporter) => this.lookup(exporter)));
    return found;
  }

  #changed(accounts: readonly string[]): void {
    if (accounts.length === 0) return;
    this.#share();
    for (const account of accounts) for (const listener of this.#listeners) listener(account);
  }

  #share(): void {
    const { registry, runtime, logger, operator, defaultDomains } = this.#options;
    const nowSeconds = Math.floor(runtime.wallUs() / 1e6);
    const shared = shareAccounts(this.#accounts, { nowSeconds, systemAccount: operator.systemAccount });
    for (const account of shared.accounts) {
      registry.put(account.jetStream === undefined ? withDefaultDomain(account, defaultDomains) : account);
    }
    for (const problem of shared.problems) {
      if (!this.#problems.includes(problem)) logger.warn({ problem }, 'account.notShared');
    }
    this.#problems = shared.problems;
    this.#reviewWhenActivationsEnd(nowSeconds);
  }

  #reviewWhenActivationsEnd(nowSeconds: number): void {
    this.#review?.cancel();
    const activations = [...this.#accounts.values()].flatMap((account) => [...account.activations.values()]);
    const ends = activations.map(({ expiresAt }) => expiresAt).filter((end) => end > nowSeconds);
    if (ends.length === 0) return;
    const delayMs = Math.min(MAX_REVIEW_MS, (Math.min(...ends) - nowSeconds) * 1000);
    this.#review = this.#options.runtime.after(delayMs, () => {
      this.#share();
    });
  }
}

function accountKey(read: ReadAccount): string[] {
  return read.ok ? [read.account.key] : [];
}
