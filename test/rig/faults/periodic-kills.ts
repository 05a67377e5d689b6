/**
 * Drives a soak test. In each period the third node is killed under load and started again, the load runs for a while,
 * and then the first node is measured.
 */
import type { ServerProcess } from '../../harness/server-process.ts';
import { StallProbe } from '../../harness/stall-probe.ts';
import { storeSize } from '../../harness/store-size.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { describeSample, type Sample } from '../checkers/growth.ts';
import { metricsOf } from '../clusters/local-nodes.ts';
import type { MeteredCluster } from '../clusters/metered-nodes.ts';
import type { MixedLoad } from '../loads/mixed-load.ts';
import type { Rig } from '../trial.ts';
import { yardstickMs } from '../yardstick.ts';

/** A slow start belongs in the report, so it must not end the run. */
const START_PATIENCE_MS = 300_000;
/** Enough for two stalls that each hit four rounds. */
const MAX_EXCUSED = 8;

export function periodicKills({
  minutes,
  periods,
  clients,
}: Readonly<Record<'minutes' | 'periods' | 'clients', number>>) {
  return async ({ cluster, load }: { cluster: MeteredCluster; load: MixedLoad }, rig: Rig) => {
    const { nodes, meter, servers } = cluster;
    const probe = new StallProbe(servers.first);
    rig.atEnd(() => probe.stop());
    const samples: Sample[] = [];
    let excused = 0;
    while (samples.length < periods) {
      const startMs = await killUnderLoad(nodes[2]!, load);
      const start = startMs / yardstickMs();
      const electionsBefore = await electionsOf(nodes);
      // If a busy machine holds up a node, the others replace it as leader, and requests that can't be repeated fail.
      const excuse = async (error: unknown): Promise<void> => {
        if ((await electionsOf(nodes)) === electionsBefore || ++excused > MAX_EXCUSED) throw error;
        rig.say(`a round failed during an election: ${String(error)}`);
      };
      const endMs = performance.now() + (minutes * 60_000) / periods;
      const client = async (): Promise<void> => {
        while (performance.now() < endMs) await load.round().catch(excuse);
      };
      await Promise.all(Array.from({ length: clients }, client));
      const stall = (await probe.take()) / yardstickMs();
      const retained = await meter.measure(servers.first);
      // The collection for that measurement is no stall of the server's.
      await probe.take();
      samples.push({ ...load.totals, ...retained, ...(await storeSize(servers.first)), start, stall });
      rig.say(describeSample(samples.at(-1)!));
    }
    return { samples, figures: { kills: periods, 'rounds that failed during elections': excused } };
  };
}

/** Returns the processor time of the start in milliseconds. */
async function killUnderLoad(node: ServerProcess, load: MixedLoad): Promise<number> {
  // Requests that the kill interrupts may fail.
  const interrupted = load.round().catch(() => undefined);
  await node.kill('SIGKILL');
  node.start();
  await waitFor('a healthy node', () => node.ready().then(() => true), START_PATIENCE_MS);
  const startMs = (await node.cpuSeconds()) * 1000;
  await interrupted;
  return startMs;
}

async function electionsOf(nodes: readonly ServerProcess[]): Promise<number> {
  let elections = 0;
  for (const node of nodes) {
    const count = /^millrace_raft_elections_total\S* (\d+)/m.exec(await metricsOf(node))?.[1];
    if (count === undefined) throw new Error(`${node.name} does not count its elections`);
    elections += Number(count);
  }
  return elections;
}
