/** Owns what the MQTT devices of a chaos run have seen, and the figures that follow from it. */
import { Pulse } from './history.ts';

export interface DeviceFigures {
  readonly acknowledged: number;
  /** Acknowledged messages that a subscriber never got, counted for each subscriber. */
  readonly lost: number;
  /** Second deliveries of messages with QoS 2. */
  readonly doubled: number;
  /** Messages that first arrived after a later one of their topic. */
  readonly reordered: number;
  /** The longest time for which one subscriber got nothing. */
  readonly pauseMs: number;
}

/** The messages of each topic are numbered from 1, in the order in which they were published. */
export interface Reading {
  readonly topic: string;
  readonly number: number;
}

interface Inbox {
  readonly received: Set<string>;
  readonly highest: Map<string, number>;
  readonly pulse: Pulse;
}

export class DeviceHistory {
  readonly #acknowledged = new Set<string>();
  readonly #inboxes = new Map<string, Inbox>();
  #doubled = 0;
  #reordered = 0;

  /** The subscriber must get every message that is published from now on. */
  subscribed(subscriber: string): void {
    this.#inboxes.set(subscriber, { received: new Set(), highest: new Map(), pulse: new Pulse() });
  }

  acknowledged(reading: Reading): void {
    this.#acknowledged.add(keyOf(reading));
  }

  delivered(subscriber: string, reading: Reading & { readonly qos: number }, nowMs: number): void {
    const { received, highest, pulse } = this.#inboxes.get(subscriber)!;
    pulse.beat(nowMs);
    if (received.has(keyOf(reading))) {
      if (reading.qos === 2) this.#doubled++;
      return;
    }
    received.add(keyOf(reading));
    if (reading.number < (highest.get(reading.topic) ?? 0)) this.#reordered++;
    else highest.set(reading.topic, reading.number);
  }

  figures(): DeviceFigures {
    const inboxes = [...this.#inboxes.values()];
    return {
      acknowledged: this.#acknowledged.size,
      lost: inboxes.flatMap(({ received }) => [...this.#acknowledged].filter((key) => !received.has(key))).length,
      doubled: this.#doubled,
      reordered: this.#reordered,
      pauseMs: Math.max(0, ...inboxes.map(({ pulse }) => pulse.longestPauseMs)),
    };
  }
}

function keyOf({ topic, number }: Reading): string {
  return `${topic} ${number}`;
}
