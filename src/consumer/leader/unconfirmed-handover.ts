/**
 * Passes the unconfirmed deliveries of ordered push consumers (state/unconfirmed-deliveries.ts) to the next leader in an
 * orderly handover, so that it doesn't repeat them. After a repeat, a client library replaces its consumer with one that
 * starts at a sequence, and a list of a bucket's keys then contains old revisions.
 *
 * It is not enough that the reader's node drops repeats (router/received-series.ts). That node can't vouch for a reader
 * beyond a leaf link. And if a delivered message has left the stream, a leader that starts from the log gives the later
 * ones other consumer sequences, which the library takes for a gap.
 *
 * The log doesn't get these deliveries, because they may still be in a socket that is about to close. The next leader
 * takes them over as unconfirmed, and so repeats them if the subscriber leaves and returns. If any step here fails, it
 * starts from the log.
 */
import { nextSlice } from '../../base/concurrency/slices.ts';
import { NODE_SEPARATOR } from '../../base/delivery/delivery-stamp.ts';
import type { Runtime } from '../../base/runtime.ts';
import { byteString } from '../../base/text/byte-string.ts';
import { orderedKind } from '../config/ordered-consumer.ts';
import { NEXT_TERM_MS } from '../time-limits.ts';
import type { DeliveringNodePort, DeliveryTarget, Outlet, SentPosition } from '../types.ts';
import type { Consumer } from './consumer.ts';

/** A follower opens a target for each position of a call, in one turn. */
const POSITIONS_PER_CALL = 1024;
/** A position with this consumer sequence only asks a follower to watch the subscriber. */
const WATCH_ONLY = 0;

/** Tells the `voters` how far the consumers have sent. Call it once they begin no further delivery. */
export async function passOnUnconfirmed(
  consumers: Iterable<Consumer>,
  handover: { port: DeliveringNodePort; runtime: Runtime; term: number; voters: readonly string[] },
): Promise<void> {
  const { port, runtime, term, voters } = handover;
  const readers = [...consumers].filter(hasUnconfirmed).map((consumer) => {
    const { ledger, pushDeliveringNodes } = consumer.core;
    const { id, config, deliveredConsumerSeq: consumerSeq, deliveredStreamSeq: seq } = ledger.state;
    const position = { consumerId: id, subject: config.deliverSubject, consumerSeq, seq };
    return { consumer, ledger, position, deliveringNodes: pushDeliveringNodes.split(NODE_SEPARATOR) };
  });
  if (readers.length === 0) return;
  // The last messages leave at the end of this turn. They must reach the readers' nodes before the next leader's do.
  await nextSlice(runtime);
  const reached = await port.reachedNodes(new Set(readers.flatMap(({ deliveringNodes }) => deliveringNodes)));
  let followers = voters;
  const passOn = async (positions: readonly SentPosition[]): Promise<void> => {
    for (let at = 0; at < positions.length; at += POSITIONS_PER_CALL)
      followers = await port.passOn(followers, term, positions.slice(at, at + POSITIONS_PER_CALL));
  };
  const hasStayed = ({ consumer, ledger }: (typeof readers)[number]): boolean =>
    consumer.core.ledger === ledger && isBeingRead(consumer);
  const offered = readers.filter(
    (reader) => hasStayed(reader) && reader.deliveringNodes.every((each) => reached.has(each)),
  );
  // This node watches the subscribers until the followers do. So a follower gets the positions only after it has answered.
  await passOn(offered.map(({ position }) => ({ ...position, consumerSeq: WATCH_ONLY })));
  await passOn(offered.filter(hasStayed).map(({ position }) => position));
}

function hasUnconfirmed(consumer: Consumer): boolean {
  const { core, config } = consumer;
  return core.ledger.unconfirmed && isBeingRead(consumer) && orderedKind(config) === 'push';
}

/** False also if the subscriber has been away, so that the deliveries must be repeated. */
function isBeingRead({ core }: Consumer): boolean {
  return core.pushActive && !core.draining && !core.owesRepeat;
}

interface Offer {
  readonly term: number;
  position: SentPosition;
  readonly target: DeliveryTarget;
  readonly arrivals: number | undefined;
}

function isUnchanged({ target, arrivals }: Offer): boolean {
  return target.interested && target.arrivals === arrivals;
}

/** The positions that a follower has got from its leader. Each holds only as long as its subscriber stays. */
export class OfferedPositions {
  /** By the consumer's id. */
  readonly #offers = new Map<number, Offer>();
  readonly #outlet: Outlet;
  readonly #runtime: Runtime;

  constructor(outlet: Outlet, runtime: Runtime) {
    this.#outlet = outlet;
    this.#runtime = runtime;
  }

  /** Keeps the positions that the leader of `term` has sent, until the next term must have begun. */
  keep(term: number, positions: readonly SentPosition[]): void {
    const offers: Offer[] = [];
    for (const position of positions) {
      const watched = this.#offers.get(position.consumerId);
      if (position.consumerSeq === WATCH_ONLY) offers.push(this.#watch(term, position));
      else if (watched?.term === term) watched.position = position;
    }
    if (offers.length === 0) return;
    const expiry = this.#runtime.after(NEXT_TERM_MS, () => {
      for (const offer of offers) this.#drop(offer);
    });
    expiry.unref?.();
  }

  /** Removes and returns the position at which the leader of the term before `term` has left the consumer. */
  take(consumerId: number, term: number): SentPosition | undefined {
    const offer = this.#offers.get(consumerId);
    if (offer === undefined) return undefined;
    const holds = offer.term === term - 1 && offer.position.consumerSeq !== WATCH_ONLY && isUnchanged(offer);
    this.#drop(offer);
    return holds ? offer.position : undefined;
  }

  #watch(term: number, position: SentPosition): Offer {
    const onChange = (): void => {
      if (!isUnchanged(offer)) this.#drop(offer);
    };
    const options = { queue: undefined, wildcards: false, onChange };
    const target = this.#outlet.openTarget(byteString(position.subject), options);
    const offer = { term, position, target, arrivals: target.arrivals };
    this.#offers.get(position.consumerId)?.target.close();
    this.#offers.set(position.consumerId, offer);
    onChange();
    return offer;
  }

  #drop(offer: Offer): void {
    if (this.#offers.get(offer.position.consumerId) !== offer) return;
    this.#offers.delete(offer.position.consumerId);
    offer.target.close();
  }
}
