/** Owns running a server within a memory limit: in a cgroup of its own, if this process may create one. Linux only. */
import { mkdtempSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MILLRACE, type ServerOptions } from '../test/harness/server-process.ts';
import { createCgroup } from './cgroup.ts';

export interface MemoryGroup {
  readonly kind: 'a cgroup' | 'MILLRACE_MEMORY_LIMIT, which the kernel does not enforce';
  readonly options: Pick<ServerOptions, 'binary' | 'env'>;
  /** Call it after the server has ended. */
  remove(): void;
}

export function memoryGroup(limitBytes: number): MemoryGroup {
  const group = createCgroup('memory', limitBytes);
  if (group === undefined) {
    const options = { env: { MILLRACE_MEMORY_LIMIT: String(limitBytes) } };
    return { kind: 'MILLRACE_MEMORY_LIMIT, which the kernel does not enforce', options, remove: () => undefined };
  }
  const directory = mkdtempSync(join(tmpdir(), 'millrace-group-'));
  const binary = join(directory, 'millrace');
  writeFileSync(binary, `#!/bin/sh\necho $$ >"$GROUP/cgroup.procs" && exec "$SERVER" "$@"\n`, { mode: 0o755 });
  const remove = (): void => {
    rmSync(directory, { recursive: true });
    rmdirSync(group);
  };
  return { kind: 'a cgroup', options: { binary, env: { GROUP: group, SERVER: MILLRACE } }, remove };
}
