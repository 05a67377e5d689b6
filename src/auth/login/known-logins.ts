/**
 * Reuses the secrets and identities that a new configuration has in common with the previous one. So a remembered
 * password need not be hashed again, and a comparison of objects shows whether a client's rights have changed.
 */
import type { Logger } from '../../base/logger.ts';
import { BcryptThreads } from './bcrypt-threads.ts';
import type { Identity } from '../../server/index.ts';
import { createSecret, type Secret } from './secrets.ts';

export class KnownLogins {
  readonly #threads: BcryptThreads;
  readonly #secrets = new Generations<Secret>();
  readonly #identities = new Generations<Identity>();

  constructor(logger: Logger) {
    this.#threads = new BcryptThreads(logger);
  }

  /** Call it before another configuration is read. Objects that this one does not use are dropped at the next call. */
  begin(): void {
    this.#secrets.begin();
    this.#identities.begin();
  }

  secret(expected: string): Secret {
    return this.#secrets.get(expected, () => createSecret(expected, this.#threads));
  }

  /** `settings`: everything that `create` uses for the identity. */
  identity(settings: object, create: () => Identity): Identity {
    return this.#identities.get(JSON.stringify(settings), create);
  }
}

class Generations<T> {
  #before = new Map<string, T>();
  #now = new Map<string, T>();

  begin(): void {
    this.#before = this.#now;
    this.#now = new Map();
  }

  get(key: string, create: () => T): T {
    const known = this.#now.get(key) ?? this.#before.get(key) ?? create();
    this.#now.set(key, known);
    return known;
  }
}
