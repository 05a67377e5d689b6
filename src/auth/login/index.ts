/** Public interface of login/, which authenticates clients. All listeners use the same code for that. */
export { Authenticators } from './authenticators.ts';
export type { CalloutAnswer, CalloutSettings } from './proofs.ts';
export { type CalloutService, type Resolved, RESOLVER_AWAY, type SignedAccounts } from './listener-authenticator.ts';
