/**
 * Loads the server's options, at start and at every reload: the configuration file with its includes, then the command
 * line flags, which take precedence.
 */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import type { LaunchSettings } from '../base/launch-protocol.ts';
import { decodeText } from '../base/text/text-encoding.ts';
import { assemble } from './assemble.ts';
import { emptyDraft, type FlagOverrides, type OptionsDraft } from './draft.ts';
import { isolated } from './isolation.ts';
import { fitToLaunch } from './launch.ts';
import { checkClusterLogin, loginFromEnvironment } from './listeners/cluster-login.ts';
import { parseConfig } from './syntax/parser.ts';
import { ConfigError, Problems } from './tables/problems.ts';
import { emptySecret } from './tables/readers.ts';
import { topLevel } from './schema.ts';
import { readSection } from './tables/section.ts';
import type { ServerOptions } from './server-options.ts';

/** Environment variable with the storage directory, used if neither the file nor a flag sets one. */
const STORE_DIR_VARIABLE = 'MILLRACE_STORE_DIR';

export interface LoadInputs {
  readonly file: string | undefined;
  readonly flags: FlagOverrides;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** @throws errors of the file system */
  readonly readFile?: (path: string) => string;
  /** Only for a server that the launcher has started. It takes precedence over file and flags. */
  readonly launch?: LaunchSettings;
}

export interface LoadedOptions {
  readonly options: ServerOptions;
  /** Settings that are valid, but probably not what was meant, each with its place in the file. */
  readonly warnings: readonly string[];
  /** Settings that work as meant, but are not recommended. */
  readonly advice: readonly string[];
}

/** @throws {ConfigError} with all errors found */
export function loadOptions(inputs: LoadInputs): LoadedOptions {
  const problems = new Problems();
  const draft = emptyDraft();
  let digest = '';
  if (inputs.file !== undefined) {
    const readFile = inputs.readFile ?? ((path: string) => configText(readFileSync(path)));
    const text = readMain(inputs.file, readFile);
    digest = `sha256:${hash('sha256', text)}`;
    const root = parseConfig(text, inputs.file, { env: inputs.env, readFile }, problems);
    // After a syntax error the rest of the file is unknown, so errors about options would be misleading.
    problems.throwIfAny();
    if (root.entries.size === 0) problems.warn(undefined, `${inputs.file}: config has no values or is empty`);
    readSection(inputs.launch?.isolate === true ? isolated(root) : root, topLevel, draft, problems);
  }
  overlay(draft, inputs.flags, problems);
  if (inputs.launch !== undefined) fitToLaunch(draft, inputs.launch);
  // Container images set the variable to the directory of their volume.
  const storeDir = draft.jetStream.storeDir ?? draft.storeDir ?? inputs.env[STORE_DIR_VARIABLE];
  if (storeDir !== undefined && draft.jetStream.storeDir === undefined) draft.storeDir = storeDir;
  const login = draft.cluster.authorization ?? loginFromEnvironment(inputs.env);
  if (login !== undefined) draft.cluster.authorization = login;
  const options = assemble(draft, { file: inputs.file, digest }, problems);
  // A login or a certificate with an error is missing from the options.
  problems.throwIfAny();
  checkClusterLogin(options, inputs.env, { position: draft.positions.get('cluster'), problems });
  problems.throwIfAny();
  return { options, warnings: problems.warnings, advice: problems.advice };
}

/**
 * Text that a shell has appended to a file in UTF-16 would pass for a part of its last comment, and be ignored.
 * @throws if such a file has half a character
 */
export function configText(bytes: Buffer): string {
  const isUtf16 = getBOMEncoding(bytes)?.startsWith('utf-16') === true;
  if (isUtf16 && bytes.length % 2 === 1) throw new Error('its last character is cut off: save the text as UTF-8');
  return decodeText(bytes);
}

function readMain(file: string, readFile: (path: string) => string): string {
  try {
    return readFile(file);
  } catch (error) {
    const reason =
      (error as NodeJS.ErrnoException).code === 'ENOENT' ? 'no such file or directory' : (error as Error).message;
    throw new ConfigError([`open ${file}: ${reason}`]);
  }
}

/** Flags replace the file's options one by one. */
function overlay(draft: OptionsDraft, flags: FlagOverrides, problems: Problems): void {
  const { log, jetStream, cluster, security, ...top } = flags;
  Object.assign(draft, top);
  Object.assign(draft.log, log);
  // A storage directory from the command line replaces the file's, at whichever of its two places that was set.
  if (top.storeDir !== undefined) delete draft.jetStream.storeDir;
  Object.assign(draft.jetStream, jetStream);
  Object.assign(draft.cluster, cluster);
  const { user, password, token } = security;
  if (user !== undefined && password === '') problems.error(undefined, emptySecret('--pass'));
  if (token === '') problems.error(undefined, emptySecret('--auth'));
  Object.assign(draft.security, user !== undefined && { user, password }, token !== undefined && { token });
}
