/** Publishes the advisories about streams and API calls to `$JS.EVENT.ADVISORY`. Consumers publish their own. */
import { Cache } from '../../base/collections/cache.ts';
import { signedUserJson } from '../../base/logins/signed-user.ts';
import { byteString } from '../../base/text/byte-string.ts';
import type { NodeId, TimestampUs } from '../../base/brand.ts';
import { randomToken } from '../../base/text/random-token.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { RescueReport, StreamAssignment } from '../../cluster/index.ts';
import type { AbandonReason, StreamState } from '../../stream/index.ts';
import { peerId, streamStateJson, type ApiRequest, type StreamAction } from '../../api/index.ts';
import type { Publisher, RouteHandle, Router } from '../../router/index.ts';
import { QUORUM_LOST_INTERVAL_MS } from '../time-limits.ts';

const PREFIX = '$JS.EVENT.ADVISORY';
const AUDIT_SUBJECT = `${PREFIX}.API`;
const TYPE_PREFIX = 'io.nats.jetstream.advisory.v1.';
const ID_LENGTH = 22;
const STREAM_EVENTS: Readonly<Record<StreamAction, string>> = {
  create: 'CREATED',
  modify: 'UPDATED',
  delete: 'DELETED',
};

/**
 * For how many streams and consumers the time of the last advisory is stored. Beyond that, an advisory may be repeated
 * too early.
 */
const MAX_REMEMBERED_LOSSES = 10_000;

export interface AdvisoryOptions {
  readonly router: Router;
  readonly runtime: Runtime;
  readonly node: NodeId;
  /** Empty: a single server. */
  readonly clusterName: string;
  /** JetStream domain. Empty: none. */
  readonly domain: string;
  readonly systemAccount: string;
}

export class Advisories {
  readonly #options: AdvisoryOptions;
  /** Interest in API audits by account. Without interest no audit message is created. */
  readonly #auditRoutes = new Map<string, RouteHandle>();

  readonly #quorumLostMs = new Cache<string, number>(MAX_REMEMBERED_LOSSES);

  constructor(options: AdvisoryOptions) {
    this.#options = options;
  }

  streamAction(account: string, stream: string, action: StreamAction): void {
    this.#publish(account, `${PREFIX}.STREAM.${STREAM_EVENTS[action]}.${stream}`, 'stream_action', { stream, action });
  }

  snapshotCreated(account: string, stream: string, state: StreamState): void {
    const subject = `${PREFIX}.STREAM.SNAPSHOT_CREATE.${stream}`;
    this.#publish(account, subject, 'snapshot_create', { stream, state: streamStateJson(state, {}) });
  }

