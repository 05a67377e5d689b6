/** Finds the streams of an account whose subjects overlap with those of a new stream. */
import { SubjectOwners } from './subject-owners.ts';
import type { StreamAssignment } from '../types.ts';

const NO_SUBJECTS: readonly string[] = [];

export class StreamSubjects {
  readonly #accounts = new Map<string, SubjectOwners>();

  /** `previous` undefined: the stream is new here. `current` undefined: it is removed. */
  change(previous: StreamAssignment | undefined, current: StreamAssignment | undefined): void {
    if (previous?.config === current?.config) return;
    const { account, name } = (current ?? previous)!;
    const index = this.#accounts.getOrInsertComputed(account, () => new SubjectOwners());
    if (previous !== undefined) index.remove(name, subjectsOf(previous));
    if (current !== undefined) index.add(name, subjectsOf(current));
    if (index.isEmpty) this.#accounts.delete(account);
  }

  /** Returns the name of a stream that `accepts` accepts, and that has a subject which collides with `subjects`. */
  find(account: string, subjects: readonly string[], accepts: (name: string) => boolean): string | undefined {
    return this.#accounts.get(account)?.find(subjects, accepts);
  }
}

/** Returns the subjects in a stream's configuration. A mirror has none. */
export function subjectsOf({ config }: Pick<StreamAssignment, 'config'>): readonly string[] {
  return config.subjects ?? NO_SUBJECTS;
}
