/** Disks for local nodes that can lose power, or be as slow as network volumes. Each is an ext4 file system in an image. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ModelledDevice, type VolumeKind } from './modelled-device.ts';
import { waitFor } from './wait-for.ts';

/** An image takes only the space that is in use. */
const IMAGE_BYTES = 4 * 2 ** 30;
const MODELLED_IMAGE_BYTES = 64 * 2 ** 30;
/**
 * EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: the file system stops at once, and writes neither data nor its
 * journal. Node.js has no `ioctl`.
 */
const SHUT_DOWN =
  'for (@ARGV) { open(my $d, "<", $_) or die $!; ioctl($d, 0x8004587D, my $f = pack("I", 2)) or die $! }';

export class Volumes {
  /** Has a mounted folder with the name of each node. */
  readonly root = mkdtempSync(join(tmpdir(), 'millrace-volumes-'));
  readonly #mounted = new Set<string>();
  readonly #kind: VolumeKind | undefined;
  readonly #devices = new Map<string, ModelledDevice>();

  /** Needs root, `mkfs.ext4` and `perl`. With a `kind`, the disks are modelled (modelled-device.ts). */
  static async create(nodes: readonly string[], kind?: VolumeKind): Promise<Volumes> {
    const volumes = new Volumes(kind);
    try {
      for (const node of nodes) await volumes.#add(node);
    } catch (error) {
      await volumes.remove();
      throw error;
    }
    return volumes;
  }

  private constructor(kind: VolumeKind | undefined) {
    this.#kind = kind;
  }

  async #add(node: string): Promise<void> {
    const [image, folder] = [join(this.root, `${node}.img`), join(this.root, node)];
    writeFileSync(image, '');
    truncateSync(image, this.#kind === undefined ? IMAGE_BYTES : MODELLED_IMAGE_BYTES);
    // Otherwise ext4 would spend the disk's ration on its tables after the mount.
    execFileSync('mkfs.ext4', ['-q', '-F', '-E', 'lazy_itable_init=0', image]);
    mkdirSync(folder);
    if (this.#kind !== undefined) this.#devices.set(node, new ModelledDevice({ image, folder }));
    await this.#mount(node);
    this.#devices.get(node)?.set(this.#kind!);
  }

  /** The modelled disks of these nodes answer nothing, until the returned function is called. */
  stall(nodes: readonly string[]): () => void {
    for (const node of nodes) this.#devices.get(node)!.set(this.#kind!, true);
    return () => {
      for (const node of nodes) this.#devices.get(node)!.set(this.#kind!);
    };
  }

  /** The disks forget everything that was not synced. The nodes' processes must be stopped, and be killed afterwards. */
  losePower(nodes: readonly string[]): void {
    execFileSync('perl', ['-e', SHUT_DOWN, ...nodes.map((node) => join(this.root, node))]);
  }

  async regainPower(node: string): Promise<void> {
    await this.#unmount(node);
    await this.#mount(node);
  }

  async remove(): Promise<void> {
    for (const device of this.#devices.values()) await device.remove();
    for (const node of [...this.#mounted]) if (!this.#devices.has(node)) await this.#unmount(node);
    rmSync(this.root, { recursive: true });
  }

  async #mount(node: string): Promise<void> {
    const device = this.#devices.get(node);
    if (device !== undefined) await device.mount();
    else execFileSync('mount', ['-o', 'loop', join(this.root, `${node}.img`), join(this.root, node)]);
    this.#mounted.add(node);
  }

  async #unmount(node: string): Promise<void> {
    await waitFor(`unmounting ${node}`, () => execFileSync('umount', [join(this.root, node)], { stdio: 'pipe' }));
    this.#mounted.delete(node);
  }
}
