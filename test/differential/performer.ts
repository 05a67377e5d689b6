/**
 * Carries out the steps of one program on one of the two sides that are compared. What a step sends depends only on the
 * step and on the state that both sides agreed on before it. A step whose outcome would depend on timing is skipped on
 * both.
 */
import type { Reply } from '../rig/raw-client.ts';
import { waitFor } from '../harness/wait-for.ts';
import { BASE_CONSUMER, BASE_STREAM, HOUR_NS, type Json, type Message, type Step, type StepOf } from './program.ts';
import { statusOf, type Session } from './session.ts';
import { readMessages, type ConsumerView, type State } from './state.ts';

export const SKIPPED = 'skipped';
const ACK_BODIES = { ack: '+ACK', term: '+TERM', progress: '+WPI', again: '-NAK', later: `-NAK {"delay":${HOUR_NS}}` };
/** More than the messages that any direct get of a program returns. */
const UNTIL_STATUS = 1000;
/** A little less than an API call waits for the record of consumers' progress. */
const SERVER_PATIENCE_MS = 950;

export class Performer {
  readonly session: Session;
  #streamSettings = BASE_STREAM;
  readonly #consumerSettings = new Map<string, Json>();
  /** Reply subjects of the messages that each consumer has delivered since it was created or reset. */
  readonly #deliveries = new Map<string, string[]>();
  /** Consumer and sequence of each message that got a nak with a delay. */
  readonly #delayed = new Set<string>();
  #copy: StepOf<'copy'> | undefined;

  constructor(session: Session) {
    this.session = session;
  }

  /** Returns the answers to the step, or `SKIPPED`. */
  async perform(step: Step, state: State): Promise<unknown> {
    const { session } = this;
    const { stream } = session;
    if (state.stream === undefined && step.kind !== 'stream') return SKIPPED;
    switch (step.kind) {
      case 'stream':
        return this.#configureStream(step.settings, state);
      case 'copy':
        return this.#createCopy(step, state);
      case 'publish':
        return this.#publish(step.messages);
      case 'purge':
        return session.api(`STREAM.PURGE.${stream}`, step.request);
      case 'delete':
        return session.api(`STREAM.MSG.DELETE.${stream}`, step.request);
      case 'get':
        return session.api(`STREAM.MSG.GET.${stream}`, step.request);
      case 'directGet':
        return this.#directGet(step.request);
      case 'info':
        return session.api(`STREAM.INFO.${stream}`, step.request);
      case 'consumer':
        return this.#configureConsumer(step, state);
      case 'deleteConsumer':
        return session.api(`CONSUMER.DELETE.${stream}.${step.name}`);
      case 'pause':
        return session.api(`CONSUMER.PAUSE.${stream}.${step.name}`, step.request);
      case 'reset':
        return this.#reset(step, state);
      case 'pull':
        return this.#pull(step, state.consumers[step.name]);
      case 'ack':
        return this.#ack(step, state.consumers[step.name]);
      case 'restore':
        return this.#restore();
      case 'stepDown':
        if (session.isClustered) await session.api(`STREAM.LEADER.STEPDOWN.${stream}`);
        return {};
      case 'restart':
        if (session.side.options.restarts === 'crash') await this.#awaitRecord();
        return {};
    }
  }

  /** The messages of the stream and of its copy. */
  async contents(): Promise<Json> {
    const { session } = this;
    const copy = this.#copy && (await readMessages(session, session.copy));
    return { messages: await readMessages(session, session.stream), copy };
  }

