/** Owns finding the user that a client's certificate names. */
import { canonicalName, type ClientCertificate } from '../../server/index.ts';

export class CertificateUsers {
  readonly #names: ReadonlySet<string>;
  /** User names by their canonical distinguished name. */
  readonly #distinguishedNames = new Map<string, string>();

  constructor(names: Iterable<string>) {
    this.#names = new Set(names);
    for (const name of this.#names) {
      const canonical = name.includes('=') ? canonicalName(name) : undefined;
      if (canonical !== undefined) this.#distinguishedNames.set(canonical, name);
    }
  }

  /**
   * Tries alternative names first, then the complete distinguished name. Returns undefined if there is no such user.
   */
  find({ alternativeNames, subject }: ClientCertificate): string | undefined {
    const name = alternativeNames.find((each) => this.#names.has(each));
    return name ?? this.#distinguishedNames.get(canonicalName(subject) ?? '');
  }
}
