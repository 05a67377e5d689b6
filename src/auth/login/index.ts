/** Public interface of login/: the one decision about who a client is, for every way into the server. */
export { type DoorName, Doors } from './doors.ts';
export type { CalloutAnswer, CalloutTerms } from './proofs.ts';
export type { CalloutService, SignedAccounts } from './door.ts';
