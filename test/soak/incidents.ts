/**
 * Owns the failed rounds of a soak. If a busy machine holds up a node, the others replace it as leader, and requests that
 * can't be repeated get no answer. A failure is excused only if there was such an election.
 */
import type { ServerProcess } from '../harness/server-process.ts';

/** Enough for two stalls that each hit four rounds. */
const MAX_EXCUSED = 8;
const LOG_LINES = 30;
/** What each short-lived stream and each start logs. */
const ROUTINE = /term=1 role=(leader|follower)|stream\.left|Healthcheck/;

export class Incidents {
  readonly #nodes: readonly ServerProcess[];
  #electionsBefore = 0;
  #excused = 0;

  constructor(nodes: readonly ServerProcess[]) {
    this.#nodes = nodes;
  }

  /** Call it when the elections after a kill are over. */
  async beginPeriod(): Promise<void> {
    this.#electionsBefore = await this.#elections();
  }

  /** Rejects with `error`, unless an election in this period explains it. */
  async excuse(error: unknown): Promise<void> {
    if ((await this.#elections()) === this.#electionsBefore || ++this.#excused > MAX_EXCUSED) throw error;
    console.log(`A round failed during an election: ${String(error)}`);
  }

  async printLogs(): Promise<void> {
    for (const node of this.#nodes) {
      const lines = (await node.log()).split('\n').filter((line) => !ROUTINE.test(line));
      console.error(`The log of ${node.name}:\n${lines.slice(-LOG_LINES).join('\n')}`);
    }
  }

  async #elections(): Promise<number> {
    const counts = await Promise.all(this.#nodes.map(electionsOf));
    return counts.reduce((sum, count) => sum + count);
  }
}

async function electionsOf({ name, monitorPort }: ServerProcess): Promise<number> {
  const metrics = await (await fetch(`http://127.0.0.1:${monitorPort}/metrics`)).text();
  const count = /^millrace_raft_elections_total\S* (\d+)/m.exec(metrics)?.[1];
  if (count === undefined) throw new Error(`${name} does not count its elections`);
  return Number(count);
}
