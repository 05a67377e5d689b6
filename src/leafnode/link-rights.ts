/**
 * Checks the subscriptions and message sizes of the server at the other end of a leaf link against the limits and
 * permissions of its login. If a reload or new claims change that login, the change is applied to the open link.
 */
import {
  type AuthenticationAttempt,
  type Authenticator,
  type Identity,
  refusalText,
  type RightsHolder,
} from '../server/index.ts';
import { invariant } from '../base/errors.ts';
import { printable } from '../logging/index.ts';
import { classifySubject, ERR, subscriptionViolation } from '../protocol/index.ts';
import type { LinkConnection } from './link-connection.ts';
import { QueueRules } from './queue-rules.ts';
import { LOOP_SUBJECTS } from './loop-guard.ts';

/** How the other server logged in. */
export interface LinkLogin {
  readonly authenticator: Authenticator;
  readonly attempt: AuthenticationAttempt;
  readonly identity: Identity;
}

export class LinkRights implements RightsHolder {
  readonly #connection: LinkConnection;
  #login: LinkLogin | undefined;
  readonly #queues: QueueRules | undefined;
  #subscriptions = 0;
  /** The limit that last refused a subscription. Undefined: none was refused. */
  #exceededLimit: number | undefined;
  #warnedOfGroup = false;

  /** `login` undefined: this server opened the link, and the other one has no user here. */
  constructor(connection: LinkConnection, login: LinkLogin | undefined) {
    this.#connection = connection;
    this.#login = login;
    const options = login?.identity.permissions?.options;
    this.#queues = options && QueueRules.of(options.subscribe);
    if (login !== undefined) connection.limitBy(login.identity);
  }

  get connectionId(): number {
    return this.#connection.address.connectionId;
  }

  get identity(): Identity | undefined {
    return this.#login?.identity;
  }

  /** Decides on new interest of the other server. Admitted interest counts until `interestEnded` is called. */
  admitsInterest(subject: string, queue: string | undefined): boolean {
    if (this.#login === undefined) return true;
    if (!this.#permits(subject, queue)) return false;
    const limit = this.#subscriptionLimit();
    if (this.#subscriptions >= limit) {
      if (this.#exceededLimit === undefined) this.#warn({ limit }, ERR.maxSubscriptions);
      this.#exceededLimit = limit;
      this.#connection.line(`-ERR '${ERR.maxSubscriptions}'\r\n`);
      return false;
    }
    this.#subscriptions++;
    return true;
  }

  interestEnded(): void {
    if (this.#login !== undefined) this.#subscriptions--;
    invariant(this.#subscriptions >= 0, 'only admitted interest of a leaf link ends');
  }

  /** A server learns its permissions, and announces its interest, only when it links: such changes close the link. */
  changeIdentity(identity: Identity): void {
    if (this.#login === undefined) return;
    if (!hasSamePermissions(identity, this.#login.identity)) {
      this.close('Credentials Revoked', ERR.authorization);
      return;
    }
    this.#login = { ...this.#login, identity };
    this.#connection.limitBy(identity);
    const limit = this.#subscriptionLimit();
    if (this.#subscriptions > limit || limit > (this.#exceededLimit ?? Infinity)) {
      this.close('Maximum Subscriptions Exceeded');
    }
  }

  reviewLogin(): void {
    const login = this.#login;
    login?.authenticator.authenticate(login.attempt, (outcome) => {
      if (this.#login !== login) return;
      if (outcome.kind === 'refused') this.close(outcome.reason, outcome.error, refusalText(outcome));
      else if (outcome.identity !== login.identity) this.changeIdentity(outcome.identity);
    });
  }

  close(reason: string, error?: string, why?: string): void {
    if (why !== undefined) this.#connection.logRefusal('warn', reason, {}, why);
    this.#connection.close(reason, error);
  }

  kick(): void {
    this.#connection.transport.evict('Kicked');
  }

  /**
   * A server that breaks the rules that it was told is disconnected. It was not told the rules for queue groups, and
   * any of its clients may join a forbidden group, so that interest is only ignored.
   */
  #permits(subject: string, queue: string | undefined): boolean {
    if (this.identity?.permissions?.maySubscribe(subject, queue) !== false) return true;
    if (subject.startsWith(LOOP_SUBJECTS)) return true;
    const violation = subscriptionViolation(subject, queue);
    if (this.#queues?.forbid(subject, queue) === true) {
      if (!this.#warnedOfGroup)
        this.#warn({}, `${printable(violation)}; such subscriptions get no messages over this link`);
      this.#warnedOfGroup = true;
      return false;
    }
    // A wildcard may be wider than the permissions: each message is checked.
    if (classifySubject(subject) !== 'literal') return true;
    this.close('Permissions Violation', violation, printable(violation));
    return false;
  }

  #subscriptionLimit(): number {
    return this.identity?.maxSubscriptions ?? (this.#connection.limits.maxSubscriptions || Infinity);
  }

  #warn(fields: Readonly<Record<string, number>>, text: string): void {
    this.#connection.context.logger.warn(
      { ...this.#connection.logSentence(text), ...fields },
      'leaf.subscriptionRefused',
    );
  }
}

function hasSamePermissions(one: Identity, other: Identity): boolean {
  const permissionsOf = ({ account, permissions, responses }: Identity): string =>
    JSON.stringify([account, permissions?.options, responses]);
  return permissionsOf(one) === permissionsOf(other);
}
