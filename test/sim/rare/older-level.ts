/** Plays a rolling upgrade: the streams' leaders must keep to older rules until the last node knows the new ones. */
import { entryLevel } from '../../../src/stream/entries/entry-format.ts';
import type { Stage } from '../stage.ts';

/** Call it before the nodes start. The upgrade comes `afterMs` after the first stream was opened. */
export function holdLevelBack({ world, history }: Stage, level: number, afterMs: number): void {
  let upgradeMs: number | undefined;
  const isUpgraded = (): boolean => world.nowMs >= (upgradeMs ??= world.nowMs + afterMs);
  for (const node of world.nodes) {
    node.wrapFactories((inner) => ({
      ...inner,
      createStream(options) {
        const knowsRules: typeof options.knowsRules = (nodes, wanted) =>
          (wanted <= level || isUpgraded()) && options.knowsRules!(nodes, wanted);
        const stream = inner.createStream({ ...options, knowsRules });
        const apply = stream.apply.bind(stream);
        stream.apply = (entries) => {
          const isKnown = isUpgraded() || entries.every(({ body }) => entryLevel(body) <= level);
          history.check(isKnown, () => `${options.config.name} has an entry that a node of level ${level} can't apply`);
          return apply(entries);
        };
        return stream;
      },
    }));
  }
}
