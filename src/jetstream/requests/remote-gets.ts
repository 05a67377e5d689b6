/**
 * Owns simple direct gets for a stream without a replica on this node. Those of one turn go to a replica in one frame,
 * and come back in one. A get that the replica can't answer at once then takes the normal path of API calls, as do all
 * gets of a frame that fails or that a node of an earlier version refuses.
 *
 *     question   u32 group | f64 index that the replica must have applied | for each get: u32 bytes of the subject
 *                | u32 bytes of the body | subject | body
 *     answer     for each of the first gets: u32 bytes, 0 if it has no answer | a run of one reply
 */
import type { NodeId } from '../../base/brand.ts';
import type { MemoryBudget } from '../../base/memory-budget.ts';
import { readUint32, writeUint32 } from '../../base/bytes/big-endian.ts';
import { copyBytes, enlarged } from '../../base/bytes/byte-writing.ts';
import { holdsReplies } from '../../base/reply-run.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { ClusterNode, StreamAssignment } from '../../cluster/index.ts';
import type { GroupId, LogIndex } from '../../raft/index.ts';
import type { StreamReader } from '../../stream/index.ts';
import { assignedConfig } from '../../api/index.ts';
import type { Router } from '../../router/index.ts';
import { REMOTE_GET_TIMEOUT_MS } from '../time-limits.ts';
import type { AnswerTurns } from './answer-turns.ts';
import { callLeader } from '../leader-call.ts';
import type { LeaderRoute } from '../leader-route.ts';
import type { ReadableReplicas } from './readable-replicas.ts';
import { endOfName, isDirectGet, isSimple, SimpleAnswer } from '../../kv/index.ts';
import type { WaitingGet } from './waiting-get.ts';

const SERVICE = 'directGets';
const QUESTION_HEADER_BYTES = 12;
const GET_HEADER_BYTES = 8;
const LENGTH_BYTES = 4;
/** A frame leaves at once with this many gets, so that the replica works while this node reads further ones. */
const GETS_PER_FRAME = 256;
/** Above this number of gets without an answer, further ones take the normal path, which has limits of its own. */
const MAX_OPEN_GETS = 8192;
/** An answer ends with the message that takes it beyond this size. */
const MAX_ANSWER_BYTES = 1024 * 1024;
const NO_ANSWERS = Buffer.alloc(0);

export interface RemoteGetsOptions {
  readonly cluster: Pick<ClusterNode, 'node' | 'catalogue' | 'request' | 'serve' | 'pendingTraffic'>;
  readonly route: LeaderRoute;
  readonly replicas: Pick<ReadableReplicas, 'caughtUp' | 'currentReplica' | 'seenIndex'>;
  readonly router: Pick<Router, 'publishReplies' | 'flushSoon'>;
  readonly runtime: Runtime;
  readonly memoryBudget: MemoryBudget;
  readonly turns: AnswerTurns;
}

export class RemoteGets {
  readonly #options: RemoteGetsOptions;
  /** The gets of this turn, by stream. */
  readonly #gathered = new Map<StreamAssignment, WaitingGet[]>();
  readonly #answer = new SimpleAnswer();
  #open = 0;
  /** Bytes of the answers of this turn. One packet can bring many questions, whose answers reach the link only later. */
  #answeredBytes = 0;

  /** Connects to the cluster, which must not have been started yet. */
  constructor(options: RemoteGetsOptions) {
    this.#options = options;
    options.cluster.serve(SERVICE, (from, question) => this.#answerPeer(from, question));
  }

  /** False if the stream's gets need the normal path. While its members change, some of them may lack its data. */
  accepts(assignment: StreamAssignment): boolean {
    const { allowDirect, linearizableReads } = assignedConfig(assignment);
    if (!allowDirect || linearizableReads === true || assignment.reconfiguration !== undefined) return false;
    return this.#open < MAX_OPEN_GETS && !assignment.members.includes(this.#options.cluster.node);
  }

  add(assignment: StreamAssignment, get: WaitingGet): void {
    this.#open++;
    let gets = this.#gathered.get(assignment);
    if (gets === undefined) {
      if (this.#gathered.size === 0) this.#options.runtime.defer(this.#sendGathered);
      this.#gathered.set(assignment, (gets = []));
    }
    if (gets.push(get) === GETS_PER_FRAME) void this.#send(assignment, gets.splice(0));
  }

  readonly #sendGathered = (): void => {
    for (const [assignment, gets] of this.#gathered) if (gets.length > 0) void this.#send(assignment, gets);
    this.#gathered.clear();
  };

  async #send(assignment: StreamAssignment, gets: readonly WaitingGet[]): Promise<void> {
    const { cluster, replicas, route, turns, memoryBudget } = this.#options;
    const question = encodeQuestion(assignment.group, replicas.seenIndex(assignment), gets);
    const lane = route.openLane(assignment.group, () => this.#chooseReplica(assignment));
    const ask = (replica: NodeId) => cluster.request(replica, SERVICE, question, REMOTE_GET_TIMEOUT_MS);
    const receiver = { key: SERVICE, mustWait: () => memoryBudget.outputMustWait(0) };
    // The normal path handles whatever failed.
    const answers = await turns.run(receiver, MAX_ANSWER_BYTES, () =>
      callLeader(lane, { bytes: question.length, mayRepeat: false, ask, maxWaitMs: 0 }),
    );
    this.#open -= gets.length;
    this.#publish(assignment.account, gets, answers ?? NO_ANSWERS);
  }

  #chooseReplica({ members }: StreamAssignment): NodeId | undefined {
    const { route, runtime } = this.#options;
    const holders = members.filter((member) => route.isResponsive(member));
    return holders[Math.floor(runtime.random() * holders.length)];
  }

  #publish(account: string, gets: readonly WaitingGet[], answers: Buffer): void {
    const { router } = this.#options;
    let at = 0;
    for (const get of gets) {
      const start = at + LENGTH_BYTES;
      at = start + (start <= answers.length ? readUint32(answers, at) : 0);
      const run = answers.subarray(start, at);
      if (run.length === 0 || !holdsReplies(run)) get.settle('noReplica');
      else router.publishReplies(account, get.buffer, get.replyStart, get.replyEnd, run, run.length);
    }
    router.flushSoon();
  }

