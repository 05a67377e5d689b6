/**
 * Public interface of kv/: a bucket of the key-value store, and the reads that its clients depend on.
 *
 * A bucket is a stream that clients use by a convention (bucket.ts): the bucket `config` is the stream `KV_config`, and
 * its key `a.b` is the subject `$KV.config.a.b`. So it is replicated, limited and backed up like any stream, and its
 * writes need no code of their own:
 *
 *     a put        is a publish. The message is the value, and its sequence is the revision.
 *     an update    is a put with `Nats-Expected-Last-Subject-Sequence`, and a create expects 0. Every replica checks that
 *                  in the order of the log, so one writer wins each revision (stream/publish/publish-checks.ts).
 *     history      is the older messages of the subject. `max_msgs_per_subject` says how many stay.
 *     a delete     is a message without a value, with `KV-Operation: DEL`. The history stays.
 *     a purge      has `KV-Operation: PURGE` and `Nats-Rollup: sub`, by which the stream drops the history.
 *     expiry       is `max_age`, or `Nats-TTL` for one key. The stream can leave a marker in place of the last value, so
 *                  that watchers learn of it (stream/expiry/expiry-keeper.ts).
 *     a watch      is an ordered consumer that starts with the last message of each subject (consumer/). A list of keys
 *                  is a watch that ends when it has caught up.
 *
 * A get asks for the last message of a subject, or for a revision. Any replica may answer, and these files do that:
 *
 *     simple-gets.ts          answers these two forms from memory, without parsing JSON.
 *     direct-get.ts           answers all others: from the disk, in batches, or for many keys as of one revision.
 *     seen-indexes.ts         keeps a plain get from answering with less than the clients of its node have seen.
 *     read-confirmations.ts   lets a get wait until the replica has every acknowledged write, unless gets are plain.
 *                             With a read lease, it seldom has to.
 *
 * jetstream/requests/ chooses the replica, which may be on another node.
 */
export { BUCKET_STREAM_PREFIX, isDeletion, isKey, keyOfSubject, streamOfBucket, subjectOfKey } from './bucket.ts';
export { directGet, type DirectGetRequest, maxBatchBytes } from './direct-get.ts';
export { statusReply } from './direct-reply.ts';
export { lookUpFew, lookUpMessage, type MessageSelector } from './message-lookup.ts';
export { ReadConfirmations, type ReadOutcome, type WaitingRead } from './read-confirmations.ts';
export { SeenIndexes } from './seen-indexes.ts';
export { endOfName, isDirectGet, isSimple, nameOf, SimpleAnswer } from './simple-gets.ts';
