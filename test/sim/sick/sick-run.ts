/**
 * The middle of a run with sick nodes, in place of the storms. A minority gets faults that last until all timed work is
 * done, so the cluster can't pass by waiting for them to end. It has the time of a failover to adapt. From then on each
 * request to a healthy node must succeed within the time of a handover.
 *
 * One node of three, or up to two of five, take most leaderships before they fall ill. A dead node is among the
 * ailments, to show that the limits are those of an ordinary failure.
 *
 * The cluster gets the 2.5 s of a drill to adapt, or 3 s for a sick disk, and even then each publish with an id must be
 * acknowledged and delivered within that time. Afterwards every request must succeed within 0.5 s. The first publish to
 * a hibernating stream, and the takeover of a session from the sick node, get 2.5 s. Only thin links are allowed four
 * times as long for everything.
 *
 * These limits also hold for NATS clients at both ends of a cut link, and for those of a node with a sick disk while
 * they use existing streams. No group may change its leader more than twice for each sick node. At the end the nodes
 * are cured, and must recover without help.
 */
import { META_GROUP } from '../../../src/raft/index.ts';
import type { Client } from '../clients/client.ts';
import { api, settledMembers } from '../clients/jetstream.ts';
import { FAILOVER_MS, HANDOVER_MS } from '../drills.ts';
import type { Plan } from '../plan.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { allOf } from './ailments.ts';
import { DeviceErrands } from './device-errands.ts';
import { Errands, STREAMS } from './errands.ts';
import { type AilmentName, AILMENTS } from './sickness.ts';
import { type Errand, type Terms, Visit } from './visit.ts';

const PROMPT: Terms = { limitMs: HANDOVER_MS, isBinding: true };
const THROUGH_FAILOVER: Terms = { limitMs: FAILOVER_MS, isBinding: true };
/** Long enough for idle groups to hibernate. */
const IDLE_MS = 1000;
const WARM_UP_MS = 500;
/** The mean pause between two orders. After the failover, a long run spreads `MOST_BEATS` over its time. */
const BEAT_MS = 150;
const MOST_BEATS = 60;
const OTHER_ERRAND_CHANCE = 0.5;
const LEADS_CHANCE = 0.7;
/** For each stream and sick node. */
const MOST_LEADER_CHANGES = 2;

/** Gives each node its name as a tag, by which a stream can choose or avoid it. Call it before the nodes start. */
export function tagNodes(nodes: readonly ServerNode[]): void {
  for (const node of nodes) node.reload((config) => `server_tags: [${node.name}]\n${config}`);
}

export class SickRun {
  readonly #stage: Stage;
  readonly #plan: Plan;
  readonly #sick: ReadonlyMap<ServerNode, AilmentName>;
  readonly #healthy: readonly ServerNode[];
  /** One on each node that has to serve. */
  readonly #clients: readonly Client[];
  readonly #errands: Errands;
  readonly #devices: DeviceErrands | undefined;
  readonly #slack: number;
  readonly #adaptsInMs: number;
  readonly #visits: Promise<void>[] = [];

