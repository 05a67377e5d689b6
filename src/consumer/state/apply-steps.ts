/** Applies the deliveries and acks in a committed log entry to the replicated state of their consumer. */
import type { Seq, TimestampUs } from '../../base/brand.ts';
import { NO_DELIVERING_NODES } from '../../base/delivery/delivery-stamp.ts';
import type { ConsumerHost } from '../../stream/index.ts';
import { applyCorrection } from '../drops/drop-corrections.ts';
import type { ProgressSteps } from './progress-log.ts';
import type { ReplicatedConsumer } from './replicated-state.ts';
import type { RunningDigest } from './running-digest.ts';

/** The replica on which steps are applied. */
export interface Replica {
  readonly stream: Pick<ConsumerHost, 'config' | 'isLive'>;
  readonly digest: RunningDigest;
  /** A consumer no longer needs message `seq`: retention may remove it. */
  readonly release: (seq: number) => void;
}

/** `entryUs`: the time of the entry. */
export function stepsOf(state: ReplicatedConsumer, entryUs: TimestampUs, replica: Replica): ProgressSteps {
  const { stream, digest, release } = replica;
  const acks = state.config.ackPolicy !== 'none';
  let deliveringNodes = NO_DELIVERING_NODES;
  return {
    deliveringNodes: (list) => {
      deliveringNodes = list;
    },
    deliver: (seq, count, atMs) => {
      state.lastDeliveryUs = entryUs;
      for (let next = seq; next < seq + count; next++) {
        state.deliver(next, atMs, 0, deliveringNodes);
        // The message left the stream after the leader had delivered it, so its ack is no longer needed.
        if (acks && !stream.isLive(next as Seq)) state.finish(next);
        else if (!acks) release(next);
      }
    },
    redeliver: (seq, count, atMs) => {
      state.lastDeliveryUs = entryUs;
      for (let next = seq; next < seq + count; next++) state.redeliver(next, atMs, deliveringNodes);
    },
    resend: (seq, atMs) => {
      state.lastDeliveryUs = entryUs;
      state.resend(seq, atMs, deliveringNodes);
    },
    redirect: (seq) => {
      state.redirect(seq, deliveringNodes);
    },
    finish: (seq, count) => {
      state.lastAckUs = entryUs;
      for (let next = seq; next < seq + count; next++) if (state.finish(next)) release(next);
    },
    finishThrough: (consumerSeq, seq) => {
      state.lastAckUs = entryUs;
      state.finishThrough(consumerSeq, seq, release);
    },
    exhaust: (seq) => {
      state.exhaust(seq);
    },
    touch: (seq, deliveredMs) => {
      state.touch(seq, deliveredMs);
    },
    wait: (inbox) => {
      state.waiting.add(inbox);
    },
    unwait: (inbox) => {
      state.waiting.delete(inbox);
    },
    pin: (id, sinceUs) => {
      state.pin = { id, sinceUs: sinceUs as TimestampUs };
      digest.mix(sinceUs);
    },
    markDead: (seq, reason) => {
      if (stream.isLive(seq as Seq)) state.markDead(seq, reason);
    },
    takeBack: (consumerSeq, seq) => {
      state.takeBack(consumerSeq, seq);
    },
    raiseFloor: (consumerSeq, seq) => {
      // A new filter may have moved the position back since the leader noted its floor.
      state.raiseFloorTo(consumerSeq, Math.min(seq, state.deliveredStreamSeq));
    },
    correctDrops: (correction) => {
      applyCorrection(state, correction);
    },
    scheduleReplay: (replay) => {
      state.replay = replay;
    },
    explain: (seq, detail) => {
      state.jobs?.dead.explain(seq, detail);
    },
    handOut: (seq, worker) => {
      state.handOut(seq, worker);
    },
    giveBack: (seq, retryMs) => {
      state.giveBack(seq, retryMs);
    },
    endDead: (seq) => {
      if (state.endDead(seq)) release(seq);
    },
    delay: (seq) => {
      state.delay(seq);
    },
    assign: (seq, worker) => {
      state.assign(seq, worker);
    },
    defer: (seq, count) => {
      for (let next = seq; next < seq + count; next++) {
        state.defer(next);
        if (!stream.isLive(next as Seq)) state.skip(next);
      }
    },
    clearMessage: (seq) => {
      state.clear(seq);
    },
    revokeCleared: () => {
      state.jobs?.cleared.clear();
    },
    reserve: (through) => {
      state.reservedThrough = through;
    },
    skipReserved: (count, lastSeq) => {
      const firstSeq = state.deliveredStreamSeq + 1;
      state.skipReserved(count, lastSeq);
      if (stream.config.retention === 'interest') for (let seq = firstSeq; seq <= lastSeq; seq++) release(seq);
    },
    skip: (seq) => {
      // A work queue keeps the message for another consumer.
      if (state.skip(seq) && stream.config.retention === 'interest') release(seq);
    },
  };
}
