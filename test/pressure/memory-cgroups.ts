/** Owns real memory limits for the nodes of a run: a cgroup for each, and a launcher that starts a node in its own. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

const ROOT = '/sys/fs/cgroup';

export class MemoryCgroups {
  /** Takes the place of the server's executable. */
  readonly launcher: string;
  readonly #directory = mkdtempSync(join(tmpdir(), 'millrace-cgroups-'));
  readonly #groups: string[] = [];

  /** Needs root. */
  constructor(options: { readonly nodes: readonly string[]; readonly limitBytes: number; readonly binary: string }) {
    // Version 2 allows no memory limits below a group that has processes, so its groups are made at the top.
    const ownGroup = /:memory:(.*)/.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1];
    const prefix = join(ownGroup === undefined ? ROOT : join(ROOT, 'memory', ownGroup), basename(this.#directory));
    const limits =
      ownGroup === undefined
        ? { 'memory.max': options.limitBytes, 'memory.swap.max': 0 }
        : { 'memory.limit_in_bytes': options.limitBytes, 'memory.swappiness': 0 };
    for (const node of options.nodes) {
      const group = `${prefix}-${node}`;
      mkdirSync(group);
      this.#groups.push(group);
      for (const [file, value] of Object.entries(limits)) {
        if (!file.includes('swap') || existsSync(join(group, file))) writeFileSync(join(group, file), `${value}`);
      }
    }
    this.launcher = join(this.#directory, 'launcher');
    // The second argument is the configuration file, which has the node's name.
    const enter = `echo $$ >"${prefix}-$(basename "$2" .conf)/cgroup.procs"`;
    writeFileSync(this.launcher, `#!/bin/sh\n${enter} && exec "${options.binary}" "$@"\n`, { mode: 0o755 });
  }

  /** Call this when the nodes have ended. */
  remove(): void {
    for (const group of this.#groups) rmdirSync(group);
    rmSync(this.#directory, { recursive: true });
  }
}

/** The memory of a process that the kernel can't take back. Undefined if the process has ended. */
export function anonymousBytes(pid: number | undefined): number | undefined {
  try {
    const kibibytes = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1];
    return kibibytes === undefined ? undefined : Number(kibibytes) * 1024;
  } catch {
    return undefined;
  }
}
