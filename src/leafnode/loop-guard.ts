/**
 * Detects leaf connections that form a loop. In every connected account this server subscribes to a subject of its own.
 * Interest spreads over all connections, so in a loop it comes back to this server.
 */
import type { Runtime } from '../base/runtime.ts';
import { randomToken } from '../base/text/random-token.ts';
import type { SubjectRouter } from '../router/index.ts';

/** Prefix of the subjects that servers subscribe to in order to detect loops. */
export const LOOP_SUBJECTS = '$LDS.';
const TOKEN_LENGTH = 22;

export class LoopGuard {
  readonly #subject: string;

  constructor(router: SubjectRouter, account: string, runtime: Runtime) {
    this.#subject = LOOP_SUBJECTS + randomToken(runtime, TOKEN_LENGTH);
    router.subscribe(account, this.#subject, () => undefined);
  }

  isOwn(subject: string): boolean {
    return subject === this.#subject;
  }
}
