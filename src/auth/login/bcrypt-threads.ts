/**
 * Compares passwords with their bcrypt hashes on worker threads. One comparison takes a tenth of a second or more. On
 * the event loop it would delay all clients, and the heartbeats that leaders need.
 */
import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { FairQueue } from '../../base/collections/fair-queue.ts';
import type { Logger } from '../../base/logger.ts';
import { IDLE_THREAD_MS } from '../time-limits.ts';

const MAX_THREADS = 8;
/**
 * Added to the server's `nice` value for the threads: if processor time is short, the event loop comes first. Only root
 * may set a lower value than the server has.
 */
const NICENESS = 3;
const MAX_NICENESS = 19;
const MAX_HEAP_MB = 16;

/** The program of a thread. It is a text so that it works the same from sources, from a build and from a bundle. */
const PROGRAM = `
  const { parentPort, workerData } = require('node:worker_threads');
  const { getPriority, setPriority } = require('node:os');
  // Linux gives each thread a priority of its own. Elsewhere this would slow down the whole server.
  if (process.platform === 'linux') {
    try {
      setPriority(Math.min(workerData.maxNiceness, getPriority() + workerData.niceness));
    } catch {
      // A sandbox may forbid the call. The thread then keeps the priority of the server.
    }
  }
  const { compareSync } = require(workerData.library);
  const matches = ({ password, hash }) => {
    try {
      return compareSync(password, hash);
    } catch {
      return false; // A malformed hash matches nothing.
    }
  };
  parentPort.on('message', (check) => parentPort.postMessage(matches(check)));
`;

export interface PasswordCheck {
  /** Identifies the claimant: the user name, and the client's host. */
  readonly claimant: string;
  readonly password: string;
  readonly hash: string;
  /** `matches` is undefined if the check failed. */
  settle(matches: boolean | undefined): void;
}

export class BcryptThreads {
  readonly #logger: Logger;
  /** By claimant, so that a client that tries many passwords delays itself and not the others. */
  readonly #waiting = new FairQueue<string, PasswordCheck>();
  readonly #maxThreads: number;
  readonly #idle: BcryptThread[] = [];
  #threads = 0;

  constructor(logger: Logger, maxThreads = Math.min(MAX_THREADS, availableParallelism())) {
    this.#logger = logger;
    this.#maxThreads = maxThreads;
  }

  /** Calls `check.settle` once, later. */
  add(check: PasswordCheck): void {
    this.#waiting.add(check.claimant, check);
    this.#work();
  }

  /**
   * The result of `check` is no longer needed. Returns false if the comparison has already started and will be settled.
   */
  withdraw(check: PasswordCheck): boolean {
    return this.#waiting.remove(check.claimant, check);
  }

  #work(): void {
    while (this.#idle.length > 0 || this.#threads < this.#maxThreads) {
      const check = this.#waiting.shift();
      if (check === undefined) return;
      (this.#idle.pop() ?? this.#start()).run(check);
    }
  }

  #start(): BcryptThread {
    this.#threads++;
    return new BcryptThread({
      done: (thread) => {
        this.#idle.push(thread);
        this.#work();
      },
      ended: (thread, error) => {
        this.#threads--;
        const at = this.#idle.indexOf(thread);
        if (at >= 0) this.#idle.splice(at, 1);
        if (error !== undefined) this.#logger.error({ error }, 'password_check_failed');
        this.#work();
      },
    });
  }
}

interface ThreadEvents {
  done(thread: BcryptThread): void;
  /** `error`: why the thread ended; undefined if it was idle for too long. */
  ended(thread: BcryptThread, error: Error | undefined): void;
}

class BcryptThread {
  readonly #worker: Worker;
  #check: PasswordCheck | undefined;
  #idleTimer: NodeJS.Timeout | undefined;
  #error: Error | undefined;

  constructor(events: ThreadEvents) {
    this.#worker = new Worker(PROGRAM, {
      eval: true,
      execArgv: [],
      workerData: {
        library: createRequire(import.meta.url).resolve('bcryptjs'),
        niceness: NICENESS,
        maxNiceness: MAX_NICENESS,
      },
      resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB, maxYoungGenerationSizeMb: 1 },
    });
    this.#worker.on('message', (matches: boolean) => {
      this.#rest();
      this.#settle(matches);
      events.done(this);
    });
    this.#worker.on('error', (error: Error) => {
      this.#error = error;
    });
    this.#worker.on('exit', () => {
      clearTimeout(this.#idleTimer);
      this.#settle(undefined);
      events.ended(this, this.#error);
    });
  }

  run(check: PasswordCheck): void {
    clearTimeout(this.#idleTimer);
    this.#check = check;
    this.#worker.ref();
    this.#worker.postMessage({ password: check.password, hash: check.hash });
  }

  /** An idle thread must not keep the process alive. */
  #rest(): void {
    this.#worker.unref();
    this.#idleTimer = setTimeout(() => void this.#worker.terminate(), IDLE_THREAD_MS).unref();
  }

  #settle(matches: boolean | undefined): void {
    const check = this.#check;
    this.#check = undefined;
    check?.settle(matches);
  }
}
