/**
 * Validates a stream's mirror and sources, by themselves and against the other streams that the account can see. Plain
 * functions of plain data; checks run in the reference server's order.
 */
import { quotedExcerpt } from '../../base/text/excerpt.ts';
import {
  externalApiOverlaps,
  externalDeliveryInvalid,
  externalDeliveryOverlaps,
  invalidStreamConfig,
  MIRROR_CONSUMER_INVALID,
  MIRROR_FILTERS_OVERLAP,
  MIRROR_MESSAGE_SIZE_TOO_SMALL,
  MIRROR_NAME_INVALID,
  MIRROR_WITH_ATOMIC_PUBLISH,
  MIRROR_WITH_BATCH_PUBLISH,
  MIRROR_WITH_BOTH_FILTERS,
  MIRROR_WITH_COUNTERS,
  MIRROR_WITH_FIRST_SEQ,
  MIRROR_WITH_SOURCES,
  MIRROR_WITH_SUBJECTS,
  mirrorTransformInvalid,
  mirrorTransformSourceInvalid,
  pedanticRefusal,
  SOURCE_CONSUMER_DUPLICATE,
  SOURCE_CONSUMER_INVALID,
  SOURCE_DUPLICATE,
  SOURCE_FILTERS_OVERLAP,
  SOURCE_MESSAGE_SIZE_TOO_SMALL,
  SOURCE_NAME_INVALID,
  SOURCE_WITH_BOTH_FILTERS,
  sourceTransformInvalid,
  sourceTransformSourceInvalid,
  streamCreateFailed,
  type ApiError,
} from '../../base/api/api-errors.ts';
import { isAssetName } from '../../base/api/asset.ts';
import { isLiteralSubject, isSubjectSubset, isValidSubject, subjectsCollide } from '../../base/matching/subjects.ts';
import { mappingError } from './mapping-rules.ts';
import type { StreamConfig, StreamSource } from '../types.ts';

const API_PREFIX = '$JS.API';

/** Returns the configuration of a stream in the same account, if it exists. */
export type VisibleStream = (name: string) => StreamConfig | undefined;

/** Errors for the two kinds of origins, mirrors and sources. */
interface OriginErrors {
  readonly name: ApiError;
  readonly bothFilters: ApiError;
  readonly transformSource: (text: string) => ApiError;
  readonly transform: (text: string) => ApiError;
  readonly overlap: ApiError;
  readonly messageSize: ApiError;
  readonly consumer: ApiError;
  readonly filter: (filter: string) => ApiError;
  readonly filtersOverlap: (a: string, b: string) => boolean;
}

const MIRROR_ERRORS: OriginErrors = {
  name: MIRROR_NAME_INVALID,
  bothFilters: MIRROR_WITH_BOTH_FILTERS,
  transformSource: mirrorTransformSourceInvalid,
  transform: mirrorTransformInvalid,
  overlap: MIRROR_FILTERS_OVERLAP,
  messageSize: MIRROR_MESSAGE_SIZE_TOO_SMALL,
  consumer: MIRROR_CONSUMER_INVALID,
  filter: (filter) => streamCreateFailed(`subject filter '${filter}' for the mirror invalid subject`),
  filtersOverlap: subjectsCollide,
};

const SOURCE_ERRORS: OriginErrors = {
  name: SOURCE_NAME_INVALID,
  bothFilters: SOURCE_WITH_BOTH_FILTERS,
  transformSource: sourceTransformSourceInvalid,
  transform: sourceTransformInvalid,
  overlap: SOURCE_FILTERS_OVERLAP,
  messageSize: SOURCE_MESSAGE_SIZE_TOO_SMALL,
  consumer: SOURCE_CONSUMER_INVALID,
  filter: (filter) => streamCreateFailed(`subject filter '${filter}' for the source: invalid subject`),
  filtersOverlap: (a, b) => isSubjectSubset(a, b) || isSubjectSubset(b, a),
};

/** Runs all checks of the origins of `config`. */
export function checkOrigins(config: StreamConfig, visible: VisibleStream): ApiError | undefined {
  const { mirror, sources } = config;
  if (mirror === undefined && sources.length === 0) return undefined;
  return (
    checkMirror(config, visible) ??
    checkSources(config, visible) ??
    checkPrefixes(config, visible) ??
    checkCycles(config, visible) ??
    checkFilters(config)
  );
}

function checkMirror(config: StreamConfig, visible: VisibleStream): ApiError | undefined {
  const { mirror, sources } = config;
  if (mirror === undefined) return undefined;
  if (config.firstSeq > 0) return MIRROR_WITH_FIRST_SEQ;
  if (config.allowMsgCounter) return MIRROR_WITH_COUNTERS;
  if (config.allowAtomic) return MIRROR_WITH_ATOMIC_PUBLISH;
  if (config.allowBatched) return MIRROR_WITH_BATCH_PUBLISH;
  if (config.subjects.length > 0) return MIRROR_WITH_SUBJECTS;
  if (sources.length > 0) return MIRROR_WITH_SOURCES;
  return (
    checkOrigin(mirror, MIRROR_ERRORS) ??
    (mirror.external === undefined && !isAssetName(mirror.name) ? MIRROR_NAME_INVALID : undefined) ??
    checkMessageSize(config, mirror, visible, MIRROR_ERRORS)
  );
}

