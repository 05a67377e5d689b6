import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { completeCatalogue } from '../../src/cluster/catalogue/catalogue-completion.ts';
import { CatalogueMachine, encodeRecords, NO_LISTENER } from '../../src/cluster/catalogue/catalogue-machine.ts';
import { CatalogueState, type CatalogueRecord } from '../../src/cluster/catalogue/catalogue-state.ts';
import type { CatalogueChange, CatalogueResult, StreamAssignment } from '../../src/cluster/index.ts';
import { MetaMember } from '../../src/cluster/meta/meta-member.ts';
import type { Entry, GroupId, LogIndex, PageSink, RaftHost, Term } from '../../src/raft/index.ts';
import { ScriptedGroup } from '../raft/scripted-group.ts';
import { nodeId } from './link-harness.ts';

const NODES = ['n1', 'n2', 'n3'].map(nodeId);

/** The meta group on three nodes, of which the first leads. Entries commit at once, unless the test holds them. */
class Meta {
  readonly members: MetaMember[] = [];
  readonly group: ScriptedGroup;
  #isHeld = false;

  constructor(offline: readonly string[]) {
    const open = (host: RaftHost, at: number): Promise<void> => {
      this.members[at] = new MetaMember(host, {
        newestLevel: 1,
        runtime: new SystemRuntime(),
        clusterName: 'east',
        members: () => NODES,
        describe: (member) => ({ online: !offline.includes(member), jetstream: true, tags: [`on:${member}`] }),
        statusChanged: () => undefined,
      });
      return this.members[at].open({ voters: NODES, learners: [] });
    };
    this.group = new ScriptedGroup({ members: NODES.length, open });
  }

  get meta(): MetaMember {
    return this.members[0]!;
  }

