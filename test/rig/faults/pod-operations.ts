/**
 * Performs operations such as restarts on a StatefulSet under load. No call of a client may fail during the planned
 * ones.
 *
 * It restarts each node, scales to five and back, and loses a volume and a node. On a busy machine, a call that began
 * at the moment of its client's disconnect can still time out, because the JavaScript client drops it
 * (docs/clients.md).
 */
import { waitFor } from '../../harness/wait-for.ts';
import type { StatefulSet } from '../clusters/stateful-set.ts';
import type { PodClients } from '../loads/pod-clients.ts';
import type { Findings, Rig } from '../trial.ts';

const PATIENCE_MS = 180_000;
/** Calls that must be answered after an operation, before the next one begins. */
const BETWEEN = 300;
const SHOWN_FAILURES = 5;

interface Operation {
  readonly name: string;
  readonly isPlanned: boolean;
  readonly run: () => Promise<unknown>;
}

/** `isFull`: restarts drain their pods first, and are followed by scaling, a lost volume and a killed node. */
export function operations({ isFull }: { readonly isFull: boolean }) {
  return async ({ cluster, load }: { cluster: StatefulSet; load: PodClients }, { say }: Rig): Promise<Findings> => {
    const { client } = load;
    const all = [
      planned('start', () => Promise.resolve()),
      ...restarts(cluster, isFull),
      ...(isFull ? [...scaling(cluster, load), ...losses(cluster)] : []),
    ];
    const figures = { operations: all.length, 'failed calls in unplanned operations': 0, 'slowest call, ms': 0 };
    const noticed: string[] = [];
    for (const { name, isPlanned, run } of all) {
      await run();
      const goal = client.tally.answered + BETWEEN;
      await waitFor(`${BETWEEN} answers after the operation "${name}"`, () => client.tally.answered >= goal);
      const { answered, failures, slowestMs } = client.takeTally();
      say(`${name}: ${answered} calls, ${failures.length} failed, the slowest took ${Math.round(slowestMs)} ms`);
      for (const failure of failures.slice(0, SHOWN_FAILURES)) say(`  ${failure}`);
      if (isPlanned) noticed.push(...failures.map((failure) => `${name}: ${failure}`));
      else figures['failed calls in unplanned operations'] += failures.length;
      figures['slowest call, ms'] = Math.max(figures['slowest call, ms'], Math.round(slowestMs));
    }
    return { figures, promises: { 'no call fails in a planned operation': noticed } };
  };
}

function planned(name: string, run: Operation['run']): Operation {
  return { name, isPlanned: true, run };
}

function restarts(set: StatefulSet, drains: boolean): Operation[] {
  return set.nodes.toReversed().map((pod) =>
    planned(`restart ${pod.name}`, async () => {
      await (drains ? pod.drain() : pod.kill('SIGTERM'));
      await set.bringBack(pod);
    }),
  );
}

function scaling(set: StatefulSet, { streams }: PodClients): Operation[] {
  const first = set.nodes[0]!;
  const holders = async (): Promise<string[]> => [...(await set.membersByStream()).values()].flat();
  const spread = async (): Promise<void> => {
    const members = await set.membersByStream();
    for (const { stream } of streams) {
      await first.execute('app', 'stream', 'cluster', 'peer-remove', stream, members.get(stream)![0]!, '--force');
    }
    await waitFor(
      'streams on the new nodes',
      async () => (await holders()).some((name) => /-[34]$/.test(name)),
      PATIENCE_MS,
    );
  };
  const remove = async (name: string): Promise<void> => {
    await first.execute('admin', 'server', 'peer-remove', name, '--force');
    await waitFor(`no stream on ${name}`, async () => !(await holders()).includes(name), PATIENCE_MS);
    await set.removeLast();
  };
  return [
    planned('grow to five', () => set.growTo(5)),
    planned('spread streams', spread),
    ...['millrace-4', 'millrace-3'].map((name) => planned(`remove ${name}`, () => remove(name))),
  ];
}

function losses(set: StatefulSet): Operation[] {
  const lose = (name: string, ordinal: number, losesVolume: boolean): Operation => ({
    name,
    isPlanned: false,
    async run() {
      const pod = set.nodes[ordinal]!;
      await pod.kill('SIGKILL');
      if (losesVolume) pod.loseVolume();
      await set.bringBack(pod);
    },
  });
  return [lose('lost volume', 1, true), lose('lost node', 0, false)];
}
