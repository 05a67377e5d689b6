/** Public interface of operator/: accounts and users with signed claims. */
export { OperatorMode } from './operator-mode.ts';
