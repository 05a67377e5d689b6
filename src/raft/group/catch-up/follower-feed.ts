/**
 * Loads old entries from disk for a follower that is behind, as fast as the flow control towards its node allows
 * (peer-flows.ts). It also reports the bytes that this group's leader has in flight to that flow control, and the
 * proposals that compete with a follower's catching up.
 */
import type { NodeId } from '../../../base/brand.ts';
import { NO_ITEMS } from '../../../base/collections/collections.ts';
import type { LoadRequest } from '../../core/effects.ts';
import type { Progress } from '../../core/progress.ts';
import type { GroupStorage } from '../../../storage/index.ts';
import { SILENT_MEMBER_MS } from '../../time-limits.ts';
import type { LogIndex } from '../../types.ts';
import type { Action } from '../actions.ts';
import type { GroupView } from '../group-view.ts';
import type { NodeView } from '../node-view.ts';
import { loadEntries } from '../record-access.ts';
import type { CatchUpShare } from './catch-up-share.ts';
import type { Permit } from './catch-up-window.ts';

interface SentPiece {
  readonly to: NodeId;
  readonly through: LogIndex;
  readonly permit: Permit;
}

export class FollowerFeed {
  readonly #node: NodeView;
  readonly #group: GroupView;
  readonly #storage: GroupStorage;
  /** The bytes in flight that this group has added to each flow. */
  readonly #reported = new Map<NodeId, number>();
  #pieces: SentPiece[] = [];
  /** The shares of the followers that were behind at the last heartbeat. */
  #behind: readonly CatchUpShare[] = NO_ITEMS;
  readonly #resumeProposals: () => void;
  #isClosed = false;

  constructor(node: NodeView, group: GroupView, storage: GroupStorage, resumeProposals: () => void) {
    this.#node = node;
    this.#group = group;
    this.#storage = storage;
    this.#resumeProposals = resumeProposals;
  }

  /** Call it with every heartbeat. A follower whose log doesn't reach `settledIndex` is behind. */
  beat(settledIndex: LogIndex): void {
    this.#behind = NO_ITEMS;
    for (const { node, matchIndex } of this.#group.core.peers.values()) {
      if (matchIndex < settledIndex) this.#behind = [...this.#behind, this.#node.flows.to(node).share];
    }
  }

  /** True while new entries must wait, so that a follower gains on them. */
  get holdsProposals(): boolean {
    for (const share of this.#behind) if (share.holdsProposals(this.#resumeProposals)) return true;
    return false;
  }

  proposed(bytes: number): void {
    for (const share of this.#behind) share.proposed(bytes);
  }

  /** Answers the core's request for entries that a follower lacks. */
  async *load(request: LoadRequest): AsyncGenerator<Action> {
    const { to, from } = request;
    const { window, share } = this.#node.flows.to(to);
    const permit = await window.permit('new');
    let through: LogIndex | undefined;
    let bytes = 0;
    share.beginRead();
    try {
      // During the wait, the follower may have progressed, or the log may have been cut.
      if (this.#progressOf(to)?.nextIndex !== from || from <= this.#group.core.snapshotIndex) {
        yield { kind: 'step', input: { kind: 'loaded', to, entries: [] } };
        return;
      }
      const maxBytes = Math.min(request.maxBytes, permit.maxBytes);
      for await (const action of loadEntries(this.#storage, { ...request, maxBytes })) {
        if (action.kind === 'step' && action.input.kind === 'loaded') {
          const { entries } = action.input;
          through = entries.at(-1)?.index;
          bytes = entries.reduce((sum, { record }) => sum + record.length, 0);
          permit.sent(bytes);
        }
        yield action;
      }
    } finally {
      share.endRead(bytes);
      if (through === undefined) permit.cancel();
      else this.#pieces.push({ to, through, permit });
      this.review();
    }
  }

  /** Call it after the core has been stepped. */
  review(): void {
    if (this.#pieces.length > 0) this.#pieces = this.#pieces.filter((piece) => this.#isInFlight(piece));
    if (this.#group.isLeader) for (const node of this.#group.core.peers.keys()) this.#report(node);
    if (this.#reported.size === 0) return;
    for (const node of this.#reported.keys()) if (this.#progressOf(node) === undefined) this.#report(node);
  }

  close(): void {
    this.#isClosed = true;
    this.review();
  }

  #progressOf(node: NodeId): Readonly<Progress> | undefined {
    return this.#isClosed ? undefined : this.#group.core.peers.get(node);
  }

  #report(node: NodeId): void {
    const progress = this.#progressOf(node);
    const bytes = progress === undefined || this.#isSilent(progress) ? 0 : progress.bytesInFlight;
    const reported = this.#reported.get(node) ?? 0;
    if (bytes !== reported) this.#node.flows.to(node).inFlightBytes += bytes - reported;
    if (progress === undefined) this.#reported.delete(node);
    else if (bytes !== reported) this.#reported.set(node, bytes);
  }

  /** True if the piece still waits for its acknowledgement. Otherwise ends its permit. */
  #isInFlight({ to, through, permit }: SentPiece): boolean {
    const progress = this.#progressOf(to);
    if (progress !== undefined && progress.matchIndex >= through) permit.acknowledged();
    else if (progress === undefined || progress.sentThrough < through || this.#isSilent(progress)) permit.cancel();
    else return true;
    return false;
  }

  #isSilent({ bytesInFlight, lastContact }: Readonly<Progress>): boolean {
    return bytesInFlight > 0 && this.#node.runtime.monotonicMs() - lastContact > SILENT_MEMBER_MS;
  }
}
