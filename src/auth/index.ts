/**
 * Public interface of auth/: authentication and accounts. login/ decides who a client is, for every listener. It goes
 * by the configuration, by signed JWTs (claims/ and operator/), or by the answer of an external service (callout/).
 * accounts/ keeps the list of the accounts to which users belong.
 */
export { AccountRegistry, SharedSubjects } from './accounts/index.ts';
export { CalloutInquiry, type CalloutRefusal } from './callout/index.ts';
export { Authenticators } from './login/index.ts';
export { OperatorMode } from './operator/index.ts';
