/** Faults that the server has had, and that took thousands of seeds to show at the time. `--former` puts them back. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { SOURCES } from '../../harness/test-bundle.ts';
import type { Mutation } from './mutations.ts';

/** `sound` is a text in the file, and `switched` its replacement as in `Mutation`. */
const FAULTS: readonly (readonly [what: string, path: string, sound: string, switched: string])[] = [
  [
    'a far stream of the same name withdraws the interest in acks and flow control',
    'leafnode/announced-interest.ts',
    'this.#announcePlain(filter, interest);',
    'if (mutant(ID, false, true)) this.#ofStreams.delete(filter); $&',
  ],
  [
    'a source goes on after a batch that its leader has refused',
    'sourcing/source-feed.ts',
    "if (outcome.kind !== 'applied') return 'retry';",
    "if (outcome.kind !== 'applied') return outcome.reason === 'overloaded' ? 'retry' : mutant(ID, 'retry', 'stored');",
  ],
  [
    'a resent MQTT message of QoS 2 is taken for a stale one with its packet id',
    'mqtt/store/held-messages.ts',
    'held?.subject === subject && held.payload.equals(payload)',
    'mutant(ID, $&, held !== undefined)',
  ],
  [
    "a late PUBREL releases the message of its device's next connection",
    'mqtt/store/held-messages.ts',
    'turnOf(stored) > turn',
    'mutant(ID, $&, false)',
  ],
  [
    "a late SUBSCRIBE changes the consumer of its device's next connection",
    'mqtt/store/consumers.ts',
    'expecting(by.description)',
    'mutant(ID, $&, undefined)',
  ],
  [
    'a refusal between nodes arrives without its code',
    'cluster/wire/link-frames.ts',
    'code: known',
    "code: mutant(ID, known, 'other')",
  ],
  [
    'a node believes an answer that proves nothing',
    'cluster/transport/link-login.ts',
    'isOpen || isSame(',
    'mutant(ID, isOpen, true) || isSame(',
  ],
  [
    'a proof of the password holds on any connection',
    'cluster/transport/link-login.ts',
    'hello.challenge, challenge,',
    "hello.challenge, mutant(ID, challenge, ''),",
  ],
  [
    'a leader that stalls twice trusts its second confirmation',
    'consumer/leader/delivery-scheduler.ts',
    ': hasStalled',
    ': mutant(ID, hasStalled, false)',
  ],
  [
    'a consumer expires while a client creates it',
    'consumer/leader/leader-term.ts',
    'this.#services.isBeingCreated(name)',
    'mutant(ID, $&, false)',
  ],
  [
    "the consumer of an MQTT session with many filters takes other devices' messages",
    'mqtt/store/consumers.ts',
    'this.#config(key, storedSubjects(filters)',
    "this.#config(key, mutant(ID, false, filters.length > 1000) ? ['>'] : storedSubjects(filters)",
  ],
  [
    'a retained value stays although a full store has refused its successor',
    'mqtt/store/retained.ts',
    'by.isUnrefusable &&',
    'mutant(ID, by.isUnrefusable, false) &&',
  ],
  [
    "a device's batch spans two submissions, of which a failing leader may lose only the first",
    'mqtt/client/intake.ts',
    'pubAcks.hasLeft',
    'mutant(ID, pubAcks.hasLeft, false)',
  ],
  [
    'a memory replica drops the entries of a new leader',
    'raft/group/repair/memory-loss.ts',
    'begins = group.hasNothing',
    'begins = mutant(ID, group.hasNothing, true)',
  ],
  [
    'a node that wakes up ends a pull before it has read its message',
    'jetstream/consume/pull-carrier.ts',
    'import { afterReads,',
    `const afterReads = (clock, ms, task) => (mutant(ID, true, false) ? sound(clock, ms, task) : clock.after(ms, task));
    import { afterReads as sound,`,
  ],
  [
    'a start does not finish the deletion of a stream',
    'cluster/held-groups.ts',
    '!catalogue.isGone(group) || this.#wasDeleted(group)',
    'mutant(ID, $&, !catalogue.isGone(group))',
  ],
  [
    'a new leader takes publishes before it has applied the earlier entries',
    'stream/stream.ts',
    'const serves = ready',
    "const serves = mutant(ID, ready, this.group.status.role === 'leader')",
  ],
  ['a call begins after its deadline', 'api/api.ts', 'request.deadlineMs ?? Infinity', 'mutant(ID, $&, Infinity)'],
  [
    'a node that wakes up takes a waiting call for a new one',
    'jetstream/requests/api-gateway.ts',
    'this.#cluster.host.unreadSinceMs',
    'mutant(ID, $&, this.#route.nowMs())',
  ],
  [
    'a late deletion hits a shared subscription that has a new member',
    'api/consumers/consumer-delete.ts',
    'description !== undefined',
    'mutant(ID, $&, false)',
  ],
  [
    'a former consumer goes although its source may have moved to another prefix',
    'sourcing/origin-links.ts',
    'if (mayHaveMoved ||',
    'if (mutant(ID, mayHaveMoved, false) ||',
  ],
  [
    'a mirror confirms the restored jobs that it has passed over',
    'api/consumers/shared-history.ts',
    '...unseen,',
    '...mutant(ID, unseen, []),',
  ],
  [
    'a start time with nanoseconds keeps its hop tag',
    'leafnode/same-name-acks.ts',
    'if (isHopTag(body[from + before.length]!))',
    "if (isHopTag(body[from + before.length]!) && mutant(ID, true, before.endsWith('00')))",
  ],
  [
    'a change of the catalogue is answered before the other nodes have it',
    'jetstream/requests/catalogue-waits.ts',
    '!host.fitness.isSick(others[at]!)',
    'mutant(ID, $&, false)',
  ],
  [
    'a stream is deleted although most of its replicas are cut off',
    'api/streams/stream-delete.ts',
    'silent.length === 0',
    'mutant(ID, $&, true)',
  ],
  [
    'a deletion succeeds although its replicas have not confirmed it',
    'api/streams/stream-delete.ts',
    'unaware.length === 0',
    'mutant(ID, $&, true)',
  ],
  [
    'a get finds a message whose purge has begun',
    'stream/stream-reads.ts',
    'isBeingPurged(this.replica.state, seq)',
    'mutant(ID, $&, false)',
  ],
  [
    'the catalogue forgets a deletion while a holder is down',
    'cluster/catalogue/catalogue-state.ts',
    'holder !== node',
    'mutant(ID, $&, false)',
  ],
  [
    'a schedule fires into a stream that became full after its leader had looked',
    'stream/entries/batch-applier.ts',
    'this.#checks.mustWait(this.#view, this.#size())',
    'mutant(ID, $&, false)',
  ],
  [
    'a total includes an increment that was refused',
    'stream/publish/publish-checks.ts',
    "allowMsgCounter && discard === 'new'",
    'mutant(ID, $&, false)',
  ],
  [
    'a restore forgets the ids of removed messages',
    'jetstream/requests/archives/restore-session.ts',
    'target.hasMemoryForIds(base64.length)',
    'mutant(ID, $&, false)',
  ],
  [
    'a crash of a queue stops its mirror as a restore does',
    'api/consumers/shared-history.ts',
    '(await stream.query(isRestored))',
    'mutant(ID, $&, true)',
  ],
  [
    'a promoted mirror ages its messages by the time of the last one',
    'stream/stream-clock.ts',
    'if (timestampUs <= this.#slowUs(nowMs)) return;',
    '$& if (mutant(ID, false, true)) this.applied(timestampUs);',
  ],
];

export function formerFaults(): Mutation[] {
  return FAULTS.map(([what, path, sound, switched]) => {
    const text = readFileSync(join(SOURCES, path), 'utf8');
    const start = text.indexOf(sound);
    assert(start >= 0, `src/${path} no longer has \`${sound}\``);
    const line = text.slice(0, start).split('\n').length;
    return { path, line, start, end: start + sound.length, what, switched: sound.replace(sound, switched) };
  });
}
