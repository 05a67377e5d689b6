/** Owns the form of a consumer in a backup: its configuration as in the API, and its progress. */
import { decodeRequest, int64, list, mapOf, struct, text, uint64, type Decoded } from '../../../base/api-decoder.ts';
import { heldInBackup } from '../../../base/setting-keys.ts';
import {
  allowedReplicas,
  checkSharing,
  jobSettingsOf,
  normaliseConsumerConfig,
  withJobSettings,
  type ArchivedConsumer,
  type ArchivedConsumerState,
  type ArchivedDelivery,
  type ArchivedJobs,
  type DeadMessage,
} from '../../../consumer/index.ts';
import type { ApiBackend, ApiStream } from '../backend.ts';
import { surroundingsOf } from './consumer-create.ts';
import { CONSUMER_CREATE_REQUEST, consumerConfigJson, toConsumerConfigRequest } from './consumer-wire.ts';
import { shownMetadata } from '../streams/stream-wire.ts';

const SEQUENCES = struct('SequencePair', { consumer_seq: uint64, stream_seq: uint64 });
const DELIVERY = struct('Pending', { sequence: uint64, timestamp: int64 });
const JOBS = struct('JobState', {
  highest_delivered: uint64,
  passed_over: list(uint64),
  delayed: list(uint64),
  dead: list(struct('DeadMessage', { stream_seq: uint64, deliveries: uint64, reason: text })),
});
const STATE = struct('ConsumerState', {
  delivered: SEQUENCES,
  ack_floor: SEQUENCES,
  pending: mapOf(DELIVERY),
  redelivered: mapOf(uint64),
  _millrace: JOBS,
});
const ARCHIVED_CONSUMER = {
  rootType: 'ArchivedConsumer',
  fields: { config: CONSUMER_CREATE_REQUEST.fields.config, state: STATE },
} as const;
type StateJson = NonNullable<Decoded<(typeof ARCHIVED_CONSUMER)['fields']>['state']>;

const MAX_PENDING = 1_000_000;
const MAX_DELIVERIES = 2 ** 32 - 1;

export function archivedConsumerJson({ config, state }: ArchivedConsumer): object {
  const redelivered = state.pending.filter(({ attempts }) => attempts > 1);
  const pending = state.pending.map(({ streamSeq, consumerSeq }): [string, object] => {
    return [String(streamSeq), { Sequence: consumerSeq, Timestamp: 0 }];
  });
  return {
    config: consumerConfigJson(config, shownMetadata(jobSettingsOf(config))),
    state: {
      delivered: { consumer_seq: state.deliveredConsumerSeq, stream_seq: state.deliveredStreamSeq },
      ack_floor: { consumer_seq: state.floorConsumerSeq, stream_seq: state.floorStreamSeq },
      pending: pending.length > 0 ? Object.fromEntries(pending) : undefined,
      redelivered:
        redelivered.length > 0
          ? Object.fromEntries(redelivered.map(({ streamSeq, attempts }) => [String(streamSeq), attempts - 1]))
          : undefined,
      _millrace: state.jobs && jobsJson(state.jobs),
    },
  };
}

function jobsJson({ highestDelivered, deferred, delayed, dead }: ArchivedJobs): object {
  return {
    highest_delivered: highestDelivered,
    passed_over: deferred,
    delayed,
    dead: dead.map(({ seq, deliveries, reason }) => ({ stream_seq: seq, deliveries, reason })),
  };
}

export type ReadArchivedConsumer =
  { readonly ok: true; readonly consumer: ArchivedConsumer } | { readonly ok: false; readonly problem: string };

/** Reads the consumer `name` from a backup, with the configuration that it can have in the restored stream. */
export function readArchivedConsumer(
  at: Pick<ApiStream, 'stream' | 'consumers'> & { readonly backend: ApiBackend; readonly account: string },
  name: string,
  json: Buffer,
): ReadArchivedConsumer {
  // Not strict: the backup may come from a newer server with unknown members.
  const decoded = decodeRequest(json, ARCHIVED_CONSUMER, false);
  if (!decoded.ok) return { ok: false, problem: `consumer ${name}: ${decoded.error}` };
  const { config = {}, state } = decoded.value;
  // The backup may be restored with another number of replicas.
  const fitted = { ...config, num_replicas: allowedReplicas(config.num_replicas ?? 0, at.stream.config) };
  const request = toConsumerConfigRequest(fitted, { name, generatedName: (config.name ?? '') === '' });
  const surroundings = surroundingsOf(at, name, undefined);
  const plain = normaliseConsumerConfig(request, surroundings, false);
  if (!plain.ok) return { ok: false, problem: `consumer ${name}: ${plain.error.description}` };
  const normalised = withJobSettings(plain.config, {
    stream: at.stream.config,
    held: heldInBackup(config.metadata),
    rulesAreKnown: () => at.backend.knowsSettings(),
  });
  if (!normalised.ok) return { ok: false, problem: `consumer ${name}: ${normalised.error.description}` };
  const conflict = checkSharing(normalised.config, surroundings);
  if (conflict !== undefined) return { ok: false, problem: `consumer ${name}: ${conflict.description}` };
  const archived = readState(state ?? {});
  if (archived === undefined) return { ok: false, problem: `consumer ${name}: its state makes no sense` };
  return { ok: true, consumer: { config: normalised.config, state: archived } };
}

