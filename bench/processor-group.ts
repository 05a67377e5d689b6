/** Owns limiting the processor time of running processes, with a cgroup below this process's own. Linux only. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The default period in both versions of cgroups. */
const PERIOD_US = 100_000;
/** Versions 1 and 2: the line in /proc/self/cgroup, where the hierarchy is mounted, and the file with the quota. */
const HIERARCHIES = [
  { line: /^\d+:cpu(?:,cpuacct)?:(.*)$/m, mount: '/sys/fs/cgroup/cpu', file: 'cpu.cfs_quota_us' },
  { line: /^0::(.*)$/m, mount: '/sys/fs/cgroup', file: 'cpu.max' },
];

/** Lets the processes share `cores`, until the returned function is called. @throws if no cgroup can be created */
export function limitProcessorTime(pids: readonly number[], cores: number): () => void {
  const group = createCgroup(Math.round(cores * PERIOD_US));
  const moveTo = (target: string): void => {
    for (const pid of pids) writeFileSync(join(target, 'cgroup.procs'), String(pid));
  };
  moveTo(group);
  return () => {
    moveTo(dirname(group));
    rmdirSync(group);
  };
}

function createCgroup(quotaUs: number): string {
  const own = readFileSync('/proc/self/cgroup', 'utf8');
  let cause: unknown;
  for (const { line, mount, file } of HIERARCHIES) {
    const parent = line.exec(own)?.[1];
    if (parent === undefined) continue;
    const group = join(mount, parent, `millrace-${process.pid}`);
    try {
      mkdirSync(group);
      writeFileSync(join(group, file), String(quotaUs), { flag: 'r+' });
      return group;
    } catch (error) {
      cause = error;
      if (existsSync(group)) rmdirSync(group);
    }
  }
  throw new Error('this process may not create a cgroup that limits processor time', { cause });
}
