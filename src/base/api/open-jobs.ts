/** The header with which `CONSUMER.INFO` also lists the messages that are unfinished, and the form of those lists. */

/** The number of messages to list, oldest first. Other servers ignore it. */
export const OPEN_JOBS_HEADER = 'Millrace-Open-Jobs';
export const MAX_OPEN_JOBS = 1000;

/** An element of `millrace.open_jobs` or `millrace.stranded_jobs`. Durations are in nanoseconds. */
export interface OpenJobJson {
  readonly seq: number;
  readonly attempts: number;
  /** Since the message was stored. */
  readonly age: number;
  /** Since the present attempt began. Missing while the message waits for the next one. */
  readonly held?: number | undefined;
  /** Until the ack wait or the delay ends. */
  readonly due_in?: number | undefined;
  readonly key?: string | undefined;
  /** `CONNZ` finds the connection by this, with the option `millrace_workers`. */
  readonly worker?: string | undefined;
  /** Why no worker gets the message again, although the stream still has it. */
  readonly stranded?: 'out_of_attempts' | 'awaits_dead_letter';
}
