/**
 * Names the consumer through which a mirror or source reads its origin. At a work queue or an interest stream, that
 * consumer is durable and holds the messages. So its name stays the same across leaders, restarts and restores, and no
 * two copies share it. An edit that needs another position gets another name.
 */
import { shortHash } from '../base/text/short-hash.ts';
import { indexName, originOf, streamNameOf, type StreamInstance, type StreamSource } from '../stream/index.ts';
import { isLocal } from './consumer-request.ts';
import type { Downstream } from './origin.ts';

/** A leader looks for the consumers of so many of a source's latest generations, and of so many removed sources. */
const LATEST = 4;

export class ConsumerNames {
  readonly #stream: StreamInstance;
  readonly #downstream: Downstream;

  constructor(stream: StreamInstance, downstream: Downstream) {
    this.#stream = stream;
    this.#downstream = downstream;
  }

  of(source: StreamSource): string {
    const { mirror } = this.#stream.config;
    const own = this.#owners(source).at(-1)!;
    if (source === mirror) return `JS_MIRROR_${own}`;
    const index = indexName(source);
    const generation = this.#stream.sourceHistory(index)?.generation;
    if (generation !== undefined) return sourceName(own, index, generation);
    return this.#isRepeated(source) ? sourceName(own, index) : sourceName(own);
  }

  /** The names that the stream may have used at the origin of `source`, perhaps with those that it uses now. */
  formerOf(source: StreamSource): readonly string[] {
    const { config } = this.#stream;
    const owners = this.#owners(source);
    if (source === config.mirror) return owners.map((own) => `JS_MIRROR_${own}`);
    const index = indexName(source);
    const histories = this.#stream.sourceHistories();
    const removed = histories.filter(([each, { isRemoved }]) => isRemoved && originOf(each) === originOf(index));
    // A memory stream loses its histories with its messages.
    const forgotten = config.storage === 'memory' ? LATEST : 0;
    const rows = [[index, this.#stream.sourceHistory(index)] as const, ...removed.slice(-LATEST)];
    const edited = rows.flatMap(([each, history]) => {
      const last = history?.generation ?? forgotten;
      return Array.from({ length: Math.min(last, LATEST) }, (_, back) => sourceName(owners.at(-1)!, each, last - back));
    });
    // A stream has no histories until its first entry after an upgrade.
    const mayHaveRepeated =
      this.#isRepeated(source) || histories.some(([each]) => each !== index && streamNameOf(each) === source.name);
    const unedited = owners.flatMap((own) => [
      sourceName(own),
      ...(mayHaveRepeated ? rows.map(([each]) => sourceName(own, each)) : []),
    ]);
    return [...unedited, ...edited];
  }

  /**
   * The origins, as `originOf` names them, whose removed sources may have become one of these. An edit must have added
   * that one, either with the same filters or under a prefix that has yet to work. The histories don't say in which edit.
   */
  originsLeftFor(sources: readonly StreamSource[]): ReadonlySet<string> {
    const stream = this.#stream;
    const added = sources.map(indexName).filter((index) => stream.sourceHistory(index)?.generation !== undefined);
    if (added.length === 0) return new Set();
    const removed = stream.sourceHistories().filter(([, { isRemoved }]) => isRemoved);
    const hasCopied = (index: string): boolean => stream.sourcePosition(index) !== undefined;
    const settled = removed.filter(([index, { generation }]) => generation === undefined || hasCopied(index));
    const known = new Set(settled.map(([index]) => originOf(index)));
    const hasNewPrefix = added.some((index) => !hasCopied(index) && !known.has(originOf(index)));
    const withoutOrigin = (index: string): string => index.slice(originOf(index).length);
    const filters = new Set(added.map(withoutOrigin));
    const moved = removed.filter(([index]) => hasNewPrefix || filters.has(withoutOrigin(index)));
    return new Set(moved.map(([index]) => originOf(index)));
  }

  #isRepeated(source: StreamSource): boolean {
    return this.#stream.config.sources.some((other) => other !== source && other.name === source.name);
  }

  /**
   * Hashes of the stream's names: as the reference server and older versions build it, and then the one in use, if that is
   * another. At another site or account, a second copy may have all the same names.
   */
  #owners(source: StreamSource): readonly string[] {
    const { stream, account, domain } = this.#downstream;
    const names = [stream, account, ...(domain === '' ? [] : [domain])].join(' ');
    const isPlain = isLocal(source, this.#downstream);
    return [shortHash(names), ...(isPlain ? [] : [shortHash(`${names} ${this.#stream.copyId}`)])];
  }
}

function sourceName(...words: readonly (string | number)[]): string {
  return `JS_SRC_${shortHash(words.join(' '))}`;
}
