/** Lets a test or the command line ask for parts of a plan, instead of looking for a seed that has them. */
import type { DamageName } from './operations.ts';
import type { FaultName, Plan, WorkloadName } from './plan.ts';
import type { AilmentName } from './sick/sickness.ts';

export interface Asked {
  readonly fault?: FaultName | undefined;
  /** Chooses how the fault `damage` harms the disk. */
  readonly damage?: DamageName | undefined;
  /** For `--sick`: the fault of the only sick node. */
  readonly ailment?: AilmentName | undefined;
  readonly workloads?: readonly WorkloadName[] | undefined;
  readonly durationMs?: number | undefined;
}

export function changesAskingFor({ fault, damage, ailment, workloads, durationMs }: Asked): Partial<Plan> {
  return {
    ...(fault && { faults: [fault], isCalm: false }),
    ...(fault === 'newDisks' && { endsWithNewDisk: true }),
    ...(damage && { damage }),
    ...(ailment && { ailments: [ailment] }),
    ...(workloads && { workloads }),
    ...(durationMs !== undefined && { durationMs }),
  };
}

/** The flags of `npm run sim` that ask for the same, each after a space. */
export function flagsOf({ fault, damage, ailment, workloads = [], durationMs }: Asked): string {
  const flags = [
    ['fault', fault],
    ['damage', damage],
    ['ailment', ailment],
    ...workloads.map((name) => ['workload', name]),
    ['duration', durationMs],
  ];
  return flags.map(([flag, value]) => (value === undefined ? '' : ` --${flag} ${value}`)).join('');
}
