/** The set of remotes that this server keeps leaf links to. It follows reloads of the configuration. */
import type { LeafRemoteOptions } from '../config/index.ts';
import { Remote, type RemoteParts } from './remote.ts';

export class Remotes {
  readonly #parts: RemoteParts;
  /** By the settings that an open link depends on. */
  readonly #remotes = new Map<string, Remote>();
  #lastNumber = 0;

  constructor(parts: RemoteParts) {
    this.#parts = parts;
  }

  all(): Iterable<Remote> {
    return this.#remotes.values();
  }

  /** Links to new remotes, and ends the links of removed ones. A remote with other settings links again. */
  configure(configured: readonly LeafRemoteOptions[]): void {
    const wanted = new Map(configured.map((options) => [settingsOf(options), options]));
    for (const [settings, remote] of this.#remotes) {
      if (wanted.has(settings)) continue;
      // An orderly end would either hold up the next link, or run beside it and be overtaken.
      remote.close('Remote Removed');
      this.#remotes.delete(settings);
    }
    for (const [settings, options] of wanted) {
      const running = this.#remotes.get(settings);
      if (running !== undefined) {
        running.options = options;
        continue;
      }
      const remote = new Remote(options, ++this.#lastNumber, this.#parts);
      this.#remotes.set(settings, remote);
      remote.start();
    }
  }

  /** The caller ends the open links. */
  stop(): void {
    for (const remote of this.#remotes.values()) remote.stop();
    this.#remotes.clear();
  }
}

/** Leaves out what only matters while a link is being opened, such as certificates, or while there is none. */
function settingsOf(options: LeafRemoteOptions): string {
  const withoutEffect = { firstInfoTimeoutMs: 0, dialTimeoutMs: 0, migrateAfterMs: 0 };
  return JSON.stringify({ ...options, ...withoutEffect, tls: options.tls !== undefined });
}
