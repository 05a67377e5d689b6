/**
 * Lets an account receive messages that it imports from other accounts. Each subscription to an imported subject has a
 * follower: a subscription in the exporting account, to the subject there. So messages need only one look-up, queue
 * groups of both accounts merge, and other servers learn of the interest as usual. Followers are not followed again, so
 * an account can't pass on what it has imported.
 */
import { byteString } from '../../base/text/byte-string.ts';
import { invariant } from '../../base/errors.ts';
import { compileSubjectTransform, type SubjectTransform } from '../../base/matching/subject-transform.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import type { Interest } from '../interest.ts';
import { type Receiver, type StreamImport, Subscription } from '../subscription.ts';

/** Servers subscribe to these subjects to signal something about one account, and never publish to them. */
const SIGNALS = ['$LDS.', '$MILLRACE.'];

/** Subjects as text. `localMapping` and `remoteMapping` convert one into the other. */
export interface ImportedSubject {
  /** Subject in the exporting account. */
  readonly subject: string;
  readonly local: string;
  readonly localMapping: string;
  readonly remoteMapping: string;
  /** Whether a trace may continue in the importing account. */
  readonly allowTrace?: boolean;
}

/** The interest of an account. */
interface Subjects {
  readonly name: string;
  readonly streamImports: StreamImports;
  interests(): Iterable<Interest>;
  subscribe(subscription: Subscription<Receiver>): void;
  unsubscribe(subscription: Subscription<Receiver>): void;
  withdraw(subscription: Subscription<Receiver>): void;
}

interface FollowedImport extends StreamImport {
  readonly exporter: Subjects;
  readonly local: readonly string[];
  readonly toRemote: SubjectTransform | undefined;
  /** Subscriptions in the exporting account, by the subscription that each stands for. */
  readonly followers: Map<Subscription<Receiver>, Subscription<Receiver>>;
}

export class StreamImports {
  readonly #importer: Subjects;
  readonly #imports = new Set<FollowedImport>();
  /** The imports of other accounts from this one, with their subjects here. */
  readonly #exported = new Map<FollowedImport, string>();

  constructor(importer: Subjects) {
    this.#importer = importer;
  }

  /** Adds an import, also for existing subscriptions. The returned function removes it. */
  add(exporter: Subjects, subjects: ImportedSubject): () => void {
    const added: FollowedImport = {
      importer: this.#importer.name,
      exporter,
      local: byteString(subjects.local).split('.'),
      ...transformsOf(subjects),
      allowTrace: subjects.allowTrace === true,
      followers: new Map(),
    };
    this.#imports.add(added);
    exporter.streamImports.#exported.set(added, byteString(subjects.subject));
    const existing = [...this.#importer.interests()].flatMap((interest) => interest.subscriptions());
    for (const subscription of existing) follow(added, subscription);
    return () => {
      this.#imports.delete(added);
      exporter.streamImports.#exported.delete(added);
      for (const follower of added.followers.values()) exporter.unsubscribe(follower);
    };
  }

  /** The accounts that import a subject of this one, each with the subject that it has there. All are byte strings. */
  importsOf(subject: string): [account: string, subject: string][] {
    const found: [string, string][] = [];
    for (const [{ importer, toLocal }, filter] of this.#exported) {
      if (subjectsCollide(filter, subject)) found.push([importer, toLocal ? mapped(toLocal, subject) : subject]);
    }
    return found;
  }

  follow(subscription: Subscription<Receiver>): void {
    for (const via of this.#imports) follow(via, subscription);
  }

  withdraw(subscription: Subscription<Receiver>): void {
    for (const { exporter, followers } of this.#imports) {
      const follower = followers.get(subscription);
      if (follower !== undefined) exporter.withdraw(follower);
    }
  }

  leave(subscription: Subscription<Receiver>): void {
    for (const { exporter, followers } of this.#imports) {
      const follower = followers.get(subscription);
      if (follower === undefined) continue;
      followers.delete(subscription);
      exporter.unsubscribe(follower);
    }
  }
}

function follow(via: FollowedImport, original: Subscription<Receiver>): void {
  const { subscriber, subject: filter, queue, members } = original;
  if (!original.rules.imports || original.imported !== undefined) return;
  const common = intersection(filter.split('.'), via.local);
  if (common === undefined || SIGNALS.some((prefix) => filter.startsWith(prefix))) return;
  const subject = via.toRemote === undefined ? common : mapped(via.toRemote, common);
  const follower = new Subscription(subscriber, { subject, queue, members });
  follower.imported = { via, original };
  via.followers.set(original, follower);
  via.exporter.subscribe(follower);
}

/** Returns a filter for the subjects that both filters match. Undefined: there are none. */
function intersection(a: readonly string[], b: readonly string[]): string | undefined {
  const common: string[] = [];
  for (let index = 0; ; index++) {
    const [one, other] = [a[index], b[index]];
    if (one === undefined && other === undefined) return common.join('.');
    if (one === undefined || other === undefined) return undefined;
    if (one === '>') return [...common, ...b.slice(index)].join('.');
    if (other === '>') return [...common, ...a.slice(index)].join('.');
    if (one !== other && one !== '*' && other !== '*') return undefined;
    common.push(one === '*' ? other : one);
  }
}

/** Returns the conversions between the subjects of both accounts. */
export function transformsOf(subjects: ImportedSubject): Pick<FollowedImport, 'toLocal' | 'toRemote'> {
  const { subject, local, localMapping, remoteMapping } = subjects;
  if (subject === local && localMapping === inOrder(subject)) return { toLocal: undefined, toRemote: undefined };
  return { toLocal: mapping(subject, localMapping), toRemote: mapping(local, remoteMapping) };
}

/** Returns the mapping that does not change subjects. */
function inOrder(subject: string): string {
  let wildcards = 0;
  return subject
    .split('.')
    .map((token) => (token === '*' ? `$${++wildcards}` : token))
    .join('.');
}

/** Compiles a mapping, which was already checked with the configuration. */
function mapping(from: string, to: string): SubjectTransform {
  const compiled = compileSubjectTransform(from, to, () => 0);
  invariant(compiled.ok, `${from} can not be mapped to ${to}`);
  return compiled.transform;
}

/** Maps a filter. Wildcards are treated like other tokens. */
function mapped(transform: SubjectTransform, filter: string): string {
  const bytes = Buffer.from(filter, 'latin1');
  return transform.output.toString('latin1', 0, transform.apply(bytes, 0, bytes.length));
}
