/**
 * Fetches current claims from the hub when a leaf link of the system account has opened. Claims that were pushed while
 * the link was down, such as revocations, would otherwise stay unknown here.
 */
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { RouteHandle, Router } from '../../router/index.ts';
import { HUB_ANSWERS_MS, RESOLVERS_SETTLE_MS } from '../time-limits.ts';
import { isNewer } from './claims-directory.ts';
import { type ClaimsInquiry, lookupSubject } from './claims-inquiry.ts';
import { type ClaimsStore, subjectOf } from './claims-store.ts';
import type { TrustedAccounts } from './trusted-accounts.ts';

const NO_BODY = Buffer.alloc(0);

export interface HubClaimsOptions {
  readonly systemAccount: string;
  readonly accounts: TrustedAccounts;
  readonly store: ClaimsStore;
  readonly inquiry: ClaimsInquiry;
  readonly router: Router;
  readonly runtime: Runtime;
  readonly hasHub: () => boolean;
}

export class HubClaims {
  readonly #options: HubClaimsOptions;
  readonly #resolvers: RouteHandle;
  #timer: Timer | undefined;

  constructor(options: HubClaimsOptions) {
    this.#options = options;
    const { router, runtime, systemAccount, hasHub } = options;
    this.#resolvers = router.openRoute(systemAccount, lookupSubject(systemAccount), () => {
      if (!hasHub()) return;
      this.#timer ??= runtime.after(RESOLVERS_SETTLE_MS, () => {
        this.#timer = undefined;
        for (const account of options.store.directory?.accounts() ?? []) this.#refresh(account);
      });
    });
  }

  stop(): void {
    this.#resolvers.close();
    this.#timer?.cancel();
  }

  #refresh(account: string): void {
    const { inquiry, store, accounts } = this.#options;
    inquiry.gather(lookupSubject(account), NO_BODY, {
      forMs: HUB_ANSWERS_MS,
      onAnswer: (payload) => {
        const jwt = payload.toString('utf8');
        const known = accounts.get(account)?.jwt;
        if (known === undefined || subjectOf(jwt) !== account || !isNewer(jwt, known)) return;
        if (accounts.put(jwt) === undefined) void store.keep(account, jwt);
      },
    });
  }
}
