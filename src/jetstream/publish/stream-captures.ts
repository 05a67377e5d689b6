/**
 * Subscribes to the subjects of streams, to capture the messages that are published to them. Every node captures the
 * subjects of all streams in the catalogue, with one ingest per stream.
 */
import { filterMemoryBytes } from '../../base/matching/subjects.ts';
import type { Charges, MemoryBudget } from '../../base/memory/memory-budget.ts';
import { byteString } from '../../base/text/byte-string.ts';
import type { Logger } from '../../base/logger.ts';
import { waitAtMost, type Runtime } from '../../base/runtime.ts';
import type { ClusterNode, StreamAssignment } from '../../cluster/index.ts';
import type { GroupId } from '../../raft/index.ts';
import { LEVEL_OF, type StreamConfig } from '../../stream/index.ts';
import { assignedConfig } from '../../api/index.ts';
import type { RefusalCounts } from '../../server/index.ts';
import type { Router } from '../../router/index.ts';
import { parseReplySubject } from '../consume/consumer-address.ts';
import type { LeaderRoute } from '../leader-route.ts';
import { SenderQuota } from '../sender-quota.ts';
import { DroppedPublishes } from './dropped-publishes.ts';
import { SubmissionPool } from './open-submission.ts';
import { PublishAckWriter } from './publish-ack.ts';
import { newFailedResults, type SentResults } from './sent-results.ts';
import { StreamIngest } from './stream-ingest.ts';
import type { SubmissionExchange } from './submission-exchange.ts';

interface Capture {
  readonly ingest: StreamIngest;
  subjects: readonly string[];
  withdraw: () => void;
}

export class StreamCaptures {
  readonly #cluster: ClusterNode;
  readonly #router: Router;
  readonly #runtime: Runtime;
  readonly #route: LeaderRoute;
  readonly #exchange: SubmissionExchange;
  readonly #domain: string;
  readonly #dropped: DroppedPublishes;
  readonly #hasJetStream: (account: string) => boolean;
  readonly #captures = new Map<GroupId, Capture>();
  readonly #failedResults = newFailedResults();
  readonly #pool: SubmissionPool;
  readonly #quota: SenderQuota;
  readonly #kept: Charges;

  constructor(options: {
    readonly cluster: ClusterNode;
    readonly router: Router;
    readonly runtime: Runtime;
    readonly logger: Logger;
    readonly route: LeaderRoute;
    readonly exchange: SubmissionExchange;
    readonly domain: string;
    readonly refusals: RefusalCounts;
    readonly memoryBudget: MemoryBudget;
    /** Whether the account has JetStream now. Streams of other accounts are kept, but capture nothing. */
    readonly hasJetStream: (account: string) => boolean;
  }) {
    const { publishes } = options.memoryBudget.shares;
    this.#pool = new SubmissionPool(publishes.fullBytes / 4);
    this.#kept = options.memoryBudget.kept;
    this.#quota = new SenderQuota(publishes);
    this.#hasJetStream = options.hasJetStream;
    this.#cluster = options.cluster;
    this.#router = options.router;
    this.#runtime = options.runtime;
    this.#route = options.route;
    this.#exchange = options.exchange;
    this.#domain = options.domain;
    this.#dropped = new DroppedPublishes(options);
  }