  async removeStreams(): Promise<void> {
    if (this.#copy !== undefined) await this.session.api(`STREAM.DELETE.${this.session.copy}`);
    await this.session.api(`STREAM.DELETE.${this.session.stream}`);
  }

  // ---- streams --------------------------------------------------------------------------------------------------

  async #configureStream(changes: Json, state: State): Promise<unknown> {
    // The consumer of a copy would hold messages back for as long as the copy takes.
    if (this.#copy !== undefined && 'retention' in changes) return SKIPPED;
    const { session } = this;
    const settings = { ...this.#streamSettings, ...changes };
    const call = state.stream === undefined ? 'CREATE' : 'UPDATE';
    const answer = await session.api(`STREAM.${call}.${session.stream}`, this.#streamConfig(session.stream, settings));
    if ('config' in answer) this.#streamSettings = settings;
    return answer['config'] ?? answer;
  }

  #streamConfig(name: string, settings: Json): Json {
    return { name, num_replicas: this.session.side.options.nodes, ...settings };
  }

  async #createCopy(step: StepOf<'copy'>, state: State): Promise<unknown> {
    if (this.#copy !== undefined || state.stream?.config.retention !== 'limits') return SKIPPED;
    const { session } = this;
    const origin = { name: session.stream, filter_subject: step.filter };
    const settings = step.as === 'mirror' ? { mirror: origin } : { sources: [origin] };
    const answer = await session.api(`STREAM.CREATE.${session.copy}`, this.#streamConfig(session.copy, settings));
    if (!('config' in answer)) return answer;
    this.#copy = step;
    await this.#awaitCopy(step);
    return answer['config'];
  }

  /** Waits until the copy has the last message that it is to get, so that no later removal overtakes it. */
  async #awaitCopy({ filter = '>' }: StepOf<'copy'>): Promise<void> {
    const { session } = this;
    const lastOf = async (stream: string, subject: string): Promise<Json | undefined> =>
      (await session.api(`STREAM.MSG.GET.${stream}`, { last_by_subj: subject }))['message'] as Json | undefined;
    const wanted = await lastOf(session.stream, filter);
    if (wanted === undefined) return;
    // Payloads begin with a rising number.
    const numberOf = (message: Json | undefined): number =>
      parseInt(atob((message?.['data'] ?? '') as string).slice(1));
    await waitFor('the copy catching up', async () => numberOf(await lastOf(session.copy, '>')) >= numberOf(wanted));
  }

  async #publish(messages: readonly Message[]): Promise<unknown> {
    if (this.#copy === undefined) return Promise.all(messages.map((message) => this.session.publish(message)));
    const answers: Json[] = [];
    for (const message of messages) {
      answers.push(await this.session.publish(message));
      await this.#awaitCopy(this.#copy);
    }
    return answers;
  }

  async #directGet(request: Json): Promise<unknown> {
    const most = 'batch' in request || 'multi_last' in request ? UNTIL_STATUS : 1;
    const replies = await this.session.request(
      `$JS.API.DIRECT.GET.${this.session.stream}`,
      JSON.stringify(request),
      most,
    );
    return replies.map(({ headers, payload }) => ({ headers, payload }));
  }

  async #restore(): Promise<unknown> {
    if (this.#copy !== undefined) return SKIPPED;
    const { session } = this;
    await this.#awaitRecord();
    const { answer, chunks } = await session.backUp();
    if (!('config' in answer)) return answer;
    await session.api(`STREAM.DELETE.${session.stream}`);
    const restored = await session.restore(answer, chunks);
    return restored['config'] ?? restored;
  }

  /**
   * A crash or a backup may miss deliveries that are not recorded yet. The request for a backup waits for their record,
   * also one that is then refused for its subject, but only for a second. So a slow answer proves nothing.
   */
  async #awaitRecord(): Promise<void> {
    const { session } = this;
    await waitFor('the record of all deliveries', async () => {
      const askedMs = performance.now();
      await session.api(`STREAM.SNAPSHOT.${session.stream}`, { deliver_subject: '*' });
      return performance.now() - askedMs < SERVER_PATIENCE_MS;
    });
  }

  // ---- consumers ------------------------------------------------------------------------------------------------

