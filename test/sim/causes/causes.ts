/**
 * Attaches the checkers of causes to the servers of a run. They look at a step when it is taken, and don't wait for the
 * second fault that would let a client suffer from it.
 */
import assert from 'node:assert/strict';
import { Host } from '../../../src/raft/host/host.ts';
import { Stream } from '../../../src/stream/stream.ts';
import { Random } from '../random.ts';
import type { ServerNode } from '../server-node.ts';
import type { World } from '../world.ts';
import { CheckpointTwins } from './checkpoint-twins.ts';
import { DiskLedger } from './disk-ledger.ts';
import { watchLedgers } from './leader-ledgers.ts';
import { RaftSteps } from './raft-steps.ts';
import { watchStalledLeader } from './stalled-leaders.ts';
import { WholeEntries } from './whole-entries.ts';
import { withWireTwins } from './wire-twins.ts';

/**
 * The chance of a rehearsed power cut after a write to a file, and after a file's removal, where mistakes cost most.
 * After the first `atFullChance` of a run, each one halves it, so that a busy run still has some near its end.
 */
const REHEARSAL = { afterWrite: 0.003, afterRemoval: 0.3, atFullChance: 25 };

/** Call it after `Inspector.attach`, and before the nodes start. `keepsCommits`: no majority loses its disks. */
export function checkCauses(world: World, options: { readonly seed: number; readonly keepsCommits: boolean }): void {
  const random = new Random(options.seed).fork();
  const [steps, twins] = [new RaftSteps(world.history, options), new CheckpointTwins(world)];
  let rehearsals = 0;
  const watch = (node: ServerNode): void => {
    let ledgers: readonly DiskLedger[] = [];
    node.wrapFactories((inner, process) => ({
      ...inner,
      createConsumers(host, consumerOptions) {
        const consumers = inner.createConsumers(host, consumerOptions);
        watchLedgers(consumers, world.history);
        watchStalledLeader(world, { host, consumers, process });
        return consumers;
      },
      createRaftHost(hostOptions) {
        const { volume } = node;
        const ledger = new DiskLedger(world, { storage: hostOptions.storage, volume, process });
        const formerLedgers = ledgers.filter((former) => former.volume !== volume || volume.isDamaged);
        ledgers = [...formerLedgers, ledger];
        const rehearseSoon = (chance: number): void => {
          if (!random.chance(chance / 2 ** Math.max(0, rehearsals - REHEARSAL.atFullChance))) return;
          rehearsals++;
          process.soon(() => void ledger.rehearsePowerCut(random));
        };
        volume.onWrite = (write) => {
          ledger.reachedFile(write);
          rehearseSoon(REHEARSAL.afterWrite);
        };
        volume.onRemoval = rehearseSoon.bind(undefined, REHEARSAL.afterRemoval);
        const transport = withWireTwins(hostOptions.transport, hostOptions.node, world.history);
        const host = inner.createRaftHost({ ...hostOptions, transport });
        assert(host instanceof Host);
        steps.watch({ host, process, ledger, formerLedgers });
        const openGroup = host.openGroup.bind(host);
        host.openGroup = (group) =>
          openGroup({
            ...group,
            machine(handle) {
              const machine = group.machine(handle);
              twins.watch({ node: node.name, name: group.name, handle, machine, volume });
              if (machine instanceof Stream) new WholeEntries(machine, world.history).watch();
              return machine;
            },
          });
        return host;
      },
    }));
  };
  for (const node of world.nodes) watch(node);
}