  start(): void {
    const { catalogue } = this.#cluster;
    for (const account of catalogue.accounts()) {
      for (const assignment of catalogue.streams(account)) this.#update(assignment);
    }
    this.#cluster.catalogue.onChange(({ previous, current }) => {
      if (previous !== undefined && previous.group !== current?.group) this.#withdraw(previous.group);
      if (current !== undefined) this.#update(current);
    });
  }

  /** Call this when an account has gained or lost JetStream. */
  accountChanged(account: string): void {
    for (const assignment of this.#cluster.catalogue.streams(account)) this.#update(assignment);
  }

  /**
   * Waits for the publishes to one stream that arrived at this node, at most `maxWaitMs`. Undefined: there are none.
   * See `StreamIngest.settled`.
   */
  settled(account: string, stream: string, maxWaitMs?: number): Promise<void> | undefined {
    const ingest = this.ingestOf(account, stream);
    if (ingest === undefined || ingest.isSettled) return undefined;
    return maxWaitMs === undefined ? ingest.settled() : waitAtMost(this.#runtime, maxWaitMs, ingest.settled());
  }

  ingestOf(account: string, stream: string): StreamIngest | undefined {
    const assignment = this.#cluster.catalogue.stream(account, stream);
    return assignment && this.#captures.get(assignment.group)?.ingest;
  }

  sentResultsOf(group: GroupId): SentResults | undefined {
    return this.#captures.get(group)?.ingest.sentResults;
  }

  /** Waits for the publishes to all streams that arrived at this node. */
  async allSettled(): Promise<void> {
    await Promise.all(Array.from(this.#captures.values(), ({ ingest }) => ingest.settled()));
  }

  #update(assignment: StreamAssignment): void {
    const config = assignedConfig(assignment);
    const capture = this.#captures.get(assignment.group);
    if (capture === undefined) {
      this.#add(assignment, config);
      return;
    }
    capture.ingest.follow(config);
    const subjects = this.#subjectsOf(assignment);
    if (sameSubjects(capture.subjects, subjects)) return;
    const withdrawOld = capture.withdraw;
    capture.subjects = subjects;
    capture.withdraw = this.#addCapture(assignment.account, subjects, capture.ingest);
    withdrawOld();
  }

  #add(assignment: StreamAssignment, config: StreamConfig): void {
    const { account, name, group } = assignment;
    const report = this.#dropped.answerReporterFor({ account, stream: name });
    const ingest = new StreamIngest({
      stream: byteString(name),
      group,
      runtime: this.#runtime,
      router: this.#router,
      route: this.#route,
      port: this.#exchange.portFor(group),
      acks: new PublishAckWriter(this.#router, { account, stream: name, domain: this.#domain, report }),
      dropped: this.#dropped.reporterFor({ account, stream: name }),
      results: {
        runtime: this.#runtime,
        group,
        failedResults: this.#failedResults,
        onResult: (job) => {
          this.#noteIfMisdirected(account, name, job);
        },
      },
      pool: this.#pool,
      quota: this.#quota,
      noAck: config.noAck,
    });
    ingest.follow(config);
    const subjects = this.#subjectsOf(assignment);
    const withdraw = this.#addCapture(account, subjects, ingest);
    this.#captures.set(group, { ingest, subjects, withdraw });
  }

  /** A result has arrived for `stream`. If its job is in another one, that stream must ignore the ack. */
  #noteIfMisdirected(account: string, stream: string, job: string): void {
    const origin = parseReplySubject(job, account, this.#domain)?.stream;
    // Below this level, streams ignore the header and store the result.
    if (origin === undefined || origin === stream || this.#cluster.level < LEVEL_OF.resultsFinishJobs) return;
    this.ingestOf(account, origin)?.withSentResults().misdirected(job);
  }

  /** Returns the function that withdraws the capture. */
  #addCapture(account: string, subjects: readonly string[], ingest: StreamIngest): () => void {
    const bytes = filterMemoryBytes(subjects);
    const withdraw = this.#router.addCapture(account, subjects, ingest);
    this.#kept.charge(bytes);
    return () => {
      withdraw();
      this.#kept.release(bytes);
    };
  }

  #subjectsOf({ account, config }: StreamAssignment): readonly string[] {
    return this.#hasJetStream(account) ? capturedSubjects(assignedConfig({ config })) : [];
  }

  #withdraw(group: GroupId): void {
    const capture = this.#captures.get(group);
    if (capture === undefined) return;
    this.#captures.delete(group);
    capture.withdraw();
    capture.ingest.close();
  }
}

/** A stream that is being restored captures nothing, because new messages would come before those in the backup. */
function capturedSubjects(config: StreamConfig): readonly string[] {
  return config.restoring === true ? [] : config.subjects.map(byteString);
}

function sameSubjects(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((subject, i) => subject === b[i]);
}
