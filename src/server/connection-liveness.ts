/** Decides when to send a PING to a client and when to close its connection, and measures the round trip. */
import type { Runtime } from '../base/runtime.ts';
import { FIRST_PING_MS, ROUND_TRIP_AGE_MS } from './time-limits.ts';
import type { PongWait } from './transport/peer-progress.ts';

const FIRST_PING_JITTER = 0.2;

export type LivenessAction = 'none' | 'ping' | 'stale';

export class ConnectionLiveness {
  readonly #runtime: Runtime;
  readonly #pingIntervalMs: number;
  readonly #pingMax: number;
  readonly #acceptedMs: number;
  #firstPingMs: number;
  #nextPingMs: number;
  #lastActivityMs: number;
  #outstanding = 0;
  #pongWait: PongWait | undefined;
  #pingedMs = 0;
  #roundTripMs: number | undefined;
  #greetingMs: number | undefined;
  #measuredMs = 0;

  constructor(runtime: Runtime, options: { readonly pingIntervalMs: number; readonly pingMax: number }) {
    this.#runtime = runtime;
    this.#pingIntervalMs = options.pingIntervalMs;
    this.#pingMax = options.pingMax;
    this.#acceptedMs = runtime.monotonicMs();
    this.#lastActivityMs = this.#acceptedMs;
    this.#firstPingMs = Number.POSITIVE_INFINITY;
    this.#nextPingMs = this.#acceptedMs + options.pingIntervalMs;
  }

  /** Undefined until the first PONG. */
  get roundTripMs(): number | undefined {
    return this.#roundTripMs;
  }

  /** For monitoring: until the first PONG, the time between INFO and CONNECT stands in for the round trip. */
  get estimatedRoundTripMs(): number | undefined {
    return this.#roundTripMs ?? this.#greetingMs;
  }

  /** The other side has answered INFO with its CONNECT. */
  answeredInfo(): void {
    this.#greetingMs ??= this.#runtime.monotonicMs() - this.#acceptedMs;
  }

  /** Undefined while no PONG is awaited. */
  get pongWait(): PongWait | undefined {
    return this.#pongWait;
  }

  get lastActivityMs(): number {
    return this.#lastActivityMs;
  }

  /** The client's CONNECT was accepted. */
  connected(): void {
    const jitter = 1 + this.#runtime.random() * FIRST_PING_JITTER;
    if (this.#roundTripMs === undefined) this.#firstPingMs = this.#runtime.monotonicMs() + FIRST_PING_MS * jitter;
  }

  /** The client published, subscribed or sent a PING. */
  active(nowMs: number): void {
    this.#lastActivityMs = nowMs;
  }

  pong(nowMs: number): void {
    if (this.#outstanding > 0) {
      this.#roundTripMs = nowMs - this.#pingedMs;
      this.#measuredMs = nowMs;
    }
    this.#outstanding = 0;
    this.#pongWait = undefined;
  }

  /** Returns what to do now. For 'ping', the caller sends a PING. `greeted`: the client has received its first PONG. */
  check(nowMs: number, greeted: boolean): LivenessAction {
    if (!greeted && nowMs - this.#acceptedMs < FIRST_PING_MS) return 'none';
    if (nowMs >= this.#firstPingMs) {
      this.#firstPingMs = Number.POSITIVE_INFINITY;
      if (this.#outstanding === 0 && this.#roundTripMs === undefined) return this.#ping(nowMs);
    }
    if (nowMs < this.#nextPingMs) return 'none';
    this.#nextPingMs = nowMs + this.#pingIntervalMs;
    if (this.#outstanding >= this.#pingMax) return 'stale';
    const measured = this.#roundTripMs !== undefined && nowMs - this.#measuredMs < ROUND_TRIP_AGE_MS;
    const active = nowMs - this.#lastActivityMs < this.#pingIntervalMs;
    return measured && active ? 'none' : this.#ping(nowMs);
  }

  #ping(nowMs: number): 'ping' {
    this.#outstanding++;
    this.#pongWait ??= { sinceMs: nowMs, pingIntervalMs: this.#pingIntervalMs };
    this.#pingedMs = nowMs;
    return 'ping';
  }
}
