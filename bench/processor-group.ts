/** Owns limiting the processor time of running processes, with a cgroup below this process's own. Linux only. */
import { rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createCgroup } from './cgroup.ts';

/** The default period in both versions of cgroups. */
const PERIOD_US = 100_000;

/** Lets the processes share `cores`, until the returned function is called. @throws if no cgroup can be created */
export function limitProcessorTime(pids: readonly number[], cores: number): () => void {
  const group = createCgroup('cpu', Math.round(cores * PERIOD_US));
  if (group === undefined) throw new Error('this process may not create a cgroup that limits processor time');
  const moveTo = (target: string): void => {
    for (const pid of pids) writeFileSync(join(target, 'cgroup.procs'), String(pid));
  };
  moveTo(group);
  return () => {
    moveTo(dirname(group));
    rmdirSync(group);
  };
}
