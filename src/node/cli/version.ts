/**
 * Reports the version of this package, and that of the reference server with which its protocol and tools are
 * compatible.
 */
import { basename } from 'node:path';
import packageFile from '../../../package.json' with { type: 'json' };
import { COMPATIBLE_VERSION } from '../../base/api/compatible-version.ts';

export { COMPATIBLE_VERSION };

/** Tools that start the reference server by its name check the version that it prints. */
const REFERENCE_PROGRAM = 'nats-server';

/** The commit that was built, which scripts/build.ts inserts. Empty if it is unknown. */
declare const BUILT_COMMIT: string | undefined;

/** The package's own version, with the commit as build metadata: `0.3.0+1a2b3c4d`. */
export function ownVersion(commit = typeof BUILT_COMMIT === 'string' ? BUILT_COMMIT : ''): string {
  return commit === '' ? packageFile.version : `${packageFile.version}+${commit}`;
}

/**
 * The name under which the program was started. Started through a link called `nats-server`, it behaves like that
 * program.
 */
export function programName(path: string | undefined): string {
  const name = basename(path ?? 'millrace');
  return name.startsWith('main.') ? 'millrace' : name;
}

export function versionLine(program: string, version = ownVersion()): string {
  if (program === REFERENCE_PROGRAM) return `${REFERENCE_PROGRAM}: v${COMPATIBLE_VERSION}`;
  return `millrace: v${version} (compatible with ${REFERENCE_PROGRAM} v${COMPATIBLE_VERSION})`;
}
