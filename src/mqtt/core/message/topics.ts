/**
 * Converts between MQTT topics and NATS subjects. Levels become tokens; an empty level is the token `/`, and a dot
 * within a level is `//`.
 *
 * Differs from the reference server for what a token can't hold. White space, and a whole level `*` or `>`, are written
 * as `/%20`, `/%2A` and so on, which no other topic produces. A subject's `+` and `#` arrive as `%2B` and `%23`.
 */
import { widestFilters } from '../../../base/matching/subjects.ts';

const SLASH = 0x2f;
const DOT = 0x2e;
const DOLLAR = 0x24;
export const SHARE_PREFIX = '$share/';
/** The broker's own subjects begin with this. Devices neither publish to them nor receive them. */
export const OWN_PREFIX = '$MQTT.';

/** 1 for each ASCII character that is the same in a topic and in a subject. */
const ORDINARY = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte > 0x20 && byte < 0x7f && !'./+#*>'.includes(String.fromCharCode(byte)) ? 1 : 0,
);

/**
 * Copies source[start, end) to `target` with `from` replaced by `to`, if it consists of non-empty parts of ordinary
 * characters. Returns where the copy ends, or -1 if the full mapping is needed.
 */
function copyOrdinary(
  target: Buffer,
  at: number,
  source: Buffer,
  start: number,
  end: number,
  from: number,
  to: number,
): number {
  let next = at;
  let isPartEmpty = true;
  for (let position = start; position < end; position++) {
    const byte = source[position]!;
    if (ORDINARY[byte] === 1) target[next++] = byte;
    else if (byte === from && !isPartEmpty) target[next++] = to;
    else return -1;
    isPartEmpty = byte === from;
  }
  return isPartEmpty ? -1 : next;
}

/** Writes the subject of an ordinary topic. Returns where it ends, or -1 if `subjectOfTopic` is needed. */
export function writeOrdinarySubject(target: Buffer, at: number, topic: Buffer, start: number, end: number): number {
  return topic[start] === DOLLAR ? -1 : copyOrdinary(target, at, topic, start, end, SLASH, DOT);
}

/** Writes the topic of an ordinary subject. Returns where it ends, or -1 if `topicOfSubject` is needed. */
export function writeOrdinaryTopic(target: Buffer, at: number, subject: Buffer, start: number, end: number): number {
  return subject[start] === DOLLAR ? -1 : copyOrdinary(target, at, subject, start, end, DOT, SLASH);
}

export function percentEncoded(text: string): string {
  return Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&');
}

function tokenOfLevel(level: string): string {
  if (level === '') return '/';
  return level.replace(/[. \t\r\n\f\x7f]|^[*>]$/g, (found) => (found === '.' ? '//' : `/${percentEncoded(found)}`));
}

function levelOfToken(token: string): string {
  if (token === '/') return '';
  return token.replace(/\/\/|\/%(?:20|09|0[ACD]|7F|2A|3E)|[+#\0]/g, (found) => {
    if (found === '//') return '.';
    return found.length === 1 ? percentEncoded(found) : decodeURIComponent(found.slice(1));
  });
}

/** Whether the topic consists of non-empty levels of ordinary characters. */
function isOrdinaryTopic(topic: string): boolean {
  let isLevelEmpty = true;
  for (let at = 0; at < topic.length; at++) {
    const code = topic.charCodeAt(at);
    if (code === SLASH ? isLevelEmpty : ORDINARY[code] !== 1) return false;
    isLevelEmpty = code === SLASH;
  }
  return !isLevelEmpty;
}

/** Undefined: it is no valid topic name. */
export function subjectOfTopic(topic: string): string | undefined {
  if (isOrdinaryTopic(topic)) return topic.replaceAll('/', '.');
  if (topic === '' || topic.includes('+') || topic.includes('#')) return undefined;
  return topic.split('/').map(tokenOfLevel).join('.');
}

export function topicOfSubject(subject: string): string {
  return /[/+#\0]/.test(subject) ? subject.split('.').map(levelOfToken).join('/') : subject.replaceAll('.', '/');
}

export interface ParsedFilter {
  /** One subject, or two for a filter that ends in `/#`, which includes its parent. */
  readonly subjects: readonly string[];
  /** Name of the queue group of a shared subscription. */
  readonly group: string | undefined;
}

/** Undefined: it is no valid filter. */
export function parseFilter(filter: string): ParsedFilter | undefined {
  const levels = filter.split('/');
  const share = filter.startsWith(SHARE_PREFIX) ? levels.splice(0, 2)[1]! : undefined;
  if (share === '' || /[+#]/.test(share ?? '') || levels.join('/') === '') return undefined;
  const isValid = levels.every(
    (level, at) => level === '+' || (level === '#' ? at === levels.length - 1 : !/[+#]/.test(level)),
  );
  if (!isValid) return undefined;
  const subject = levels.map((level) => (level === '+' ? '*' : level === '#' ? '>' : tokenOfLevel(level))).join('.');
  return {
    subjects: subject.endsWith('.>') ? [subject, subject.slice(0, -2)] : [subject],
    group: share?.replace(/[ \t\r\n\f]/g, percentEncoded),
  };
}

/** The filter that `parseFilter` turns into this subject. */
export function filterOfSubject(subject: string): string {
  const levels = subject.split('.').map((token) => (token === '*' ? '+' : token === '>' ? '#' : levelOfToken(token)));
  return levels.join('/');
}

/** Whether MQTT keeps a subject from a filter that matches it: `$` topics from a leading wildcard (§4.7.2). */
export function isHiddenFrom({ subjects }: ParsedFilter, subject: string): boolean {
  return subject.startsWith('$') && (subject.startsWith(OWN_PREFIX) || !subjects[0]!.startsWith('$'));
}

/** Leaves out each subject that another one includes, as a consumer demands of its filters. The result is sorted. */
export function widestSubjects(subjects: Iterable<string>): string[] {
  return widestFilters(subjects).sort();
}
