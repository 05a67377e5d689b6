/**
 * Decides which pull requests may be served under a consumer's priority policy. The pin of a pinned client is
 * replicated, and takes effect only once it is recorded: so two clients are never pinned at once, not even during a
 * change of leader.
 */
import type { ConsumerEffects } from '../core/effects.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { MessageSource } from '../delivery/message-source.ts';
import type { Ledger } from '../state/ledger.ts';
import type { PullRequestGroup } from './pull-request.ts';
import { randomToken } from '../../base/text/random-token.ts';
import { badRequest, PIN_ID_MISMATCH } from './status-messages.ts';
import type { ConsumerConfig, PriorityGroupState } from '../types.ts';
import type { WaitingPull } from './waiting-pull.ts';

const PIN_ID_LENGTH = 22;
const MAX_PRIORITY = 9;
/** Rank of requests without a priority: after all others. */
const NO_PRIORITY = MAX_PRIORITY + 1;

/**
 * `pass`: other requests come first. `wait`: no request is served now. `stale`: the request names a pin that has ended.
 */
export type PriorityVerdict = 'serve' | 'pass' | 'wait' | 'stale';

/** Status that refuses the request at once; undefined if it is acceptable. */
export function groupRefusal(config: ConsumerConfig, pinId: string, group: PullRequestGroup): Buffer | undefined {
  const { priorityPolicy, priorityGroups } = config;
  if ((group.minPending !== 0 || group.minAckPending !== 0) && priorityPolicy !== 'overflow') {
    return badRequest('Not a Overflow Priority consumer');
  }
  if (group.id !== '' && priorityPolicy !== 'pinned_client') {
    return badRequest('Not a Pinned Client Priority consumer');
  }
  if (group.priority < 0 || group.priority > MAX_PRIORITY) return badRequest('Priority must be between 0 and 9');
  if (priorityPolicy === 'none') return undefined;
  if (group.name === '') return badRequest('Priority Group missing');
  if (!priorityGroups.includes(group.name)) return badRequest('Invalid Priority Group');
  return group.id !== '' && pinId !== '' && group.id !== pinId ? PIN_ID_MISMATCH : undefined;
}

export class PriorityRule {
  readonly #environment: CoreEnvironment;
  readonly #effects: ConsumerEffects;
  readonly #ledger: Ledger;
  readonly #source: MessageSource;
  /** True while the current pin is not recorded yet. */
  #unrecorded = false;
  /** True while the current pin is part of the progress entry being replicated. */
  #inEntry = false;
  /** When the pin ends, unless the client renews it. */
  dueMs = Infinity;

  constructor(
    environment: CoreEnvironment,
    effects: ConsumerEffects,
    { ledger, source }: { readonly ledger: Ledger; readonly source: MessageSource },
  ) {
    this.#environment = environment;
    this.#effects = effects;
    this.#ledger = ledger;
    this.#source = source;
    // An earlier leader set the pin, and this node doesn't know when it was last renewed.
    if (this.#pins() && this.pinId !== '') this.renew();
  }

  get pinId(): string {
    return this.#ledger.state.pin.id;
  }

  #config(): ConsumerConfig {
    return this.#ledger.state.config;
  }

