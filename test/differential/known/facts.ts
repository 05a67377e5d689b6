/**
 * Questions that the rules for known differences ask of the evidence: what a mismatch is about, and what happened to
 * the stream before.
 */
import { isSubjectSubset } from '../../../src/base/matching/subjects.ts';
import type { Mismatch } from '../comparison.ts';
import { errorCodeOf, type Json, type Step, type StepOf } from '../program.ts';
import type { ConsumerView } from '../state.ts';
import type { Evidence, PastStep } from './rule.ts';

export type PastStepOf<Kind extends Step['kind']> = PastStep & { readonly step: StepOf<Kind> };

/** The steps of these kinds that succeeded, including the current one. */
export function done<Kind extends Step['kind']>(evidence: Evidence, ...kinds: Kind[]): PastStepOf<Kind>[] {
  const isWanted = (each: PastStep): each is PastStepOf<Kind> => (kinds as string[]).includes(each.step.kind);
  return [...evidence.past, evidence].filter(isWanted).filter(({ answer }) => errorCodeOf(answer) === undefined);
}

/** Both answers to the published message that the mismatch is about. */
export function answersToMessage(
  { path }: Pick<Mismatch, 'path'>,
  { of, step, answer, theirAnswer }: Evidence,
): (Json | undefined)[] {
  if (of !== 'answer' || step.kind !== 'publish') return [];
  return [answer, theirAnswer].map((answers) => (answers as readonly Json[])[parseInt(path)]);
}

/** Our consumer, if the mismatch is about such a member of its state. */
export function consumerAt({ path }: Mismatch, { of, after }: Evidence, member: RegExp): ConsumerView | undefined {
  const [part, name = '', ...rest] = path.split('.');
  return of === 'state' && part === 'consumers' && member.test(rest.join('.')) ? after.consumers[name] : undefined;
}

/** Our consumer, if the mismatch is in the messages that it delivered. */
export function puller({ of, step, before }: Evidence): ConsumerView | undefined {
  return of === 'answer' && (step.kind === 'pull' || step.kind === 'ack') ? before.consumers[step.name] : undefined;
}

/** True if the mismatch is about which messages the stream holds, or how many of them a consumer has left. */
export function isAboutContents({ path }: Mismatch, { of }: Evidence): boolean {
  return of === 'state' && /^stream\.state\.(?!last_seq|consumer_count)|\.num_pending$/.test(path);
}

export function filtersOf(config: Json): readonly string[] {
  return (config['filter_subjects'] ?? [config['filter_subject'] ?? '>']) as readonly string[];
}

export function matches({ config }: Pick<ConsumerView, 'config'>, subject: string): boolean {
  return filtersOf(config).some((filter) => isSubjectSubset(subject, filter.replace(/^p\w+/, '~')));
}

/** The steps that changed the consumer's filter. */
export function filterChanges(name: string, evidence: Evidence): PastStepOf<'consumer'>[] {
  return done(evidence, 'consumer').filter(({ step, before, answer }) => {
    const former = before.consumers[name];
    return (
      step.name === name && former !== undefined && filtersOf(former.config).join() !== filtersOf(answer as Json).join()
    );
  });
}

export interface StoredMessage {
  readonly seq: number;
  readonly subject: string;
}

/** The messages that our stream holds in `state`, as the answers to publishes tell. */
export function storedMessages(evidence: Evidence, { stream } = evidence.after): StoredMessage[] {
  if (stream === undefined) return [];
  const { config, state } = stream;
  const deleted = (state['deleted'] ?? []) as readonly number[];
  const isStored = (seq: number): boolean =>
    seq > 0 && seq >= state.first_seq && seq <= state.last_seq && !deleted.includes(seq);
  return done(evidence, 'publish').flatMap(({ step, answer }) =>
    step.messages.flatMap(({ subject }, at) => {
      const { seq, duplicate } = (answer as readonly Json[])[at] as { readonly seq: number; readonly duplicate?: true };
      if (duplicate === true || !isStored(seq)) return [];
      return [{ seq, subject: 'subject_transform' in config ? subject.replace('.c.', '.d.') : subject }];
    }),
  );
}

/** True if the stream holds no message for the consumer after the lower of the two sequences, up to the higher. */
export function hasNoMessageBetween(consumer: ConsumerView, one: number, other: number, evidence: Evidence): boolean {
  const isBetween = (seq: number): boolean => seq > Math.min(one, other) && seq <= Math.max(one, other);
  return !storedMessages(evidence).some(({ seq, subject }) => isBetween(seq) && matches(consumer, subject));
}

/** Number of stored messages for the consumer after `seq`. */
export function countAfter(consumer: ConsumerView, seq: number, evidence: Evidence): number {
  return storedMessages(evidence).filter((message) => message.seq > seq && matches(consumer, message.subject)).length;
}

export function isRollup(step: Step): boolean {
  return step.kind === 'publish' && step.messages.some(({ headers }) => headers?.['Nats-Rollup'] !== undefined);
}

/** True if the consumer had delivered messages when its filter was changed. */
export function changedFilterAfterDelivery(name: string, evidence: Evidence): boolean {
  return filterChanges(name, evidence).some(({ before }) => before.consumers[name]!.delivered.consumer_seq > 0);
}
