/**
 * Serves the operators' requests that the reference server does not have: stopping a server gently, moving leaders away
 * from it, comparing and checking replicas, following their moves, and continuing without lost nodes or data. They are
 * sent to `$SYS.REQ.SERVER.<id>.MILLRACE.<request>` in the system account.
 */
import type { Api } from '../../api/index.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { META_GROUP, type GroupHandle, type LogIndex } from '../../raft/index.ts';
import {
  type ConfigKeeper,
  type DamagedStreams,
  type LeaderBalancer,
  type SetAside,
  unsettledStreams,
} from '../../jetstream/index.ts';
import type { NodeStorage } from '../../storage/index.ts';
import { BadRequest, count, list, text } from '../request-fields.ts';

/** The most groups in one answer. */
const MAX_GROUPS = 500;
/** The amount of data checked for one answer: takes at most a second or two, even on a slow disk. */
const CHECKED_BYTES = 64 * 1024 * 1024;

const NOT_SET_ASIDE = 'nothing is set aside under this number';

type Body = Readonly<Record<string, unknown>>;
type Respond = (body: Body) => object | Promise<object>;

interface RunningNode {
  readonly api: Pick<Api, 'handledCalls'>;
  readonly cluster: ClusterNode;
  readonly balancer: LeaderBalancer;
  readonly setAside: SetAside;
  readonly damaged: DamagedStreams;
  readonly configs: ConfigKeeper;
  readonly lossNote: NodeStorage['lossNote'];
}

export interface OperationsOptions {
  readonly prefix: string;
  /** Answers requests on `subject` with the result of `respond`, or with its error. */
  readonly answer: (subject: string, respond: Respond) => void;
  /** Like `answer`, for all clients of a server that has no logins. */
  readonly answerWithoutLogin: (subject: string, respond: Respond) => void;
  readonly systemAccount: string;
  /** Undefined if this server stores nothing. */
  readonly running: () => RunningNode | undefined;
  /** Disconnects clients gradually, then stops the server. */
  readonly drain: () => void;
  /** See `PlannedClose.keepUntilEnd`. */
  readonly untilStopped: (connectionId: number) => Promise<void>;
}

export function serveOperations(options: OperationsOptions): void {
  const { prefix, answer, running, drain } = options;
  const needed = (): RunningNode => {
    const found = running();
    if (found === undefined) throw new BadRequest('this server stores nothing');
    return found;
  };
  // A server advises these requests after a disaster, so they must also work where there is no system account.
  const answerOperator: typeof answer = (subject, respond) => {
    answer(subject, respond);
    options.answerWithoutLogin(subject, respond);
  };
  answer(`${prefix}.DRAIN`, () => {
    drain();
    return { draining: true };
  });
  answer(`${prefix}.STOPPED`, async (body) => {
    await options.untilStopped(count(body, 'cid'));
    return { stopped: true };
  });
  answer(`${prefix}.UNREPLICATED`, () => unreplicatedStreams(running()?.cluster));
  answer(`${prefix}.CALLS`, () => ({ calls: running()?.api.handledCalls() ?? [] }));
  answer(`${prefix}.STEPDOWN`, () => stepDown(needed()));
  answer(`${prefix}.DIGESTS`, (body) => digests(needed(), options.systemAccount, body));
  answer(`${prefix}.CHECK`, (body) => checkRecords(needed().cluster, body));
  answer(`${prefix}.UNSETTLED`, (body) => {
    const question = { node: text(body, 'node'), account: text(body, 'account'), stream: text(body, 'stream') };
    return unsettledStreams(needed().cluster, question);
  });
  const answerRescue: Respond = async (body) => {
    const { rescue, clustered } = needed().cluster;
    if (rescue === undefined)
      throw new BadRequest(`this server ${clustered ? 'stores nothing' : 'belongs to no cluster'}`);
    try {
      return body['confirm'] === undefined ? await rescue.plan() : await rescue.carryOut(list(body, 'confirm'));
    } catch (error) {
      throw error instanceof Error ? new BadRequest(error.message) : error;
    }
  };
  answerOperator(`${prefix}.SETASIDE`, (body) => {
    const [all, offset] = [needed().setAside.list(), count(body, 'offset')];
    return { total: all.length, items: all.slice(offset, offset + MAX_GROUPS) };
  });
  answerOperator(`${prefix}.SETASIDE.READ`, async (body) => {
    const read = await needed().setAside.read(count(body, 'id'), count(body, 'chunk'));
    if (read === undefined) throw new BadRequest(NOT_SET_ASIDE);
    return { ...read.head, data: read.data.toString('base64') };
  });
  answerOperator(`${prefix}.SETASIDE.DELETE`, async (body) => {
    if (!(await needed().setAside.delete(count(body, 'id')))) throw new BadRequest(NOT_SET_ASIDE);
    return { deleted: true };
  });
  answerOperator(`${prefix}.DAMAGED`, () => ({ streams: running()?.damaged.list() ?? [] }));
  answerOperator(`${prefix}.SALVAGE`, async (body) => {
    const report = await needed().damaged.salvage(count(body, 'group'));
    if (report === undefined) throw new BadRequest('no stream of this number is damaged');
    return report;
  });
  answerOperator(`${prefix}.RESCUE`, answerRescue);
  answerOperator(`${prefix}.ACKNOWLEDGE`, async () => {
    const note = running()?.lossNote;
    const acknowledged = note?.isSet === true;
    if (acknowledged) await note.clear();
    return { acknowledged };
  });
}

