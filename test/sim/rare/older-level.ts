/** Plays a rolling upgrade: the streams' leaders must keep to older rules until the last node knows the new ones. */
import { OLDEST_PEER_LEVEL } from '../../../src/stream/apply-level.ts';
import { entryLevel } from '../../../src/stream/entries/entry-format.ts';
import type { Stage } from '../stage.ts';

/** Call it before the nodes start. The upgrade comes `afterMs` after the first stream was opened. */
export function holdLevelBack({ world, history }: Stage, afterMs: number): void {
  let upgradeMs: number | undefined;
  const isUpgraded = (): boolean => world.nowMs >= (upgradeMs ??= world.nowMs + afterMs);
  for (const node of world.nodes) {
    node.wrapFactories((inner) => ({
      ...inner,
      createStream(options) {
        const mayHaveOlderNode: typeof options.mayHaveOlderNode = (members) =>
          !isUpgraded() || options.mayHaveOlderNode!(members);
        const stream = inner.createStream({ ...options, mayHaveOlderNode });
        const apply = stream.apply.bind(stream);
        stream.apply = (entries) => {
          const isKnown = isUpgraded() || entries.every(({ body }) => entryLevel(body) <= OLDEST_PEER_LEVEL);
          history.check(isKnown, () => `${options.config.name} has an entry that the previous release can't apply`);
          return apply(entries);
        };
        return stream;
      },
    }));
  }
}
