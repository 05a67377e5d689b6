/**
 * Models a cloud's network disk: a latency, a ration of operations and bytes, and stalls. It lies below the file system,
 * so the page cache, the journal and mapped files behave as they would on such a disk. modelled-device.c does the work.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { temporaryDirectory } from './temporary-directory.ts';
import { waitFor } from './wait-for.ts';

/** The rations are those that clouds publish for their basic volumes. The latencies are assumed. */
export const VOLUME_KINDS = {
  usual: { operationsPerSecond: 3000, bytesPerSecond: 125 * 2 ** 20, latencyMs: 1 },
  cheap: { operationsPerSecond: 500, bytesPerSecond: 60e6, latencyMs: 3 },
  limping: { operationsPerSecond: 100, bytesPerSecond: 10e6, latencyMs: 300 },
} as const;

export type VolumeKind = keyof typeof VOLUME_KINDS;

/** A real disk doesn't wait for the processors of its machine. */
const PRIORITY = -15;

let executable: string | undefined;

/** @throws if no kind has this name */
export function volumeKind(name: string): VolumeKind {
  if (Object.hasOwn(VOLUME_KINDS, name)) return name as VolumeKind;
  throw new Error(`the kind of volume must be among ${Object.keys(VOLUME_KINDS).join(', ')}, not "${name}"`);
}

/** What the device that is mounted at `folder` has charged to its ration so far, for reads and writes. */
export function rationSpent(folder: string): { readonly operations: number; readonly bytes: number } {
  const [operations, bytes] = new Float64Array(Uint8Array.from(readFileSync(`${folder}.spent`)).buffer);
  return { operations: operations!, bytes: bytes! };
}

function compile(): string {
  const output = join(temporaryDirectory('device'), 'modelled-device');
  const source = join(import.meta.dirname, 'modelled-device.c');
  execFileSync('gcc', ['-O2', '-I/usr/include/fuse3', '-o', output, source, '-lfuse3', '-lpthread', '-lm']);
  return output;
}

export class ModelledDevice {
  readonly #file: string;
  readonly #folder: string;
  readonly #process: ChildProcess;
  readonly #ended: Promise<unknown>;

  /** `image` has a file system, for `folder`. The device has no limits yet. Needs root, gcc and libfuse 3.12. */
  constructor({ image, folder }: { readonly image: string; readonly folder: string }) {
    this.#file = `${image}.device`;
    this.#folder = folder;
    writeFileSync(this.#file, '');
    writeFileSync(`${folder}.spent`, new Float64Array(2));
    // Detached, because it must outlive an interrupted run to unmount its volume.
    this.#process = spawn((executable ??= compile()), [image, this.#file, folder, `${folder}.spent`], {
      stdio: ['pipe', 'ignore', 'inherit'],
      detached: true,
    });
    this.#ended = once(this.#process, 'exit');
    setPriority(this.#process.pid!, PRIORITY);
  }

  async mount(): Promise<void> {
    await waitFor('the modelled device', () => statSync(this.#file).size > 0);
    // Without direct I/O, a loop device passes on one request at a time.
    const flags = ['--find', '--show', '--direct-io=on', '--sector-size=4096'];
    const loop = execFileSync('losetup', [...flags, this.#file], { encoding: 'utf8' }).trim();
    try {
      execFileSync('mount', [loop, this.#folder]);
    } finally {
      // This takes effect when the folder is unmounted.
      execFileSync('losetup', ['--detach', loop]);
    }
  }

  set(kind: VolumeKind, isStalled = false): void {
    const { operationsPerSecond, bytesPerSecond, latencyMs } = VOLUME_KINDS[kind];
    this.#process.stdin!.write(`${operationsPerSecond} ${bytesPerSecond} ${latencyMs} ${Number(isStalled)}\n`);
  }

  /** Unmounts the folder, and resolves when no process uses it any more. */
  async remove(): Promise<void> {
    this.#process.stdin!.end();
    await this.#ended;
  }
}
