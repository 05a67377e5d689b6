/** Public interface of accounts/: the list of accounts. */
export { AccountRegistry } from './account-registry.ts';
export { SharedSubjects } from './shared-subjects.ts';
