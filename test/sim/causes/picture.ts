/**
 * Takes a picture of a state machine's state, as plain data that can be compared. Every field of every object is in it,
 * private ones too, unless a rule here says that a checkpoint need not keep it. So a new field is compared until its
 * author has either stored it or named it here.
 */
import { CatalogueMachine } from '../../../src/cluster/catalogue/catalogue-machine.ts';
import { CatalogueState } from '../../../src/cluster/catalogue/catalogue-state.ts';
import { AckPending } from '../../../src/consumer/acks/ack-pending.ts';
import { ConsumerRegistry } from '../../../src/consumer/consumer-registry.ts';
import { InterestSweep } from '../../../src/consumer/interest-sweep.ts';
import { AscendingSet } from '../../../src/consumer/state/ascending-set.ts';
import { ExhaustedMessages } from '../../../src/consumer/state/exhausted-messages.ts';
import { ReplicatedConsumer } from '../../../src/consumer/state/replicated-state.ts';
import { DedupeWindow } from '../../../src/stream/publish/dedupe-window.ts';
import { ReplicatedState } from '../../../src/stream/replicated-state.ts';
import { Block, Slot } from '../../../src/stream/store/block.ts';
import { BlockTable } from '../../../src/stream/store/block-table.ts';
import type { InternedStrings } from '../../../src/stream/store/interned-strings.ts';
import { MessageStore } from '../../../src/stream/store/message-store.ts';
import { PageTracker } from '../../../src/stream/store/page-tracker.ts';
import { SeqList } from '../../../src/stream/store/seq-list.ts';
import { SubjectIndex } from '../../../src/stream/store/subject-index.ts';
import { type Fields, fieldsOf } from '../probed.ts';

interface Rule<T> {
  /** Caches, links to other parts, and the fields that `content` shows in a form that doesn't depend on their history. */
  readonly without: string;
  readonly content?: (object: T, fields: Fields) => unknown;
}

const RULES = new Map<unknown, Rule<never> & { readonly left: ReadonlySet<string> }>();

function rule<T>(owner: { readonly prototype: T }, given: Rule<T>): void {
  RULES.set(owner.prototype, { ...given, left: new Set(given.without.split(/\s+/)) });
}

/** A value that is determined, but still being computed. It is read when the picture is compared. */
class Later {
  readonly read: () => unknown;

  constructor(read: () => unknown) {
    this.read = read;
  }
}

