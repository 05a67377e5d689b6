/** The `server cluster` commands, which move the leader of the cluster and remove servers from it. */
import { command, group } from '../command.ts';
import type { Context } from '../context.ts';
import { CLUSTER_ALIASES, PREFERENCE, stepDownBody } from '../streams/leader-preference.ts';
import { askLeader } from './all-servers.ts';
import { PEER_REMOVE } from './operations/remove.ts';

const STEP_DOWN = command({
  summary: 'Move the leader of the cluster to another server',
  details: 'Needs a user of the system account.',
  parameters: PREFERENCE,
  examples: ['server cluster step-down --user admin --password secret'],
  run: ({ preferred, placementTags }, context) => stepDown(context, preferred, placementTags),
});

export async function stepDown(
  context: Context,
  preferred: string | undefined,
  tags: readonly string[] | undefined,
): Promise<void> {
  const answer = await askLeader(context, 'META.LEADER.STEPDOWN', stepDownBody(preferred, tags));
  await context.output.document(answer, () => 'The leader of the cluster stepped down.\n');
}

export const CLUSTER = group({
  summary: 'Move the leader of the cluster, or remove a server',
  commands: { 'step-down': STEP_DOWN, 'peer-remove': PEER_REMOVE },
  aliases: CLUSTER_ALIASES,
  examples: ['server cluster step-down --user admin --password secret'],
});
