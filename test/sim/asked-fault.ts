/** Lets a test or the command line ask for one fault, instead of looking for a seed whose plan has it. */
import type { DamageName } from './operations.ts';
import type { FaultName, Plan } from './plan.ts';

export interface AskedFault {
  readonly fault?: FaultName | undefined;
  /** What the fault `damage` does to the disk. */
  readonly damage?: DamageName | undefined;
}

export function changesAskingFor({ fault, damage }: AskedFault): Partial<Plan> {
  return {
    ...(fault && { faults: [fault], isCalm: false }),
    ...(fault === 'newDisks' && { endsWithNewDisk: true }),
    ...(damage && { damage }),
  };
}

/** The flags of `npm run sim` that ask for the same, each after a space. */
export function flagsOf({ fault, damage }: AskedFault): string {
  return (fault ? ` --fault ${fault}` : '') + (damage ? ` --damage ${damage}` : '');
}
