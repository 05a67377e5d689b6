/**
 * The table of roles: the subjects on which the official client libraries publish when they do one job, and no others.
 * test/conformance/roles.long.test.ts runs each role with those libraries.
 */
import { UsageError } from '../failure.ts';
import { checkBucketName, checkName, checkSubject } from '../parameters/index.ts';

export interface Role {
  readonly help: string;
  readonly placeholder: string;
  /**
   * `target` is the option's value, and `api` the prefix of the JetStream API, without the final dot.
   * @throws {UsageError}
   */
  readonly subjects: (target: string, api: string) => readonly string[];
}

export const LOCAL_API = '$JS.API';

export const ROLES = {
  publisher: {
    help: 'Role: publishes to these subjects of a stream',
    placeholder: 'SUBJECT',
    subjects: (subject) => [ordinarySubject(subject)],
  },
  worker: {
    help: 'Role: takes and acks the jobs of an existing consumer',
    placeholder: 'STREAM.CONSUMER',
    subjects: (path, api) => {
      const [stream, consumer, ...rest] = path.split('.').map(checkName);
      if (consumer === undefined || rest.length > 0) throw new UsageError(`"${path}" is not STREAM.CONSUMER`);
      return [
        ...lookUps(stream!, api),
        ...receiving(path, api),
        `$JS.ACK.${path}.*.*.*.*.*`,
        `$JS.ACK.*.*.${path}.*.*.*.*.>`,
      ];
    },
  },
  results: {
    help: "Role: a worker also finishes its jobs by results, on these subjects of its consumer's --results",
    placeholder: 'SUBJECT',
    subjects: (subject) => [ordinarySubject(subject)],
  },
  reader: {
    help: 'Role: gets the messages of a stream, and reads them with consumers that take no acks',
    placeholder: 'STREAM',
    subjects: (stream, api) => reading(checkName(stream), api),
  },
  bucketReader: {
    help: 'Role: gets, lists and watches the keys of a bucket',
    placeholder: 'BUCKET',
    subjects: (bucket, api) => reading(`KV_${checkBucketName(bucket)}`, api),
  },
  bucketWriter: {
    help: 'Role: also puts and deletes the keys of a bucket',
    placeholder: 'BUCKET',
    subjects: (bucket, api) => [
      ...reading(`KV_${checkBucketName(bucket)}`, api),
      `${api === LOCAL_API ? '' : `${api}.`}$KV.${bucket}.>`,
    ],
  },
} as const satisfies Readonly<Record<string, Role>>;

/** Refuses a subject that could include the server's services, buckets or the inboxes of other users. */
function ordinarySubject(subject: string): string {
  checkSubject(subject);
  if (!/^([*>$]|_INBOX)/.test(subject)) return subject;
  throw new UsageError(`"${subject}" may include more than a stream's subjects; if you mean that, use --allow-pub`);
}

/** Libraries check that the account has JetStream, and look for the stream of a subject, before they use it. */
function lookUps(stream: string, api: string): string[] {
  return [`${api}.INFO`, `${api}.STREAM.NAMES`, `${api}.STREAM.INFO.${stream}`];
}

/**
 * Subjects of acks and flow control have a short and a long layout. Rules for them count the tokens, because a rule for
 * the short layout that ends in `>` would read a domain as a stream's name.
 */
function receiving(path: string, api: string): string[] {
  return [
    `${api}.CONSUMER.INFO.${path}`,
    `${api}.CONSUMER.MSG.NEXT.${path}`,
    `$JS.FC.${path}.*`,
    `$JS.FC.*.*.${path}.*`,
  ];
}

/**
 * Libraries give their consumers random names, so no rule can tell these from a durable consumer. A reader therefore
 * may neither ack nor delete, and its consumers expire. Buckets and object stores are the exception: they have no
 * workers, and the Go client would wait 5 s for the deletion each time that it lists keys.
 */
function reading(stream: string, api: string): string[] {
  const calls = [`STREAM.MSG.GET.${stream}`, `DIRECT.GET.${stream}`, `DIRECT.GET.${stream}.>`];
  calls.push(`CONSUMER.CREATE.${stream}`, `CONSUMER.CREATE.${stream}.>`);
  if (/^(KV|OBJ)_/.test(stream)) calls.push(`CONSUMER.DELETE.${stream}.*`);
  return [...lookUps(stream, api), ...calls.map((call) => `${api}.${call}`), ...receiving(`${stream}.*`, api)];
}
