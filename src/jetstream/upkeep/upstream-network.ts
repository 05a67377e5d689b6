/**
 * Connects mirrors and sourcing streams to their origins through this node's router, as a client of their account
 * would.
 */
import { byteString } from '../../base/text/byte-string.ts';
import type { Runtime } from '../../base/runtime.ts';
import { randomToken } from '../../base/text/random-token.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import type { GroupId } from '../../raft/index.ts';
import type { UpstreamPort } from '../../sourcing/index.ts';
import type { Router } from '../../router/index.ts';

const REPLY_PREFIX = '$JSC.R.';
const NO_PAYLOAD = Buffer.alloc(0);

interface StreamWatch {
  readonly account: string;
  readonly stream: string;
  readonly changed: () => void;
}

export class UpstreamNetwork {
  readonly #router: Router;
  readonly #runtime: Runtime;
  readonly #cluster: ClusterNode;
  readonly #watches = new Set<StreamWatch>();

  /** The cluster must not have been started yet. */
  constructor(options: { readonly router: Router; readonly runtime: Runtime; readonly cluster: ClusterNode }) {
    this.#router = options.router;
    this.#runtime = options.runtime;
    this.#cluster = options.cluster;
    this.#cluster.leaders.onChange((group, leader) => {
      if (leader !== undefined) this.#tell(group);
    });
    this.#cluster.catalogue.onChange(({ previous, current }) => {
      if (current !== undefined && current.group !== previous?.group) this.#tell(current.group);
    });
  }

  portFor(account: string): UpstreamPort {
    return {
      request: (request, answered) => this.#request(account, request, answered),
      subscribe: (subject, receiver) => this.#router.subscribeInPlace(account, subject, receiver),
      publish: (subject, headers) => {
        this.#router.answer(account, { subject, headers, payload: NO_PAYLOAD });
        this.#router.flushSoon();
        return this.#router.leadsElsewhere(account, subject);
      },
      createdUsOf: (stream) => this.#cluster.catalogue.stream(account, stream)?.createdUs,
      watchReceivers: (subject, changed) => this.#router.openRoute(account, byteString(subject), changed),
      watchStream: (stream, changed) => {
        const watch = { account, stream, changed };
        this.#watches.add(watch);
        return () => this.#watches.delete(watch);
      },
    };
  }

  #request(
    account: string,
    request: Parameters<UpstreamPort['request']>[0],
    answered: Parameters<UpstreamPort['request']>[1],
  ): () => void {
    const { subject, headers, body, timeoutMs } = request;
    const reply = REPLY_PREFIX + randomToken(this.#runtime);
    const finish = (answer: Parameters<typeof answered>[0]): void => {
      cancel();
      answered(answer);
    };
    const unsubscribe = this.#router.subscribe(account, reply, finish);
    const timer = this.#runtime.after(timeoutMs, () => {
      finish(undefined);
    });
    const cancel = (): void => {
      unsubscribe();
      timer.cancel();
    };
    this.#router.request(account, { subject: byteString(subject), reply, headers, payload: body });
    this.#router.flushSoon();
    return cancel;
  }

  #tell(group: GroupId): void {
    const assignment = this.#cluster.catalogue.streamOfGroup(group);
    if (assignment === undefined) return;
    for (const { account, stream, changed } of [...this.#watches]) {
      if (account === assignment.account && stream === assignment.name) changed();
    }
  }
}
