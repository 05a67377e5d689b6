/**
 * Lets an account call services that it imports from other accounts. A request to an imported subject is published in
 * the exporting account, to the subject there. Its reply subject is replaced by a temporary one, through which answers
 * come back.
 *
 * The exporting account never sees subjects of the importing one. Both accounts exist on every node, so a request
 * changes its account on the node where it arrives. The temporary reply subject names this node's table, so answers
 * find their way from any server.
 */
import { byteString } from '../../base/text/byte-string.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { SubjectTransform } from '../../base/matching/subject-transform.ts';
import { isServerReply, isServiceSubject, Message, NO_BYTES } from '../../protocol/index.ts';
import type { AccountSubjects } from '../account-subjects.ts';
import type { MatchResult } from '../match/match-result.ts';
import type { MessagePath } from '../message-path.ts';
import { type Reach, REACH_FROM } from '../reach.ts';
import { Source } from '../source.ts';
import type { Handler, Sender, Subscriber, Subscription } from '../subscription.ts';
import { PUB_ACK_RETURN_MS } from '../time-limits.ts';
import { untraced } from '../trace/message-trace.ts';
import type { Publisher, Router } from '../types.ts';
import { type Accounts as Topology, importedCopies } from './imported-copies.ts';
import { LatencyMeter, type LatencySettings, type Measurement } from './latency-meter.ts';
import { NOTE_QUEUE, NOTE_SUFFIX, readNote, RemoteResponders } from './remote-responders.ts';
import { MEASURED_SUFFIX, type OpenReply, REPLY_PREFIX, ReplyTable, type ResponseRule } from './reply-table.ts';
import { ImportedPublisher, requestorInfo, responderInfo, type ServerNames, withRequestInfo } from './request-info.ts';
import { type ImportedSubject, transformsOf } from './stream-imports.ts';

/** Acks keep their subject, because it names a consumer of the exporting account. */
const ACK_PREFIX = Buffer.from('$JS.ACK.');

const PUB_ACK_RULE: ResponseRule = { type: 'singleton', timeoutMs: PUB_ACK_RETURN_MS };

export interface ServiceSettings {
  /** Whether the service learns more about the client than its account. */
  readonly share: boolean;
  readonly response: ResponseRule;
  readonly latency?: LatencySettings;
}

/** Requests go from `importer` to `exporter`. */
interface Accounts {
  readonly importer: AccountSubjects;
  readonly exporter: AccountSubjects;
}

interface Dependencies {
  readonly runtime: Runtime;
  readonly path: MessagePath;
  readonly router: Pick<Router, 'publish' | 'openRoute'> & Topology;
  readonly nextInternalId: () => number;
  readonly names: () => ServerNames;
  /** This node's ways back, by the prefix of their temporary reply subjects. */
  readonly waysBack: Map<string, WayBack>;
}

export class ServiceImports {
  readonly #dependencies: Dependencies;
  /** Each account that exports a service with measured latency has an entry. */
  readonly #responders = new Map<AccountSubjects, RemoteResponders>();

  /** By the accounts and subjects of their imports. */
  readonly #inUse = new Map<string, WayBack>();
  /** For the answers of streams to imported messages, by the two accounts. */
  readonly #forPubAcks = new Map<string, WayBack>();

  constructor(options: Omit<Dependencies, 'waysBack'>) {
    this.#dependencies = { ...options, waysBack: new Map() };
  }

