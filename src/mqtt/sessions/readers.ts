/**
 * Checks the permissions of an MQTT user: to subscribe to a topic filter, to receive a message, and to take over the
 * session of another user.
 */
import { byteString } from '../../base/text/byte-string.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import { type Filter, isHiddenFrom, isStored, OWN_PREFIX, type SessionRecord } from '../core/index.ts';
import type { Identity } from '../../server/index.ts';
import { mayPublish } from '../../router/index.ts';

export function maySubscribe({ permissions }: Identity, { subjects, group }: Filter): boolean {
  return subjects.every(
    (subject) =>
      !subject.startsWith(OWN_PREFIX) &&
      permissions?.maySubscribe(byteString(subject), group && byteString(group)) !== false,
  );
}

/** Whether the deny rules, and the rule for `$` topics, let a message pass through a permitted filter. */
export function mayReceive({ permissions }: Identity, filter: Filter, subject: string): boolean {
  return (
    !isHiddenFrom(filter, subject) &&
    permissions?.mayReceive?.(byteString(subject), filter.group && byteString(filter.group)) !== false
  );
}

export interface Handover {
  /** The present rights of the session's last user, and those of the user that wants it. */
  readonly from: Identity;
  readonly to: Identity;
}

/** True if the new user may use all of the session that the last one may, so that no message is lost by the change. */
export function mayTakeOver({ filters, will }: SessionRecord, users: Handover): boolean {
  const { from, to } = users;
  const denied = to.permissions?.options?.subscribe.deny ?? [];
  // A rule with a blank is about queue groups, whose messages stay for other members.
  const hidden = denied.filter(
    (rule) => !/\s/.test(rule) && from.permissions?.mayReceive?.(byteString(rule), undefined) !== false,
  );
  const losesMessages = (filter: Filter): boolean =>
    isStored(filter) && filter.subjects.some((subject) => hidden.some((rule) => subjectsCollide(rule, subject)));
  return (
    filters.every((filter) => !maySubscribe(from, filter) || (maySubscribe(to, filter) && !losesMessages(filter))) &&
    (will === undefined || mayTakeOverMessage(will.message, users))
  );
}

/** True if the new user may take over a message that the session has yet to publish. */
export function mayTakeOverMessage({ subject }: { readonly subject: string }, { from, to }: Handover): boolean {
  const bytes = Buffer.from(subject);
  return !mayPublish(from, bytes) || mayPublish(to, bytes);
}
