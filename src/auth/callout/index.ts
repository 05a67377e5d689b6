/** Public interface of callout/: asking an external service about a login. */
export { CalloutInquiry, type CalloutRefusal } from './callout-inquiry.ts';