function checkSources(config: StreamConfig, visible: VisibleStream): ApiError | undefined {
  const names = new Set<string>();
  const consumers = new Set<string>();
  for (const source of config.sources) {
    if (!isAssetName(source.name)) return SOURCE_NAME_INVALID;
    const { external, consumer, filterSubject, subjectTransforms } = source;
    const identity = JSON.stringify([source.name, external?.api, consumer?.name, filterSubject, subjectTransforms]);
    if (names.has(identity)) return SOURCE_DUPLICATE;
    names.add(identity);
    const error = checkOrigin(source, SOURCE_ERRORS) ?? checkMessageSize(config, source, visible, SOURCE_ERRORS);
    if (error !== undefined) return error;
    if (consumer === undefined) continue;
    const consumerIdentity = JSON.stringify([source.name, external?.api, consumer.name]);
    if (consumers.has(consumerIdentity)) return SOURCE_CONSUMER_DUPLICATE;
    consumers.add(consumerIdentity);
  }
  return undefined;
}

/** Checks one origin by itself. */
function checkOrigin(source: StreamSource, errors: OriginErrors): ApiError | undefined {
  const { subjectTransforms, filterSubject, consumer } = source;
  if (filterSubject !== '' && subjectTransforms.length > 0) return errors.bothFilters;
  for (const [index, { src, dest }] of subjectTransforms.entries()) {
    if (src !== '' && !isValidSubject(src)) return errors.transformSource(`invalid subject ${src}`);
    const reason = mappingError({ src, dest });
    if (reason !== undefined) return errors.transform(reason);
    const others = subjectTransforms.slice(0, index);
    if (others.some((other) => errors.filtersOverlap(other.src || '>', src || '>'))) return errors.overlap;
  }
  if (consumer === undefined) return undefined;
  const plain = source.optStartSeq === 0 && source.optStartTimeUs === undefined && filterSubject === '';
  return plain && isAssetName(consumer.name) && isLiteralSubject(consumer.deliverSubject) ? undefined : errors.consumer;
}

function checkMessageSize(
  config: StreamConfig,
  { name, external }: StreamSource,
  visible: VisibleStream,
  errors: OriginErrors,
): ApiError | undefined {
  const upstream = external === undefined ? visible(name) : undefined;
  if (upstream === undefined || upstream.maxMsgSize <= 0 || config.maxMsgSize <= 0) return undefined;
  return config.maxMsgSize < upstream.maxMsgSize ? errors.messageSize : undefined;
}

/** Checks that the prefixes for other accounts and domains don't lead back into this account. */
function checkPrefixes(config: StreamConfig, visible: VisibleStream): ApiError | undefined {
  const origins = originsOf(config);
  const upstream = origins.flatMap(({ name, external }) => (external ? [] : (visible(name)?.subjects ?? [])));
  const prefixes = origins.flatMap(({ external }) => external ?? []);
  for (const deliver of prefixes.map((prefix) => prefix.deliver).filter(Boolean)) {
    if (!isLiteralSubject(deliver)) return externalDeliveryInvalid(deliver);
    const subject = upstream.find((each) => subjectsCollide(each, `${deliver}.${each}`));
    if (subject !== undefined) return externalDeliveryOverlaps(deliver, subject);
  }
  for (const api of prefixes.map((prefix) => prefix.api).filter(Boolean)) {
    if (!isLiteralSubject(api)) {
      const quoted = quotedExcerpt(api);
      return invalidStreamConfig(`stream external api prefix ${quoted} must be a valid subject without wildcards`);
    }
    if (subjectsCollide(api, API_PREFIX)) return externalApiOverlaps(api);
  }
  return undefined;
}

/**
 * Searches for cycles through the visible origins, breadth-first; external ones lead elsewhere. Reaching a stream again
 * is a cycle, unless the source's filter matches none of the subjects of the stream that has the source.
 */
function checkCycles(config: StreamConfig, visible: VisibleStream): ApiError | undefined {
  const visited = new Set<string>();
  const ahead = [config];
  for (let current = ahead.shift(); current !== undefined; current = ahead.shift()) {
    visited.add(current.name);
    const { subjects, sources, mirror } = current;
    for (const source of mirror === undefined ? sources : [...sources, mirror]) {
      if (source.external !== undefined) continue;
      const harmless =
        source !== mirror &&
        source.filterSubject !== '' &&
        !subjects.some((subject) => subjectsCollide(subject, source.filterSubject));
      if (!visited.has(source.name)) ahead.push(...[visible(source.name)].flatMap((stream) => stream ?? []));
      else if (!harmless) return invalidStreamConfig('detected cycle');
    }
  }
  return undefined;
}

/** Comes last, because the reference server finds these errors only when it starts the stream. */
function checkFilters({ mirror, sources }: StreamConfig): ApiError | undefined {
  const isBad = ({ filterSubject }: StreamSource): boolean => filterSubject !== '' && !isValidSubject(filterSubject);
  if (mirror !== undefined && isBad(mirror)) return MIRROR_ERRORS.filter(mirror.filterSubject);
  const source = sources.find(isBad);
  return source && SOURCE_ERRORS.filter(source.filterSubject);
}

export function originsOf({ mirror, sources }: Pick<StreamConfig, 'mirror' | 'sources'>): readonly StreamSource[] {
  return mirror === undefined ? sources : [mirror, ...sources];
}

/**
 * Whether a mirror answers direct gets for its origin: the same as the origin if that is visible, otherwise as
 * configured.
 */
export function mirrorDirectOf(config: StreamConfig, visible: VisibleStream): boolean {
  const upstream = config.mirror?.external === undefined ? visible(config.mirror?.name ?? '') : undefined;
  return upstream?.allowDirect ?? config.mirrorDirect;
}

export function checkMirrorDirect(config: StreamConfig, visible: VisibleStream): ApiError | undefined {
  return config.mirror === undefined || mirrorDirectOf(config, visible) === config.mirrorDirect
    ? undefined
    : pedanticRefusal('origin stream has direct get set, mirror has it disabled');
}