  snapshotCompleted(
    account: string,
    stream: string,
    { startUs, problem }: { readonly startUs: TimestampUs; readonly problem: string | undefined },
  ): void {
    this.#publish(account, `${PREFIX}.STREAM.SNAPSHOT_COMPLETE.${stream}`, 'snapshot_complete', {
      stream,
      ...this.#period(startUs),
      error: problem,
    });
  }

  restoreCreated(account: string, stream: string): void {
    this.#publish(account, `${PREFIX}.STREAM.RESTORE_CREATE.${stream}`, 'restore_create', { stream });
  }

  /** Reports the end of a restore, even if it failed. `bytes`: size of the received backup. */
  restoreCompleted(
    account: string,
    stream: string,
    { startUs, bytes }: { readonly startUs: TimestampUs; readonly bytes: number },
  ): void {
    this.#publish(account, `${PREFIX}.STREAM.RESTORE_COMPLETE.${stream}`, 'restore_complete', {
      stream,
      ...this.#period(startUs),
      bytes,
    });
  }

  #period(startUs: TimestampUs): object {
    return { start: formatRfc3339(startUs), end: formatRfc3339(this.#options.runtime.wallUs()) };
  }

  /** Reports a stream's new leader, in the stream's account and to the operator. `replicas` describes all members. */
  leaderElected({ account, name }: StreamAssignment, replicas: readonly object[]): void {
    const { node: leader, systemAccount } = this.#options;
    const subject = `${PREFIX}.STREAM.LEADER_ELECTED.${name}`;
    const fields = { stream: name, leader, replicas };
    this.#publish(account, subject, 'stream_leader_elected', fields);
    this.#publish(systemAccount, subject, 'stream_leader_elected', { account, ...fields });
  }

  /** Reports a consumer's new leader, in the same way. */
  consumerLeaderElected({ account, name }: StreamAssignment, consumer: string, replicas: readonly object[]): void {
    const { node: leader, systemAccount } = this.#options;
    const subject = `${PREFIX}.CONSUMER.LEADER_ELECTED.${name}.${consumer}`;
    const fields = { stream: name, consumer, leader, replicas };
    this.#publish(account, subject, 'consumer_leader_elected', fields);
    this.#publish(systemAccount, subject, 'consumer_leader_elected', { account, ...fields });
  }

  /**
   * Reports that a stream's leader on this node has not heard from a majority for too long. Repeated at most every 10
   * s.
   */
  quorumLost({ account, name }: StreamAssignment, replicas: readonly object[]): void {
    if (!this.#mayReportLoss(`${name} ${account}`)) return;
    const subject = `${PREFIX}.STREAM.QUORUM_LOST.${name}`;
    const fields = { stream: name, replicas };
    this.#publish(account, subject, 'stream_quorum_lost', fields);
    this.#publish(this.#options.systemAccount, subject, 'stream_quorum_lost', { account, ...fields });
  }

  /** Reports the same for a consumer. */
  consumerQuorumLost({ account, name }: StreamAssignment, consumer: string, replicas: readonly object[]): void {
    if (!this.#mayReportLoss(`${name} ${account} ${consumer}`)) return;
    const subject = `${PREFIX}.CONSUMER.QUORUM_LOST.${name}.${consumer}`;
    const fields = { stream: name, consumer, replicas };
    this.#publish(account, subject, 'consumer_quorum_lost', fields);
    this.#publish(this.#options.systemAccount, subject, 'consumer_quorum_lost', { account, ...fields });
  }

  /** Reports a rescue to the operator, and each of its streams in that stream's account. */
  rescued({ survivors, lost, streams }: RescueReport, automatic: boolean): void {
    const cluster = { automatic, servers: survivors, lost_servers: lost, streams: streams.length };
    this.#publish(this.#options.systemAccount, `${PREFIX}.SERVER.RESCUED`, 'cluster_rescued', cluster);
    for (const { account, stream, state, node: leader, lastSeq } of streams) {
      if (state === 'stopped') continue;
      const fields = { stream, automatic, leader, last_seq: lastSeq };
      this.#publish(account, `${PREFIX}.STREAM.RESCUED.${stream}`, 'stream_rescued', fields);
    }
  }

  #mayReportLoss(key: string): boolean {
    const nowMs = this.#options.runtime.monotonicMs();
    const last = this.#quorumLostMs.get(key);
    if (last !== undefined && nowMs - last < QUORUM_LOST_INTERVAL_MS) return false;
    this.#quorumLostMs.set(key, nowMs);
    return true;
  }

  /** Reports that this node leads the meta group. */
  domainLeaderElected(replicas: readonly object[]): void {
    const { node, clusterName: cluster, systemAccount } = this.#options;
    const fields = { leader: peerId(node), replicas, cluster };
    this.#publish(systemAccount, `${PREFIX}.DOMAIN.LEADER_ELECTED`, 'domain_leader_elected', fields);
  }

  /** Reports that this node's storage is almost full. */
  outOfStorage(): void {
    const { node: server, clusterName, systemAccount } = this.#options;
    const fields = { server, server_id: peerId(server), cluster: clusterName };
    this.#publish(systemAccount, `${PREFIX}.SERVER.OUT_OF_STORAGE`, 'server_out_of_space', fields);
  }

  serverRemoved(server: NodeId): void {
    const fields = { server, server_id: peerId(server), cluster: this.#options.clusterName };
    this.#publish(this.#options.systemAccount, `${PREFIX}.SERVER.REMOVED`, 'server_removed', fields);
  }

  /** Reports an abandoned batch, in the stream's account and to the operator. */
  batchAbandoned({ account, name }: StreamAssignment, batch: string, reason: AbandonReason): void {
    const subject = `${PREFIX}.STREAM.BATCH_ABANDONED.${name}`;
    const fields = { stream: name, batch, reason };
    this.#publish(account, subject, 'stream_batch_abandoned', fields);
    this.#publish(this.#options.systemAccount, subject, 'stream_batch_abandoned', { account, ...fields });
  }

  /** Reports an API call and its response. */
  apiCall(request: ApiRequest, response: Buffer, publisher: Publisher): void {
    if (!this.#auditRoute(request.account).taken) return;
    const { node: server, clusterName } = this.#options;
    const { name, user, host, lang, version, importer, clientType = 'nats' } = publisher.description;
    const client = {
      host: host || undefined,
      id: importer === undefined ? publisher.connectionId : undefined,
      acc: importer ?? publisher.account,
      svc: importer === undefined ? undefined : publisher.account,
      user: user || undefined,
      name: name || undefined,
      lang,
      ver: version,
      server,
      cluster: clusterName || undefined,
      ...signedUserJson(publisher.description.signed),
      jwt: undefined,
      kind: 'Client',
      client_type: clientType,
    };
    this.#publish(request.account, AUDIT_SUBJECT, 'api_audit', {
      server,
      client,
      subject: request.subject,
      request: request.body.length === 0 ? undefined : request.body.toString('utf8'),
      response: response.toString('utf8'),
    });
  }

  #auditRoute(account: string): RouteHandle {
    return this.#auditRoutes.getOrInsertComputed(account, () =>
      this.#options.router.openRoute(account, AUDIT_SUBJECT, () => undefined),
    );
  }

  #publish(account: string, subject: string, type: string, fields: object): void {
    const { router, runtime, domain } = this.#options;
    const body = {
      type: TYPE_PREFIX + type,
      id: this.newId(),
      timestamp: formatRfc3339(runtime.wallUs()),
      ...fields,
      domain: domain || undefined,
    };
    router.publish(account, { subject: byteString(subject), payload: Buffer.from(JSON.stringify(body)) });
    router.flushSoon();
  }

  /** Returns a unique id of 22 letters and digits. */
  newId(): string {
    return randomToken(this.#options.runtime, ID_LENGTH);
  }
}
