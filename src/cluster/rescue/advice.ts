/** Says why a group can't elect a leader, and what helps. It names the rescue only where waiting can't help. Pure. */
import type { NodeId } from '../../base/brand.ts';
import { isMajority, overlapsEveryMajority } from '../../base/majority.ts';
import { type GroupId, META_GROUP } from '../../raft/index.ts';
import { type Condition, type Diagnosis, nodesThatAre } from './diagnosis.ts';
import { type DiagnosedStream, dividedNodes, isOpen, type Situation } from './situation.ts';
import type { Surveys } from './survey.ts';

export const COMMAND = '"millrace server rescue"';
export const KEEPS_READING = 'nothing is given up, and the reads are repeated: check the disks';
const STATES: readonly (readonly [Condition, string])[] = [
  ['silent', 'no answer from'],
  ['empty', 'empty store on'],
  ['damaged', 'damaged data on'],
  ['behind', 'latest writes lost on'],
];

/** The advice for each group that can't elect, the meta group first. `remedy`: undefined if that is a command. */
export function adviceFor(situation: Situation, remedy: string | undefined): Map<GroupId, string> {
  const { meta, stopped, surveys, silent } = situation;
  const [advice, divided] = [new Map<GroupId, string>(), dividedNodes(situation)];
  const groups = stopped.filter((stream) => isOpen(stream, surveys) && !startsAgain(stream, surveys));
  const all: (Diagnosis & { readonly group: GroupId })[] =
    meta.canElect || isOpening(meta) ? groups : [{ ...meta, group: META_GROUP }, ...groups];
  const unreadOf = (group: GroupId, node: NodeId) => {
    const standing = surveys.get(node)!.open[group];
    return standing?.unread;
  };
  // A rescue takes all stopped groups, so it must wait for each of them.
  const mayPass = all.some(({ group }) =>
    [...surveys.keys()].some((node) => unreadOf(group, node)?.isLasting === false),
  );
  for (const diagnosis of all) {
    const missing = [...new Set([...silent, ...nodesThatAre('silent', diagnosis)])];
    const unread = nodesThatAre('damaged', diagnosis).filter((node) => unreadOf(diagnosis.group, node) !== undefined);
    const text = remedy ?? (mayPass ? KEEPS_READING : remedyFor(diagnosis, missing, unread));
    advice.set(diagnosis.group, `too few replicas may vote (${stateOf(diagnosis, divided, unread)}); ${text}`);
  }
  return advice;
}

/** True for a memory stream whose remaining replicas are about to drop their messages, or to elect a leader. */
function startsAgain(stream: DiagnosedStream, surveys: Surveys): boolean {
  const { storage, group, holders } = stream;
  if (storage !== 'memory' || nodesThatAre('silent', stream).length > 0) return false;
  const whole = nodesThatAre('whole', stream);
  const keepsMessages = (node: NodeId): boolean =>
    surveys
      .get(node)!
      .open[group]!.voterSets.every((voters) => overlapsEveryMajority(voters, (voter) => whole.includes(voter)));
  return holders.length === 2 || !whole.some(keepsMessages);
}

/** True if all nodes answer, and none has more than the first entry of a new cluster. Some may not have entered it yet. */
export function isBeingFounded({ surveys, silent, lastGroup }: Situation): boolean {
  const standings = [...surveys.values()].flatMap(({ open }) => open[META_GROUP] ?? []);
  const areNew = standings.every(({ condition, end }) => condition === 'whole' && end.index <= 1);
  return areNew && silent.length === 0 && lastGroup === META_GROUP;
}

/** True if the nodes that are still opening the group may complete its majority. */
function isOpening(diagnosis: Diagnosis): boolean {
  const [closed, whole] = [nodesThatAre('closed', diagnosis), nodesThatAre('whole', diagnosis)];
  const mayVote = (node: NodeId): boolean => closed.includes(node) || whole.includes(node);
  return closed.length > 0 && isMajority([...diagnosis.conditions.keys()], mayVote);
}

function stateOf(diagnosis: Diagnosis, divided: readonly NodeId[], unread: readonly NodeId[]): string {
  const parts = STATES.flatMap(([condition, text]) => {
    const nodes = nodesThatAre(condition, diagnosis).filter((node) => !unread.includes(node));
    return nodes.length === 0 ? [] : [`${text} ${nodes.join(', ')}`];
  });
  if (unread.length > 0) parts.push(`reads fail on ${unread.join(', ')}`);
  if (divided.length > 0) parts.push(`another history on ${divided.join(', ')}`);
  return parts.join('; ') || 'their logs name other members';
}

function remedyFor(diagnosis: Diagnosis, silent: readonly string[], unread: readonly NodeId[]): string {
  if (silent.length > 0) return `start ${silent.join(', ')}, or run ${COMMAND} if their disks are lost`;
  if (nodesThatAre('empty', diagnosis).length > 0) return `mount the right disks, or run ${COMMAND} if they are lost`;
  return unread.length > 0 ? `mend the disks, or run ${COMMAND} if that is impossible` : `run ${COMMAND}`;
}