  constructor(stage: Stage, plan: Plan, ailments: readonly AilmentName[]) {
    const nodes = stage.random.shuffled(stage.world.nodes);
    this.#stage = stage;
    this.#plan = plan;
    this.#sick = new Map(ailments.map((name, at) => [nodes[at]!, name]));
    this.#healthy = nodes.slice(ailments.length);
    const serving = nodes.filter((node) => this.#serviceOf(node) !== undefined);
    this.#clients = serving.map((node) => stage.client('customer', { node, stays: true }));
    this.#slack = Math.max(...ailments.map((name) => AILMENTS[name].slack ?? 1));
    this.#adaptsInMs = Math.max(...ailments.map((name) => AILMENTS[name].adaptsInMs ?? FAILOVER_MS));
    this.#errands = new Errands(stage);
    this.#devices = plan.timesDevices ? new DeviceErrands(stage) : undefined;
  }

  /** Cures the nodes at its end. Resolves with the check for the time after that. */
  async play(): Promise<() => Promise<void>> {
    const stage = this.#stage;
    const { world, random, history } = stage;
    await this.#setUp();
    await world.sleep(IDLE_MS);
    // A request that can't be repeated may be lost with a dead leader too.
    const atRisk: Terms = { limitMs: this.#adaptsInMs, isBinding: false };
    // An idle cluster may not notice a fault, so its time to adapt begins with the first request.
    const isIdle = random.chance(0.2);
    if (!isIdle) await this.#work(WARM_UP_MS, atRisk);
    const changes = this.#countLeaderChanges();
    const cure = allOf([...this.#sick].map(([node, name]) => AILMENTS[name].begin(stage, node, this.#healthy)));
    for (const name of this.#sick.values()) history.count(`ailment ${name}`);
    if (isIdle) await world.sleep(5 * IDLE_MS * random.next());
    await this.#work(this.#slack * this.#adaptsInMs, atRisk);

    history.note('CLIENTS', 'expect prompt answers');
    const client = random.pick(this.#clients.filter(({ node }) => !this.#sick.has(node)));
    this.#visit('first publishes after a rest', client, this.#errands.wake, THROUGH_FAILOVER);
    if (this.#devices) this.#visit('MQTT takeovers', client, this.#devices.takeOver, THROUGH_FAILOVER);
    await this.#work(this.#plan.durationMs, PROMPT);
    await Promise.all(this.#visits);
    for (const [group, { size }] of changes)
      history.check(size <= MOST_LEADER_CHANGES * this.#sick.size, () => `${group} has had ${size} new leaders`);
    cure();
    return () => this.#errands.finish();
  }

  #serviceOf(node: ServerNode): 'forwarded' | 'all' | undefined {
    const name = this.#sick.get(node);
    return name === undefined ? 'all' : AILMENTS[name].serves;
  }

  /** The nodes that will be sick get most leaderships. */
  async #setUp(): Promise<void> {
    const stage = this.#stage;
    const { random, operator, inspector } = stage;
    const sick = [...this.#sick.keys()];
    await this.#errands.setUp(this.#clients, (stream) => this.#placementOf(stream));
    await this.#devices?.setUp(this.#healthy, random.pick(sick));
    const streams = [...STREAMS, ...(this.#devices ? ['$MQTT_sess', '$MQTT_msgs'] : [])];
    const lead = (stream: string): Promise<unknown> =>
      stage.eventually(`the chosen node leads ${stream}`, async () => {
        const members = (await settledMembers(operator.admin, stream)) ?? [];
        const preferred = members.find((member) => sick.some(({ name }) => name === member));
        if (preferred === members[0]) return preferred;
        await api(operator.admin, `STREAM.LEADER.STEPDOWN.${stream}`, { placement: { preferred } });
        return false;
      });
    await Promise.all(streams.filter(() => random.chance(LEADS_CHANCE)).map(lead));
    if (!random.chance(LEADS_CHANCE)) return;
    const preferred = random.pick(sick).name;
    await stage.eventually(`${preferred} leads the meta group`, async () => {
      await api(operator.system, 'META.LEADER.STEPDOWN', { placement: { preferred } });
      return inspector.processes.every(({ host }) => host.group(META_GROUP)?.status.leader === preferred);
    });
  }

  /** Each stream has a sick replica and a healthy majority. `ORDERS` gives every disk something to write. */
  #placementOf(stream: string): object {
    const { world, random } = this.#stage;
    if (stream === 'ORDERS' || random.chance(0.2)) return { num_replicas: world.nodes.length };
    const members = [random.pick([...this.#sick.keys()]), ...random.shuffled(this.#healthy).slice(0, 2)];
    const others = world.nodes.filter((node) => !members.includes(node));
    return { placement: { tags: others.map(({ name }) => `!${name}`) } };
  }

  /** Returns the terms that get a leader from now on, for the catalogue and for each stream of the errands. */
  #countLeaderChanges(): ReadonlyMap<string, ReadonlySet<unknown>> {
    const { world, inspector } = this.#stage;
    const names = new Map<unknown, string>(STREAMS.map((name) => [inspector.replicasOf(name)[0]!.handle.id, name]));
    names.set(META_GROUP, 'the meta group');
    const terms = new Map([...names.values()].map((name) => [name, new Set<unknown>()]));
    for (const node of world.nodes) {
      const { onLog } = node;
      node.onLog = (event, fields) => {
        onLog?.(event, fields);
        if (event === 'group.leader' && fields['role'] === 'leader')
          terms.get(names.get(fields['group']) ?? '')?.add(fields['term']);
      };
    }
    return terms;
  }

  /** Begins errands for this long, and waits for none. An order is always binding, because it has a message id. */
  async #work(durationMs: number, terms: Terms): Promise<void> {
    const { world, random } = this.#stage;
    const endMs = world.nowMs + durationMs;
    while (world.nowMs < endMs) {
      await world.sleep(Math.min(endMs - world.nowMs, 2 * random.next() * Math.max(BEAT_MS, durationMs / MOST_BEATS)));
      const client = random.pick(this.#clients);
      const orders = terms.isBinding ? 'orders' : 'orders during the failover';
      this.#visit(orders, client, this.#errands.order, { ...terms, isBinding: true });
      if (!random.chance(OTHER_ERRAND_CHANCE)) continue;
      const [name, errand] = random.pick(Object.entries(this.#errandsOn(client.node)));
      this.#visit(name, client, errand, terms);
    }
  }

  #errandsOn(node: ServerNode): Record<string, Errand> {
    const devices = this.#sick.has(node) ? undefined : this.#devices;
    return {
      ...this.#errands.onExistingStreams,
      ...(this.#serviceOf(node) === 'all' && { 'new streams': this.#errands.newStream }),
      ...(devices && { 'MQTT messages': devices.message, 'MQTT sessions': devices.newSession }),
    };
  }

  #visit(name: string, client: Client, errand: Errand, terms: Terms): void {
    const { world, history } = this.#stage;
    const beganMs = world.nowMs;
    const measure = (): void => {
      if (!terms.isBinding) return;
      history.count(`timed ${name}`);
      history.measure(this.#slack > 1 ? `${name}, with slack` : name, world.nowMs - beganMs);
    };
    const visit = new Visit(this.#stage, client, { ...terms, limitMs: this.#slack * terms.limitMs });
    this.#visits.push(visit.run(errand).then(measure));
  }
}
