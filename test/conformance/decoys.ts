/**
 * Streams, buckets and consumers with the names that a scenario uses, on a side that it doesn't mean. Each has messages
 * that wait for their acks, so that a stray call, write or ack changes it.
 */
import assert from 'node:assert/strict';
import { parseObject } from '../../src/base/text/json-fields.ts';
import type { RawClient } from '../rig/raw-client.ts';

const MESSAGES = 3;
const ACK_WAIT_NS = 30 * 86_400e9;
const CREATES_CONSUMER = /^\$JS\.API\.CONSUMER\.(?:DURABLE\.)?CREATE\.([^.]+)\.([^.]+)/;
/** The members of an info that change by themselves. */
const PASSING = new Set(['ts', 'cluster', 'consumer_count']);

export class Decoys {
  readonly #keeper: RawClient;
  readonly #streams = new Set<string>();
  readonly #renewed = new Set<string>();
  /** The first answer to each call for a decoy's info. */
  readonly #infos = new Map<string, unknown>();

  constructor(keeper: RawClient) {
    this.#keeper = keeper;
  }

  async addStreams(names: readonly string[]): Promise<void> {
    const keeper = this.#keeper;
    for (const name of new Set(names)) {
      // The subjects of buckets never cross a link, so a decoy can have the very same.
      const prefix = name.startsWith('KV_') ? `$KV.${name.slice(3)}` : `decoy.${keeper.serverName!}.${name}`;
      const config = { name, subjects: [`${prefix}.>`], allow_direct: true, storage: 'memory' };
      assert.ok(await this.#succeeds(`STREAM.CREATE.${name}`, config), `the decoy ${name} is created`);
      this.#streams.add(name);
      for (let count = 0; count < MESSAGES; count++) await keeper.request(`${prefix}.decoy`, 'decoy');
      await this.#remember(`STREAM.INFO.${name}`);
    }
  }

  /** If a request to this subject creates a consumer with a valid name, adds a decoy for it. */
  async imitate(subject: string): Promise<void> {
    const [, stream = '', name = ''] = CREATES_CONSUMER.exec(subject) ?? [];
    const consumer = `${stream}.${name}`;
    if (!this.#streams.has(stream) || this.#infos.has(`CONSUMER.INFO.${consumer}`)) return;
    if (!this.#renewed.has(stream)) await this.#renew(stream);
    const config = { durable_name: name, ack_policy: 'explicit', ack_wait: ACK_WAIT_NS };
    if (!(await this.#succeeds(`CONSUMER.CREATE.${consumer}`, { stream_name: stream, config }))) return;
    // The last message is left for a stray pull request.
    await this.#keeper.request(`$JS.API.CONSUMER.MSG.NEXT.${consumer}`, String(MESSAGES - 1), {
      isComplete: ({ length }) => length === MESSAGES - 1,
    });
    await this.#remember(`CONSUMER.INFO.${consumer}`);
  }

  async assertUntouched(): Promise<void> {
    for (const [call, first] of this.#infos) {
      assert.deepEqual({ decoy: call, info: await this.#info(call) }, { decoy: call, info: first });
    }
  }

  async remove(): Promise<void> {
    for (const name of this.#streams) await this.#keeper.request(`$JS.API.STREAM.DELETE.${name}`);
  }

  /** Creates a decoy again, so that it has been both older and younger than the scenario's stream. */
  async #renew(stream: string): Promise<void> {
    this.#renewed.add(stream);
    await this.assertUntouched();
    await this.#keeper.request(`$JS.API.STREAM.DELETE.${stream}`);
    await this.addStreams([stream]);
  }

  async #remember(call: string): Promise<void> {
    this.#infos.set(call, await this.#info(call));
  }

  async #info(call: string): Promise<unknown> {
    const [answer] = await this.#keeper.request(`$JS.API.${call}`);
    return JSON.parse(answer!.payload, (key, value: unknown) => (PASSING.has(key) ? undefined : value));
  }

  async #succeeds(call: string, body: object): Promise<boolean> {
    const [answer] = await this.#keeper.request(`$JS.API.${call}`, JSON.stringify(body));
    return answer !== undefined && parseObject(answer.bytes)?.['config'] !== undefined;
  }
}
