/**
 * Lets the nodes that serve MQTT sessions find each other. Each subscribes to a subject with its id. That interest
 * shows the others that it is alive, and on that subject they ask it to give up a session.
 */
import { NO_BYTES } from '../../protocol/index.ts';
import { waitAtMost } from '../../base/runtime.ts';
import { shortHash } from '../../base/text/short-hash.ts';
import type { BrokerContext } from '../context.ts';
import { asStoreError } from '../store/store-error.ts';
import type { StreamLink } from '../store/stream-link.ts';
import { RELEASE_WAIT_MS } from '../time-limits.ts';

const PREFIX = '$MQTT.node.';

export class Owners {
  readonly #context: BrokerContext;
  readonly #link: StreamLink;
  readonly #unsubscribe: () => void;
  #leaveSite: (() => void) | undefined;

  /** `release` closes the session's connection with the reason, and resolves when its record is final. */
  constructor(context: BrokerContext, link: StreamLink, release: (hash: string, reason: number) => Promise<void>) {
    this.#context = context;
    this.#link = link;
    this.#unsubscribe = context.router.subscribe(link.account.name, PREFIX + context.serverId, ({ payload, reply }) => {
      const [hash = '', reason] = payload.toString().split(' ');
      void release(hash, Number(reason)).then(() => {
        if (reply.startsWith('$MQTT.JSA.')) link.tell(reply);
      });
    });
  }

  isReachable(owner: string): boolean {
    const route = this.#context.router.openRoute(this.#link.account.name, PREFIX + owner, () => undefined);
    const isReachable = route.exactPlain() > 0;
    route.close();
    return isReachable;
  }

  /** Shows other sites from now on that this one looks after the sessions of its users. */
  representSite(): void {
    const { router, site } = this.#context;
    const { name: account } = this.#link.account;
    const name = this.#leaveSite === undefined ? site.nameIn(account) : undefined;
    if (name !== undefined) this.#leaveSite = router.subscribe(account, PREFIX + idOfSite(name), () => undefined);
  }

  isSiteReachable(name: string): boolean {
    return this.isReachable(idOfSite(name));
  }

  /** Resolves when the owner has given up the session, or is not worth waiting for. */
  async askToRelease(owner: string, hash: string, reason: number): Promise<void> {
    const payload = Buffer.from(`${hash} ${reason}`);
    const asked = this.#link.ask({
      subject: PREFIX + owner,
      headers: NO_BYTES,
      payload,
      isCall: true,
      mayRepeat: false,
    });
    const answered = asked.catch(asStoreError).then(() => undefined);
    await waitAtMost(this.#context.runtime, RELEASE_WAIT_MS, answered);
  }

  close(): void {
    this.#unsubscribe();
    this.#leaveSite?.();
  }
}

function idOfSite(name: string): string {
  return `site-${shortHash(name)}`;
}