  async start(): Promise<this> {
    await this.group.start();
    this.group.onWaiting = () => {
      if (!this.#isHeld) void this.group.commit();
    };
    return this;
  }

  /** Commits nothing until `release`. */
  hold(): void {
    this.#isHeld = true;
  }

  release(): Promise<void> {
    this.#isHeld = false;
    return this.group.commit();
  }
}

/** All nodes are online, except `offline`. */
function openMeta(offline: readonly string[] = []): Promise<Meta> {
  return new Meta(offline).start();
}

function create(name: string, options: Partial<CatalogueChange & { kind: 'createStream' }> = {}): CatalogueChange {
  return {
    kind: 'createStream',
    account: 'A',
    name,
    config: { subjects: [name] },
    storage: 'file',
    replicas: 1,
    ...options,
  };
}

async function applied(result: Promise<CatalogueResult>): Promise<StreamAssignment> {
  const settled = await result;
  assert.equal(settled.kind, 'applied');
  return settled.assignment;
}

test("each new stream gets a higher group number, and a deleted stream's number is never used again", async () => {
  const { meta } = await openMeta();
  const first = await applied(meta.writer.change(create('S1')));
  const second = await applied(meta.writer.change(create('S2')));
  await applied(meta.writer.change({ kind: 'deleteStream', account: 'A', name: 'S2' }));
  const third = await applied(meta.writer.change(create('S2')));
  assert.deepEqual([first.group, second.group, third.group], [2, 3, 4]);
  assert.equal(meta.catalogue.streamOfGroup(second.group), undefined);
  assert.deepEqual([third.revision, third.groupName === second.groupName], [1, false]);
});

test('changes that wait while the log is busy share one entry, and each gets its own result', async () => {
  const nodes = await openMeta();
  const { meta } = nodes;
  nodes.hold();
  void meta.writer.change(create('EARLIER'));
  await new Promise(setImmediate);
  const earlier = meta.status!.lastApplied + 1;
  const results = Array.from({ length: 200 }, (_, i) => meta.writer.change(create(`S${i}`)));
  await new Promise(setImmediate);
  await nodes.release();
  const assignments = await Promise.all(results.map(applied));
  assert.equal(meta.status!.lastApplied, earlier + 1);
  assert.deepEqual(
    assignments.map(({ name }) => name),
    Array.from({ length: 200 }, (_, i) => `S${i}`),
  );
  assert.equal(new Set(assignments.map((assignment) => assignment.group)).size, 200);
});

test('replicas and first leaders are spread evenly over the nodes, even if streams are created at the same time', async () => {
  const { meta } = await openMeta();
  const single = await Promise.all(Array.from({ length: 30 }, (_, i) => applied(meta.writer.change(create(`S${i}`)))));
  const triple = await Promise.all(
    Array.from({ length: 30 }, (_, i) => applied(meta.writer.change(create(`T${i}`, { replicas: 3 })))),
  );
  for (const node of NODES) {
    assert.equal(single.filter(({ members }) => members.includes(node)).length, 10, `replicas on ${node}`);
    assert.equal(triple.filter(({ firstLeader }) => firstLeader === node).length, 10, `first leader ${node}`);
  }
});

test('if the same stream is created twice at once, one succeeds, and the other gets a conflict once that is committed', async () => {
  const nodes = await openMeta();
  const { meta } = nodes;
  nodes.hold();
  const first = meta.writer.change(create('S'));
  const second = meta.writer.change(create('S'));
  let answered = false;
  void second.then(() => (answered = true));
  await new Promise(setImmediate);
  assert.equal(answered, false, 'a conflict with something that may never be committed');
  await nodes.release();
  const assignment = await applied(first);
  assert.deepEqual(await second, { kind: 'conflict', existing: assignment });
});

test('a stream that could capture the messages of another is refused, even if that one is still being created', async () => {
  const { meta } = await openMeta();
  const overlapping = { config: { subjects: ['more', 'orders.*'] } };
  const results = await Promise.all([
    meta.writer.change(create('ORDERS', { config: { subjects: ['orders.new', 'invoices'] } })),
    meta.writer.change(create('MORE', overlapping)),
    meta.writer.change(create('MORE', { ...overlapping, account: 'B' })),
  ]);
  assert.deepEqual(
    results.map(({ kind }) => kind),
    ['applied', 'conflict', 'applied'],
  );
  assert.equal((await meta.writer.change(create('AGAIN', overlapping))).kind, 'conflict');
});

test('subjects that a stream gives up can be taken by another, also while that is being committed', async () => {
  const { meta } = await openMeta();
  const orders = { config: { subjects: ['orders.>'] } };
  await applied(meta.writer.change(create('OLD', orders)));
  const moved = meta.writer.change({
    kind: 'updateStream',
    account: 'A',
    name: 'OLD',
    config: { subjects: ['old'] },
    expectedRevision: 1,
  });
  const rival = meta.writer.change(create('RIVAL', { config: { subjects: ['old'] } }));
  await applied(moved);
  await applied(meta.writer.change(create('NEW', orders)));
  assert.deepEqual(await rival, { kind: 'conflict', existing: meta.catalogue.stream('A', 'OLD') });
  await applied(meta.writer.change({ kind: 'deleteStream', account: 'A', name: 'NEW' }));
  await applied(meta.writer.change(create('LAST', orders)));
});

test('the space that streams reserve on each node follows all changes', async () => {
  const { meta } = await openMeta();
  const reserved = (): number[] => NODES.map((node) => meta.catalogue.reservedBytes(node, 'file'));
  await applied(meta.writer.change(create('LIMITED', { replicas: 3, config: { subjects: ['a'], maxBytes: 1000 } })));
  await applied(meta.writer.change(create('OPEN', { replicas: 3, config: { subjects: ['b'], maxBytes: -1 } })));
  const inMemory = { storage: 'memory', config: { subjects: ['c'], maxBytes: 70 } } as const;
  const { members } = await applied(meta.writer.change(create('MEMORY', inMemory)));
  assert.deepEqual(reserved(), [1000, 1000, 1000]);
  assert.equal(meta.catalogue.reservedBytes(members[0]!, 'memory'), 70);
  const smaller = { subjects: ['a'], maxBytes: 400 };
  const update = { kind: 'updateStream', account: 'A', name: 'LIMITED', config: smaller, expectedRevision: 1 } as const;
  await applied(meta.writer.change({ ...update, members: NODES.slice(0, 2) }));
  assert.deepEqual(reserved(), [400, 400, 0]);
  await applied(meta.writer.change({ kind: 'deleteStream', account: 'A', name: 'LIMITED' }));
  assert.deepEqual(reserved(), [0, 0, 0]);
});

test('an update must name the current revision, and may follow another that is still being committed', async () => {
  const { meta } = await openMeta();
  await applied(meta.writer.change(create('S')));
  const update = (expectedRevision: number, config: object): CatalogueChange => ({
    kind: 'updateStream',
    account: 'A',
    name: 'S',
    config: { ...config },
    expectedRevision,
  });
  const results = await Promise.all([
    meta.writer.change(update(1, { maxBytes: 2 })),
    meta.writer.change(update(2, { maxBytes: 3 })),
    meta.writer.change(update(1, { maxBytes: 4 })),
  ]);
  assert.deepEqual(
    results.map(({ kind }) => kind),
    ['applied', 'applied', 'conflict'],
  );
  assert.deepEqual(meta.catalogue.stream('A', 'S')?.config, { maxBytes: 3 });
  const moved = await applied(meta.writer.change({ ...update(3, {}), members: [NODES[1]!] } as CatalogueChange));
  assert.deepEqual([moved.members, moved.revision], [['n2'], 4]);
  assert.deepEqual(await meta.writer.change({ kind: 'deleteStream', account: 'A', name: 'T' }), { kind: 'notFound' });
});

test('deleting a stream and creating it again at the same time gives a new stream', async () => {
  const { meta } = await openMeta();
  const before = meta.status!.lastApplied;
  const old = await applied(meta.writer.change(create('S')));
  const [, fresh] = await Promise.all([
    meta.writer.change({ kind: 'deleteStream', account: 'A', name: 'S' }),
    applied(meta.writer.change(create('S'))),
  ]);
  assert.notEqual(fresh.group, old.group);
  assert.deepEqual(meta.catalogue.streams('A'), [fresh]);
  assert.equal(meta.status!.lastApplied, before + 2);
});

test('offline nodes get replicas only if the others have a majority, and a refusal says why nodes were excluded', async () => {
  const one = await openMeta(['n1']);
  const triple = await applied(one.meta.writer.change(create('T', { replicas: 3 })));
  assert.deepEqual([triple.members, triple.firstLeader === 'n1'], [['n1', 'n2', 'n3'], false]);
  assert.notDeepEqual((await applied(one.meta.writer.change(create('S')))).members, ['n1']);

  const two = await openMeta(['n1', 'n2']);
  const refusal = async (change: CatalogueChange): Promise<unknown> => {
    const result = await two.meta.writer.change(change);
    return result.kind === 'noPeers' ? result.reason : result.kind;
  };
  assert.equal(await refusal(create('T', { replicas: 3 })), 'no suitable peers for placement, peer offline');
  assert.match(String(await refusal(create('F', { replicas: 4 }))), /^no suitable peers/);
  const placed = (tag: string): CatalogueChange => create('P', { placement: { cluster: '', tags: [tag] } });
  assert.match(String(await refusal(placed('az:9'))), /tags not matched \['az:9'\]/);
  assert.match(String(await refusal(placed('!on:n3'))), /tags excluded \['on:n3'\]/);
  const elsewhere = create('P', { placement: { cluster: 'west', tags: [] } });
  assert.equal(await refusal(elsewhere), 'no suitable peers for placement');
  assert.equal(await refusal(placed('ON:N3')), 'applied');
});

test('a leader that is deposed reports whether each open change was proposed, so that the others can be repeated', async () => {
  const nodes = await openMeta();
  const { meta } = nodes;
  nodes.hold();
  const proposed = meta.writer.change(create('S1'));
  await new Promise(setImmediate);
  const queued = meta.writer.change(create('S2'));
  await new Promise(setImmediate);
  await Promise.all([
    assert.rejects(proposed, { name: 'UnavailableError', safeToRetry: false }),
    assert.rejects(queued, { name: 'UnavailableError', safeToRetry: true }),
    nodes.group.elect(1),
  ]);
  await assert.rejects(meta.writer.change(create('S3')), UnavailableError);
});

test("if another leader's entry replaces a proposed change, the change fails", async () => {
  const nodes = await openMeta();
  const { meta } = nodes;
  nodes.hold();
  const ours = meta.writer.change(create('S1'));
  await new Promise(setImmediate);
  await Promise.all([assert.rejects(ours, { safeToRetry: false }), nodes.group.elect(1)]);
  await nodes.release();
  await nodes.members[1]!.writer.changeNode('admit', NODES[1]!);
  await new Promise(setImmediate);
  assert.deepEqual([meta.catalogue.stream('A', 'S1'), meta.catalogue.nodes()], [undefined, ['n2']]);
});

// --- The catalogue's state machine alone ---

const assignment = (name: string, group: number): StreamAssignment => ({
  account: 'A',
  name,
  group: group as GroupId,
  groupName: `S-R1F-${group}`,
  storage: 'file',
  members: [NODES[0]!],
  generation: 0,
  firstLeader: NODES[0]!,
  config: { name },
  revision: 1,
  createdUs: 1 as StreamAssignment['createdUs'],
});

function entryOf(index: number, records: readonly CatalogueRecord[]): Entry {
  const record = encodeRecords(records);
  const body = record.subarray(record.length - JSON.stringify({ version: 1, records }).length);
  return { index: index as LogIndex, term: 1 as Term, kind: 'normal', record, body };
}

class Pages implements PageSink {
  readonly pages = new Map<string, Buffer>();

