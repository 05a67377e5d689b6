/** Owns the logins in which an earlier release departs from the model. Each one that it admits was a hole. */
import type { Finding } from './trial.ts';

const CHANGES: Readonly<Record<string, (finding: Finding) => boolean>> = {
  'it refuses a login that works now': ({ actual }) => actual === undefined,
};

/** Returns the change since a release that explains a finding there. */
export function changeSince(finding: Finding): string | undefined {
  return Object.entries(CHANGES).find(([, explains]) => explains(finding))?.[0];
}
