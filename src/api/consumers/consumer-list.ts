/** Handles CONSUMER.LIST, which returns the infos of a stream's consumers, sorted by name, in pages. */
import { nextSlice, SliceMeter } from '../../base/concurrency/slices.ts';
import { nanosToMs } from '../../base/time/go-duration.ts';
import type { StreamAssignment } from '../../cluster/index.ts';
import type { ConsumerInfo } from '../../consumer/index.ts';
import type { ApiBackend } from '../backend.ts';
import { clampOffset, decodeOptionalBody, failure, flawOf, pageOf, success } from '../call.ts';
import type { Endpoint } from '../call.ts';
import { asksForConditions, withConditions } from '../with-conditions.ts';
import { describeConsumer } from './consumer-answers.ts';
import { CONSUMERS_REQUEST, EMPTY_PAGE } from './consumer-names.ts';

const CONSUMERS_PER_PAGE = 256;

export const CONSUMER_LIST: Endpoint = {
  subject: 'CONSUMER.LIST.*',
  responseType: 'consumer_list_response',
  answeredBy: 'streamLeader',
  sees: 'deliveries',
  onlyReads: true,
  failure: EMPTY_PAGE,
  malformed: (call) => flawOf(decodeOptionalBody(call, CONSUMERS_REQUEST)),

  async handle(call) {
    const body = decodeOptionalBody(call, CONSUMERS_REQUEST);
    if (!body.ok) return failure(body.error);
    const names = call.consumers.registry.names();
    const offset = clampOffset(body.value.offset, names.length);
    const known: ConsumerInfo[] = [];
    let meter = new SliceMeter();
    for (const name of names.slice(offset, offset + CONSUMERS_PER_PAGE)) {
      const info = await call.consumers.countedInfo(name);
      if (info !== undefined) known.push(info);
      if (!meter.isOver) continue;
      await nextSlice(call.backend.runtime);
      meter = new SliceMeter();
    }
    const { page, limit } = pageOf(known, CONSUMERS_PER_PAGE);
    const judge = asksForConditions(call) && call.backend.conditions.ofConsumers(call.assignment.group);
    const consumers = page.map((info) => withConditions(describeConsumer(call, info, true), judge && judge(info)));
    return success({ total: names.length, offset, limit, consumers });
  },
};

/** The parts of a consumer to which limits of the stream apply. */
export interface LimitedConsumer {
  readonly name: string;
  readonly maxAckPending: number;
  readonly inactiveThresholdMs: number;
}

interface ListAnswer {
  readonly error?: object;
  readonly total: number;
  readonly consumers: readonly {
    readonly name: string;
    readonly config: { readonly max_ack_pending?: number; readonly inactive_threshold?: number };
  }[];
}

/** Fetches all consumers of a stream from its leader. Undefined: there was no answer in time. */
export async function askForConsumers(
  backend: ApiBackend,
  assignment: StreamAssignment,
  timeoutMs: number,
): Promise<LimitedConsumer[] | undefined> {
  const found: LimitedConsumer[] = [];
  const subject = `$JS.API.CONSUMER.LIST.${assignment.name}`;
  for (;;) {
    const body = Buffer.from(JSON.stringify({ offset: found.length }));
    const request = { account: assignment.account, subject, headers: Buffer.alloc(0), body };
    const answer = await backend.askStreamLeader(assignment, request, timeoutMs);
    if (answer === undefined) return undefined;
    const page = JSON.parse(answer.body.toString()) as ListAnswer;
    if (page.error !== undefined) return undefined;
    for (const { name, config } of page.consumers) {
      const inactiveThresholdMs = nanosToMs(config.inactive_threshold ?? 0);
      found.push({ name, maxAckPending: config.max_ack_pending ?? 0, inactiveThresholdMs });
    }
    if (page.consumers.length === 0 || found.length >= page.total) return found;
  }
}
