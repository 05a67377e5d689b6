/**
 * Parses a user's `permissions` block: to which subjects it may publish and subscribe, and whether it may answer
 * requests.
 */
import { isValidSubject } from '../../base/matching/subjects.ts';
import type { PermissionOptions, ResponseOptions, SubjectRules } from './options.ts';
import { duration, integer, type Reader, type Reading } from '../tables/readers.ts';
import { readSection, section, set, type Draft } from '../tables/section.ts';
import { kindName, type ConfigValue } from '../syntax/values.ts';

/** The reference server's default: one answer within two minutes. */
const DEFAULT_RESPONSES: ResponseOptions = { max: 1, expiresMs: 120_000 };
const UNLIMITED = Number.POSITIVE_INFINITY;

/** Checks a subject, or `subject queue` if `mayNameQueue` is set. */
function isValidRule(written: string, mayNameQueue: boolean): boolean {
  const [subject = '', ...queue] = written.trim().split(/[ \t]+/);
  if (!isValidSubject(subject) || queue.length > 1) return false;
  return queue.length === 0 || (mayNameQueue && isValidSubject(queue[0]!));
}

/** One subject or a list. Returns undefined if a problem was reported. */
function subjects(mayNameQueue: boolean): Reader<readonly string[]> {
  return ({ value, position, problems }) => {
    const items: readonly ConfigValue[] = value.kind === 'array' ? value.items : [value];
    const read: string[] = [];
    for (const item of items) {
      if (item.kind !== 'string') {
        const wanted = 'Expected subject permissions to be a subject, or array of subjects';
        problems.error(item.position, `${wanted}, got ${kindName(item.kind)}`);
      } else if (!isValidRule(item.value, mayNameQueue)) {
        problems.error(
          value.kind === 'array' ? item.position : position,
          `subject "${item.value}" is not a valid subject`,
        );
      } else {
        read.push(item.value.trim());
      }
    }
    return read;
  };
}

/** A plain list of subjects is the list of allowed ones. */
function rules(mayNameQueue: boolean): Reader<SubjectRules> {
  const list = subjects(mayNameQueue);
  const lists = section<Draft<SubjectRules>>([
    ['allow', set('allow', list)], // The allowed subjects; an empty list is refused.
    ['deny', set('deny', list)], // Takes precedence over `allow`.
  ]);
  return (reading) => {
    const draft: Draft<SubjectRules> = {};
    if (reading.value.kind === 'map') readSection(reading.value, lists, draft, reading.problems, `${reading.name}.`);
    else draft.allow = list(reading);
    return { allow: draft.allow, deny: draft.deny ?? [] };
  };
}

const responseSection = section<Draft<ResponseOptions>>([
  /** Most replies to one request. */
  ['max max_msgs max_messages max_responses', set('max', integer({ min: Number.MIN_SAFE_INTEGER }))],
  /** Time limit for the replies. */
  ['expires expiration ttl', set('expiresMs', duration({ min: Number.MIN_SAFE_INTEGER }))],
]);

function responses(draft: Draft<PermissionOptions>, { name, value, position, problems }: Reading): void {
  if (value.kind === 'boolean') {
    draft.responses = value.value ? DEFAULT_RESPONSES : undefined;
  } else if (value.kind === 'map') {
    draft.responses = responseOptions(readResponses({ name, value, position, problems }));
  } else {
    problems.error(position, 'error parsing response permissions, expected a boolean or a map');
  }
}

/** 0 means the default, and a negative number no limit. */
export function responseOptions({ max = 0, expiresMs = 0 }: Partial<ResponseOptions>): ResponseOptions {
  return {
    max: max < 0 ? UNLIMITED : max || DEFAULT_RESPONSES.max,
    expiresMs: expiresMs < 0 ? UNLIMITED : expiresMs || DEFAULT_RESPONSES.expiresMs,
  };
}

/** A user with `allow_responses` may publish only answers, unless other subjects are allowed explicitly. */
export function withResponses({ publish, subscribe, responses: answers }: PermissionOptions): PermissionOptions {
  const isOpen = answers === undefined || publish.allow !== undefined;
  return { publish: isOpen ? publish : { ...publish, allow: [] }, subscribe, responses: answers };
}

function readResponses({ name, value, problems }: Reading): Draft<ResponseOptions> {
  const draft: Draft<ResponseOptions> = {};
  if (value.kind === 'map') readSection(value, responseSection, draft, problems, `${name}.`);
  return draft;
}

const permissionSection = section<Draft<PermissionOptions>>([
  ['pub publish import', set('publish', rules(false))], // A subject, a list, or `{ allow, deny }`.
  /**
   * A subject, a list, or `{ allow, deny }`. `"subject queue"` applies only to members of that queue group, whose name
   * may have wildcards.
   */
  ['sub subscribe export', set('subscribe', rules(true))],
  /** Received requests may be answered; a switch, or see below. */
  ['publish_allow_responses allow_responses allow_response', responses],
]);

const ANYTHING: SubjectRules = { allow: undefined, deny: [] };

export const permissions: Reader<PermissionOptions> = ({ name, value, position, problems }) => {
  if (value.kind !== 'map') {
    problems.error(position, `Expected permissions to be a map/struct, got ${kindName(value.kind)}`);
    return undefined;
  }
  const draft: Draft<PermissionOptions> = {};
  readSection(value, permissionSection, draft, problems, `${name}.`);
  const { publish = ANYTHING, subscribe = ANYTHING, responses: answers } = draft;
  const read = withResponses({
    publish: ignoringEmpty(publish),
    subscribe: ignoringEmpty(subscribe),
    responses: answers,
  });
  for (const side of ['publish', 'subscribe'] as const) {
    const { allow, deny } = read[side];
    if (draft[side]?.allow?.length !== 0 || allow !== undefined || deny.includes('>')) continue;
    problems.error(
      position,
      `${name}.${side}: an empty list of allowed subjects is ambiguous: write allow: ">" for all, or deny: ">" for none`,
    );
  }
  return read;
};

/** An empty list of allowed subjects is accepted only where other rules decide, so it has no effect. */
function ignoringEmpty({ allow, deny }: SubjectRules): SubjectRules {
  return { allow: allow?.length === 0 ? undefined : allow, deny };
}
