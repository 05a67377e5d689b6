/** Owns running a server within a memory limit: in a cgroup of its own, if this process may create one. Linux only. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MILLRACE, type ServerOptions } from '../test/harness/server-process.ts';

/** Versions 1 and 2 of cgroups: the line in /proc/self/cgroup, where the hierarchy is mounted, and the file with the limit. */
const HIERARCHIES = [
  { line: /^\d+:memory:(.*)$/m, mount: '/sys/fs/cgroup/memory', file: 'memory.limit_in_bytes' },
  { line: /^0::(.*)$/m, mount: '/sys/fs/cgroup', file: 'memory.max' },
];

export interface MemoryGroup {
  readonly kind: 'a cgroup' | 'MILLRACE_MEMORY_LIMIT, which the kernel does not enforce';
  readonly options: Pick<ServerOptions, 'binary' | 'env'>;
  /** Call it after the server has ended. */
  remove(): void;
}

export function memoryGroup(limitBytes: number): MemoryGroup {
  const group = createCgroup(limitBytes);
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

/** The group lies below this process's own, whose limits therefore still hold. */
function createCgroup(limitBytes: number): string | undefined {
  const own = readFileSync('/proc/self/cgroup', 'utf8');
  for (const { line, mount, file } of HIERARCHIES) {
    const parent = line.exec(own)?.[1];
    if (parent === undefined) continue;
    const group = join(mount, parent, `millrace-${process.pid}`);
    try {
      mkdirSync(group);
      writeFileSync(join(group, file), String(limitBytes), { flag: 'r+' });
      return group;
    } catch {
      // Not permitted, or the hierarchy has no memory controller here.
      if (existsSync(group)) rmdirSync(group);
    }
  }
  return undefined;
}
