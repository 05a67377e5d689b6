/**
 * Finds unplanned failures in the servers' logs. A busy machine can hold up a node until the others take it for dead,
 * and the manual promises less for that than for an orderly handover.
 */
import type { Servers } from '../harness/server-process.ts';

/** Only a follower whose leader has fallen silent holds a pre-vote. The successor in a handover campaigns at once. */
const LOST_LEADER = / group\.leader .*role=preCandidate .*stream=(\S+)/g;
const SILENT_NODE = ' peer.silent ';

export class Outages {
  readonly #servers: Servers;
  #earlierLengths: readonly number[] = [];

  constructor(servers: Servers) {
    this.#servers = servers;
  }

  async beginStep(): Promise<void> {
    this.#earlierLengths = (await this.#logs()).map((log) => log.length);
  }

  /** True if the stream has lost its leader in this step, or any node has fallen silent. */
  async haveHit(stream: string): Promise<boolean> {
    const news = (await this.#logs()).map((log, at) => log.slice(this.#earlierLengths[at])).join('\n');
    return news.includes(SILENT_NODE) || [...news.matchAll(LOST_LEADER)].some(([, name]) => name === stream);
  }

  #logs(): Promise<string[]> {
    return Promise.all(this.#servers.nodes.map((node) => node.log()));
  }
}
