/**
 * Serves the system account's requests about the claims of accounts (`nsc push` and `nsc pull`), and catches up with
 * other servers after an absence.
 */
import { excerpt, SENTENCE_BYTES } from '../../base/text/excerpt.ts';
import { textsIn } from '../../base/text/json-fields.ts';
import type { Logger } from '../../base/logger.ts';
import { decodeClaims } from '../../base/logins/nats-jwt.ts';
import { isNkey } from '../../base/logins/nkey.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { DirectoryResolverOptions, OperatorOptions } from '../../config/index.ts';
import type { ReceivedMessage, Router } from '../../router/index.ts';
import { flawOf, readAccount } from '../claims/index.ts';
import { FIRST_SYNC_MS, SYNC_TIMEOUT_MS } from '../time-limits.ts';
import { type ClaimsDirectory, isNewer } from './claims-directory.ts';
import type { ClaimsInquiry } from './claims-inquiry.ts';
import { type ClaimsStore, NOT_WRITTEN, STORE_FULL, subjectOf } from './claims-store.ts';
import type { TrustedAccounts } from './trusted-accounts.ts';

const PACK_SUBJECT = '$SYS.REQ.CLAIMS.PACK';
/** Like `PACK_SUBJECT`, but every server answers, so that a server learns from all others what it missed. */
const PACK_OF_ALL_SUBJECT = '$SYS._MILLRACE.CLAIMS.PACK';

export interface ClaimsServicesOptions {
  readonly operator: OperatorOptions;
  readonly systemAccount: string;
  readonly accounts: TrustedAccounts;
  readonly store: ClaimsStore;
  readonly inquiry: ClaimsInquiry;
  readonly router: Router;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Returns the data by which this server identifies itself in an answer. */
  readonly header: () => object;
}

/** Result of a request. */
type Outcome = { readonly account: string } & ({ readonly done: string } | { readonly failed: string });

export class ClaimsServices {
  readonly #options: ClaimsServicesOptions;
  #timer: Timer | undefined;

  constructor(options: ClaimsServicesOptions) {
    this.#options = options;
  }

  start(): void {
    const { store, router, systemAccount, header } = this.#options;
    const update = (message: ReceivedMessage): Promise<Outcome> => this.#update(message);
    this.#serve('$SYS.REQ.ACCOUNT.*.CLAIMS.UPDATE', update);
    this.#serve('$SYS.ACCOUNT.*.CLAIMS.UPDATE', update);
    const { directory, directoryOptions: from } = store;
    if (directory === undefined || from === undefined) return;
    this.#serve('$SYS.REQ.CLAIMS.UPDATE', update);
    this.#serve('$SYS.REQ.CLAIMS.DELETE', (message) => this.#delete(message, directory, from));
    router.subscribe(systemAccount, '$SYS.REQ.CLAIMS.LIST', ({ reply }) => {
      this.#answer(reply, JSON.stringify({ server: header(), data: directory.accounts() }));
    });
    if (from.kind === 'full') this.#serveDirectory(directory);
    this.#syncLater(from, FIRST_SYNC_MS);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #serveDirectory(directory: ClaimsDirectory): void {
    const { router, systemAccount } = this.#options;
    router.subscribe(systemAccount, '$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP', ({ subject, reply }) => {
      this.#answer(reply, directory.get(accountIn(subject)) ?? '');
    });
    const pack = ({ reply, payload }: ReceivedMessage): void => {
      const isSame = payload.toString('latin1') === directory.digest().toString('latin1');
      for (const [account, jwt] of isSame ? [] : directory.entries()) this.#answer(reply, `${account}|${jwt}`);
      this.#answer(reply, '');
    };
    router.subscribe(systemAccount, PACK_SUBJECT, pack, 'responder');
    router.subscribe(systemAccount, PACK_OF_ALL_SUBJECT, pack);
  }

