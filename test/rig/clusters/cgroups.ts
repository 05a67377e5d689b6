/** Creates cgroups that limit the memory or the processor time of nodes. Linux only. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MILLRACE } from '../../harness/server-process.ts';

const ROOT = '/sys/fs/cgroup';
/** The default period in both versions of cgroups. */
const PERIOD_US = 100_000;
/** For each version of cgroups: the file with the limit, and the file that switches off swapping if it gets a 0. */
const FILES = {
  memory: { 1: ['memory.limit_in_bytes', 'memory.swappiness'], 2: ['memory.max', 'memory.swap.max'] },
  cpu: { 1: ['cpu.cfs_quota_us'], 2: ['cpu.max'] },
} as const;

type Controller = keyof typeof FILES;

export interface MemoryCgroups {
  /** Takes the place of the server's executable, and starts each node in its own group. */
  readonly launcher: string;
  /** Call it when the nodes have ended. */
  remove(): void;
}

/** Creates a group for each of the named nodes. Undefined: this process may not do that. */
export function memoryCgroups(
  nodes: readonly string[],
  limitBytes: number,
  binary = MILLRACE,
): MemoryCgroups | undefined {
  const groups = nodes.flatMap((node) => createCgroup('memory', node, limitBytes) ?? []);
  const directory = mkdtempSync(join(tmpdir(), 'millrace-cgroups-'));
  const remove = (): void => {
    for (const group of groups) rmdirSync(group);
    rmSync(directory, { recursive: true });
  };
  if (groups.length < nodes.length) {
    remove();
    return undefined;
  }
  const launcher = join(directory, 'launcher');
  // The second argument is the configuration file, which has the node's name.
  const group = `${groups[0]!.slice(0, -nodes[0]!.length)}$(basename "$2" .conf)`;
  writeFileSync(launcher, `#!/bin/sh\necho $$ >"${group}/cgroup.procs" && exec "${binary}" "$@"\n`, { mode: 0o755 });
  return { launcher, remove };
}

/** Lets running processes share `cores`, until the returned function is called. @throws if no group can be created */
export function limitProcessorTime(pids: readonly number[], cores: number): () => void {
  const group = createCgroup('cpu', 'shared', Math.round(cores * PERIOD_US));
  if (group === undefined) throw new Error('this process may not create a cgroup that limits processor time');
  const moveTo = (target: string): void => {
    for (const pid of pids) writeFileSync(join(target, 'cgroup.procs'), String(pid));
  };
  moveTo(group);
  return () => {
    moveTo(ownCgroup('cpu').folder);
    rmdirSync(group);
  };
}

function ownCgroup(controller: Controller): { readonly version: 1 | 2; readonly folder: string } {
  const lines = readFileSync('/proc/self/cgroup', 'utf8');
  const path = new RegExp(`^\\d+:${controller}(?:,\\w+)?:(.*)$`, 'm').exec(lines)?.[1];
  if (path !== undefined) return { version: 1, folder: join(ROOT, controller, path) };
  return { version: 2, folder: join(ROOT, /^0::(.*)$/m.exec(lines)?.[1] ?? '') };
}

/** Returns the folder of the new group, whose name ends in `name`. Undefined: this process may not create it. */
function createCgroup(controller: Controller, name: string, limit: number): string | undefined {
  const { version, folder } = ownCgroup(controller);
  const [limitFile, swapFile] = FILES[controller][version] as readonly [string, string?];
  // Below this process's group, its limits still hold. But version 2 allows no limits below a group that has processes.
  for (const parent of version === 1 ? [folder] : [folder, ROOT]) {
    const group = join(parent, `millrace-${process.pid}-${name}`);
    try {
      mkdirSync(group);
      writeFileSync(join(group, limitFile), String(limit), { flag: 'r+' });
      if (swapFile !== undefined && existsSync(join(group, swapFile))) writeFileSync(join(group, swapFile), '0');
      return group;
    } catch {
      // Not permitted, or the group lacks the controller.
      if (existsSync(group)) rmdirSync(group);
    }
  }
  return undefined;
}