rule(ReplicatedState, {
  without: 'expiries appliedIndex entryLevel lastFork dropped lastMsgId #hashed',
  content: ({ lastMsgId, lastMsgIdBytes }) => lastMsgId.toString('latin1', 0, lastMsgIdBytes),
});
rule(MessageStore, {
  without: `positions spans counts derived blockSlots spanBlocks missingLinks
    #listener #next #lastSubject #batchCount #hasOwnTimes #batchFirst #open`,
});
rule(BlockTable, { without: 'releasedBytes #home #found #sparse #thinned #released' });
rule(Block, {
  without: 'removedBytes dueUs #home #removed #links #isOpen #subjects #columns #freeSlots #page #isStored',
  content(block) {
    const slot = new Slot();
    const live = Array.from({ length: block.slots }, (_, at) => at).filter((at) => block.isLive(at));
    return live.map((at) => Object.values(block.read(at, slot)).join()).join(' ');
  },
});
rule(SubjectIndex, {
  without: 'clears changed #strings #search #visits #nextGeneration #sweepAt',
  content(subjects) {
    const ids = Array.from({ length: subjects.idLimit }, (_, id) => id).filter((id) => subjects.isLive(id));
    return ids.map((id) => `${id} ${subjects.toString(id)} ${subjects.countOf(id)}`).join();
  },
});
rule(DedupeWindow, {
  without: '#ids #queue #base #freed #head #tail',
  content({ head, size }, fields) {
    const [ids, base] = [fields['#ids'] as InternedStrings, fields['#base'] as number];
    const rows = (fields['#queue'] as Float64Array[]).flatMap((page) => [...page]);
    return Array.from({ length: size }, (_, at) => {
      const [seq, timeUs, id] = rows.slice(3 * (head + at - base), 3 * (head + at - base + 1));
      return `${seq} ${timeUs} ${ids.toString(id!)}`;
    }).join();
  },
});
rule(ConsumerRegistry, {
  without: 'pages index #host #clock #replica #byId #tracking #sortedNames #persistent #marks #unretiredThrough',
});
rule(InterestSweep, { without: '#stream #consumers' });
rule(ReplicatedConsumer, { without: 'formerFilters' });
rule(AckPending, {
  without: `#seqs #firstDeliveries #lastDeliveries #deliveringNodes #deliveredMs #attemptMs #messageUs #attempts #head #tail #peak #hint`,
  content(pending) {
    const positions = Array.from({ length: pending.tail - pending.head }, (_, at) => pending.head + at);
    const columns = ['seq', 'attempts', 'firstDelivery'] as const;
    // The number of the last delivery only serves to question its delivering nodes.
    const asked = (at: number) => (pending.deliveringNodesAt(at) === '' ? '' : pending.lastDeliveryAt(at));
    const row = (at: number) => ({
      row: columns.map((column) => pending[`${column}At`](at)).join(),
      lastDelivery: asked(at),
      deliveringNodes: pending.deliveringNodesAt(at),
      deliveredMs: pending.deliveredMsAt(at),
      messageUs: pending.messageUsAt(at),
    });
    return positions.filter((at) => pending.attemptsAt(at) > 0).map(row);
  },
});
rule(ExhaustedMessages, { without: '#highest #disorder #lowest', content: ({ size, lowest }) => size && lowest });
rule(AscendingSet, { without: '#values #head #tail', content: (set) => set.toArray() });
rule(SeqList, {
  without: '#state #ready',
  content: (list) => (list.isReady ? list.seqs : new Later(() => list.isReady && list.seqs)),
});
rule(CatalogueMachine, {
  without:
    'reservedBelow #shown #shownThrough #listener #newestLevel #changed #frozen #frozenHead #written #showsDiverged',
});
rule(CatalogueState, { without: '#sorted #subjects #listeners' });

/** Whatever is empty, such as an empty list or an object of such lists, is the same as nothing. */
export function pictureOf(value: unknown): unknown {
  if (value instanceof Later) return value;
  if (typeof value === 'function' || value instanceof PageTracker) return undefined;
  if (typeof value !== 'object' || value === null) return value === 0 || value === '' ? undefined : value;
  if (ArrayBuffer.isView(value)) return (value as Uint8Array).join() || undefined;
  if (value instanceof Set) return pictureOfParts([...value].map((member) => [String(member), true]));
  if (value instanceof Map) return pictureOfParts([...value].map(([key, each]) => [String(key), each]));
  const [fields, found] = [fieldsOf(value), RULES.get(Object.getPrototypeOf(value))];
  const parts = Object.entries(fields).filter(([name]) => found?.left.has(name) !== true);
  return pictureOfParts([...parts, ['content', found?.content?.(value as never, fields)]]);
}

function pictureOfParts(parts: readonly (readonly [string, unknown])[]): unknown {
  let picture: Record<string, unknown> | undefined;
  for (const [name, value] of parts) {
    const part = pictureOf(value);
    if (part !== undefined) (picture ??= {})[name] = part;
  }
  return picture;
}

export type MayDiffer = (field: string, live: unknown, restored: unknown) => boolean;

/** Names the first field in which two pictures differ. Undefined if they are equal. */
export function difference(live: unknown, restored: unknown, mayDiffer?: MayDiffer): string | undefined {
  if (live instanceof Later) return difference(pictureOf(live.read()), restored, mayDiffer);
  if (restored instanceof Later) return difference(live, pictureOf(restored.read()), mayDiffer);
  if (Object.is(live, restored)) return undefined;
  if (typeof (live ?? {}) !== 'object' || typeof (restored ?? {}) !== 'object') {
    return ` is ${JSON.stringify(restored)} instead of ${JSON.stringify(live)}`;
  }
  const [a, b] = [(live ?? {}) as Fields, (restored ?? {}) as Fields];
  for (const name of new Set([...Object.keys(a), ...Object.keys(b)])) {
    const found = mayDiffer?.(name, a[name], b[name]) === true ? undefined : difference(a[name], b[name], mayDiffer);
    if (found !== undefined) return `.${name}${found}`;
  }
  return undefined;
}
