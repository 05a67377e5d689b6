/** Tests when a follower counts as current. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { type Follower, LeaderContact } from '../../src/raft/group/leader-contact.ts';
import type { AppendEntries } from '../../src/raft/index.ts';

/** A follower whose leader commits one entry in each millisecond. */
class Replica {
  readonly contact = new LeaderContact();
  nowMs = 100_000;
  applied = 0;

  /** Takes a message of the leader, when this replica has received and applied the entries up to `applied`. */
  hear({ applied = this.applied, leaderCommit = this.nowMs, hasRested = false } = {}): boolean {
    this.applied = applied;
    const core = { role: 'follower', commitIndex: applied, lastIndex: applied, currentTerm: 1, termAt: () => 1 };
    const follower = { core, lastApplied: applied } as unknown as Follower;
    this.contact.heard({ leaderCommit, term: 1 } as AppendEntries, follower, this.nowMs, hasRested);
    this.contact.review(follower, this.nowMs);
    return this.contact.isCurrent;
  }

  /** Applies `pace` entries a millisecond. Returns how far the replica is behind when `isCurrent` changes. */
  behindMsAtChange(pace: number, limitMs = 60_000): number | undefined {
    const wasCurrent = this.contact.isCurrent;
    for (const endMs = this.nowMs + limitMs; this.nowMs < endMs;) {
      this.nowMs += 50;
      const applied = Math.min(this.nowMs, this.applied + 50 * pace);
      if (this.hear({ applied }) !== wasCurrent) return this.nowMs - applied;
    }
    return undefined;
  }

  static current(): Replica {
    const replica = new Replica();
    assert.ok(replica.hear({ applied: replica.nowMs }));
    return replica;
  }
}

test('a replica that has passed the commit index of its first contact is current only within a second of its leader', () => {
  const replica = new Replica();
  assert.equal(replica.hear({ applied: 80_000 }), false);
  const behindMs = replica.behindMsAtChange(1.5)!;
  assert.ok(behindMs > 800 && behindMs <= 1100, `${behindMs} ms`);
});

test('a replica that does not gain on its leader never becomes current', () => {
  const replica = new Replica();
  replica.hear({ applied: 98_000 });
  assert.equal(replica.behindMsAtChange(1), undefined);
});

test('a current replica stays so while it is three seconds behind, and stops at four', () => {
  const replica = Replica.current();
  assert.equal(replica.behindMsAtChange(0, 3000), undefined);
  assert.equal(replica.behindMsAtChange(1), undefined);
  const behindMs = replica.behindMsAtChange(0.5)!;
  assert.ok(behindMs > 4000 && behindMs < 4200, `${behindMs} ms`);
});

test('after a freeze, old messages that waited in the socket do not make a replica current', () => {
  const replica = Replica.current();
  const frozenAt = replica.nowMs;
  replica.nowMs += 20_000;
  assert.equal(replica.hear({ leaderCommit: frozenAt + 10, applied: frozenAt + 10 }), true);
  assert.equal(replica.hear(), false);
  assert.ok(replica.behindMsAtChange(5)! <= 1100);
});

test('a flood that wakes an idle group leaves its followers current', () => {
  const replica = Replica.current();
  const idleAt = replica.nowMs;
  replica.nowMs += 20_000;
  assert.equal(replica.hear({ leaderCommit: idleAt, hasRested: true }), true);
  replica.nowMs += 100;
  assert.equal(replica.hear({ leaderCommit: idleAt + 5000 }), true);
});

test('a replica does not wait for entries that a rescued leader has lost', () => {
  const replica = Replica.current();
  const rescuedAt = replica.nowMs;
  replica.behindMsAtChange(0);
  assert.equal(replica.hear({ leaderCommit: rescuedAt }), true);
});
