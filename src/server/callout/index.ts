/** Public interface of callout/: logins decided by an external service. */
export { CalloutAuthenticator } from './callout-authenticator.ts';
export { CalloutInquiry, type CalloutTerms } from './callout-inquiry.ts';
export type { CalloutRefusal } from './callout-inquiry.ts';
