/** Tests how a rescue judges a cluster from the surveys of its nodes, for disks that the simulator never damages. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CatalogueMachine } from '../../src/cluster/catalogue/catalogue-machine.ts';
import { CatalogueState } from '../../src/cluster/catalogue/catalogue-state.ts';
import { assess, mayRescueItself, type Situation, unknownGroups } from '../../src/cluster/rescue/situation.ts';
import type { NodeSurvey } from '../../src/cluster/rescue/step-messages.ts';
import { UNNAMED_NODE } from '../../src/cluster/types.ts';
import { type Entry, type GroupId, type LogEnd, META_GROUP, type Standing, type Term } from '../../src/raft/index.ts';
import { RECORD_HEADER_BYTES } from '../../src/storage/format/index.ts';
import { nodeId } from './link-harness.ts';

const NODES = ['n1', 'n2', 'n3'].map(nodeId);
const STREAM = 2 as GroupId;

function standing(condition: Standing['condition'], term: number, index: number, voters = NODES): Standing {
  const [end, isWhole] = [{ term, index } as LogEnd, condition === 'whole'];
  const votes = { mayVote: isWhole, mayCampaign: isWhole, awaitsMajority: false };
  return { condition, end, pagesEnd: end, term: term as Term, voterSets: [voters], ...votes };
}

/** A cluster with a sound meta group, and a stream with these replicas. */
function situationOf(replicas: readonly Standing[], closed: NodeSurvey['closed'] = {}): Situation {
  const survey = (replica: Standing): NodeSurvey => ({
    ...{ isMember: true, leadsMeta: false, wasRescued: false, expectsLoss: false, firstGroup: 0, closed },
    ...{ stored: {}, names: {} },
    open: { [META_GROUP]: standing('whole', 1, 5), [STREAM]: replica },
  });
  const stream = {
    account: 'A',
    name: 'S',
    group: STREAM,
    groupName: 'S-R3F-own',
    storage: 'file',
    generation: 0,
  } as const;
  const catalogue = {
    nodes: NODES,
    removed: [],
    nextGroup: 10,
    streams: [{ ...stream, members: NODES, holders: NODES }],
  };
  return assess(new Map(replicas.map((replica, at) => [NODES[at]!, survey(replica)])), catalogue);
}

test('the best log has the latest term, then the highest index, even if its replica may not vote', () => {
  const situation = situationOf([standing('whole', 1, 90), standing('behind', 2, 40), standing('behind', 2, 50)]);
  assert.deepEqual([situation.stopped[0]?.best, mayRescueItself(situation)], ['n3', true]);
});

test('a damaged replica may have held more than it shows, so the rescue needs an operator', () => {
  const situation = situationOf([standing('whole', 1, 90), standing('behind', 1, 40), standing('damaged', 1, 50)]);
  assert.deepEqual([situation.stopped[0]?.best, mayRescueItself(situation)], ['n1', false]);
});

test('a whole majority needs no rescue, unless its only possible winner needs the vote of a lost node', () => {
  const [older, lost] = [standing('whole', 1, 40), standing('behind', 1, 10)];
  assert.deepEqual(situationOf([older, standing('whole', 1, 50), lost]).stopped, []);
  assert.equal(situationOf([older, standing('whole', 1, 50, NODES.slice(1)), lost]).stopped.length, 1);
});

test('the stream of a single server that has just got a name needs no rescue, however long it takes to load', () => {
  const loading = { ...standing('whole', 1, 90, [UNNAMED_NODE]), mayCampaign: false };
  assert.deepEqual(situationOf([loading]).stopped, []);
});

test('stored groups that the catalogue has lost are reported, and their ids are not given again', () => {
  const situation = situationOf([standing('whole', 1, 1)], { [9 as GroupId]: true });
  assert.deepEqual(unknownGroups(situation), [{ node: 'n1', groups: [9] }]);
  const state = new CatalogueState();
  const ignore = (): void => undefined;
  const listener = { applied: ignore, statusChanged: ignore, canProposeAgain: ignore, closed: ignore };
  const machine = new CatalogueMachine(state, listener);
  machine.reservedBelow = 10 as GroupId;
  machine.apply([{ index: 1, body: machine.forkRecord()!.subarray(RECORD_HEADER_BYTES) } as Entry]);
  assert.deepEqual([state.nextGroup, machine.forkRecord()], [10, undefined]);
});
