/**
 * A consumer's leader works on a copy of the state, ahead of the log. Whenever it has nothing left to record, the two
 * must be equal. Otherwise the next leader would go on from another state than the clients have seen.
 */
import { NOT_RECEIVED } from '../../../src/consumer/acks/ack-pending.ts';
import type { ConsumerSet } from '../../../src/consumer/index.ts';
import type { Ledger } from '../../../src/consumer/state/ledger.ts';
import type { ReplicatedConsumer } from '../../../src/consumer/state/replicated-state.ts';
import type { History } from '../history.ts';
import { privateOf } from '../probed.ts';
import { difference, type MayDiffer, pictureOf } from './picture.ts';

/** Comparing after each entry would cost more than the rest of a run. */
const ENTRIES_PER_COMPARISON = 4;
/** The fields that only the log keeps, or only the leader. */
const APART = [
  'waiting',
  'lastDeliveryUs',
  'lastAckUs',
  'initial',
  'sentTimes',
  'messageUs',
  'lastDelivery',
  'skippedBelow',
  'custody',
  'plainAcksThrough',
];
/**
 * The ack wait of an attempt that is recorded first begins only when it is sent. And the log may have a removal before
 * an ack that the leader has had first, and then raises the floor later.
 */
const MAY_LEAD = ['deliveredMs', 'floorStreamSeq', 'floorConsumerSeq'];

/** Each side derives these from its pending messages when it first needs them. */
const DERIVED = ['firstDeliveries', 'highestDelivered'];

const NOT_COPIED = [...DERIVED, 'initial', 'sentTimes'];

const mayDiffer: MayDiffer = (field, ahead, logged) =>
  APART.includes(field) ||
  (DERIVED.includes(field) && logged === undefined) ||
  (field === 'deliveringNodes' && ahead === NOT_RECEIVED) ||
  (MAY_LEAD.includes(field) && Number(ahead ?? 0) >= Number(logged ?? 0));

export function watchLedgers(consumers: ConsumerSet, history: History): void {
  const applyProgress = consumers.applyProgress.bind(consumers);
  let entries = 0;
  consumers.applyProgress = (body, context) => {
    applyProgress(body, context);
    const { term } = consumers;
    if (term === undefined || ++entries % ENTRIES_PER_COMPARISON !== 0) return;
    const isRecording = (consumer: object): boolean =>
      (['#dirty', '#inFlight'] as const).some((name) => (privateOf(term.recorder, name) as Set<object>).has(consumer));
    for (const consumer of (privateOf(term, '#consumers') as Map<unknown, object>).values()) {
      const { ledger } = privateOf(consumer, '#core') as { ledger: Ledger };
      checkCopy(ledger.replicated, history);
      if (isRecording(consumer) || ledger.unconfirmed || ledger.state.config.direct) continue;
      const found = differenceIn(ledger);
      history.check(
        found === undefined,
        () => `the leader of ${ledger.state.name} has recorded all, and in the log${found}`,
      );
      history.count('ledgers compared');
    }
  };
}

function differenceIn({ state, replicated }: Ledger): string | undefined {
  // The log may have a purge before the first deferral, and the leader after it. Clients see the floor in both cases.
  const isBelowFloor: MayDiffer = (field, ahead, logged) =>
    field === 'highestDelivered' && Math.max(Number(ahead ?? 0), Number(logged)) <= replicated.floorStreamSeq;
  return difference(pictureOf(state), pictureOf(replicated), (...pair) => mayDiffer(...pair) || isBelowFloor(...pair));
}

/** The next leader would begin with this copy. */
function checkCopy(state: ReplicatedConsumer, history: History): void {
  const found = difference(pictureOf(state.clone()), pictureOf(state), (field) => NOT_COPIED.includes(field));
  history.check(found === undefined, () => `a new leader copies the state of ${state.name}, and in the log${found}`);
}
