/** Lists the streams whose only replica is damaged, and continues them when an operator asks for it. */
import { assignedConfig } from '../../api/index.ts';
import { type HeldGroups, labelOf } from '../../cluster/index.ts';
import type { GroupId } from '../../raft/index.ts';
import type { SalvageReport } from '../../stream/index.ts';
import { closedStream, type ClosedStreamParts } from './closed-stream.ts';
import type { SetAside } from './set-aside.ts';

export interface DamagedStream {
  readonly group: GroupId;
  readonly account: string;
  readonly stream: string;
  readonly damage: string;
}

export class DamagedStreams {
  readonly #groups: HeldGroups;
  readonly #parts: ClosedStreamParts;
  readonly #setAside: SetAside;

  constructor(groups: HeldGroups, setAside: SetAside, parts: ClosedStreamParts) {
    this.#setAside = setAside;
    this.#groups = groups;
    this.#parts = parts;
  }

  list(): DamagedStream[] {
    return this.#groups
      .damaged()
      .map(({ assignment: { group, account, name }, damage }) => ({ group, account, stream: name, damage }));
  }

  /** Resolves with undefined if no such group is damaged. `isWhole`: another reading has found it intact. */
  async salvage(id: number): Promise<(SalvageReport & { readonly isWhole?: true }) | undefined> {
    const found = this.list().find(({ group }) => group === id);
    if (found === undefined) return undefined;
    const report = await this.#groups.salvage(
      found.group,
      (assignment, handle) => {
        const label = labelOf(assignment);
        const origin = { ...label, config: assignedConfig(label) };
        return closedStream(this.#parts, origin, handle).stream;
      },
      (replica, indexes) => this.#setAside.addUnread(replica, indexes),
    );
    return report ?? { messages: 0, consumers: 0, lost: '', exactThrough: 0, renumbered: 0, isWhole: true };
  }
}
