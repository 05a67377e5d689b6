/**
 * Decides what a user may publish, subscribe to and receive. The rules form trees, so a check takes hardly longer with
 * many rules.
 *
 * A subscription is allowed if every subject that it can match is allowed: `SUB a.>` needs more than `allow: a.*`. A
 * denied subject inside an allowed wildcard does not forbid the subscription; its messages are left out at delivery.
 */
import { byteString } from '../../base/text/byte-string.ts';
import { type SubjectTrie, trieOf, trieOfLists } from '../../base/matching/subject-trie.ts';
import type { PermissionOptions, SubjectRules } from '../../config/index.ts';
import { subjectMatches } from '../../protocol/index.ts';
import type { Permissions } from './connection-auth.ts';

export class UserPermissions implements Permissions {
  readonly options: PermissionOptions;
  readonly mayReceive: Permissions['mayReceive'];
  readonly #publish: Direction;
  readonly #subscribe: Direction;

  constructor(options: PermissionOptions) {
    this.options = options;
    this.#publish = new Direction(options.publish);
    this.#subscribe = new Direction(options.subscribe);
    if (options.subscribe.deny.length > 0)
      this.mayReceive = (subject, queue) => !this.#subscribe.denies(subject, queue);
  }

  mayPublish(subject: string): boolean {
    return this.#publish.allows(subject, undefined);
  }

  deniesPublish(subject: string): boolean {
    return this.#publish.denies(subject, undefined);
  }

  maySubscribe(subject: string, queue: string | undefined): boolean {
    return this.#subscribe.allows(subject, queue);
  }
}

/** The compiled rules for publishing or for subscribing. */
class Direction {
  readonly #allow: SubjectTrie<true> | undefined;
  readonly #deny: SubjectTrie<true>;
  /** The queue names of the rules that have one, by their subjects. */
  readonly #allowedQueues: SubjectTrie<string[]>;
  readonly #deniedQueues: SubjectTrie<string[]>;

  constructor({ allow, deny }: SubjectRules) {
    const allowed = allow?.map(parseRule) ?? [];
    const denied = deny.map(parseRule);
    this.#allow = allow && trieOf(subjectsOf(allowed));
    this.#deny = trieOf(subjectsOf(denied));
    this.#allowedQueues = queueRulesOf(allowed);
    this.#deniedQueues = queueRulesOf(denied);
  }

  allows(subject: string, queue: string | undefined): boolean {
    return this.#isAllowed(subject, queue) && !this.denies(subject, queue);
  }

  /**
   * Whether the allow rules include the subscription. If rules that name queue groups match its subject, only those
   * decide.
   */
  #isAllowed(subject: string, queue: string | undefined): boolean {
    if (this.#allow === undefined) return true;
    const rules = queue === undefined ? [] : this.#allowedQueues.including(subject).flat();
    return rules.length > 0 ? rules.some((rule) => subjectMatches(rule, queue!)) : this.#allow.covers(subject);
  }

  denies(subject: string, queue: string | undefined): boolean {
    if (this.#deny.covers(subject)) return true;
    if (queue === undefined) return false;
    return this.#deniedQueues
      .including(subject)
      .flat()
      .some((rule) => subjectMatches(rule, queue));
  }
}

interface Rule {
  readonly subject: string;
  readonly queue: string | undefined;
}

/** Parses a rule in the form `subject` or `subject queue`. */
function parseRule(written: string): Rule {
  const [subject = '', queue] = byteString(written).split(/[ \t]+/);
  return { subject, queue };
}

function subjectsOf(rules: readonly Rule[]): string[] {
  return rules.filter(({ queue }) => queue === undefined).map(({ subject }) => subject);
}

function queueRulesOf(rules: readonly Rule[]): SubjectTrie<string[]> {
  return trieOfLists(rules.flatMap(({ subject, queue }) => (queue === undefined ? [] : [[subject, queue] as const])));
}