/** Lists the streams of a cluster whose only replica is on this node. */
function unreplicatedStreams(cluster: ClusterNode | undefined): object {
  if (cluster?.clustered !== true) return { total: 0, streams: [] };
  const { catalogue, node } = cluster;
  const found = catalogue
    .accounts()
    .flatMap((account) => catalogue.streams(account))
    .filter(({ members }) => members.length === 1 && members[0] === node);
  const streams = found.slice(0, MAX_GROUPS).map(({ account, name }) => ({ account, stream: name }));
  return { total: found.length, streams };
}

/** Transfers the leadership of every group that has other members. */
async function stepDown({ cluster: { host }, balancer }: RunningNode): Promise<object> {
  balancer.declineLeaderships();
  const led = [...host.groups()].filter(({ status }) => status.role === 'leader' && status.voters.length > 1);
  const moved = await Promise.all(led.map((group) => group.transferLeadership()));
  return { led: led.length, moved: moved.filter(Boolean).length };
}

function digests({ cluster, configs }: RunningNode, systemAccount: string, body: Body): object {
  const [account, stream] = [text(body, 'account'), text(body, 'stream')];
  const offset = count(body, 'offset');
  const groups = [...cluster.host.groups()].sort((a, b) => a.id - b.id);
  const described = groups
    .map((group) => describe(cluster, systemAccount, group))
    .filter((one) => (account === '' || one.account === account) && (stream === '' || one.stream === stream));
  const shown = described.slice(offset, offset + MAX_GROUPS).map(({ id, ...about }) => ({
    group: id,
    ...about,
    configDiffers: configs.differs(id),
    digests: (cluster.host.care(id)?.digests() ?? []).map(({ index, state, log }) => [index, state, log ?? null]),
  }));
  return { total: described.length, offset, groups: shown, foreignRoutes: cluster.foreignRoutes() };
}

function describe(cluster: ClusterNode, systemAccount: string, { id, status }: GroupHandle) {
  const assignment = cluster.catalogue.streamOfGroup(id);
  return {
    id,
    identity: cluster.host.nameOf(id),
    account: assignment?.account ?? systemAccount,
    stream: id === META_GROUP ? '_meta_' : (assignment?.name ?? ''),
    leader: status.leader ?? null,
    members: status.voters,
    current: status.current,
    repairing: status.repairing,
  };
}

async function checkRecords({ host }: ClusterNode, body: Body): Promise<object> {
  const id = count(body, 'group');
  const group = [...host.groups()].find((one) => one.id === id);
  const care = group && host.care(group.id);
  if (care === undefined) throw new BadRequest(`group ${id} is not open here`);
  return care.checkRecords(Math.max(1, count(body, 'from')) as LogIndex, CHECKED_BYTES);
}
