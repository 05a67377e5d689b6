/**
 * The faults of a node that is sick but alive. Unlike those of a storm, they don't end by themselves: each function
 * begins one, and returns its cure. The links between a node and its clients are never affected.
 *
 * A scenario can take them too. Synchronous calls to a stalled disk still return, so only real processes show a blocked
 * event loop.
 */
import { pathsOf, starve } from '../faults.ts';
import type { DiskCalls } from '../machine/volume.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

/** Ends a fault. Call it at most once. */
export type Cure = () => void;

/** Linux enforces a quota of processor time in periods of this length. */
const QUOTA_PERIOD_MS = 100;

function noted({ history }: Stage, what: string, cure: Cure): Cure {
  history.note('SICK', what);
  return () => {
    history.note('CURED', what);
    cure();
  };
}

/** The disk answers nothing, even after a restart. Synchronous calls still return, as if from the system's cache. */
export function stallDisk(stage: Stage, { name, volume }: ServerNode, calls: DiskCalls = 'all'): Cure {
  let end: () => void;
  volume.stall = { of: calls, ended: new Promise((resolve) => (end = resolve)) };
  return noted(stage, `the disk of ${name} stalls (${calls})`, () => {
    volume.stall = undefined;
    end();
  });
}

export function slowDisk(stage: Stage, { name, volume }: ServerNode, extraMs = 300, calls: DiskCalls = 'syncs'): Cure {
  const add = (addedMs: number): void => {
    volume.syncMs += addedMs;
    if (calls === 'all') volume.slowCallMs += addedMs;
  };
  add(extraMs);
  return noted(stage, `the disk of ${name} takes ${extraMs} ms more (${calls})`, () => {
    add(-extraMs);
  });
}

/** Repeats `step` until the cure. A pause of the process that has begun by then still runs to its end. */
function repeated(step: () => Promise<void>): Cure {
  const fault = { lasts: true };
  void (async () => {
    while (fault.lasts) await step();
  })();
  return () => (fault.lasts = false);
}

/** The process runs for moments, between pauses of which most are short and a few nearly `longestPauseMs`. */
export function starveProcessor(stage: Stage, node: ServerNode, longestPauseMs = 900): Cure {
  const cure = repeated(() => starve(stage, node, longestPauseMs, 1));
  return noted(stage, `${node.name} pauses for up to ${longestPauseMs} ms`, cure);
}

/** The process runs for this share of each period. Its pauses are regular, and too short for an election. */
export function throttleProcessor(stage: Stage, node: ServerNode, share = 0.03): Cure {
  const cure = repeated(() => {
    node.freeze((1 - share) * QUOTA_PERIOD_MS);
    return stage.world.sleep(QUOTA_PERIOD_MS);
  });
  return noted(stage, `${node.name} gets ${share} of a core`, cure);
}

/** This share of the packets that the node sends to other nodes is lost, and repeated by TCP. */
export function losePackets(stage: Stage, node: ServerNode, share = 0.2): Cure {
  const { nodes, network } = stage.world;
  const paths = nodes.filter((other) => other !== node).map(({ host }) => network.path(node.host, host));
  for (const path of paths) path.lossChance = share;
  return noted(stage, `${node.name} loses ${share} of its packets`, () => {
    for (const path of paths) path.lossChance = 0;
  });
}

/** Limits each path between the node and another one, in both directions. */
export function thinLinks(stage: Stage, node: ServerNode, bytesPerMs = 32): Cure {
  const paths = pathsOf(stage.world, node);
  for (const path of paths) path.bytesPerMs = bytesPerMs;
  return noted(stage, `${node.name} is limited to ${bytesPerMs * 8} kbit/s`, () => {
    for (const path of paths) path.bytesPerMs = Infinity;
  });
}

/** Nothing that `from` sends arrives at `to`. */
export function cutOneWay(stage: Stage, { from, to }: { readonly from: ServerNode; readonly to: ServerNode }): Cure {
  return noted(stage, `cut from ${from.name} to ${to.name}`, stage.world.network.cut(from.host, to.host));
}

/** Two nodes lose each other, and both still reach the others. */
export function cutLink(stage: Stage, a: ServerNode, b: ServerNode): Cure {
  return allOf([cutOneWay(stage, { from: a, to: b }), cutOneWay(stage, { from: b, to: a })]);
}

export function allOf(cures: readonly Cure[]): Cure {
  return () => {
    for (const cure of cures) cure();
  };
}
