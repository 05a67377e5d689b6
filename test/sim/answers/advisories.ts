/** Follows the advisories about streams and consumers, as a tool that keeps an inventory would. */
import type { Stage } from '../stage.ts';

/** Returns a check for the time when all streams are deleted: whatever was announced as new has been announced as gone. */
export async function followAdvisories(stage: Stage): Promise<() => Promise<unknown>> {
  const client = stage.client('inventory');
  const existing = new Set<string>();
  let created = 0;
  const nameIn = (subject: string): string => subject.split('.').slice(5).join('.');
  client.subscribe('$JS.EVENT.ADVISORY.*.CREATED.>', ({ subject }) => {
    existing.add(nameIn(subject));
    created++;
  });
  client.subscribe('$JS.EVENT.ADVISORY.*.DELETED.>', ({ subject }) => existing.delete(nameIn(subject)));
  await client.connected();
  return () =>
    stage.eventually(
      () => `of ${created} streams and consumers, ${[...existing].join(', ')} are announced as deleted`,
      () => created > 0 && existing.size === 0,
    );
}
