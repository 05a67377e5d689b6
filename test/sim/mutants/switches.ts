/** Defines the function that each switch of mutations.ts calls. It must be loaded before any code of the server. */

export const switches = {
  /** The mutant that is on. */
  active: undefined as number | undefined,
  /** For each mutant, how often it would have given another value than the sound code. */
  differences: new Map<number, number>(),
};

Object.assign(globalThis, {
  mutant(id: number, sound: unknown, mutated: unknown): unknown {
    if (sound !== mutated) switches.differences.set(id, (switches.differences.get(id) ?? 0) + 1);
    return id === switches.active ? mutated : sound;
  },
});