  #serve(subject: string, handle: (message: ReceivedMessage) => Promise<Outcome>): void {
    const { router, systemAccount, header } = this.#options;
    router.subscribe(systemAccount, subject, (message) => {
      void handle(message).then((outcome) => {
        const account = excerpt(outcome.account);
        const answer =
          'done' in outcome
            ? { data: { account, code: 200, message: outcome.done } }
            : { error: { account, code: 500, description: excerpt(outcome.failed, SENTENCE_BYTES) } };
        this.#answer(message.reply, JSON.stringify({ server: header(), ...answer }));
      });
    });
  }

  #answer(reply: string, text: string): void {
    const { router, systemAccount } = this.#options;
    if (reply === '') return;
    router.publish(systemAccount, { subject: reply, payload: Buffer.from(text) });
    router.flushSoon();
  }

  async #update({ subject, payload }: ReceivedMessage): Promise<Outcome> {
    const jwt = payload.toString('utf8').trim();
    const named = subject.endsWith('REQ.CLAIMS.UPDATE') ? undefined : accountIn(subject);
    const decoded = decodeClaims(jwt);
    if (!decoded.ok) return { account: named ?? 'n/a', failed: `jwt update resulted in error - ${decoded.reason}` };
    const account = decoded.claims.subject;
    const failed = (reason: string): Outcome => ({ account, failed: `jwt update resulted in error - ${reason}` });
    if (named !== undefined && named !== account) return failed('subject does not match jwt content');
    const { accounts, store, operator, systemAccount } = this.#options;
    // Differs from the reference server, which also stores claims that are not valid.
    const read = readAccount(jwt, operator.trustedKeys);
    const reason = read.ok ? flawOf(read.account) : read.reason;
    if (reason !== undefined) {
      this.#options.logger.warn({ account, reason }, 'account.claimsRefused');
      return { account, failed: `jwt validation failed - ${reason}` };
    }
    const isNew = accounts.get(account) === undefined;
    const kind = store.directoryOptions?.kind;
    if (isNew && kind === 'cache' && account !== systemAccount)
      return { account, done: 'jwt update skipped, the account is not in use here' };
    if (isNew && kind === undefined) return failed('the account is not known here');
    if (isNew && store.directory?.hasCapacityFor(account) === false) return failed(STORE_FULL);
    // Only the answer waits for the disk. A revocation must not.
    accounts.put(jwt);
    const problem = await store.keep(account, jwt);
    return problem === undefined ? { account, done: 'jwt updated' } : failed(problem);
  }

  async #delete(
    { payload }: ReceivedMessage,
    directory: ClaimsDirectory,
    { kind, allowDelete, hardDelete }: DirectoryResolverOptions,
  ): Promise<Outcome> {
    const failed = (reason: string): Outcome => ({
      account: 'n/a',
      failed: `delete accounts request failed - ${reason}`,
    });
    // A cache holds only copies. It must follow a deletion, or the account's users would still get in here.
    const isCache = kind === 'cache';
    if (!allowDelete && !isCache) return failed('delete must be enabled in server config');
    const decoded = decodeClaims(payload.toString('utf8'));
    if (!decoded.ok) return failed(decoded.reason);
    const { issuer, subject, nats } = decoded.claims;
    const { operator, systemAccount, accounts } = this.#options;
    if (issuer !== subject || !operator.trustedKeys.includes(issuer)) return failed('not trusted');
    const named = textsIn(nats, 'accounts');
    const isList = Array.isArray(nats['accounts']) && named.every((account) => isNkey('account', account));
    if (!isList) return failed('malformed request');
    if (named.includes(systemAccount)) return failed('the system account can not be deleted');
    const written = named.map((account) => directory.delete(account, { forever: hardDelete || isCache }));
    for (const account of named) accounts.remove(account);
    if ((await Promise.all(written)).includes(false)) return failed(NOT_WRITTEN);
    // Accounts that are gone already count too, so a repeated request gets the same answer.
    return { account: 'n/a', done: `deleted ${named.length} accounts` };
  }

  #syncLater(from: DirectoryResolverOptions, delayMs: number): void {
    const maxMs = from.kind === 'full' ? from.syncMs : from.keepMs;
    if (maxMs === undefined) return;
    const ownDelayMs = from.kind === 'full' ? Math.min(delayMs, maxMs) : maxMs;
    this.#timer = this.#options.runtime.after(ownDelayMs, () => {
      if (from.kind === 'full') this.#learnFromOthers();
      else void this.#askAgain();
      this.#syncLater(from, delayMs * 2);
    });
  }

  #learnFromOthers(): void {
    const { store, accounts, inquiry } = this.#options;
    const { directory } = store;
    if (directory === undefined) return;
    inquiry.gather(PACK_OF_ALL_SUBJECT, directory.digest(), {
      forMs: SYNC_TIMEOUT_MS,
      onAnswer: (payload) => {
        const [account = '', jwt = ''] = payload.toString('utf8').split('|');
        if (jwt === '' || subjectOf(jwt) !== account || !isNewer(jwt, directory.get(account))) return;
        if (directory.wasDeleted(account, jwt) || accounts.put(jwt) !== undefined) return;
        void store.keep(account, jwt);
      },
    });
  }

  /**
   * Fetches the claims of all cached accounts again, because they are valid only for a limited time. If no server
   * answers for an account, its claims are kept: the servers that know it may be down.
   */
  async #askAgain(): Promise<void> {
    const { store, accounts } = this.#options;
    for (const account of store.directory?.accounts() ?? []) {
      const jwt = await store.find(account);
      if (typeof jwt === 'string' && accounts.put(jwt) === undefined) void store.keep(account, jwt);
    }
  }
}

/** Returns the account in `$SYS.REQ.ACCOUNT.<account>.…` or `$SYS.ACCOUNT.<account>.…`. */
function accountIn(subject: string): string {
  return /\.ACCOUNT\.([^.]+)\./.exec(subject)?.[1] ?? '';
}
