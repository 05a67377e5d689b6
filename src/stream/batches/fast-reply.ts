/** Parses the reply subject of a publish in a fast batch, which carries all batch information about the message. */
import { FAST_REPLY_SUFFIX, TOKENS_BEFORE_SUFFIX } from '../../base/api/fast-batch-reply.ts';
import { parseWholeNumber } from '../../base/text/whole-number.ts';

const DEFAULT_FLOW = 10;
const MAX_FLOW = 65_535;

export interface FastMessage {
  readonly id: string;
  /** Number of messages per acknowledgement that the client asks for. */
  readonly flow: number;
  /** True if the batch continues after a message that is missing or was refused. */
  readonly gapOk: boolean;
  readonly seq: number;
  readonly op: 'start' | 'append' | 'commit' | 'end' | 'ping';
}

const OPERATIONS = ['start', 'append', 'commit', 'end', 'ping'] as const;

/** Undefined if the reply subject is malformed or contradicts itself. */
export function parseFastReply(reply: string): FastMessage | undefined {
  const tokens = reply.slice(0, -FAST_REPLY_SUFFIX.length).split('.');
  if (tokens.length < TOKENS_BEFORE_SUFFIX) return undefined;
  const [id, flow, gap, seqText, opText] = tokens.slice(-TOKENS_BEFORE_SUFFIX) as [
    string,
    string,
    string,
    string,
    string,
  ];
  const seq = parseWholeNumber(seqText);
  const op = OPERATIONS[parseWholeNumber(opText)];
  if (id === '' || (gap !== 'ok' && gap !== 'fail') || op === undefined || seq < 1) return undefined;
  if (op === 'start' && seq !== 1) return undefined;
  if ((op === 'append' || op === 'end') && seq === 1) return undefined;
  const wanted = parseWholeNumber(flow);
  return { id, flow: wanted > 0 ? Math.min(wanted, MAX_FLOW) : DEFAULT_FLOW, gapOk: gap === 'ok', seq, op };
}
