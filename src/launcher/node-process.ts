/**
 * One run of a server's executable as a child process, from its start to its exit. It does not keep this process alive.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { type Launch, LAUNCHER_VARIABLE } from '../base/launch-protocol.ts';
import type { ServerNode } from './api.ts';
import { Control } from './control.ts';
import { inheritedEnvironment } from './executable.ts';
import type { Guard } from './guard.ts';
import { STOP_TIMEOUT_MS } from './time-limits.ts';
import { after, keepingAlive } from './waiting.ts';

/** Holds the server back until a line of input says that the guard knows its process id. */
const START_WHEN_GUARDED = 'read -r go && exec "$@"';

export interface Command {
  readonly executable: string;
  readonly flags: readonly string[];
  /** Changes to the environment of this process. */
  readonly env: NodeJS.ProcessEnv;
  /** Receives the server's output: the descriptor of a file, or a function for each line. */
  readonly output: number | ((line: string) => void);
  /** Undefined: the server runs by its flags alone, and takes no calls. */
  readonly control?: { readonly launch: Launch; readonly dialled: (hosts: readonly string[]) => void };
}

export class NodeProcess {
  /** Undefined if the command had none, or the process could not be created. */
  readonly control: Control | undefined;
  readonly #child: ChildProcess;
  /** Resolves with the reason, once the process has ended and its output has been read. */
  readonly #ended: Promise<string>;
  #isFrozen = false;
  #isEnding = false;

  constructor({ executable, flags, env, output, control }: Command, guard: Guard) {
    const child = spawn('/bin/sh', ['-c', START_WHEN_GUARDED, 'millrace', executable, ...flags], {
      stdio: typeof output === 'number' ? ['pipe', output, output] : ['pipe', 'pipe', 'pipe'],
      // In a session of its own, the server outlives a Ctrl-C for as long as this process does.
      detached: true,
      env: { ...inheritedEnvironment(), ...env, [LAUNCHER_VARIABLE]: control && String(process.pid) },
    });
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      child.on('error', ({ message }) => {
        resolve(message);
      });
      child.on('close', (code, signal) => {
        resolve(signal === null ? `exit code ${code ?? 0}` : `signal ${signal}`);
      });
    });
    const { pid } = child;
    if (pid === undefined) return;
    guard.watch(pid);
    child.on('exit', () => {
      guard.forget(pid);
    });
    child.unref();
    // A failed write means that the process has ended, which `#ended` reports.
    const input = unreferenced(child.stdin!).on('error', () => undefined);
    const write = (line: string): void => void input.write(`${line}\n`);
    write('');
    this.control = control && new Control(control.launch, write, control.dialled);
    void this.#ended.then(() => this.control?.close());
    if (typeof output === 'number') return;
    createInterface({ input: unreferenced(child.stdout!) }).on('line', (line) => this.control?.received(line));
    createInterface({ input: unreferenced(child.stderr!) }).on('line', output);
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get state(): ServerNode['state'] {
    const { pid, exitCode, signalCode } = this.#child;
    if (pid === undefined || exitCode !== null || signalCode !== null) return 'down';
    return this.#isFrozen ? 'frozen' : 'running';
  }

  /** True from the call of `end` on. */
  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Null while the process runs, and if a signal has ended it. */
  get exitCode(): number | null {
    return this.#child.exitCode;
  }

  freeze(): void {
    this.#isFrozen = true;
    this.#send('SIGSTOP');
  }

  resume(): void {
    this.#isFrozen = false;
    this.#send('SIGCONT');
  }

  /** Sends `signal`, and resolves when the process has ended. It is killed after `timeoutMs`. */
  async end(signal: NodeJS.Signals, timeoutMs = STOP_TIMEOUT_MS): Promise<void> {
    this.#isEnding = true;
    this.#send(signal);
    // A frozen process would not handle the signal.
    this.resume();
    const cancel =
      timeoutMs === Infinity
        ? undefined
        : after(timeoutMs, () => {
            this.#send('SIGKILL');
          });
    await this.ended();
    cancel?.();
  }

  ended(): Promise<string> {
    return keepingAlive(this.#ended);
  }

  #send(signal: NodeJS.Signals): void {
    try {
      // Not `child.kill`: Deno takes any signal that is sent that way for the end of the process, even SIGCONT.
      if (this.state !== 'down') process.kill(this.pid!, signal);
    } catch {
      // The process has just ended.
    }
  }
}

/** Under Node.js a pipe is a socket, which would keep this process alive. */
function unreferenced<Pipe extends Readable | Writable>(pipe: Pipe): Pipe {
  (pipe as Partial<Pick<Socket, 'unref'>>).unref?.();
  return pipe;
}
