/** Runs tests of the JetStream API on simulated servers. A test may also call a node's `Api` as another node would. */
import { type ApiResponse, routed, type RoutedRequest } from '../../src/api/index.ts';
import { NodeBackend } from '../../src/jetstream/requests/node-backend.ts';
import type { Client } from '../sim/clients/client.ts';
import { sound } from '../sim/faulty.ts';
import { scenario, type ScenarioOptions } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';

export type Answer = Record<string, unknown> | undefined;

/** Longer than a node waits for a leader. */
const ANSWER_MS = 15_000;

/** The backend of the latest server that has started under each name. A server doesn't show it. */
const backends = new Map<string, NodeBackend>();
const start = sound(NodeBackend, 'start');
NodeBackend.prototype.start = function (this: NodeBackend) {
  backends.set(this.node, this);
  start.call(this);
};

/** A call of the account with the streams. `subject` follows `$JS.API.`. */
export function callTo(subject: string, body?: object): RoutedRequest {
  const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body));
  return routed({ account: 'APP', subject: `$JS.API.${subject}`, headers: Buffer.alloc(0), body: bytes })!;
}

export function jsonOf(response: ApiResponse): Answer {
  return response.kind === 'json' ? (JSON.parse(response.body.toString()) as Answer) : { kind: response.kind };
}

export function errCode(answer: Answer): number | undefined {
  if (answer === undefined) throw new Error('the call got no answer');
  return (answer['error'] as { readonly err_code: number } | undefined)?.err_code;
}

export class ApiCluster {
  readonly stage: Stage;
  readonly #clients = new Map<string, Client>();

  constructor(stage: Stage) {
    this.stage = stage;
  }

  backend(node: string): NodeBackend {
    return backends.get(node)!;
  }

  get metaLeader(): string {
    return this.stage.world.nodes.find(({ name, isRunning }) => isRunning && this.backend(name).metaLeader() === name)!
      .name;
  }

  leaderOf(stream: string): string {
    const { catalogue, cluster } = this.backend(this.metaLeader);
    return cluster.leaders.leaderOf(catalogue.stream('APP', stream)!.group)!;
  }

  others(node: string): [string, string] {
    return this.stage.world.nodes.map(({ name }) => name).filter((name) => name !== node) as [string, string];
  }

  client(node: string, user = 'app'): Client {
    const key = `${node} ${user}`;
    if (!this.#clients.has(key)) {
      this.#clients.set(key, this.stage.client('caller', { node: this.stage.world.node(node), stays: true, user }));
    }
    return this.#clients.get(key)!;
  }

  /** Makes a call as a client of `node`. Undefined: no answer came. */
  async call(node: string, subject: string, body?: object, user?: string): Promise<Answer> {
    const options = { timeoutMs: ANSWER_MS };
    const answer = await this.client(node, user).request(`$JS.API.${subject}`, body && JSON.stringify(body), options);
    if (answer === undefined) return undefined;
    return answer.status === 503 ? { kind: 'noResponders' } : (JSON.parse(answer.payload) as Answer);
  }

  /** Lets `node` itself handle a call, whether it is the right one for that or not. */
  async handle(node: string, subject: string, body?: object): Promise<Answer> {
    return jsonOf(await this.backend(node).api.handle(callTo(subject, body)));
  }

  /** Starts the only server again, with an edited configuration. */
  async restartWith(edit: (config: string) => string): Promise<void> {
    const node = this.stage.world.node('n1');
    node.kill();
    node.reload(edit);
    node.start();
    await this.stage.healthy();
    await this.stage.world.sleep(1000);
  }
}

export function apiScenario(
  title: string,
  options: ScenarioOptions,
  script: (cluster: ApiCluster) => Promise<void>,
): void {
  scenario(title, options, (stage) => script(new ApiCluster(stage)));
}
