/**
 * Owns sending the parts of an archive to the leader of the stream being restored, on this node or another. Repeating a
 * part does no harm: messages have fixed sequences, and an existing consumer was restored before.
 */
import { CONSUMER_EXISTS } from '../../../base/api-errors.ts';
import { NoRoomError, UnavailableError } from '../../../base/errors.ts';
import { FrameReader, FrameWriter } from '../../../base/bytes/frame-fields.ts';
import type { ClusterNode, StreamAssignment } from '../../../cluster/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import { LEVEL_OF, type Lineage } from '../../../stream/index.ts';
import { readArchivedConsumer, type ApiBackend } from '../../../api/index.ts';
import { callLeader } from '../../leader-call.ts';
import type { LeaderRoute } from '../../leader-route.ts';
import type { LocalStreams } from '../../local-streams.ts';
import { RESTORE_LEADERLESS_MS, RESTORE_PART_TIMEOUT_MS, STREAM_READY_MS } from '../../time-limits.ts';

const SERVICE = 'restore';

const PART_MESSAGES = 1;
const PART_CONSUMER = 2;
const PART_LINEAGE = 3;
const DONE = Buffer.from('+');
/** This node can't answer, but another one may. */
const RETRY = Buffer.from('?');

/** A batch of messages with fixed sequences (empty name), or a consumer's document. */
export interface ArchivePart {
  readonly consumer: string;
  readonly body: Buffer;
}

export class RestoreTarget {
  readonly #cluster: ClusterNode;
  readonly #route: LeaderRoute;
  readonly #streams: LocalStreams;
  readonly #backend: ApiBackend;

  constructor(options: {
    readonly cluster: ClusterNode;
    readonly route: LeaderRoute;
    readonly streams: LocalStreams;
    readonly backend: ApiBackend;
  }) {
    this.#cluster = options.cluster;
    this.#route = options.route;
    this.#streams = options.streams;
    this.#backend = options.backend;
    this.#cluster.serve(SERVICE, (_from, frame) => this.#store(frame));
  }

  /** Resolves when the part is stored durably, with undefined or with a description of the error. */
  send({ group }: StreamAssignment, part: ArchivePart): Promise<string | undefined> {
    return this.#send(group, encodePart(part.consumer === '' ? PART_MESSAGES : PART_CONSUMER, group, part));
  }

  /** Like `send`. While a node of version 0.1 is in the cluster, the stream goes without its lineage. */
  async sendLineage({ group }: StreamAssignment, lineage: Lineage): Promise<string | undefined> {
    if (!this.#backend.knowsSettings(LEVEL_OF.lineage)) return undefined;
    return this.#send(
      group,
      encodePart(PART_LINEAGE, group, { consumer: '', body: Buffer.from(JSON.stringify(lineage)) }),
    );
  }

  async #send(group: GroupId, frame: Buffer): Promise<string | undefined> {
    const answer = await callLeader(this.#route.openLane(group), {
      bytes: frame.length,
      mayRepeat: true,
      ask: async (leader) => {
        const here = leader === this.#cluster.node;
        const said = await (here
          ? this.#store(frame)
          : this.#cluster.request(leader, SERVICE, frame, RESTORE_PART_TIMEOUT_MS));
        return said.equals(RETRY) ? undefined : said;
      },
      maxWaitMs: RESTORE_LEADERLESS_MS,
    });
    if (answer === undefined) return 'the stream has no leader';
    return answer.equals(DONE) ? undefined : answer.toString();
  }

  async #store(frame: Buffer): Promise<Buffer> {
    const { kind, group, name, body } = decodePart(frame);
    const local = await this.#streams.whenReady(group, 0, STREAM_READY_MS);
    if (local === undefined) return RETRY;
    try {
      if (kind === PART_CONSUMER) return await this.#storeConsumer(local, name, body);
      if (kind === PART_MESSAGES) await local.instance.place(Buffer.from(body));
      else await local.instance.execute({ op: 'inherit', lineage: JSON.parse(body.toString()) as Lineage });
      return DONE;
    } catch (error) {
      if (error instanceof UnavailableError) return RETRY;
      if (error instanceof NoRoomError) return Buffer.from(error.message);
      throw error;
    }
  }

  async #storeConsumer(
    { instance, consumers }: NonNullable<ReturnType<LocalStreams['get']>>,
    name: string,
    json: Buffer,
  ): Promise<Buffer> {
    const at = { backend: this.#backend, account: instance.account, stream: instance, consumers };
    const read = readArchivedConsumer(at, name, json);
    if (!read.ok) return Buffer.from(read.problem);
    const result = await consumers.restoreArchived(read.consumer);
    if (result.ok || result.error === CONSUMER_EXISTS) return DONE;
    return Buffer.from(`consumer ${name}: ${result.error.description}`);
  }
}

/** `u8 part | f64 group | u16 name length | name | body`. */
function encodePart(kind: number, group: GroupId, { consumer, body }: ArchivePart): Buffer {
  const name = Buffer.from(consumer);
  return new FrameWriter().u8(kind).f64(group).u16(name.length).finish([name, body]);
}

/** Decodes the result of `encodePart` from a node of the same cluster. */
function decodePart(frame: Buffer): { kind: number; group: GroupId; name: string; body: Buffer } {
  const reader = new FrameReader(frame);
  return { kind: reader.u8(), group: reader.f64() as GroupId, name: reader.text(reader.u16()), body: reader.rest() };
}
