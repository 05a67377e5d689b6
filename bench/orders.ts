/** The stream with a long history that history.ts and history-single.ts measure: orders of a million customers. */
import type { ServerProcess } from '../test/harness/server-process.ts';
import { scaled } from './contest.ts';
import { fill } from './fill.ts';

export const MESSAGES = scaled(Number(process.env['MESSAGES'] ?? 120_000_000));
/** The memory of each node. */
export const LIMIT_BYTES = 2 ** 30;
export const STREAM = 'ORDERS';
export const CONFIG = { name: STREAM, subjects: ['orders.>'] };
export const REGIONS = ['eu', 'us', 'asia', 'africa'];
export const SUBJECTS = 1_000_000;
export const PAYLOAD_BYTES = 32;

/** Adds messages in rounds of one for each subject, so that each subject's history is spread over the whole stream. */
export async function fillOrders(leader: ServerProcess, messages: number): Promise<void> {
  const subjects = REGIONS.map((region) => `orders.${region}.customer-#.log`);
  const round = { stream: STREAM, subjects, keys: SUBJECTS / REGIONS.length, payloadBytes: PAYLOAD_BYTES };
  for (let left = messages; left > 0; left -= SUBJECTS)
    await fill(leader, { ...round, messages: Math.min(left, SUBJECTS) });
}
