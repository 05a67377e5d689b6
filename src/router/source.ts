/**
 * The router's state for one sender, such as a connection or a link. It caches the mapping and the receivers of the
 * sender's last subject, since the next message often has the same.
 */
import type { DeliveryStamp } from '../base/delivery/delivery-stamp.ts';
import type { SeriesPosition } from '../base/delivery/series-position.ts';
import type { Message } from '../protocol/index.ts';
import type { AccountSubjects } from './account-subjects.ts';
import type { MatchedGroup, MatchResult } from './match/match-result.ts';
import { type Reach, type SenderKind, REACH_FROM } from './reach.ts';
import type { CompiledMapping, SubjectMappings } from './subject-mappings.ts';
import type { Receipts, Sender, Trace } from './subscription.ts';
import type { Publisher } from './types.ts';

/** The receivers for which another server has sent the current message to this one. */
export interface Choice {
  /** Whether receivers without a queue group are among them. */
  readonly plain: boolean;
  /** Whether a stream of the other server has captured the message, so that streams of this account must not. */
  readonly isStored?: boolean;
  /** Other nodes whose members of these queue groups have refused the message. */
  readonly refusedBy?: readonly string[];
  names(group: MatchedGroup): boolean;
}

const NO_GROUPS: Choice = { plain: true, names: () => false };
const PAST_STREAMS: Choice = { ...NO_GROUPS, isStored: true };

export class Source implements Sender {
  readonly account: AccountSubjects;
  /** Undefined: another node, or the server itself. */
  readonly publisher: Publisher | undefined;
  readonly isOwn: boolean;
  reach: Reach;
  /** Cluster of the spoke that sent the current message, over a link of any node. Empty: it came from no spoke. */
  spokeCluster: string;
  choice = NO_GROUPS;
  /** Records the way of the current message. Undefined for nearly all messages. */
  trace: Trace | undefined;
  /** Notes the receivers of the current message. Undefined for nearly all messages. */
  receipts: Receipts | undefined;
  /** Goes to other nodes with the current message, if a consumer delivers that. */
  stamp: DeliveryStamp | undefined;
  /** Defined if subscriptions that have had the current message must not get it again. It goes to other nodes too. */
  position: SeriesPosition | undefined;
  /** Mapping for the subject of the current message. Undefined: there is none. */
  mapping: CompiledMapping | undefined;
  /** Whether `mapping` has chosen to lose the current message. */
  isLost = false;
  #mappings: SubjectMappings | undefined;
  #match: MatchResult | undefined;

  /** A client's messages need a `PublishGate`. */
  constructor(sender: Exclude<SenderKind, 'client' | 'responder'>, account: AccountSubjects, publisher?: Publisher) {
    this.reach = REACH_FROM[sender];
    this.isOwn = (sender === 'server' || sender === 'vouched') && publisher === undefined;
    this.account = account;
    this.publisher = publisher;
    this.spokeCluster = publisher?.leaf?.spokeCluster ?? '';
  }

  /** From now on its messages pass the account's own streams by, because the sender gives them to those itself. */
  passingStreams(): this {
    this.choice = PAST_STREAMS;
    return this;
  }

  /** Begins the next message. `sameSubject`: the previous one had the same subject, so the facts about it are kept. */
  begin(message: Message, sameSubject: boolean): void {
    const { mappings } = this.account;
    if (sameSubject && this.mapping === undefined && mappings === this.#mappings) return;
    this.#match = undefined;
    if (sameSubject && mappings === this.#mappings) return;
    this.#mappings = mappings;
    this.mapping = this.reach.mapped === 'never' ? undefined : mappings?.find(message);
  }

  /** Returns the receivers of the current message, which `message` is after the mapping. */
  match(message: Message): MatchResult {
    if (this.#match === undefined || !this.account.isCurrent(this.#match)) {
      this.#match = this.account.match(message.addressBuffer, message.addressStart, message.addressEnd);
    }
    return this.#match;
  }
}
