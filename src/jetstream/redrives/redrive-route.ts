/**
 * Owns the way of a redrive's steps from the caller's node to the leaders of the two streams. They don't pass the
 * router, so neither subscribers, mappings nor `max_payload` come between a dead letter and its stream.
 */
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import { ABANDONED_MS } from '../../base/time-limits.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import {
  type LetterPage,
  type Range,
  RedriveIntake,
  type RedrivePorts,
  type ReturningJob,
  type Selection,
} from '../../consumer/index.ts';
import type { GroupId } from '../../raft/index.ts';
import type { RedriveStreams } from '../../api/index.ts';
import { callLeader } from '../leader-call.ts';
import type { LeaderRoute } from '../leader-route.ts';
import type { LocalStreams } from '../local-streams.ts';
import { readLetters, removeLetters } from './letter-pages.ts';
import { decodeStep, encodeStep } from './redrive-frames.ts';

const SERVICE = 'redrive';

type Question = { readonly jobs?: readonly ReturningJob[] } & (
  | { readonly kind: 'prefix'; readonly consumer: string }
  | { readonly kind: 'read'; readonly range: Range; readonly selection: Selection; readonly most: number }
  | { readonly kind: 'store'; readonly jobs: readonly ReturningJob[]; readonly isPublish: boolean }
  | { readonly kind: 'remove'; readonly letters: Parameters<RedrivePorts['remove']>[1] }
);

interface Answers {
  readonly prefix: NonNullable<Awaited<ReturnType<RedriveStreams['prefixOf']>>>;
  readonly read: LetterPage;
  readonly store: { readonly problems: readonly string[] };
  readonly remove: object;
}

interface Options {
  readonly cluster: ClusterNode;
  readonly route: LeaderRoute;
  readonly streams: LocalStreams;
  readonly runtime: Runtime;
}

export class RedriveRoute {
  readonly #options: Options;
  readonly #intake = new RedriveIntake();

  constructor(options: Options) {
    this.#options = options;
    options.cluster.serve(SERVICE, async (_from, frame) => {
      const question = decodeStep(frame) as Question & { readonly group: GroupId };
      return encodeStep(await this.#answer(question.group, question));
    });
  }

  streamsOf(account: string): RedriveStreams {
    return {
      prefixOf: (stream, consumer) => this.#ask(account, stream, { kind: 'prefix', consumer }),
      read: (range, selection, most) => this.#ask(account, range.holder, { kind: 'read', range, selection, most }),
      store: async (stream, jobs, isPublish) =>
        (await this.#ask(account, stream, { kind: 'store', jobs, isPublish }))?.problems,
      remove: async (holder, letters) => (await this.#ask(account, holder, { kind: 'remove', letters })) && true,
      nowMs: () => this.#options.runtime.monotonicMs(),
    };
  }

  async #ask<Q extends Question>(
    account: string,
    stream: string,
    question: Q,
  ): Promise<Answers[Q['kind']] | undefined> {
    const { cluster, route } = this.#options;
    const group = cluster.catalogue.stream(account, stream)?.group;
    if (group === undefined) return undefined;
    const addressed = { ...question, group };
    const answer = await callLeader(route.openLane(group), {
      bytes: question.jobs?.reduce((sum, { payload }) => sum + payload.length, 0) ?? 0,
      mayRepeat: true,
      ask: async (leader) =>
        leader === cluster.node
          ? this.#answer(group, question)
          : decodeStep(await cluster.request(leader, SERVICE, encodeStep(addressed), ABANDONED_MS)),
    });
    return answer as Answers[Q['kind']] | undefined;
  }

  /** Resolves with undefined if this node does not lead the stream, or has lost leadership meanwhile. */
  async #answer(group: GroupId, question: Question): Promise<object | undefined> {
    const local = this.#options.streams.get(group);
    if (local === undefined || !local.instance.status.ready || local.instance.status.role !== 'leader')
      return undefined;
    const { instance: stream, consumers } = local;
    try {
      switch (question.kind) {
        case 'prefix': {
          const config = consumers.info(question.consumer)?.config;
          return { exists: config !== undefined, prefix: config?.jobs?.deadLetter?.prefix };
        }
        case 'read':
          return await readLetters(stream, question.range, question.selection, question.most);
        case 'store': {
          const problems = await this.#intake.store({ stream, consumers }, question.jobs, question.isPublish);
          return problems && { problems };
        }
        case 'remove':
          await removeLetters(stream, question.letters);
          return {};
      }
    } catch (error) {
      if (error instanceof UnavailableError) return undefined;
      throw error;
    }
  }
}
