/**
 * Looks for work that has ended without saying so. On an idle server no flag or count says that something is under way,
 * and no timer that has run stands in the way of the next one. Either would stop that work for good, and nobody would
 * notice until it is needed again.
 */
import { FirstContact } from '../../../src/cluster/first-contact.ts';
import { Eraser } from '../../../src/raft/group/upkeep/eraser.ts';
import { fieldsOf } from '../probed.ts';
import type { Stage } from '../stage.ts';
import { Event } from '../virtual-time.ts';
import { SETTLING_MS } from './at-rest.ts';
import { objectsOf } from './server-objects.ts';

const UNDER_WAY =
  /^#(\w*[sS]cheduled|\w*[bB]usy|running|inTurn|is(InStep|Evicting|FlushPending|Judging|Looking|Releasing|Rescuing|Running|Sending|Sweeping))$/;
const IN_TRANSIT =
  /^#?((?!max)\w*[iI]nFlight\w*|(waiting|queued|writing|pending|underWay|unsettled|uncommitted|gathered|charged|held)(Bytes|Tasks)|open|openFast)$/;
/** Any other number below -1 is a count from which more was taken than had been added. */
const SIGNED = /(Ms|Us|Ns|Id|Depth)$|^#?(max|value|tokens)|[hH]ash|[dD]igest|[sS]eed/;
/** Their timers run once in the life of a process. */
const ONCE_ONLY = [FirstContact];
/** A slow disk pauses between erasures. This is the time that the manual promises. */
const ERASURE_MS = 60_000;

export async function checkUnfinishedWork({ world }: Stage): Promise<void> {
  const isSpent = (value: unknown): boolean =>
    value instanceof Event && (value.task === undefined || value.atMs < world.nowMs);
  const isStuck = (object: object, name: string, value: unknown): boolean => {
    if (typeof value === 'number') {
      if (value < -1 && value > -Infinity) return !SIGNED.test(name);
      return value !== 0 && object.constructor !== Object && IN_TRANSIT.test(name);
    }
    return value === true ? UNDER_WAY.test(name) : isSpent(value) && asksWhetherSet(object, name);
  };
  for (const { name: node, server } of world.nodes) {
    for (const object of objectsOf(server!).keys()) {
      if (Array.isArray(object) || ONCE_ONLY.some((kind) => object instanceof kind)) continue;
      for (const [name, value] of Object.entries(fieldsOf(object))) {
        if (!isStuck(object, name, value)) continue;
        const what = `${node} clears ${object.constructor.name}.${name}`;
        // The objects of a client that was just leaving may end in any state. Looking for one is costly, so that waits.
        const searchMs = world.nowMs + SETTLING_MS / 2;
        const isDropped = (): boolean => world.nowMs > searchMs && !objectsOf(server!).has(object);
        const limitMs = object instanceof Eraser ? ERASURE_MS : SETTLING_MS;
        await world.within(limitMs, what, () => !isStuck(object, name, fieldsOf(object)[name]) || isDropped());
      }
    }
  }
}

/** True if the object's class sets the field only while it is empty. */
function asksWhetherSet(object: object, name: string): boolean {
  return new RegExp(`${name} (\\?\\?=|[!=]== void 0)`).test(String(object.constructor));
}