  async #answerPeer(from: NodeId, question: Buffer): Promise<Buffer> {
    const { cluster, replicas, memoryBudget, runtime } = this.#options;
    if (question.length < QUESTION_HEADER_BYTES) return NO_ANSWERS;
    const assignment = cluster.catalogue.streamOfGroup(readUint32(question, 0) as GroupId);
    if (assignment?.members.includes(cluster.node) !== true) return NO_ANSWERS;
    const { account, name, group } = assignment;
    const index = question.readDoubleBE(4) as LogIndex;
    await replicas.caughtUp(account, name, index);
    // The normal path waits for the link, and for memory.
    const unsentBytes = cluster.pendingTraffic(from) + this.#answeredBytes;
    if (unsentBytes > memoryBudget.shares.peerAnswers.limitBytes) return NO_ANSWERS;
    const stream = replicas.currentReplica(account, name);
    // The stream may have left this node meanwhile, or have been created again. A mirror's indexes are its own.
    const isSame = stream?.config.name === name && cluster.catalogue.stream(account, name)?.group === group;
    if (!isSame || !stream.hasApplied(index)) return NO_ANSWERS;
    const answers = this.#answersOf(stream, question);
    if (this.#answeredBytes === 0) runtime.defer(() => (this.#answeredBytes = 0));
    this.#answeredBytes += answers.length;
    return answers;
  }

  #answersOf(stream: StreamReader, question: Buffer): Buffer {
    const answer = this.#answer;
    const get = {
      buffer: question,
      subjectStart: 0,
      subjectEnd: 0,
      payloadStart: 0,
      payloadEnd: QUESTION_HEADER_BYTES,
    };
    let answers: Buffer = Buffer.allocUnsafe(4 * question.length);
    let end = 0;
    while (get.payloadEnd + GET_HEADER_BYTES <= question.length && end < MAX_ANSWER_BYTES) {
      const at = get.payloadEnd;
      get.subjectStart = at + GET_HEADER_BYTES;
      get.subjectEnd = get.payloadStart = get.subjectStart + readUint32(question, at);
      get.payloadEnd = get.payloadStart + readUint32(question, at + 4);
      if (get.payloadEnd > question.length || !isDirectGet(get)) break;
      const nameEnd = endOfName(get);
      const bytes = isSimple(get, nameEnd) && answer.write(stream, get, nameEnd) ? answer.bytes : 0;
      if (end + LENGTH_BYTES + bytes > answers.length) answers = enlarged(answers, end, end + LENGTH_BYTES + bytes);
      writeUint32(answers, bytes, end);
      end = copyBytes(answers, end + LENGTH_BYTES, answer.run, 0, bytes);
    }
    return answers.subarray(0, end);
  }
}

function encodeQuestion(group: GroupId, index: LogIndex, gets: readonly WaitingGet[]): Buffer {
  let bytes = QUESTION_HEADER_BYTES;
  for (const get of gets) bytes += GET_HEADER_BYTES + get.subjectEnd + get.payloadEnd - get.payloadStart;
  const question = Buffer.allocUnsafe(bytes);
  writeUint32(question, group, 0);
  let at = question.writeDoubleBE(index, 4);
  for (const { buffer, subjectEnd, payloadStart, payloadEnd } of gets) {
    writeUint32(question, subjectEnd, at);
    writeUint32(question, payloadEnd - payloadStart, at + 4);
    at = copyBytes(question, at + GET_HEADER_BYTES, buffer, 0, subjectEnd);
    at = copyBytes(question, at, buffer, payloadStart, payloadEnd);
  }
  return question;
}
