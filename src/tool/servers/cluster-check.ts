/** The part of `server check` for the system account: the conditions of all nodes and accounts. */
import type { Condition, LocatedCondition } from '../../base/api/condition.ts';
import { condition } from '../../base/api/conditions.ts';
import type { Context } from '../context.ts';
import { describe, isNoResponders } from '../failure.ts';
import { formatCount } from '../units.ts';
import { type AnsweringServer, documentOf, serverStatistics, silentAmong } from './all-servers.ts';

export interface Check {
  readonly what: string;
  readonly ok: boolean;
  readonly detail: string;
  /** A risk that the user may have chosen, and that fails no check. */
  readonly warning?: string;
  readonly conditions?: readonly Condition[] | undefined;
}

export interface ApplyLevel {
  readonly level: number;
  readonly newest: number;
  readonly holders: readonly { readonly node: string; readonly reason: keyof typeof HOLDS }[];
}

const HOLDS = { older: 'runs an older version', setting: 'has hold_apply_level', down: 'is down' };

/** A server's `/conditionz`. */
interface Document {
  readonly apply_level?: ApplyLevel;
  readonly streams: number;
  readonly conditions: readonly LocatedCondition[];
  readonly omitted: number;
}

/** `only`: the name of the streams to check. The checks are `ok` until their conditions are judged. */
export async function clusterChecks(context: Context, only: string | undefined): Promise<Check[]> {
  const all = await serverStatistics(context);
  const answers = await Promise.all(all.map(({ server }) => askServer(context, server, only)));
  const documents = answers.flatMap(({ document }) => document ?? []);
  const ofAccounts = documents.flatMap(({ conditions }) => conditions.filter(({ account }) => account !== undefined));
  // A node that is catching up may not know yet that the level has risen.
  const [level] = documents.flatMap(({ apply_level: each }) => each ?? []).sort((a, b) => b.level - a.level);
  return [
    ...answers.map(({ check }) => check),
    ...silentAmong(all, all).map(silentServer),
    ...(level === undefined ? [] : [checkLevel(level)]),
    ...unchecked(documents, only),
    ...Array.from(Map.groupBy(ofAccounts, subjectOf), ([what, conditions]) => ({
      what,
      ok: true,
      detail: '',
      conditions,
    })),
  ];
}

export function checkLevel({ level, newest, holders }: ApplyLevel): Check {
  const causes = holders.map(({ node, reason }) => `${node} ${HOLDS[reason]}`);
  const warning = `held below ${newest}, because ${causes.join(', ')}`;
  return { what: 'apply level', ok: true, detail: `${level}`, ...(causes.length > 0 && { warning }) };
}

/** An empty list of conditions must not pass for health if no server has looked at the streams. */
function unchecked(documents: readonly Document[], only: string | undefined): Check[] {
  if (documents.length === 0)
    return [
      { what: 'streams', ok: false, detail: 'no server reports conditions, so check as a user of their account' },
    ];
  const isMissing = only !== undefined && documents.every(({ streams }) => streams === 0);
  return isMissing ? [{ what: `stream ${only}`, ok: false, detail: 'not found in any account' }] : [];
}

async function askServer(
  context: Context,
  server: AnsweringServer,
  stream: string | undefined,
): Promise<{ readonly check: Check; readonly document?: Document }> {
  const what = `server ${server.name}`;
  try {
    const document = await documentOf<Document>(context, server, 'CONDITIONZ', { stream });
    const { omitted } = document;
    const detail = omitted === 0 ? 'answers' : `answers; ${formatCount(omitted)} more conditions of the same kinds`;
    const conditions = document.conditions.filter(({ account }) => account === undefined);
    return { check: { what, ok: true, detail, conditions }, document };
  } catch (error) {
    const older = { what, ok: true, detail: 'answers', warning: 'not checked, because it runs an older version' };
    return { check: isNoResponders(error) ? older : { what, ok: false, detail: describe(error) } };
  }
}

function silentServer(name: string): Check {
  return { what: `server ${name}`, ok: true, detail: '', conditions: [condition('node_silent', {})] };
}

function subjectOf({ account = '', stream, consumer }: LocatedCondition): string {
  if (stream === undefined) return `account ${account}`;
  return consumer === undefined ? `stream ${account} > ${stream}` : `consumer ${account} > ${stream} ${consumer}`;
}
