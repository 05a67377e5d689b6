/** Collects the conditions of this node and of all that it leads, for `/conditionz` and the metrics. */
import type { Condition, LocatedCondition } from '../../base/api/condition.ts';
import { worstFirst } from '../../base/api/conditions.ts';
import { SliceClock } from '../../base/concurrency/slices.ts';
import type { ConsumerLoad, StrandedJobs, StreamLoad } from '../loads.ts';
import type { MonitoringSources } from '../sources.ts';
import { consumerConditions } from './consumer-conditions.ts';
import { nodeConditions, replicaTrouble } from './node-conditions.ts';
import { streamConditions } from './stream-conditions.ts';

/** The limit is for each code, so that thousands of consumers with one condition hide no other. */
const MAX_OF_A_KIND = 50;

export class ConditionList {
  readonly #sources: MonitoringSources;
  readonly #found = new Map<string, LocatedCondition[]>();
  readonly #troubles: string[] = [];
  #stranded: StrandedJobs | undefined;
  #omitted = 0;

  constructor(sources: MonitoringSources) {
    this.#sources = sources;
  }

  /** Call it for every stream of the cluster, each followed by its consumers. True if the stream has a condition. */
  addStream(stream: StreamLoad): boolean {
    const trouble = replicaTrouble(stream);
    if (trouble !== undefined) this.#troubles.push(trouble);
    this.#stranded = stream.replica?.strandedJobs();
    const conditions = streamConditions(stream, this.#stranded);
    return this.#add(conditions, { account: stream.account, stream: stream.name }) || trouble !== undefined;
  }

  addConsumer({ account, name: stream }: StreamLoad, load: ConsumerLoad): boolean {
    const conditions = consumerConditions(load, this.#sources.nowUs(), this.#stranded);
    return this.#add(conditions, { account, stream, consumer: load.name });
  }

  /** Adds the node's own conditions, and returns all, worst first. */
  end(): { readonly conditions: readonly LocatedCondition[]; readonly omitted: number } {
    this.#add(nodeConditions(this.#sources, this.#troubles), {});
    return { conditions: worstFirst([...this.#found.values()].flat()), omitted: this.#omitted };
  }

  #add(conditions: readonly Condition[], subject: Omit<LocatedCondition, keyof Condition>): boolean {
    for (const each of conditions) {
      const alike = this.#found.getOrInsert(`${each.code} ${each.severity}`, []);
      if (alike.length < MAX_OF_A_KIND) alike.push({ ...subject, ...each });
      else this.#omitted++;
    }
    return conditions.length > 0;
  }
}

/** Builds the document `/conditionz`, for all streams or for those named `only`. It yields to other work in between. */
export async function conditionz(sources: MonitoringSources, only = '') {
  const list = new ConditionList(sources);
  let streams = 0;
  const slice = new SliceClock(sources.runtime);
  for (const stream of sources.streams()) {
    if (slice.isOver()) await slice.next();
    if (only !== '' && only !== stream.name) continue;
    streams++;
    list.addStream(stream);
    for (const load of stream.replica?.consumers() ?? []) {
      if (slice.isOver()) await slice.next();
      list.addConsumer(stream, load);
    }
  }
  return { apply_level: sources.applyLevel(), streams, ...list.end() };
}