  /** The first priority group. All groups share its pin. */
  #group(): string {
    return this.#config().priorityGroups[0] ?? '';
  }

  #pins(): boolean {
    return this.#config().priorityPolicy === 'pinned_client';
  }

  /** State of the first group, the only one that consumer info shows. */
  get state(): PriorityGroupState | undefined {
    if (this.#config().priorityPolicy === 'none') return undefined;
    const { id, sinceUs } = this.#ledger.state.pin;
    return { group: this.#group(), pinId: id, pinnedUs: id === '' ? undefined : sinceUs };
  }

  /** Rank of a request in the queue: lower ranks are served first, equal ones in order of arrival. */
  rankOf(group: PullRequestGroup | undefined): number {
    if (this.#config().priorityPolicy !== 'prioritized') return 0;
    return group?.priority ?? NO_PRIORITY;
  }

  judge(request: WaitingPull): PriorityVerdict {
    switch (this.#config().priorityPolicy) {
      case 'none':
      case 'prioritized':
        return 'serve';
      case 'overflow':
        return this.#overflows(request.group) ? 'serve' : 'pass';
      case 'pinned_client':
        return this.#judgePinned(request);
    }
  }

  /** True if `judge` would let the request be served, now or once its pin is recorded. Changes nothing. */
  allows(request: WaitingPull): boolean {
    return this.#pins() ? this.pinId === '' || request.pinId === this.pinId : this.judge(request) === 'serve';
  }

  /** A request was accepted. If it names the current pin, the pin is renewed. */
  admitted(group: PullRequestGroup | undefined): void {
    if (this.#pins() && this.pinId !== '' && group?.id === this.pinId) this.renew();
  }

  /**
   * A request has ended. A client learns its pin from its first message, so a pin that was made for this request ends as
   * well if it got none: no client could name that pin, and all would wait for its timeout.
   */
  ended({ pinId, group, delivered }: WaitingPull): void {
    if (pinId === '' || pinId !== this.pinId || group?.id === pinId || delivered > 0) return;
    if (this.#unrecorded) this.#endPin();
    else this.unpin('timeout');
    this.#effects.mayDeliver = true;
  }

  beforeRecord(): void {
    this.#inEntry = this.#unrecorded;
  }

  afterRecord(): void {
    if (!this.#inEntry) return;
    this.#inEntry = false;
    this.#unrecorded = false;
    this.#effects.advise({ kind: 'pinned', group: this.#group(), pinId: this.pinId });
  }

  /** Gives the pinned client another `priority_timeout` to send its next request. */
  renew(): void {
    const { priorityTimeoutMs } = this.#config();
    this.dueMs = priorityTimeoutMs > 0 ? Math.ceil(this.#environment.nowMs() + priorityTimeoutMs) : Infinity;
  }

  unpin(reason: 'timeout' | 'admin'): void {
    this.#endPin();
    this.#effects.advise({ kind: 'unpinned', group: this.#group(), reason });
  }

  /** The configuration changed: ends the pin if the policy no longer uses one. */
  configured(): void {
    if (!this.#pins()) this.#endPin();
  }

  #endPin(): void {
    this.dueMs = Infinity;
    if (this.pinId !== '') this.#pin('');
  }

  #overflows(group: PullRequestGroup | undefined): boolean {
    if (group === undefined) return true;
    const { minPending, minAckPending } = group;
    if (minPending <= 0 && minAckPending <= 0) return true;
    const manyPending = minPending > 0 && this.#numPending() >= minPending;
    return manyPending || (minAckPending > 0 && this.#ledger.state.pending.size >= minAckPending);
  }

  /** Number of undelivered messages, including the one about to be delivered. */
  #numPending(): number {
    const { state, redelivery } = this.#ledger;
    return this.#source.numPending() + state.numDeferred + (redelivery.size > 0 ? 1 : 0);
  }

  #judgePinned(request: WaitingPull): PriorityVerdict {
    const { group } = request;
    if (this.pinId === '') {
      // A request without a group can't be pinned. The reference server serves it all the same.
      if (group === undefined) return 'serve';
      if (request.pinId !== '') return 'stale';
      this.renew();
      this.#pin(randomToken(this.#environment.runtime, PIN_ID_LENGTH));
      request.pinId = this.pinId;
    }
    if (request.pinId === this.pinId) return this.#unrecorded ? 'wait' : 'serve';
    return request.pinId === '' ? 'pass' : 'stale';
  }

  #pin(id: string): void {
    this.#unrecorded = id !== '';
    this.#inEntry = false;
    this.#ledger.pin(id, this.#environment.runtime.wallUs());
    this.#effects.record(0);
  }
}
