/**
 * Sends the steps of a redrive from the caller's node to the leaders of the two streams. They don't pass the router, so
 * neither subscribers, mappings nor `max_payload` come between a dead letter and its stream.
 */
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import { ABANDONED_MS } from '../../base/time-limits.ts';
import type { Answer, ClusterNode, Question } from '../../cluster/index.ts';
import { RedriveIntake } from '../../consumer/index.ts';
import type { RedriveStreams } from '../../api/index.ts';
import { askLeader } from '../leader-call.ts';
import type { LeaderRoute } from '../leader-route.ts';
import type { LocalStream, LocalStreams } from '../local-streams.ts';
import { readLetters, removeLetters } from './letter-pages.ts';

type Step = 'deadLetterPrefix' | 'readDeadLetters' | 'storeJobs' | 'removeDeadLetters';

interface Options {
  readonly cluster: ClusterNode;
  readonly route: LeaderRoute;
  readonly streams: LocalStreams;
  readonly runtime: Runtime;
}

export class RedriveRoute {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
    const intake = new RedriveIntake();
    this.#serve('deadLetterPrefix', ({ consumers }, { consumer }) => {
      const config = consumers.info(consumer)?.config;
      return { exists: config !== undefined, prefix: config?.jobs?.deadLetter?.prefix };
    });
    this.#serve('readDeadLetters', ({ instance }, { range, selection, maxLetters }) =>
      readLetters(instance, range, selection, maxLetters),
    );
    this.#serve('storeJobs', async ({ instance: stream, consumers }, { jobs, isPublish }) => {
      const problems = await intake.store({ stream, consumers }, jobs, isPublish);
      return problems && { problems };
    });
    this.#serve('removeDeadLetters', async ({ instance }, { letters }) => {
      await removeLetters(instance, letters);
      return {};
    });
  }

  streamsOf(account: string): RedriveStreams {
    const ask = <S extends Step>(stream: string, call: S, question: Omit<Question<S>, 'group'>, bytes = 0) => {
      const group = this.#options.cluster.catalogue.stream(account, stream)?.group;
      if (group === undefined) return Promise.resolve(undefined);
      const settings = { lane: this.#options.route.openLane(group), bytes, mayRepeat: true, timeoutMs: ABANDONED_MS };
      return askLeader(this.#options, { call, question: { ...question, group } as Question<S>, ...settings });
    };
    return {
      prefixOf: (stream, consumer) => ask(stream, 'deadLetterPrefix', { consumer }),
      read: (range, selection, maxLetters) => ask(range.holder, 'readDeadLetters', { range, selection, maxLetters }),
      store: async (stream, jobs, isPublish) => {
        const bytes = jobs.reduce((sum, { payload }) => sum + payload.length, 0);
        return (await ask(stream, 'storeJobs', { jobs, isPublish }, bytes))?.problems;
      },
      remove: async (holder, letters) => (await ask(holder, 'removeDeadLetters', { letters })) && true,
      nowMs: () => this.#options.runtime.monotonicMs(),
    };
  }

  /** A step gets no answer if this node does not lead the stream, or has lost leadership meanwhile. */
  #serve<S extends Step>(
    step: S,
    answer: (local: LocalStream, question: Question<S>) => Answer<S> | Promise<Answer<S>>,
  ): void {
    this.#options.cluster.calls.serve<Step>(step, async (question) => {
      const local = this.#options.streams.get(question.group);
      if (local?.instance.status.ready !== true || local.instance.status.role !== 'leader') return undefined;
      try {
        return await answer(local, question);
      } catch (error) {
        if (error instanceof UnavailableError) return undefined;
        throw error;
      }
    });
  }
}