  /**
   * Adds an import. The returned function removes it. To change its settings, add the new import before removing the
   * old one: the open requests are then still answered.
   */
  add(accounts: Accounts, settings: ImportedSubject & ServiceSettings): () => void {
    const key = JSON.stringify([accounts.importer.name, accounts.exporter.name, settings.subject, settings.local]);
    const wayBack = this.#inUse.getOrInsertComputed(
      key,
      () => new WayBack(accounts, settings.response, this.#dependencies),
    );
    wayBack.imports++;
    wayBack.replies.rule = settings.response;
    const service = new ServiceImport(wayBack, settings, this.#dependencies);
    const remove = accounts.importer.add(service, { subject: byteString(settings.local) });
    const endNotes = settings.latency && this.#exchangeNotes(wayBack);
    return () => {
      remove();
      endNotes?.();
      if (--wayBack.imports > 0) return;
      wayBack.close();
      this.#inUse.delete(key);
    };
  }

  /**
   * Call it for a message that a stream of the account `from` captures through a stream import. If imports of any kind
   * would carry an answer to the publisher's account `to`, this gives the message a temporary reply subject that leads
   * there and nowhere else. The publisher thus can't have a message published in the stream's account. False: no import
   * leads back.
   */
  leadAnswerBack(message: Message, { from, to }: Record<'from' | 'to', string>): boolean {
    const { router } = this.#dependencies;
    const { replyBuffer, replyStart, replyEnd } = message;
    if (isServiceSubject(replyBuffer, replyStart, replyEnd)) return false;
    const answering = router.account(from);
    const named = replyBuffer.toString('utf8', replyStart, replyEnd);
    const copies = importedCopies(router, answering, named, answering.match(replyBuffer, replyStart, replyEnd));
    const subjects = copies.flatMap(({ account, subject }) => (account === to ? subject : []));
    if (subjects.length === 0) return false;
    const reply = Buffer.from(subjects.includes(named) ? named : subjects[0]!);
    if (isServiceSubject(reply, 0, reply.length)) return false;
    const key = JSON.stringify([from, to]);
    const wayBack =
      this.#forPubAcks.get(key) ??
      new WayBack({ importer: router.account(to), exporter: answering }, PUB_ACK_RULE, this.#dependencies);
    this.#forPubAcks.set(key, wayBack);
    message.setReply(reply, 0, reply.length);
    return wayBack.open(message, NO_BYTES) !== undefined;
  }

  /** Closes a temporary subject of `leadAnswerBack`, and returns the one that it stands for. Undefined: it is none. */
  takeBackPubAck(reply: string): string | undefined {
    for (const { replies } of this.#forPubAcks.values()) {
      if (reply.startsWith(replies.prefix)) return replies.takeBack(reply)?.reply.toString('latin1');
    }
    return undefined;
  }

  /** Undefined: no request to a service of the account is measured. */
  respondersIn(account: AccountSubjects): RemoteResponders | undefined {
    return this.#responders.get(account);
  }

  /** Sends and receives notes about responders, until the returned function is called. */
  #exchangeNotes(wayBack: WayBack): () => void {
    const { exporter } = wayBack.accounts;
    const responders = this.#responders.getOrInsertComputed(
      exporter,
      () => new RemoteResponders(exporter, this.#dependencies),
    );
    responders.imports++;
    const subject = `${wayBack.replies.prefix}*${MEASURED_SUFFIX}${NOTE_SUFFIX}`;
    const unsubscribe = exporter.add(wayBack, { subject, queue: NOTE_QUEUE });
    return () => {
      unsubscribe();
      if (--responders.imports > 0) return;
      responders.close();
      this.#responders.delete(exporter);
    };
  }

  /** Stops waiting for answers. */
  close(): void {
    for (const { replies } of this.#dependencies.waysBack.values()) replies.closeAll();
  }

  /**
   * Returns the original reply subject, and its account, for which the temporary `subject` stands in `account`.
   * Undefined: this node knows none.
   */
  openedReply(account: string, subject: string): { readonly account: string; readonly reply: Buffer } | undefined {
    if (!subject.startsWith(REPLY_PREFIX)) return undefined;
    const end = subject.indexOf('.', REPLY_PREFIX.length) + 1;
    const wayBack = this.#dependencies.waysBack.get(subject.slice(0, end));
    if (wayBack?.accounts.exporter.name !== account) return undefined;
    const opened = wayBack.replies.find(subject.slice(end));
    return opened && { account: wayBack.accounts.importer.name, reply: opened.reply };
  }
}

class ServiceImport implements Handler {
  readonly kind = 'serviceImport';
  readonly pendingBytes = 0;
  readonly #wayBack: WayBack;
  readonly #settings: ImportedSubject & ServiceSettings;
  readonly #dependencies: Dependencies;
  readonly #toRemote: SubjectTransform | undefined;
  readonly #meter: LatencyMeter | undefined;
  /** One source per client, because a client must be paused and resumed as a whole. */
  readonly #sources = new WeakMap<Publisher, Source>();
  /** Imports form no cycle, but together with subject mappings they can lead a request back here. */
  #isBusy = false;

  constructor(wayBack: WayBack, settings: ImportedSubject & ServiceSettings, dependencies: Dependencies) {
    this.#wayBack = wayBack;
    this.#settings = settings;
    this.#dependencies = dependencies;
    this.#toRemote = transformsOf(settings).toRemote;
    const { importer, exporter } = wayBack.accounts;
    this.#meter =
      settings.latency &&
      new LatencyMeter({
        ...dependencies,
        importer: importer.name,
        exporter: exporter.name,
        settings: settings.latency,
      });
  }

  take(message: Message, from: Sender): boolean {
    if (this.#isBusy) return false;
    const { path, names } = this.#dependencies;
    const { share, allowTrace = false } = this.#settings;
    const client = from.publisher ?? from.account.ownPublisher;
    const source = this.#sourceFor(client);
    const request = new Message();
    request.assign(message);
    const local = message.addressBuffer.subarray(message.addressStart, message.addressEnd);
    if (this.#toRemote !== undefined) {
      const length = this.#toRemote.apply(local, 0, local.length);
      request.setAddress(this.#toRemote.output, 0, length);
    }
    const { trace } = from;
    trace?.requested(source.account.name, message, request);
    if (trace?.only === true && !allowTrace) return true;
    const { buffer, headersStart, payloadStart, payloadEnd } = message;
    const given = trace !== undefined && !allowTrace ? untraced(message) : buffer.subarray(headersStart, payloadStart);
    const shared = share ? names() : undefined;
    const headers = withRequestInfo(given, client, shared);
    const body = Buffer.concat([headers, buffer.subarray(payloadStart, payloadEnd)]);
    request.setBody(body, 0, headers.length, body.length);
    const measurement =
      trace?.only === true ? undefined : this.#meter?.begin(message, () => requestorInfo(client, shared));
    const opened = this.#wayBack.open(request, local, measurement);
    source.reach = reachInExporter(from.reach);
    source.trace = allowTrace ? trace : undefined;
    this.#isBusy = true;
    const taken = path.publish(source, request);
    source.trace = undefined;
    // The subject of the results may lead back here as well.
    if (!taken && opened !== undefined) this.#wayBack.replies.fail(opened, 'noResponders');
    if (message.replyEnd === message.replyStart) measurement?.failed('noReplySubject');
    this.#isBusy = false;
    return taken;
  }

  destinationOf(subject: string): { account: string; subject: string } {
    const local = Buffer.from(subject);
    const length = this.#toRemote?.apply(local, 0, local.length);
    const remote = this.#toRemote?.output.toString('utf8', 0, length) ?? subject;
    return { account: this.#wayBack.accounts.exporter.name, subject: remote };
  }

  #sourceFor(client: Publisher): Source {
    let source = this.#sources.get(client);
    if (source === undefined) {
      const { accounts, replies } = this.#wayBack;
      source = new Source('request', accounts.exporter, new ImportedPublisher(accounts.exporter.name, client, replies));
      this.#sources.set(client, source);
    }
    return source;
  }
}

/** An import lets a message go nowhere that its sender couldn't reach in its own account. */
function reachInExporter({ services, hubs }: Reach): Reach {
  if (!services) return REACH_FROM.unvouchedRequest;
  return hubs ? REACH_FROM.request : REACH_FROM.requestFromHub;
}

/** Subscribes to the temporary reply subjects in the exporting account, and publishes answers in the importing one. */
class WayBack implements Subscriber {
  readonly kind = 'answers';
  readonly connectionId: number;
  readonly echo = true;
  readonly wantsNoResponders = false;
  readonly accounts: Accounts;
  readonly replies: ReplyTable;
  /** Number of imports that need this object. */
  imports = 0;
  readonly #dependencies: Dependencies;
  readonly #unsubscribe: () => void;
  /** For answers that are requests themselves. Few are, so it is created when needed. */
  #reverse: WayBack | undefined;
  /** Receivers of the last answer. A publisher of many answers is slowed down to their speed. */
  #last: MatchResult | undefined;

  constructor(accounts: Accounts, rule: ResponseRule, dependencies: Dependencies) {
    this.connectionId = dependencies.nextInternalId();
    this.accounts = accounts;
    this.replies = new ReplyTable(dependencies.runtime, rule);
    this.#dependencies = dependencies;
    dependencies.waysBack.set(this.replies.prefix, this);
    this.#unsubscribe = accounts.exporter.add(this, { subject: `${this.replies.prefix}>` });
  }

  get pendingBytes(): number {
    return this.#last?.pendingBytes ?? 0;
  }

  /** Replaces the reply subject of a request to `subject` by a temporary one. Undefined: it needs none. */
  open(request: Message, subject: Buffer, measurement?: Measurement): OpenReply | undefined {
    const reply = request.replyBuffer.subarray(request.replyStart, request.replyEnd);
    if (reply.length === 0 || reply.subarray(0, ACK_PREFIX.length).equals(ACK_PREFIX)) return undefined;
    const opened = this.replies.open(reply, subject, measurement);
    const temporary = Buffer.from(this.replies.prefix + opened.token, 'latin1');
    request.setReply(temporary, 0, temporary.length);
    return opened;
  }

  deliver({ queue }: Subscription, message: Message, publisher: Publisher | undefined): boolean {
    const { replies } = this;
    const { importer, exporter } = this.accounts;
    const { addressBuffer, addressStart, addressEnd } = message;
    const token = addressBuffer.toString('latin1', addressStart + replies.prefix.length, addressEnd);
    if (queue === NOTE_QUEUE) return this.#takeNote(token.slice(0, -NOTE_SUFFIX.length), message);
    const opened = replies.find(token);
    if (opened === undefined) return false;
    // Before the answer is published, because its receiver may answer immediately.
    replies.answered(opened, message.bodyBytes === 0);
    const answer = new Message();
    answer.assign(message);
    answer.setAddress(opened.reply, 0, opened.reply.length);
    if (answer.replyEnd > answer.replyStart) {
      this.#reverse ??= new WayBack({ importer: exporter, exporter: importer }, replies.rule, this.#dependencies);
      this.#reverse.open(answer, NO_BYTES);
    }
    const source = new Source(
      isServerReply(opened.reply, 0, opened.reply.length) ? 'answerToServer' : 'answer',
      importer,
      publisher && new ImportedPublisher(importer.name, publisher, undefined),
    );
    const match = source.match(answer);
    const taken = this.#dependencies.path.deliver(source, match, answer);
    this.#last = taken ? match : undefined;
    if (!taken) replies.close(opened);
    const { measurement } = opened;
    measurement?.answered(
      measurement.remoteResponder ?? { info: responderInfo(publisher, this.#dependencies.names()), heldMs: undefined },
    );
    return taken;
  }

  destinationOf(subject: string): { account: string; subject: string } | undefined {
    const opened = this.replies.find(subject.slice(this.replies.prefix.length));
    return opened && { account: this.accounts.importer.name, subject: opened.reply.toString() };
  }

  #takeNote(token: string, note: Message): boolean {
    const measurement = this.replies.find(token)?.measurement;
    if (measurement !== undefined) measurement.remoteResponder ??= readNote(note);
    return true;
  }

  close(): void {
    this.#unsubscribe();
    this.replies.closeAll();
    this.#dependencies.waysBack.delete(this.replies.prefix);
    this.#reverse?.close();
  }
}