  async #configureConsumer({ name, settings: changes }: StepOf<'consumer'>, state: State): Promise<unknown> {
    const { stream } = this.session;
    const exists = name in state.consumers;
    // A work queue's consumer with a new filter waits some seconds for its pending acks before it starts again.
    const isBusy = state.stream?.config.retention === 'workqueue' && (state.consumers[name]?.num_ack_pending ?? 0) > 0;
    if (isBusy && 'filter_subject' in changes) return SKIPPED;
    const settings = { ...(exists ? this.#consumerSettings.get(name) : BASE_CONSUMER), ...changes };
    const request = { stream_name: stream, config: { durable_name: name, ...settings } };
    const answer = await this.session.api(`CONSUMER.CREATE.${stream}.${name}`, request);
    if (!('config' in answer)) return answer;
    this.#consumerSettings.set(name, settings);
    if (!exists) this.#deliveries.set(name, []);
    return answer['config'];
  }

  async #reset({ name, request }: StepOf<'reset'>, state: State): Promise<unknown> {
    if (!(name in state.consumers)) return SKIPPED;
    const answer = await this.session.api(`CONSUMER.RESET.${this.session.stream}.${name}`, request);
    if ('error' in answer) return answer;
    this.#deliveries.set(name, []);
    return { reset_seq: answer['reset_seq'] };
  }

  async #pull(
    { name, batch }: { readonly name: string; readonly batch: number },
    consumer: ConsumerView | undefined,
  ): Promise<unknown> {
    const most = Math.min(batch, consumer === undefined ? 0 : capacityOf(consumer));
    if (most <= 0) return SKIPPED;
    const subject = `$JS.API.CONSUMER.MSG.NEXT.${this.session.stream}.${name}`;
    return this.#received(
      name,
      await this.session.request(subject, JSON.stringify({ batch: most, no_wait: true }), most),
    );
  }

  async #ack({ name, as, pick }: StepOf<'ack'>, consumer: ConsumerView | undefined): Promise<unknown> {
    const deliveries = this.#deliveries.get(name) ?? [];
    const subject = deliveries.at(-1 - (pick % deliveries.length));
    if (consumer === undefined || subject === undefined || consumer.config.ack_policy === 'none') return SKIPPED;
    // A negative ack is not stored, so its message must be pulled before anything disturbs the servers.
    const pulls = as === 'again' || as === 'next';
    if (pulls && (capacityOf(consumer) <= 0 || consumer.paused === true)) return SKIPPED;
    if (as === 'next') {
      const replies = await this.session.request(subject, '+NXT {"batch":1,"no_wait":true}');
      // This ack has no confirmation. It raises the floor to its own delivery, but a removal of the message before the
      // ack is recorded would raise it to the latest one.
      if (consumer.config.ack_policy === 'all') await this.#awaitRecord();
      return this.#received(name, replies);
    }
    const { seq: acked, attempts } = tokensOf(subject);
    // Only the reference server lets an in-progress ack replace the delay of a nak.
    if (as === 'later') this.#delayed.add(`${name} ${String(acked)}`);
    if (as === 'progress' && this.#delayed.has(`${name} ${String(acked)}`)) return SKIPPED;
    const confirmation = (await this.session.request(subject, ACK_BODIES[as])).map(statusOf);
    return {
      acked,
      attempts,
      confirmation,
      pulled: pulls ? await this.#pull({ name, batch: 1 }, consumer) : undefined,
    };
  }

  #received(name: string, replies: readonly Reply[]): Json[] {
    return replies.map(({ subject, headers, payload, replyTo }) => {
      if (replyTo === '') return { headers };
      this.#deliveries.get(name)?.push(replyTo);
      return { subject, headers, payload, ...tokensOf(replyTo) };
    });
  }
}

/** Messages that the consumer may still deliver without an ack. A `no_wait` request for more would not end. */
function capacityOf({ config, num_ack_pending: pending }: ConsumerView): number {
  const limit = config.max_ack_pending ?? 0;
  return limit > 0 && config.ack_policy !== 'none' ? limit - pending : Infinity;
}

/** The numbers in the reply subject of a delivery, without its time. */
function tokensOf(subject: string): Json {
  const [attempts, seq, consumerSeq, , pending] = subject.split('.').slice(-5).map(Number);
  return { attempts, seq, consumerSeq, pending };
}
