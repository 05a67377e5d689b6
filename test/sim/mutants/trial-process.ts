/**
 * Runs trials in a process of trial.ts. A new process needs several seeds to become fast, so one serves many mutants.
 * It is replaced when a mutant has crashed it, hangs in it, or has left something behind.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import type { SeedResult, Trial } from './trial.ts';

/** A seed that takes longer, even on a busy machine, is in an endless loop. */
const HANG_MS = 45_000;

export class TrialProcess {
  readonly #program: readonly string[];
  #child: ChildProcessByStdio<Writable, Readable, null> | undefined;
  #lines: AsyncIterator<string, undefined> | undefined;

  /** `program`: the arguments for Node.js. */
  constructor(program: readonly string[]) {
    this.#program = program;
  }

  /** A failure counts only if the same process then gets as far without the mutant, or if it is a new process. */
  async run(trial: Trial): Promise<SeedResult> {
    const isNew = this.#child === undefined;
    const result = await this.#ask(trial);
    if (result.violation === undefined || trial.mutant === undefined || this.#child === undefined) return result;
    const control = await this.#ask({ seed: trial.seed, untilMs: result.endMs });
    if (control.violation === undefined) return result;
    this.close();
    return isNew ? result : this.run(trial);
  }

  close(): void {
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }

  async #ask(trial: Trial): Promise<SeedResult> {
    if (this.#child === undefined) {
      this.#child = spawn(process.execPath, this.#program, { stdio: ['pipe', 'pipe', 'ignore'] });
      this.#lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]();
    }
    const watchdog = setTimeout(this.close.bind(this), HANG_MS);
    this.#child.stdin.write(`${JSON.stringify(trial)}\n`);
    const { value: line } = await this.#lines!.next();
    clearTimeout(watchdog);
    if (line !== undefined) return JSON.parse(line) as SeedResult;
    this.close();
    const violation = 'the process hangs or crashes';
    return { seed: trial.seed, kind: '', violation, endMs: 0, digest: 0, costMs: 0, differences: [] };
  }
}
