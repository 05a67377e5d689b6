/**
 * Defines the function that each switch of mutations.ts calls. `MUTANT` in the environment names the one that is on.
 * It must be loaded before any code of the server.
 */
const active = Number(process.env['MUTANT'] ?? -1);

/** For each mutant, how often it would have given another value than the sound code. */
export const differences = new Map<number, number>();

Object.assign(globalThis, {
  mutant(id: number, sound: unknown, mutated: unknown): unknown {
    if (sound !== mutated) differences.set(id, (differences.get(id) ?? 0) + 1);
    return id === active ? mutated : sound;
  },
});
