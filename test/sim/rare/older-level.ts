/** Makes the streams' leaders write an older apply level for a while, as an earlier release did. */
import { OLDEST_PEER_LEVEL } from '../../../src/stream/apply-level.ts';
import type { Stage } from '../stage.ts';

/** Call it before the nodes start. The upgrade comes `afterMs` after the first stream was opened. */
export function holdLevelBack({ world }: Pick<Stage, 'world'>, afterMs: number, level = OLDEST_PEER_LEVEL): void {
  let upgradeMs: number | undefined;
  const isUpgraded = (): boolean => world.nowMs >= (upgradeMs ??= world.nowMs + afterMs);
  for (const node of world.nodes) {
    node.wrapFactories((inner) => ({
      ...inner,
      createStream: (options) =>
        inner.createStream({ ...options, clusterLevel: () => (isUpgraded() ? options.clusterLevel!() : level) }),
    }));
  }
}
