/** Declares scenarios about the worst days of a cluster, and has the steps that they share. */
import assert from 'node:assert/strict';
import type { RescueReport } from '../../../src/cluster/index.ts';
import type { Client } from '../clients/client.ts';
import { settledMembers } from '../clients/jetstream.ts';
import { isolate } from '../faults.ts';
import type { Volume } from '../machine/volume.ts';
import { createStream, scenario, type ScenarioOptions } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { DutyOperator } from './duty-operator.ts';
import { Ledger } from './ledger.ts';

export const COMMAND = /run "millrace server rescue"/;
/** Longer than the wait before a rescue starts by itself. */
export const LONG_MS = 15_000;

/** A cluster, its operator, and the steps that the scenarios share. */
export class Day {
  readonly stage: Stage;
  readonly operator: DutyOperator;
  readonly ledger: Ledger;
  readonly nodes: readonly [ServerNode, ServerNode, ServerNode, ...ServerNode[]];
  client: Client;

  constructor(stage: Stage) {
    this.stage = stage;
    this.operator = new DutyOperator(stage);
    this.ledger = new Ledger(stage);
    this.client = stage.operator.admin;
    this.nodes = stage.world.nodes as unknown as Day['nodes'];
  }

  async fill(stream: string, messages: number, client = this.client): Promise<void> {
    for (let count = 0; count < messages; count++) {
      await this.stage.eventually(`${stream} stores`, () => this.ledger.publish(client, stream));
    }
    await this.stage.world.sleep(1000);
  }

  /** Resolves with the stream's nodes. */
  async create(stream: string, messages: number, config: object = {}): Promise<ServerNode[]> {
    await createStream(this.stage, stream, { num_replicas: 3, ...config });
    await this.fill(stream, messages);
    return this.members(stream);
  }

  async members(stream: string): Promise<ServerNode[]> {
    const names = await this.stage.eventually(`${stream} is settled`, () => settledMembers(this.client, stream));
    return names.map((name) => this.stage.world.node(name));
  }

  async count(stream: string): Promise<number> {
    return (await this.ledger.contentOf(this.client, stream)).size;
  }

  cutPower(nodes: readonly ServerNode[] = this.nodes): void {
    for (const node of nodes) node.cutPower();
  }

  /**
   * Cuts the node off from its peers, and returns a function that reconnects it. A client would stay with that node and
   * learn nothing about the others, so `client` moves to one of them.
   */
  isolate(node: ServerNode): () => void {
    if (this.client.node === node) {
      this.client = this.stage.client('admin', { node: this.nodes.find((peer) => peer !== node && peer.isRunning)! });
    }
    return isolate(this.stage.world, [node]);
  }

  async stop(node: ServerNode): Promise<void> {
    node.beginStop('stop');
    await this.stage.eventually(`${node.name} has stopped`, () => !node.isRunning);
  }

  start(nodes: readonly ServerNode[] = this.nodes): void {
    for (const node of nodes) node.start();
  }

  /** Returns the disks that the nodes had. */
  empty(nodes: readonly ServerNode[]): Volume[] {
    const disks = nodes.map(({ volume }) => volume);
    for (const node of nodes) node.replaceDisk();
    return disks;
  }

  mount(nodes: readonly ServerNode[], disks: readonly Volume[]): void {
    for (const [at, node] of nodes.entries()) node.volume = disks[at]!;
  }

  async healthSays(node: ServerNode, pattern: RegExp): Promise<void> {
    let health: string | undefined;
    await this.stage.eventually(
      () => `${node.name} says ${pattern}, not "${health}"`,
      async () => pattern.test((health = await this.operator.health(node)) ?? ''),
    );
  }

  async rescue(node: ServerNode): Promise<RescueReport> {
    const report = await this.operator.rescue(node);
    if (typeof report === 'string') assert.fail(report);
    return report;
  }

  async healthy(): Promise<void> {
    for (const node of this.operator.present) await this.healthSays(node, /^ok$/);
  }

  hasLogged(event: string): boolean {
    return this.nodes.some(({ logged }) => logged.has(event));
  }

  /** Copies the disks in this order, with ten new messages in `S` after each. */
  async snapshots(order: readonly ServerNode[]): Promise<Volume[]> {
    const disks: Volume[] = [];
    for (const node of order) {
      disks.push(node.volume.copy());
      await this.fill('S', 10);
    }
    return disks;
  }
}

export function day(title: string, options: Partial<ScenarioOptions>, script: (day: Day) => Promise<void>): void {
  scenario(title, { nodes: 3, ...options }, (stage) => script(new Day(stage)));
}
