/** Owns artificial bugs in the data that memory streams keep on disk. */
import type { StateMachine } from '../../../src/raft/index.ts';
import { altered, HastyDisk, type PlantedBug } from './planted-bugs.ts';

/** Keeps the stream's configuration, but none of its consumers. */
function lonelyStream(machine: StateMachine): StateMachine {
  return altered(machine, {
    takePersistentPages: () => {
      const changes = machine.takePersistentPages?.();
      return changes && { ...changes, pages: changes.pages.filter(([key]) => key.length === 1) };
    },
  });
}

export const PLANTED_MEMORY_BUGS: readonly PlantedBug[] = [
  {
    what: 'a stream in memory that keeps nothing',
    interference: () => ({ machine: (machine) => altered(machine, { takePersistentPages: () => undefined }) }),
    change: (plan) => plan,
  },
  {
    what: 'a stream in memory that keeps no consumers',
    interference: () => ({ machine: lonelyStream }),
    change: (plan) => plan,
  },
  {
    what: 'a consumer that is confirmed before it is on disk',
    interference: () => ({ disk: (disk) => new HastyDisk(disk) }),
    change: (plan) => plan,
  },
];
