/** Tests how much a replica prepares for the direct gets of other nodes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import type { Answer, Question } from '../../src/cluster/index.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { RemoteGets, type RemoteGetsOptions } from '../../src/jetstream/requests/remote-gets.ts';
import type { StoredMessage } from '../../src/stream/index.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

const MIB = 2 ** 20;
const ASSIGNMENT = { account: '$G', name: 'S', group: 7, groupName: 'S-R1F', members: ['n1'] };
const MESSAGE = { buffer: Buffer.alloc(MIB, 'm'), headersStart: 1, payloadStart: 1, end: MIB, seq: 1 };

/** A question with one get. */
function question(subject: string, body: string): Question<'directGets'> {
  const columns = { requests: Buffer.from(subject + body), subjectBytes: [subject.length], bodyBytes: [body.length] };
  return { group: ASSIGNMENT.group as GroupId, groupName: ASSIGNMENT.groupName, index: 0 as LogIndex, ...columns };
}

/** Returns the function with which a replica of large messages, whose links are idle, answers questions. */
function replica(time: VirtualTime): (question: Question<'directGets'>, from: NodeId) => Promise<Answer<'directGets'>> {
  const handlers: ReturnType<typeof replica>[] = [];
  const read = (_seq: number, into: StoredMessage): string => {
    Object.assign(into, MESSAGE);
    return 'message';
  };
  const options = {
    cluster: {
      node: 'n1',
      catalogue: { streamOfGroup: () => ASSIGNMENT, stream: () => ASSIGNMENT },
      calls: {
        serve: (_call: string, handler: ReturnType<typeof replica>) => handlers.push(handler),
      },
      pendingTraffic: () => 0,
    },
    replicas: {
      caughtUp: () => true,
      linearizableReplica: () => undefined,
      currentReplica: () => ({ config: ASSIGNMENT, hasApplied: () => true, read }),
    },
    runtime: new SimulatedRuntime(time, new Random(1)),
    memoryBudget: new MemoryBudget(256 * MIB),
  };
  new RemoteGets(options as unknown as RemoteGetsOptions);
  return handlers[0]!;
}

test('questions that arrive together get no more answers than the share for other nodes holds', async () => {
  const time = new VirtualTime();
  const answer = replica(time);
  const answered = async (count: number): Promise<number> => {
    const asked = Array.from({ length: count }, () => question('$JS.API.DIRECT.GET.S', '{"seq":1}'));
    const answers = await Promise.all(asked.map((each) => answer(each, 'n2' as NodeId)));
    return answers.filter(({ replies }) => replies.length > MIB).length;
  };
  assert.equal(await answered(60), 8);
  await time.run(1);
  assert.equal(await answered(3), 3);
});
