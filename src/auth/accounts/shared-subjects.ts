/**
 * Applies the imports, subject mappings and trace settings of accounts to the router. Unchanged ones are left alone.
 */
import type { Runtime } from '../../base/runtime.ts';
import { type AccountOptions, mappingsIn } from '../../config/index.ts';
import { SubjectMappings, type SubjectRouter } from '../../router/index.ts';
import type { AccountWatcher } from './account-registry.ts';

export class SharedSubjects implements AccountWatcher {
  readonly #router: SubjectRouter;
  readonly #runtime: Runtime;
  readonly #cluster: string | undefined;
  /** Functions that remove an import from the router, by account and by the import's configuration. */
  readonly #imports = new Map<string, Map<string, () => void>>();

  constructor(options: {
    readonly router: SubjectRouter;
    readonly runtime: Runtime;
    readonly cluster: string | undefined;
  }) {
    this.#router = options.router;
    this.#runtime = options.runtime;
    this.#cluster = options.cluster;
  }

  accountChanged({ name, imports, mappings, trace }: AccountOptions): void {
    if (trace !== undefined || this.#router.account(name).trace !== undefined) this.#router.account(name).trace = trace;
    const before = this.#imports.get(name) ?? new Map<string, () => void>();
    const now = new Map<string, () => void>();
    const wanted = new Map(imports.map((imported) => [JSON.stringify(imported), imported]));
    for (const [settings, imported] of wanted) {
      now.set(settings, before.get(settings) ?? this.#router.addImport(name, imported));
    }
    // Only now, so that a changed service import takes over the open requests.
    for (const [settings, remove] of before) if (!wanted.has(settings)) remove();
    if (now.size > 0) this.#imports.set(name, now);
    else this.#imports.delete(name);
    if (mappings.length === 0 && this.#router.account(name).mappings === undefined) return;
    const own = mappingsIn(this.#cluster, mappings);
    this.#router.account(name).mappings =
      own.length === 0 ? undefined : new SubjectMappings(own, () => this.#runtime.random());
  }

  accountGone(name: string): void {
    for (const remove of this.#imports.get(name)?.values() ?? []) remove();
    this.#imports.delete(name);
  }
}
