/** Counts what simulated servers visit of their streams in one turn of the event loop, and keeps the largest counts. */
import { Block } from '../../../src/stream/store/block.ts';
import { BlockTable } from '../../../src/stream/store/block-table.ts';
import { InternedStrings } from '../../../src/stream/store/interned-strings.ts';
import { faulty, sound, type Faulty } from '../../sim/faulty.ts';
import { VirtualTime } from '../../sim/virtual-time.ts';

export interface Visits {
  blocks: number;
  subjects: number;
}

/** The methods of `InternedStrings` whose first argument is the id of a subject. */
const BY_ID = ['nextId', 'restore', 'release', 'hashOf', 'segment', 'matches', 'toString', 'word', 'float'] as const;
const OF_BLOCK = ['peekSubjects', 'slotFrom', 'isLive', 'mayHold', 'unload', 'page', 'removalsPage'] as const;

type Method = (this: object, ...args: unknown[]) => unknown;

export class VisitCounter {
  readonly #blocks = new Set<unknown>();
  readonly #subjects = new Set<unknown>();
  #most: Visits = { blocks: 0, subjects: 0 };

  /** Run the servers with these. */
  get changes(): Faulty[] {
    const [blocks, subjects] = [this.#blocks, this.#subjects];
    const runUntil = sound(VirtualTime, 'runUntil');
    const endTurn = this.#endTurn.bind(this);
    const columns = Reflect.getOwnPropertyDescriptor(Block.prototype, 'columns')!.get!;
    return [
      watched(InternedStrings, BY_ID, (_, id) => subjects.add(id)),
      watched(Block, OF_BLOCK, (block) => blocks.add(block)),
      watched(BlockTable, ['drop'], (_, block) => blocks.add(block)),
      faulty(Block, {
        get columns() {
          blocks.add(this);
          return columns.call(this);
        },
      }),
      faulty(VirtualTime, {
        runUntil(condition, limitMs, afterEach) {
          return runUntil.call(this, condition, limitMs, () => {
            endTurn();
            afterEach?.();
          });
        },
      }),
    ];
  }

  /** Returns the largest counts since the last call. */
  take(): Visits {
    const most = this.#most;
    this.#most = { blocks: 0, subjects: 0 };
    return most;
  }

  #endTurn(): void {
    if (this.#blocks.size + this.#subjects.size === 0) return;
    this.#most.blocks = Math.max(this.#most.blocks, this.#blocks.size);
    this.#most.subjects = Math.max(this.#most.subjects, this.#subjects.size);
    this.#blocks.clear();
    this.#subjects.clear();
  }
}

function watched<T extends object>(
  owner: { readonly prototype: T },
  names: readonly (keyof T)[],
  note: (self: object, first: unknown) => void,
): Faulty {
  const members = names.map((name): [keyof T, Method] => {
    const real = owner.prototype[name] as Method;
    return [
      name,
      function (...args) {
        note(this, args[0]);
        return real.apply(this, args);
      },
    ];
  });
  return [owner, Object.fromEntries(members)];
}
