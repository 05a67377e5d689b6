/** Compares the outcome of a probe message with what the routing model expects. */
import { areCopies, deadLetterCopies, type Difference, type Expectation, expectation, linkedWith } from './model.ts';
import { apiOf, type Call, FORBIDDEN, type Place, type Probe, type Receiver, type World } from './topology.ts';

/** The outcome of one message or call. */
export interface Outcome {
  /** Each `receiver subject`. */
  readonly deliveries: string[];
  answers: number;
  noResponders: number;
  /** The accounts in which a server has published on a subject that the sender has named. */
  readonly answeredIn: Place[];
}

export type Wanted = Omit<Expectation, 'subject' | 'hasExactInterest' | 'mayHaveExactInterest'>;

const NOTHING: Wanted = {
  copies: [],
  answers: { least: 0, most: 0 },
  responder: 'unknown',
  answeredIn: new Set(),
  differences: new Set(),
};

/** Name of the stream that a mirror or source probe creates. */
export const COPY = 'COPY';

/** Returns the subject under which the feed stores the messages of a probe. */
export function feedSubject(kind: Probe['kind']): string {
  return `feed.${kind}`;
}

export function wantedOf(world: World, probe: Probe): Wanted {
  if ('prefix' in probe) return wantedOfCall(world, probe);
  if ('feed' in probe) {
    const {
      owner: { place },
      pushesTo,
      republishesTo,
    } = probe.feed;
    const sending =
      probe.kind === 'push' ? { subject: pushesTo, storedAs: feedSubject('push') } : { subject: republishesTo };
    const expected = expectation(world, { place, byClient: false, ...sending });
    const isSent = probe.kind === 'republish' || expected.hasExactInterest;
    const unsure = expected.mayHaveExactInterest ? expected.copies.map((copy) => ({ ...copy, isOptional: true })) : [];
    return { ...NOTHING, copies: isSent ? expected.copies : unsure, differences: expected.differences };
  }
  const { client, subject, kind } = probe;
  if (kind === 'deadLetter') return { ...NOTHING, copies: deadLetterCopies(world, client.place, subject) };
  const expected = expectation(world, { place: client.place, subject, byClient: true });
  // The events of a trace stay with the sender, also if it may not send the message.
  const traced = { ...NOTHING, answeredIn: linkedWith(world, [client.place]) };
  if (client.isRestricted && expected.subject === FORBIDDEN) return traced;
  return kind === 'request' ? expected : { ...traced, copies: expected.copies, differences: expected.differences };
}

/** A call gets one answer if it reaches the API of the feed. A pull gets a second one, to its ack. */
function wantedOfCall(world: World, { kind, feed, client, prefix }: Call): Wanted {
  const differences = new Set<Difference>();
  const reaches = (from: Receiver['client'], subject: string, to: Receiver['client'], filter: string): boolean => {
    const receivers = [{ name: 'callee', kind: 'subscriber', client: to, filter, queue: undefined } as const];
    const expected = expectation({ ...world, receivers }, { place: from.place, subject, byClient: true });
    for (const difference of expected.differences) differences.add(difference);
    return expected.responder === 'yes';
  };
  const { owner, name } = feed;
  const answeredIn = linkedWith(world, [client.place]);
  if (!reaches(client, `${prefix}.CALL`, owner, `${apiOf(owner.place)}.>`))
    return { ...NOTHING, answeredIn, differences };
  if (kind === 'mirror' || kind === 'source') {
    if (client.place.site.isReference && prefix === apiOf(client.place)) differences.add('ownDomain');
    const copy = { takers: [`${COPY} ${feedSubject(kind)}`], isOptional: false };
    return { ...NOTHING, copies: reaches(owner, 'copy.x', client, 'copy.>') ? [copy] : [], differences };
  }
  const answers = kind === 'pull' && reaches(client, `$JS.ACK.${name}.x`, owner, '$JS.ACK.>') ? 2 : 1;
  return { copies: [], answers: { least: answers, most: answers }, responder: 'yes', answeredIn, differences };
}

export function agrees({ deliveries, answers, noResponders, answeredIn }: Outcome, wanted: Wanted): boolean {
  if (!answeredIn.every((place) => wanted.answeredIn.has(place))) return false;
  if (wanted.responder !== 'unknown' && noResponders !== (wanted.responder === 'no' ? 1 : 0)) return false;
  return answers >= wanted.answers.least && answers <= wanted.answers.most && areCopies(deliveries, wanted.copies);
}
