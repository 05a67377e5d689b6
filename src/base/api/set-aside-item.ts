/** How a server lists the messages of a replica that a rescue has set aside. */

export interface SetAsideItem {
  readonly id: number;
  readonly account: string;
  readonly stream: string;
  readonly messages: number;
  readonly firstSeq: number;
  readonly lastSeq: number;
  readonly lastTimestampUs: number;
  readonly setAsideUs: number;
  readonly bytes: number;
  readonly chunks: number;
  /** The number of further log entries that are kept, and that the disk has not returned so far. */
  readonly unreadEntries?: number;
}
