/** The set of remotes that this server keeps leaf links to. It follows reloads of the configuration. */
import type { LeafRemoteOptions } from '../config/index.ts';
import type { OpenLink } from './open-link.ts';
import { Remote, type RemoteParts } from './remote.ts';

const REMOVED = 'Remote Removed';

export class Remotes {
  readonly #parts: RemoteParts;
  /** By the settings that an open link depends on. */
  readonly #remotes = new Map<string, Remote>();
  /** The links of removed remotes, while they deliver their last messages. */
  readonly #ending = new Set<OpenLink>();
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
      this.#remotes.delete(settings);
      this.#remove(remote);
    }
    for (const [settings, options] of wanted) {
      const running = this.#remotes.get(settings);
      if (running === undefined) this.#remotes.set(settings, new Remote(options, ++this.#lastNumber, this.#parts));
      else running.options = options;
    }
    for (const link of [...this.#ending]) this.#standIn(link);
    this.#startNew();
  }

  #remove(remote: Remote): void {
    const { link } = remote;
    remote.stop(REMOVED);
    if (link === undefined) return;
    this.#ending.add(link);
    link.connection.onClosed(() => {
      this.#ending.delete(link);
      this.#startNew();
    });
  }

  /** An ending link takes new messages only in place of the new remotes of its account, and under their deny rules. */
  #standIn(link: OpenLink): void {
    const waiting = [...this.all()].filter(({ attempt, options }) => attempt === 0 && options.account === link.account);
    for (const { options } of waiting) link.deny(options);
    if (waiting.length === 0) link.giveWay(REMOVED);
  }

  /** A new link beside an ending one of its account could double that one's messages, or overtake them. */
  #startNew(): void {
    const busy = new Set(Array.from(this.#ending, ({ account }) => account));
    for (const remote of this.all()) if (!busy.has(remote.options.account)) remote.start();
  }

  stop(): void {
    for (const remote of this.#remotes.values()) remote.stop('Server Shutdown');
    this.#remotes.clear();
  }
}

/** Leaves out what only matters while a link is being opened, such as certificates, or while there is none. */
function settingsOf(options: LeafRemoteOptions): string {
  const withoutEffect = { firstInfoTimeoutMs: 0, dialTimeoutMs: 0, migrateAfterMs: 0 };
  return JSON.stringify({ ...options, ...withoutEffect, tls: options.tls !== undefined });
}
