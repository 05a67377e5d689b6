/**
 * Public interface of auth/: who may enter, and as whom. `login/` makes that decision for every listener, from the
 * configuration, signed `claims/` of an `operator/`, or the answer of a `callout/`. `accounts/` is what users enter.
 */
export { AccountRegistry, SharedSubjects } from './accounts/index.ts';
export { CalloutInquiry, type CalloutRefusal } from './callout/index.ts';
export { Doors } from './login/index.ts';
export { OperatorMode } from './operator/index.ts';