  put(key: Buffer, value: Buffer): void {
    this.pages.set(key.toString('latin1'), value);
  }

  delete(key: Buffer): void {
    this.pages.delete(key.toString('latin1'));
  }

  async *inOrder(): AsyncGenerator<readonly [Buffer, Buffer]> {
    for (const key of [...this.pages.keys()].sort()) {
      await Promise.resolve();
      yield [Buffer.from(key, 'latin1'), this.pages.get(key)!];
    }
  }
}

function machine(): { readonly state: CatalogueState; readonly machine: CatalogueMachine } {
  const state = new CatalogueState();
  const nothing = (): void => undefined;
  const listener = { applied: nothing, statusChanged: nothing, canProposeAgain: nothing, closed: nothing };
  return { state, machine: new CatalogueMachine(state, listener) };
}

/** Index of the checkpoints in these tests. Only 0 would have a special meaning. */
const AT_END = 100 as LogIndex;
const AT = 5 as StreamAssignment['createdUs'];

const HISTORY: readonly (readonly CatalogueRecord[])[] = [
  [
    { op: 'admit', node: NODES[0]! },
    { op: 'admit', node: NODES[1]! },
  ],
  [
    { op: 'create', assignment: assignment('S', 2) },
    { op: 'create', assignment: assignment('T', 3) },
  ],
  [
    {
      op: 'update',
      account: 'A',
      name: 'S',
      config: { maxBytes: 2 },
      members: [NODES[1]!],
      atUs: AT,
      expectedRevision: 1,
    },
  ],
  [{ op: 'update', account: 'A', name: 'S', config: { maxBytes: 3 }, atUs: AT, expectedRevision: 1 }],
  [{ op: 'delete', account: 'A', name: 'T' }],
  [{ op: 'remove', node: NODES[1]! }],
  [{ op: 'create', assignment: assignment('U', 4) }],
];

test('replicas of the catalogue stay equal, however entries are batched, and after a restore from a checkpoint', async () => {
  const entries = HISTORY.map((records, i) => entryOf(i + 1, records));
  const whole = machine();
  whole.machine.apply(entries);
  for (let cut = 0; cut <= entries.length; cut++) {
    const source = machine();
    const sink = new Pages();
    // With an earlier checkpoint, the later one contains only what changed since.
    source.machine.apply(entries.slice(0, Math.floor(cut / 2)));
    source.machine.beginCheckpoint();
    while (!source.machine.writePages(sink, 1)) continue;
    source.machine.endCheckpoint(true);
    source.machine.apply(entries.slice(Math.floor(cut / 2), cut));
    source.machine.beginCheckpoint();
    // The checkpoint must not contain what is applied while its pages are written.
    source.machine.apply(entries.slice(cut));
    while (!source.machine.writePages(sink, 1)) continue;
    source.machine.endCheckpoint(true);

    const restored = machine();
    await restored.machine.restore({ appliedIndex: AT_END, pages: sink.inOrder() });
    restored.machine.apply(entries.slice(cut));
    for (const { state, machine: other } of [source, restored]) {
      assert.deepEqual(state.streams('A'), whole.state.streams('A'));
      assert.deepEqual([state.nodes(), state.removedNodes()], [['n1'], ['n2']]);
      assert.deepEqual([state.nextGroup, state.load.held(NODES[1]!)], [5, 1]);
      assert.deepEqual(state.deletedGroups(), [assignment('T', 3).groupName]);
      assert.equal(other.digest(), whole.machine.digest());
    }
  }
});

test('only a recorded deletion makes a group deleted, and the latest 4,096 are remembered', () => {
  const { state } = machine();
  state.apply({ op: 'reserve', nextGroup: 10 as GroupId });
  for (let group = 10; group <= 10 + 4096; group++) {
    state.apply({ op: 'create', assignment: { ...assignment('S', group), groupName: `G${group}` } });
    state.apply({ op: 'delete', account: 'A', name: 'S' });
  }
  assert.deepEqual(
    [9, 10, 11].map((group) => [state.isGone(group as GroupId), state.wasDeleted(`G${group}`)]),
    [
      [true, false],
      [true, false],
      [true, true],
    ],
  );
});

test('a deletion is remembered until each holder has dropped its copy or was removed, also in a checkpoint', async () => {
  const source = machine();
  const { state } = source;
  const members = NODES.slice(0, 3);
  for (let group = 2; group <= 4 + 4096; group++) {
    state.apply({ op: 'create', assignment: { ...assignment('S', group), members, groupName: `G${group}` } });
    state.apply({ op: 'delete', account: 'A', name: 'S', awaitsDrops: true });
  }
  for (const node of members) {
    const groupNames = node === members[2] ? ['G4', 'G5'] : ['G2', 'G4', 'G5'];
    state.apply({ op: 'dropped', node, groupNames });
  }
  const sink = new Pages();
  source.machine.beginCheckpoint();
  source.machine.writePages(sink, Infinity);
  const restored = machine();
  await restored.machine.restore({ appliedIndex: AT_END, pages: sink.inOrder() });
  assert.deepEqual([restored.state.wasDeleted('G2'), restored.state.wasDeleted('G4')], [true, false]);
  restored.state.apply({ op: 'remove', node: members[2]! });
  assert.deepEqual([restored.state.wasDeleted('G2'), restored.state.wasDeleted('G5')], [false, true]);
});

test('a salvage records no deletion for a stream that one of the same name has displaced', () => {
  const { state } = machine();
  state.apply({ op: 'create', assignment: assignment('S', 2) });
  completeCatalogue(state, { labelled: [assignment('S', 3)], nextGroup: 4 as GroupId });
  assert.deepEqual([state.stream('A', 'S')?.group, state.deletedGroups()], [3, []]);
});

test('the catalogue keeps no records, and writes the pages of an abandoned checkpoint again', () => {
  const { machine: replica } = machine();
  const entries = HISTORY.map((records, i) => entryOf(i + 1, records));
  replica.apply(entries.slice(0, 2));
  replica.beginCheckpoint();
  replica.apply(entries.slice(2, 3));
  replica.endCheckpoint(false);
  const sink = new Pages();
  replica.beginCheckpoint();
  while (!replica.writePages(sink, 1000)) continue;
  replica.endCheckpoint(true);
  assert.equal(sink.pages.size, 3, 'pages of the checkpoint that was given up are written again');
  assert.equal('records' in replica, false, 'its group deletes every entry that has left the log');
});

test('listeners are called once for each change, in order, also for changes that a checkpoint contains', async () => {
  const source = machine();
  source.machine.apply(HISTORY.map((records, i) => entryOf(i + 1, records)));
  const sink = new Pages();
  source.machine.beginCheckpoint();
  while (!source.machine.writePages(sink, 1000)) continue;

  const { state, machine: replica } = machine();
  const heard: string[] = [];
  state.onChange(({ previous, current }) => {
    heard.push(`${previous?.name ?? '-'}@${previous?.revision ?? 0} ${current?.name ?? '-'}@${current?.revision ?? 0}`);
  });
  replica.apply(HISTORY.slice(0, 2).map((records, i) => entryOf(i + 1, records)));
  assert.deepEqual(heard.splice(0), ['-@0 S@1', '-@0 T@1']);
  await replica.restore({ appliedIndex: AT_END, pages: sink.inOrder() });
  assert.deepEqual(heard, ['T@1 -@0', 'S@1 S@2', '-@0 U@1']);
});

test('a log entry of a newer version stops the group', () => {
  const { machine: replica } = machine();
  const entry = entryOf(1, []);
  const body = Buffer.from(entry.body.toString().replace('"version":1', '"version":3'));
  assert.throws(() => {
    replica.apply([{ ...entry, body }]);
  }, /version 3/);
});

test('the level never falls, survives a checkpoint, and stops a version that lacks it', async () => {
  const entries = [11, 10].map((level, at) => entryOf(at + 1, [{ op: 'level', level }]));
  const { machine: source } = machine();
  source.apply(entries);
  const sink = new Pages();
  source.beginCheckpoint();
  source.writePages(sink, Infinity);
  const checkpoint = () => ({ appliedIndex: entries[1]!.index, pages: sink.inOrder() });
  const { state, machine: restored } = machine();
  await restored.restore(checkpoint());
  assert.equal(state.level, 11);

  const older = () => new CatalogueMachine(new CatalogueState(), NO_LISTENER, 10);
  const refusal = /apply level 11, which this version lacks: start the newer version again/;
  assert.throws(() => {
    older().apply(entries);
  }, refusal);
  await assert.rejects(older().restore(checkpoint()), refusal);
});

test('while a replica rebuilds its catalogue, it shows the previous content', async () => {
  const entries = HISTORY.map((records, i) => entryOf(i + 1, records));
  const { state, machine: replica } = machine();
  replica.apply(entries);
  const shown = state.content();
  const told: string[] = [];
  state.onChange(({ previous, current }) => told.push((current ?? previous)!.name));
  await replica.restore({ appliedIndex: 0 as LogIndex, pages: new Pages().inOrder() });
  assert.deepEqual(state.content(), shown);
  replica.apply(entries.slice(0, -1));
  assert.deepEqual(state.content(), shown);
  replica.apply(entries.slice(-1));
  assert.deepEqual([state.content(), told], [shown, []]);
  replica.apply([entryOf(entries.length + 1, [{ op: 'delete', account: 'A', name: 'U' }])]);
  assert.deepEqual(told, ['U']);
});

test("a change of a stream's replicas is complete when its group has exactly the latest ones", async () => {
  const { meta } = await openMeta();
  const created = await applied(meta.writer.change(create('S')));
  const update = (members: readonly NodeId[], expectedRevision: number): CatalogueChange => ({
    kind: 'updateStream',
    account: 'A',
    name: 'S',
    config: { subjects: ['S'] },
    members,
    expectedRevision,
  });
  const settle = (generation: number): CatalogueChange => ({
    kind: 'settleStream',
    account: 'A',
    name: 'S',
    generation,
  });
  const grown = await applied(meta.writer.change(update(NODES, 1)));
  const { origin, holders } = grown.reconfiguration!;
  assert.deepEqual([grown.generation, origin.members, holders], [1, created.members, NODES]);
  const other = NODES.find((node) => !created.members.includes(node))!;
  const moved = await applied(meta.writer.change(update([other], 2)));
  assert.deepEqual([moved.generation, moved.reconfiguration!.origin.members], [2, created.members]);
  assert.deepEqual(moved.reconfiguration!.holders, NODES, 'no node drops its replica before the move is settled');
  assert.equal((await meta.writer.change(settle(1))).kind, 'conflict');
  const settled = await applied(meta.writer.change(settle(2)));
  assert.deepEqual([settled.members, settled.reconfiguration, settled.revision], [[other], undefined, 3]);
  assert.equal((await meta.writer.change(settle(2))).kind, 'conflict');
});

test("the totals of an account's streams follow all changes, also after a limit that no sum of numbers holds", async () => {
  const { meta } = await openMeta();
  const totals = (): number[][] => meta.catalogue.kinds('A').map((kind) => [kind.streams, kind.reservedBytes]);
  const mirrors = (): string[] => meta.catalogue.mirrorsOf('A', 'SMALL').map(({ name }) => name);
  await applied(meta.writer.change(create('SMALL', { config: { subjects: ['a'], maxBytes: 7 } })));
  await applied(meta.writer.change(create('HUGE', { config: { mirror: { name: 'SMALL' }, maxBytes: 2 ** 62 } })));
  assert.deepEqual([totals(), mirrors()], [[[2, 2 ** 62]], ['HUGE']]);
  await applied(meta.writer.change({ kind: 'deleteStream', account: 'A', name: 'HUGE' }));
  assert.deepEqual([totals(), mirrors()], [[[1, 7]], []]);
});
