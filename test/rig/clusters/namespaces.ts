/** Moves a run into Linux namespaces of its own, so that it leaves no mounts or networks behind, however it ends. */
import { execFileSync, spawnSync } from 'node:child_process';

const INSIDE = 'MILLRACE_RIG_NAMESPACES';
const AS_ROOT = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];

/** The options of `unshare`, and commands that try all required features. */
const KINDS = {
  mounts: { options: ['--mount'], probe: ['test "$(id -u)" = 0'] },
  pods: {
    options: [...AS_ROOT, '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'],
    probe: [
      'mount -t tmpfs tmpfs /run',
      'ip netns add pod0',
      'ip link add name bridge0 type bridge',
      'ip link add name outside0 type veth peer name eth0 netns pod0',
      'ip link set outside0 master bridge0',
      'ip netns exec pod0 true',
    ],
  },
};

export function isInsideNamespaces(): boolean {
  return INSIDE in process.env;
}

/**
 * Runs this program again inside new namespaces, and exits with its code. In there, the call returns undefined. If the
 * machine doesn't allow the namespaces, it returns the reason.
 */
export function enterNamespaces(kind: keyof typeof KINDS): string | undefined {
  if (process.env[INSIDE] === kind) {
    if (kind === 'pods') becomeFirstProcess();
    return undefined;
  }
  const { options, probe } = KINDS[kind];
  const tried = spawnSync('unshare', [...options, 'sh', '-c', probe.join(' && ')], { encoding: 'utf8' });
  if (tried.status !== 0)
    return `namespaces for ${kind} can't be made here: ${tried.error?.message ?? tried.stderr.trim()}`;
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [INSIDE]: kind };
  return process.exit(spawnSync('unshare', [...options, ...command], { stdio: 'inherit', env }).status ?? 1);
}

function becomeFirstProcess(): void {
  // `ip netns` stores its namespaces in /run.
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/run']);
  // The first process of a PID namespace ignores signals without a handler. When it ends, all others end too.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1));
}
