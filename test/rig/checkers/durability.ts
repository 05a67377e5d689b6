/** Checks what clients get, and what each replica holds, after the durability run, and what its further clients saw. */
import { type Ack, type Copy, repetitionsIn } from '../ledger.ts';
import type { Update } from '../loads/counters.ts';
import type { Flood } from '../loads/flood.ts';
import type { Cluster, Findings } from '../trial.ts';

type Acks = ReadonlyMap<number, Pick<Ack, 'seq' | 'publisher'>>;

export function floodKept({ cluster, load }: { readonly cluster: Cluster; readonly load: Flood }): Findings {
  const { stream, clients, replicas, readers, repetitions, counters } = load;
  const { acks } = stream.ledger;
  const nodes = cluster.nodes.map(({ name }) => name);
  const all = [
    clientsServed(acks, nodes, clients),
    { figures: { 'interrupted reads': load.interruptions.length } },
    replicasKept(acks, nodes, replicas),
    repetitions.length > 0 ? repetitionsRecognised(acks, repetitions) : {},
    readers.size > 0 ? readInOrder(acks, readers) : {},
    counters === undefined ? {} : countersKept(counters.updates, counters.finalValues),
  ];
  return {
    figures: Object.fromEntries(all.flatMap(({ figures = {} }) => Object.entries(figures))),
    promises: Object.fromEntries(all.flatMap(({ promises = {} }) => Object.entries(promises))),
  };
}

/**
 * Counts losses as Jepsen does. A message is lost if it was acknowledged, and no client got it. It is lost at the start
 * if its publisher has no earlier message that survived, at the end if it has no later one, and otherwise in the middle.
 */
export function clientsServed(acks: Acks, nodes: readonly string[], clients: ReadonlyMap<string, Copy>): Findings {
  const sets = [...clients.values()].map(({ ids }) => new Set(ids));
  const lost: number[] = [];
  /** The first and the last surviving message of each publisher. */
  const spans = new Map<number, { first: number; last: number }>();
  for (const [id, { publisher }] of acks) {
    const { first = id, last = id } = spans.get(publisher) ?? {};
    if (sets.some((ids) => ids.has(id))) spans.set(publisher, { first: Math.min(first, id), last: Math.max(last, id) });
    else lost.push(id);
  }
  const spanOf = (id: number) => spans.get(acks.get(id)!.publisher) ?? { first: Infinity, last: Infinity };
  const atStart = lost.filter((id) => id < spanOf(id).first).length;
  const atEnd = lost.filter((id) => id > spanOf(id).last).length;
  return {
    figures: {
      'acknowledged messages': acks.size,
      'lost at the start': atStart,
      'lost in the middle': lost.length - atStart - atEnd,
      'lost at the end': atEnd,
      'the worst client misses': mostMissing(acks, clients),
    },
    promises: {
      'no acknowledged message is lost': lost.map((id) => `message ${id}, acknowledged as ${acks.get(id)!.seq}`),
      'a client at each node can read': nodes.filter((node) => !clients.has(node)),
      'all clients get the same': differences(clients),
    },
  };
}

/** `replicas` were read while no node could reach another. */
export function replicasKept(acks: Acks, nodes: readonly string[], replicas: ReadonlyMap<string, Copy>): Findings {
  const copies = [...replicas];
  return {
    figures: { 'the worst replica lacks': mostMissing(acks, replicas) },
    promises: {
      'every replica can be read alone': nodes.filter((node) => !replicas.has(node)),
      'no message is stored twice': copies.flatMap(([node, { ids }]) =>
        repetitionsIn(ids).map((id) => `${id} on ${node}`),
      ),
      'messages have their acknowledged sequence': copies.flatMap(([node, copy]) => misplaced(acks, node, copy)),
      'the replicas are equal': differences(replicas),
    },
  };
}

function mostMissing(acks: Acks, copies: ReadonlyMap<string, Copy>): number {
  const missing = [...copies.values()].map(({ ids }) => acks.size - new Set(ids.filter((id) => acks.has(id))).size);
  return Math.max(0, ...missing);
}

function differences(copies: ReadonlyMap<string, Copy>): string[] {
  const [first, ...others] = copies;
  return others.flatMap((other) => difference(first!, other));
}

function misplaced(acks: Acks, node: string, { ids, seqs }: Copy): string[] {
  return ids.flatMap((id, at) => {
    const seq = acks.get(id)?.seq ?? seqs[at];
    return seq === seqs[at] ? [] : `${node} has message ${id} at ${seqs[at]}, and not at ${seq}`;
  });
}

function difference([name, copy]: readonly [string, Copy], [otherName, other]: readonly [string, Copy]): string[] {
  const longer = copy.ids.length > other.ids.length ? copy : other;
  const at = longer.ids.findIndex((_, i) => copy.ids[i] !== other.ids[i] || copy.seqs[i] !== other.seqs[i]);
  return at < 0 ? [] : [`${name} and ${otherName} differ after ${at} messages`];
}

export function repetitionsRecognised(acks: Acks, repetitions: Flood['repetitions']): Findings {
  const wrong = repetitions.filter(({ id, seq }) => seq !== acks.get(id)!.seq);
  return {
    figures: { 'repeated messages': repetitions.length },
    promises: { 'a repetition gets the first sequence': wrong.map(({ id, seq }) => `message ${id} again as ${seq}`) },
  };
}

/** Each reader must get the sequences 1, 2, 3 and so on, with every acknowledged message at its own. */
export function readInOrder(acks: Acks, readers: ReadonlyMap<string, Copy>): Findings {
  const problems = [...readers].flatMap(([node, { seqs, ids }]) => {
    const at = seqs.findIndex((seq, i) => seq !== i + 1);
    if (at >= 0) return `the reader at ${node} got ${seqs[at]} after ${at}`;
    const missed = [...acks].filter(([id, { seq }]) => ids[seq - 1] !== id).length;
    return missed === 0 ? [] : `the reader at ${node} missed ${missed} messages`;
  });
  return {
    figures: { 'deliveries to ordered consumers': [...readers.values()].reduce((sum, { ids }) => sum + ids.length, 0) },
    promises: { 'consumers get all messages in order': problems },
  };
}

/** An update without an answer may have succeeded, so the acknowledged ones form a chain with gaps. */
export function countersKept(updates: readonly Update[], finalValues: ReadonlyMap<string, number>): Findings {
  const latest = new Map<string, Update>();
  const conflicts: string[] = [];
  for (const update of updates.toSorted((a, b) => a.revision - b.revision)) {
    const { key, basis, revision, value } = update;
    const before = latest.get(key);
    if (before !== undefined && (basis < before.revision || value <= before.value)) {
      conflicts.push(`revision ${revision} of "${key}" has overlooked revision ${before.revision}`);
    }
    latest.set(key, update);
  }
  const undone = [...latest.values()].filter(({ key, value }) => (finalValues.get(key) ?? 0) < value);
  return {
    figures: { 'acknowledged updates': updates.length },
    promises: {
      'each revision has one winner': conflicts,
      'no update is lost': undone.map(({ key, value }) => `"${key}" ends below ${value}`),
    },
  };
}
