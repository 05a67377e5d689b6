/**
 * Runs operator mode, in which the configuration lists neither accounts nor users: an operator signs the claims of
 * accounts, and accounts sign those of users.
 */
import { type Logger, logSentence } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import type { AccountRegistry } from '../accounts/index.ts';
import type { FrontEnd } from '../../server/index.ts';
import type { DefaultDomains, OperatorOptions } from '../../config/index.ts';
import { type AccountClaims, flawOf, provisionalAccount, readAccount } from '../claims/index.ts';
import { type Authenticators, type Resolved, RESOLVER_AWAY, type SignedAccounts } from '../login/index.ts';
import { ClaimsInquiry } from './claims-inquiry.ts';
import { ClaimsServices } from './claims-services.ts';
import { ClaimsStore } from './claims-store.ts';
import { ClusterClients } from './cluster-clients.ts';
import { reviewConnectedUsers } from './connected-users.ts';
import { HubClaims } from './hub-claims.ts';
import { TrustedAccounts } from './trusted-accounts.ts';

export interface OperatorModeOptions {
  readonly operator: OperatorOptions;
  readonly systemAccount: string;
  readonly registry: AccountRegistry;
  readonly defaultDomains: DefaultDomains;
  readonly runtime: Runtime;
  readonly logger: Logger;
}

export class OperatorMode {
  /** The accounts as logins find them. */
  readonly signedAccounts: SignedAccounts = {
    current: (account) => this.#accounts.current(account),
    lookup: async (account) => {
      const found = await this.#accounts.lookup(account);
      return typeof found === 'object' ? found : (this.#provisional(account) ?? found);
    },
  };
  /** A reload changes `operator` in this object, which all parts share. */
  readonly #options: OperatorModeOptions;
  readonly #accounts: TrustedAccounts;
  readonly #store: ClaimsStore;
  #services: ClaimsServices | undefined;
  /** Undefined: this server is in no cluster. */
  #clusterClients: ClusterClients | undefined;
  #hub: HubClaims | undefined;
  #review: (account: string) => void = () => undefined;

  /** @throws the error of the file system if the directory of claims can't be used */
  constructor(given: OperatorModeOptions) {
    const options = { ...given, operator: { ...given.operator } };
    this.#options = options;
    this.#store = new ClaimsStore(options.operator, options.logger, options.runtime);
    this.#accounts = new TrustedAccounts({ ...options, find: (account) => this.#find(account) });
  }

  /** Loads all known accounts before the first client connects. */
  async loadAccounts(): Promise<void> {
    const { logger, operator, systemAccount } = this.#options;
    const missing = 'error resolving system account: account missing';
    void this.#store.probe();
    const refused = this.#accounts.putAll(this.#store.known());
    for (const reason of new Set(refused)) logger.warn({ reason }, 'account.claimsRefused');
    if (operator.systemAccount === undefined) logger.warn({}, 'Trusted Operators should utilize a System Account');
    else if (typeof (await this.#accounts.lookup(systemAccount)) !== 'object' && !this.#accounts.get(systemAccount)) {
      // Other servers may know the account, and will send it.
      if (this.#store.directory === undefined) throw new Error(missing);
      logger.warn(logSentence(missing), 'account.systemMissing');
    }
  }

  /** Makes connection limits count the clients of all nodes. `cluster` must not have been started yet. */
  countClientsWith(cluster: ClusterNode, frontEnd: FrontEnd): void {
    if (!cluster.clustered) return;
    const limitOf = (account: string): number => this.#accounts.get(account)?.settings.maxConnections ?? -1;
    this.#clusterClients = new ClusterClients({ cluster, frontEnd, runtime: this.#options.runtime, limitOf });
  }

  /** Starts what needs clients and other servers. `hasHub`: whether the system account has a link to a hub. */
  start(parts: {
    readonly frontEnd: FrontEnd;
    readonly authenticators: Authenticators;
    readonly header: () => object;
    readonly hasHub: () => boolean;
  }): void {
    const { frontEnd, authenticators, header, hasHub } = parts;
    const { runtime, systemAccount } = this.#options;
    const { router } = frontEnd;
    const inquiry = new ClaimsInquiry(router, runtime, systemAccount, hasHub);
    this.#store.inquiry = inquiry;
    this.#review = (account) => {
      reviewConnectedUsers(frontEnd, authenticators, account, this.#accounts.get(account));
    };
    this.#accounts.onChange((account) => {
      this.#review(account);
      this.#clusterClients?.limitChanged(account);
    });
    if (systemAccount === '') return;
    const shared = { accounts: this.#accounts, store: this.#store, inquiry, router, header };
    this.#services = new ClaimsServices({ ...this.#options, ...shared });
    this.#services.start();
    this.#hub = new HubClaims({ ...this.#options, ...shared, hasHub });
  }

  /** The steps of a reload that can fail. @throws if new claims of the configuration are faulty, or files unreadable */
  prepareReload({ preload, trustedKeys }: OperatorOptions): void {
    const before = new Set(this.#options.operator.preload.map(({ jwt }) => jwt));
    for (const { account, jwt } of preload.filter((each) => !before.has(each.jwt))) {
      const read = readAccount(jwt, trustedKeys);
      const reason = read.ok ? flawOf(read.account) : read.reason;
      if (reason !== undefined) throw new Error(`the claims of ${account} in resolver_preload are refused: ${reason}`);
    }
    this.#store.directory?.read();
  }

  /** Applies changed claims from the configuration and from files, after `prepareReload`. */
  reload(operator: OperatorOptions): void {
    const isPinnedAnew = String(operator.pinnedAccounts) !== String(this.#options.operator.pinnedAccounts);
    Object.assign(this.#options.operator, operator);
    if (isPinnedAnew)
      for (const { name } of this.#options.registry.all())
        if (this.#accounts.get(name) !== undefined) this.#review(name);
    const known = this.#store.known();
    // With other resolvers there may be accounts that this server received or requested, which must be kept.
    const isAll = this.#options.operator.resolver.kind === 'memory';
    const refused = this.#accounts.replace(isAll ? known : [...this.#accounts.claims(), ...known]);
    for (const reason of new Set(refused)) this.#options.logger.warn({ reason }, 'account.claimsRefused');
  }

  stop(): void {
    this.#services?.stop();
    this.#hub?.stop();
    this.#accounts.stop();
    this.#store.directory?.stop();
  }

  /** Without it, no user could push the first claims to an empty resolver. */
  #provisional(account: string): AccountClaims | undefined {
    const isMissing = account === this.#options.systemAccount && this.#store.directory?.get(account) === undefined;
    return isMissing && this.#store.directory !== undefined ? provisionalAccount(account) : undefined;
  }

  async #find(account: string): Promise<Resolved<string>> {
    const jwt = await this.#store.find(account);
    if (jwt === undefined || jwt === RESOLVER_AWAY) return jwt;
    if (readAccount(jwt, this.#options.operator.trustedKeys).ok) void this.#store.keep(account, jwt);
    return jwt;
  }
}
