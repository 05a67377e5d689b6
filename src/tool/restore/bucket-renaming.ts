/**
 * Renames a bucket or an object store while it is restored. Clients derive the subjects from the name, so these change
 * with it: in the configuration, in the filters of consumers, and in each message.
 */
import type { ArchivedMessage } from '../../archive/index.ts';
import type { ArchiveContent, Messages } from '../backup/archive-content.ts';
import type { StreamDocument } from '../streams/stream-config.ts';

const KINDS = [
  { stream: 'KV_', subject: '$KV.' },
  { stream: 'OBJ_', subject: '$O.' },
] as const;
/** The fields of configurations that hold subjects. */
const SUBJECT_FIELDS = new Set(['subjects', 'src', 'dest', 'filter_subject', 'filter_subjects']);

interface ObjectInfo {
  bucket?: string;
  options?: { link?: { bucket?: string } };
}

/** `KV_` or `OBJ_`. Undefined: the name is not that of a bucket. */
export function bucketPrefixOf(stream: string): string | undefined {
  return KINDS.find((kind) => stream.startsWith(kind.stream))?.stream;
}

export class BucketRenaming {
  readonly #from: { readonly bucket: string; readonly prefix: string };
  readonly #to: { readonly bucket: string; readonly prefix: string };

  private constructor(subject: string, from: string, to: string) {
    this.#from = { bucket: from, prefix: `${subject}${from}.` };
    this.#to = { bucket: to, prefix: `${subject}${to}.` };
  }

  /** Undefined unless the two streams are different buckets of one kind. A mirror keeps the subjects of its origin. */
  static between({ name: from = '', mirror }: StreamDocument, to: string): BucketRenaming | undefined {
    const kind = KINDS.find(({ stream }) => from.startsWith(stream) && to.startsWith(stream));
    if (kind === undefined || from === to || mirror !== undefined) return undefined;
    return new BucketRenaming(kind.subject, from.slice(kind.stream.length), to.slice(kind.stream.length));
  }

  /** Renames the subjects in the configuration of a stream or consumer. */
  config<T extends object>(config: T): T {
    const { prefix } = this.#from;
    const renamed = (subject: unknown): unknown =>
      typeof subject === 'string' && subject.startsWith(prefix)
        ? this.#to.prefix + subject.slice(prefix.length)
        : subject;
    return JSON.parse(JSON.stringify(config), (field, value: unknown) => {
      if (!SUBJECT_FIELDS.has(field)) return value;
      return Array.isArray(value) ? value.map(renamed) : renamed(value);
    }) as T;
  }

  content(content: ArchiveContent): ArchiveContent {
    const consumers = content.consumers.map(({ name, json }) => ({ name, json: this.config(json) }));
    return { ...content, consumers, messages: this.#messages(content.messages) };
  }

  async *#messages(messages: Messages): Messages {
    const [from, to] = [Buffer.from(this.#from.prefix), Buffer.from(this.#to.prefix)];
    const holdsObjects = this.#from.prefix.startsWith('$O.');
    const renamed = (message: ArchivedMessage): ArchivedMessage => {
      if (!from.equals(message.subject.subarray(0, from.length))) return message;
      const rest = message.subject.subarray(from.length);
      const isInfo = holdsObjects && rest.toString('latin1', 0, 2) === 'M.';
      const payload = isInfo ? this.#objectInfo(message.payload) : message.payload;
      return { ...message, subject: Buffer.concat([to, rest]), payload };
    };
    for await (const some of messages) yield some.map(renamed);
  }

  /** Clients look for an object's chunks, and for the target of a link, in the store that its description names. */
  #objectInfo(payload: Buffer): Buffer {
    try {
      const info = JSON.parse(payload.toString()) as ObjectInfo;
      for (const holder of [info, info.options?.link])
        if (holder?.bucket === this.#from.bucket) holder.bucket = this.#to.bucket;
      return Buffer.from(JSON.stringify(info));
    } catch {
      // Any client may publish on these subjects. What describes no object stays as it is.
      return payload;
    }
  }
}
