/** Owns creating a cgroup with one limit. It lies below this process's own, whose limits therefore still hold. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const VERSION_2 = { line: /^0::(.*)$/m, mount: '/sys/fs/cgroup' };
/** Versions 1 and 2: the line in /proc/self/cgroup, where the hierarchy is mounted, and the file with the limit. */
const HIERARCHIES = {
  memory: [
    { line: /^\d+:memory:(.*)$/m, mount: '/sys/fs/cgroup/memory', file: 'memory.limit_in_bytes' },
    { ...VERSION_2, file: 'memory.max' },
  ],
  cpu: [
    { line: /^\d+:cpu(?:,cpuacct)?:(.*)$/m, mount: '/sys/fs/cgroup/cpu', file: 'cpu.cfs_quota_us' },
    { ...VERSION_2, file: 'cpu.max' },
  ],
};

/** Returns the group's folder, or undefined if this process may not create one. Linux only. */
export function createCgroup(controller: keyof typeof HIERARCHIES, limit: number): string | undefined {
  const own = readFileSync('/proc/self/cgroup', 'utf8');
  for (const { line, mount, file } of HIERARCHIES[controller]) {
    const parent = line.exec(own)?.[1];
    if (parent === undefined) continue;
    const group = join(mount, parent, `millrace-${process.pid}`);
    try {
      mkdirSync(group);
      writeFileSync(join(group, file), String(limit), { flag: 'r+' });
      return group;
    } catch {
      // Not permitted, or this hierarchy lacks the controller.
      if (existsSync(group)) rmdirSync(group);
    }
  }
  return undefined;
}
