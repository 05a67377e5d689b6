/**
 * Owns what a user may publish, subscribe to and receive. Each decision is computed once per subject and cached for all
 * connections of the user.
 *
 * A subscription is allowed if every subject that it can match is allowed: `SUB a.>` needs more than `allow: a.*`. A
 * denied subject inside an allowed wildcard does not forbid the subscription; its messages are left out at delivery.
 */
import { byteString } from '../../../base/byte-string.ts';
import { SubjectCover } from '../../../base/matching/subject-cover.ts';
import type { PermissionOptions, SubjectRules } from '../../config/index.ts';
import { isServerSubject, subjectMatches } from '../../protocol/index.ts';
import type { Identity, Permissions } from './connection-auth.ts';

/** How many decisions are cached per user and direction. When the cache is full, it is emptied. */
const MAX_VERDICTS = 4096;

/** Whether a user may publish to the subject in buffer[start, end), which is the one after the account's mappings. */
export function mayPublish(
  { permissions, isSystemAccount }: Identity,
  buffer: Buffer,
  start = 0,
  end = buffer.length,
): boolean {
  if (!isSystemAccount && isServerSubject(buffer, start, end)) return false;
  return permissions?.mayPublish(buffer.toString('latin1', start, end)) !== false;
}

export class UserPermissions implements Permissions {
  readonly options: PermissionOptions;
  readonly mayReceive: Permissions['mayReceive'];
  readonly #publish: Direction;
  readonly #subscribe: Direction;
  readonly #publishable = new Verdicts();
  readonly #receivable = new Verdicts();

  constructor(options: PermissionOptions) {
    this.options = options;
    this.#publish = new Direction(options.publish);
    this.#subscribe = new Direction(options.subscribe);
    if (options.subscribe.deny.length > 0) this.mayReceive = (subject, queue) => this.#mayReceive(subject, queue);
  }

  mayPublish(subject: string): boolean {
    return this.#publishable.of(subject, () => this.#publish.allows(subject, undefined));
  }

  maySubscribe(subject: string, queue: string | undefined): boolean {
    return this.#subscribe.allows(subject, queue);
  }

  #mayReceive(subject: string, queue: string | undefined): boolean {
    if (queue !== undefined && this.#subscribe.deniesQueues) return !this.#subscribe.denies(subject, queue);
    return this.#receivable.of(subject, () => !this.#subscribe.denies(subject, undefined));
  }
}

/** The compiled rules for publishing or for subscribing. */
class Direction {
  readonly #allow: SubjectCover | undefined;
  readonly #deny: SubjectCover;
  readonly #allowedQueues: readonly QueueRule[];
  readonly #deniedQueues: readonly QueueRule[];

  constructor({ allow, deny }: SubjectRules) {
    const allowed = allow?.map(parseRule) ?? [];
    const denied = deny.map(parseRule);
    this.#allow = allow && new SubjectCover(subjectsOf(allowed));
    this.#deny = new SubjectCover(subjectsOf(denied));
    this.#allowedQueues = queueRulesOf(allowed);
    this.#deniedQueues = queueRulesOf(denied);
  }

  get deniesQueues(): boolean {
    return this.#deniedQueues.length > 0;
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
    const rules = queue === undefined ? [] : this.#allowedQueues.filter((rule) => rule.cover.covers(subject));
    return rules.length > 0 ? rules.some((rule) => subjectMatches(rule.queue, queue!)) : this.#allow.covers(subject);
  }

  denies(subject: string, queue: string | undefined): boolean {
    if (this.#deny.covers(subject)) return true;
    if (queue === undefined) return false;
    return this.#deniedQueues.some((rule) => subjectMatches(rule.queue, queue) && rule.cover.covers(subject));
  }
}

interface Rule {
  readonly subject: string;
  readonly queue: string | undefined;
}

interface QueueRule {
  readonly queue: string;
  readonly cover: SubjectCover;
}

/** Parses a rule in the form `subject` or `subject queue`. */
function parseRule(written: string): Rule {
  const [subject = '', queue] = byteString(written).split(/[ \t]+/);
  return { subject, queue };
}

function subjectsOf(rules: readonly Rule[]): string[] {
  return rules.filter(({ queue }) => queue === undefined).map(({ subject }) => subject);
}

function queueRulesOf(rules: readonly Rule[]): QueueRule[] {
  return rules.flatMap(({ subject, queue }) =>
    queue === undefined ? [] : [{ queue, cover: new SubjectCover([subject]) }],
  );
}

class Verdicts {
  readonly #bySubject = new Map<string, boolean>();

  of(subject: string, decide: () => boolean): boolean {
    const known = this.#bySubject.get(subject);
    if (known !== undefined) return known;
    const verdict = decide();
    if (this.#bySubject.size >= MAX_VERDICTS) this.#bySubject.clear();
    this.#bySubject.set(subject, verdict);
    return verdict;
  }
}
