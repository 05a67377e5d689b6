/** Tells how streams depend on each other, and orders them by that. */
import { changedMetadata, OFF, settingInForce } from './settings.ts';
import type { StreamDocument } from './stream-config.ts';

/** True if the stream removes the messages that its consumers have acknowledged. */
export function isQueue({ retention }: StreamDocument): boolean {
  return ['workqueue', 'interest'].includes(retention ?? '');
}

export function takesDeadLetters({ metadata }: StreamDocument): boolean {
  return settingInForce(metadata, 'accept_dead_letters') === 'true';
}

/** The stream's mirror or its sources, wherever their origins are. */
export function feedsOf({ mirror, sources = [] }: StreamDocument): NonNullable<StreamDocument['sources']> {
  return mirror === undefined ? sources : [mirror];
}

/** The names of the streams in its own account that a stream mirrors or sources, directly or through `ownPrefix`. */
export function originsOf(config: StreamDocument, ownPrefix?: string): string[] {
  return feedsOf(config).flatMap(({ name, external }) => (external?.api && external.api !== ownPrefix ? [] : name));
}

/** Returns the configuration without what ties a stream to others, or to its present subjects. */
export function detached(config: StreamDocument): StreamDocument {
  const { republish: _republish, subject_transform: _transform, mirror: _mirror, sources: _sources, ...own } = config;
  const metadata = changedMetadata(own.metadata, undefined, { follow_new_origin: OFF })!;
  return { ...own, metadata, mirror_direct: false };
}

/** Keeps the order of `items`, but puts each after its predecessors, where no cycle prevents it. */
export function inOrder<T>(items: readonly T[], predecessorsOf: (item: T) => readonly T[]): Set<T> {
  const [seen, order] = [new Set<T>(), new Set<T>()];
  const visit = (item: T): void => {
    if (seen.has(item)) return;
    seen.add(item);
    for (const earlier of predecessorsOf(item)) visit(earlier);
    order.add(item);
  };
  for (const item of items) visit(item);
  return order;
}