/** Reads the progress of a consumer. Undefined: the values contradict each other or exceed a limit. */
function readState(state: StateJson): ArchivedConsumerState | undefined {
  const { delivered = {}, ack_floor: floor = {}, pending = new Map<string, undefined>() } = state;
  const deliveries: ArchivedDelivery[] = [];
  if (pending.size > MAX_PENDING) return undefined;
  for (const [key, delivery] of pending) {
    const attempts = 1 + (state.redelivered?.get(key) ?? 0);
    deliveries.push({ streamSeq: Number(key), consumerSeq: delivery?.sequence ?? 0, attempts });
  }
  deliveries.sort((a, b) => a.streamSeq - b.streamSeq);
  const archived = {
    deliveredConsumerSeq: delivered.consumer_seq ?? 0,
    deliveredStreamSeq: delivered.stream_seq ?? 0,
    floorConsumerSeq: floor.consumer_seq ?? 0,
    floorStreamSeq: floor.stream_seq ?? 0,
    pending: deliveries,
  };
  if (!isConsistent(archived)) return undefined;
  if (state._millrace === undefined) return archived;
  const jobs = readJobs(state._millrace);
  return jobs !== undefined && fitsState(jobs, archived) ? { ...archived, jobs } : undefined;
}

/** Undefined: a dead message has an unknown reason. */
function readJobs(json: NonNullable<StateJson['_millrace']>): ArchivedJobs | undefined {
  const dead: DeadMessage[] = [];
  for (const { stream_seq: seq = 0, deliveries = 1, reason } of (json.dead ?? []).map((each) => each ?? {})) {
    if (reason !== 'max_deliver' && reason !== 'term') return undefined;
    dead.push({ seq, deliveries, reason });
  }
  return {
    highestDelivered: json.highest_delivered ?? 0,
    deferred: (json.passed_over ?? []).map((seq) => seq ?? 0).sort((a, b) => a - b),
    delayed: (json.delayed ?? []).map((seq) => seq ?? 0),
    dead,
  };
}

/** True if each message is in one state only, and the consumer has come as far as each of them. */
function fitsState({ highestDelivered, deferred, delayed, dead }: ArchivedJobs, state: ArchivedConsumerState): boolean {
  const pending = new Set(state.pending.map(({ streamSeq }) => streamSeq));
  const setAside = [...deferred, ...dead.map(({ seq }) => seq)];
  return (
    highestDelivered <= state.deliveredStreamSeq &&
    new Set(setAside).size === setAside.length &&
    setAside.every((seq) => seq > 0 && seq <= state.deliveredStreamSeq && !pending.has(seq)) &&
    deferred.every((seq) => seq > state.floorStreamSeq) &&
    delayed.every((seq) => pending.has(seq)) &&
    dead.every(({ deliveries }) => deliveries <= MAX_DELIVERIES)
  );
}

function isConsistent(state: ArchivedConsumerState): boolean {
  const { deliveredConsumerSeq, deliveredStreamSeq, floorConsumerSeq, floorStreamSeq, pending } = state;
  const numbers = [deliveredConsumerSeq, deliveredStreamSeq, floorConsumerSeq, floorStreamSeq];
  if (!numbers.every(Number.isSafeInteger)) return false;
  if (floorConsumerSeq > deliveredConsumerSeq || floorStreamSeq > deliveredStreamSeq) return false;
  return pending.every(
    ({ streamSeq, consumerSeq, attempts }) =>
      Number.isSafeInteger(streamSeq) &&
      streamSeq > floorStreamSeq &&
      streamSeq <= deliveredStreamSeq &&
      consumerSeq <= deliveredConsumerSeq &&
      Number.isSafeInteger(attempts),
  );
}
