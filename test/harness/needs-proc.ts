/** Owns the reason for skipping tests that read /proc, which macOS lacks. */
import { existsSync } from 'node:fs';

/** For `test(…, { skip: needsProc })`. */
export const needsProc = existsSync('/proc/self/status') ? false : 'needs /proc';
