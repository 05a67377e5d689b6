/**
 * Plays an upgrade with a trial period. A process of the last release is one that knows only that release's apply level,
 * and it must never meet an entry of a newer one.
 */
import { createCluster } from '../../../src/cluster/index.ts';
import { OLDEST_PEER_LEVEL } from '../../../src/stream/apply-level.ts';
import { entryLevel } from '../../../src/stream/entries/entry-format.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import type { World } from '../world.ts';

const HOLD = '\nfeature_flags { hold_apply_level: true }\n';
const LAST_RELEASE = { oldest: OLDEST_PEER_LEVEL, newest: OLDEST_PEER_LEVEL };

export const withHold = (config: string): string => config + HOLD;
export const withoutHold = (config: string): string => config.replace(HOLD, '');

/** From now on, `isOld` decides at each start whether the node runs the last release. */
export function chooseReleases({ nodes, history }: World, isOld: (node: ServerNode) => boolean): void {
  for (const node of nodes) {
    node.wrapFactories((inner) => {
      if (!isOld(node)) return inner;
      history.count('starts of the last release');
      return {
        ...inner,
        createCluster: (options) => createCluster({ ...options, applyLevels: LAST_RELEASE }),
        createStream(options) {
          const stream = inner.createStream(options);
          const apply = stream.apply.bind(stream);
          stream.apply = (entries) => {
            const isKnown = entries.every(({ body }) => entryLevel(body) <= OLDEST_PEER_LEVEL);
            history.check(isKnown, () => `${options.config.name} has an entry that the last release can't apply`);
            return apply(entries);
          };
          return stream;
        },
      };
    });
  }
}

/**
 * Call it before the nodes start. The first node begins with the last release, and for `trialMs` any node may start with
 * either. Then the hold is removed, and each node is upgraded at its next start.
 */
export function playTrialPeriod({ world, random }: Stage, trialMs: number): void {
  const nodes = [...world.nodes];
  const volumes = nodes.map(({ volume }) => volume);
  let isTrial = true;
  chooseReleases(world, (node) => {
    // Nodes with new disks may found a new cluster, which has no level to go back to.
    const mayGoBack = isTrial && nodes.every(({ volume }, at) => volume === volumes[at]);
    return node.starts.length === 1 ? node === nodes[0] : mayGoBack && random.chance(0.5);
  });
  for (const node of nodes) node.reload(withHold);
  void world.sleep(trialMs).then(() => {
    isTrial = false;
    for (const node of nodes) node[node.isRunning ? 'reloadSoon' : 'reload'](withoutHold);
  });
}
