/**
 * The publisher of an MQTT message, with the permissions against which the message is checked. Its client may have
 * disconnected, as with a will.
 */
import type { PastLogin } from '../../base/logins/past-login.ts';
import { encodeHeaders, OWN_PREFIX, type TopicMessage } from '../core/index.ts';
import type { Ground, Permitted, Publisher, PublishGate, PublishRights } from '../../router/index.ts';
import type { BrokerContext } from '../context.ts';
import { rightsOf } from '../past-rights.ts';

export interface AuthorSettings {
  readonly account: string;
  readonly user: string;
  /** Undefined: the rights of this client can't be looked up later. */
  readonly login?: PastLogin | undefined;
  /** Undefined: the client has no connection. */
  readonly publisher?: Publisher | undefined;
  /** The connection's gate from before its rights changed, which knows the answers that it owes. */
  readonly gate?: PublishGate | undefined;
}

export class Author {
  readonly user: string;
  readonly login: PastLogin | undefined;
  readonly publisher: Publisher | undefined;
  readonly gate: PublishGate;

  constructor({ router }: BrokerContext, rights: PublishRights, settings: AuthorSettings) {
    const { account, user, login, publisher, gate } = settings;
    this.user = user;
    this.login = login;
    this.publisher = publisher;
    this.gate = gate ?? router.gate(router.account(account), rights, { publisher, reserved: OWN_PREFIX });
  }

  /** Returns a former client with its present rights. Undefined: its user is gone. */
  static absent(context: BrokerContext, account: string, login: PastLogin): Author | undefined {
    const rights = rightsOf(context, account, login);
    return rights && new Author(context, rights, { account, user: login.user, login });
  }

  /** Whether a permitted message on this subject owes that to `allow_responses`. */
  mayOnlyAnswerOn(subject: string): boolean {
    return this.gate.answers !== undefined && !this.gate.allows(Buffer.from(subject));
  }

  /** Undefined: the author may not publish the message now. */
  permit<T extends TopicMessage>(message: T, ground?: Ground): Permitted<T> | undefined {
    return this.gate.permit(message, encodeHeaders(message.envelope, 'live'), ground);
  }
}
