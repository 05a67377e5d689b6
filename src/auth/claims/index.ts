/**
 * Public interface of claims/, which reads the signed JWTs of accounts and users, and checks whether a user may
 * connect.
 */
export { type AccountClaims, provisionalAccount, type ReadAccount, readAccount } from './account-claims.ts';
export { flawOf } from './account-flaw.ts';
export { shareAccounts } from './account-sharing.ts';
export { accountOfUser, admit, type Admission, type RefusalCause, type UserLogin } from './user-login.ts';
