/** Steps for scenarios with consumers: subscribing, expecting messages, and acking them. */
import assert from 'node:assert/strict';
import { waitFor } from '../harness/wait-for.ts';
import type { Reply, Subscription } from '../rig/raw-client.ts';
import { answers, assertContains } from './scenario.ts';
import type { Step } from './scenario.ts';

/** How long a step waits to be sure that nothing arrives. */
const SILENCE_MS = 250;
/** Expiry of pull requests for messages that exist. */
const EXPIRES_NS = 20e9;

export const EXPLICIT = { ack_policy: 'explicit' } as const;

/**
 * Returns a message as scenarios write it: its payload, or its status line followed by the headers (`100 Idle Heartbeat
 * Nats-Last-Consumer=1 Nats-Last-Stream=1`).
 */
export function shown({ headers, payload }: Reply): string {
  const [line = '', ...rest] = headers.split('\r\n').filter((one) => one !== '');
  const status = /^NATS\/1\.0 (\d.*)/.exec(line)?.[1];
  if (status === undefined) return payload;
  return [status, ...rest.map((header) => header.replace(/: ?/, '='))].join(' ');
}

const isHeartbeat = (reply: Reply): boolean => shown(reply).startsWith('100 Idle Heartbeat');

/** A subscriber with the messages that no step has expected yet. */
export class Ear {
  subject: string;
  readonly #queue: string | undefined;
  #subscription: Subscription | undefined;
  /** All messages since the subscription began. */
  #taken: Reply[] = [];

  constructor(subject: string, queue?: string) {
    this.subject = subject;
    this.#queue = queue;
  }

  opens(): Step {
    return async (client) => {
      this.#subscription = client.subscribe(this.subject, this.#queue);
      this.#taken = [];
      await client.flush();
    };
  }

  /** Subscribes to another subject. */
  on(subject: string): Step {
    return async (client) => {
      this.#subscription = client.subscribe(subject);
      this.#taken = [];
      await client.flush();
    };
  }

  closes(): Step {
    return async (client) => {
      this.#subscription?.close();
      await client.flush();
    };
  }

  /** Expects exactly these messages next, in this order. A pattern matches parts that can't be known. */
  hears(...expected: readonly (string | RegExp)[]): Step {
    return async () => {
      const replies = await this.#take(expected.length);
      for (const [index, wanted] of expected.entries()) this.#assertIs(replies[index]!, wanted, index);
    };
  }

  /** Like `hears`, but skips heartbeats: a busy server may take longer than their interval to load a message. */
  hearsBesideHeartbeats(...expected: readonly (string | RegExp)[]): Step {
    return async () => {
      const { received } = this.#subscription!;
      for (const [index, wanted] of expected.entries()) {
        await waitFor(`${this.subject} #${index + 1}`, () => !received.every(isHeartbeat));
        while (isHeartbeat(received[0]!)) received.shift();
        const [reply] = await this.#take(1);
        this.#assertIs(reply!, wanted, index);
      }
    };
  }

  /** Expects one or more messages `many`, and then `last`. Their number depends on timing. */
  hearsMany(many: string, last: string): Step {
    return async () => {
      let count = 0;
      for (let [reply] = await this.#take(1); shown(reply!) !== last; [reply] = await this.#take(1)) {
        assert.equal(shown(reply!), many, `${this.subject} #${++count}`);
      }
      assert.ok(count > 0, `${this.subject}: ${many}`);
    };
  }

  /** Expects that the next message is JSON that contains this, which may depend on the client's account. */
  hearsJson(expected: object | ((account: string) => object)): Step {
    return async ({ account }) => {
      const [reply] = await this.#take(1);
      assertContains(
        JSON.parse(reply!.payload),
        typeof expected === 'function' ? expected(account) : expected,
        reply!.subject,
      );
    };
  }

  hearsNothing(): Step {
    return async () => {
      await new Promise((resolve) => setTimeout(resolve, SILENCE_MS));
      assert.deepEqual(this.#subscription!.received.map(shown), [], `${this.subject} must be silent`);
    };
  }

  /** Drops the messages received so far. */
  forgets(): Step {
    return async (client) => {
      await client.flush();
      this.#subscription!.received.length = 0;
    };
  }

  /** Returns the reply subject of a received message. -1: the last one. */
  reply(at = -1): string {
    return this.#taken.at(at)!.replyTo;
  }

  last(): Reply {
    return this.#taken.at(-1)!;
  }

  /** Publishes an answer to a received message. */
  replies(at: number, payload = '', headers?: string): Step {
    return async (client) => {
      client.publish(this.reply(at), payload, headers === undefined ? {} : { headers });
      await client.flush();
    };
  }

  /** Acks a received message, and waits for the empty confirmation. */
  confirms(at: number, payload = '+ACK'): Step {
    return async (client) => {
      const [answer] = await client.request(this.reply(at), payload);
      assert.equal(answer?.headers, '', `${payload} must be answered`);
      assert.equal(answer.payload, '');
    };
  }

  #assertIs(reply: Reply, wanted: string | RegExp, index: number): void {
    const place = `${this.subject} #${index + 1}`;
    if (typeof wanted === 'string') assert.equal(shown(reply), wanted, place);
    else assert.match(shown(reply), wanted, place);
  }

  async #take(count: number): Promise<Reply[]> {
    const { received } = this.#subscription!;
    await waitFor(`${count} messages on ${this.subject}`, () => {
      assert.ok(received.length >= count, `only these came: ${JSON.stringify(received.map(shown))}`);
      return true;
    });
    const replies = received.splice(0, count);
    this.#taken.push(...replies);
    return replies;
  }
}

/**
 * An ear for the answers to pull requests, with a new subject in each scenario. In a cluster, the requests that a scenario
 * leaves open may learn of its stream's deletion only when the next scenario has begun.
 */
export class Inbox extends Ear {
  readonly #name = this.subject;
  #openings = 0;

  override opens(): Step {
    return (client) => {
      this.subject = `${this.#name}.${++this.#openings}`;
      return super.opens()(client);
    };
  }
}

/** Sends a pull request to consumer `name` of stream C. The answers go to `ear`. */
export function pullsInto(ear: Ear, name: string, request: object | string): Step {
  return async (client) => {
    const body = typeof request === 'string' ? request : JSON.stringify(request);
    client.publish(`$JS.API.CONSUMER.MSG.NEXT.C.${name}`, body, { reply: ear.subject });
    await client.flush();
  };
}

/** Pulls messages from consumer `name` of stream C. With `ack`, acks each one and waits for the confirmation. */
export function takesFrom(name: string, count: number, ack?: string): Step {
  return async (client) => {
    const taken = await client.request(
      `$JS.API.CONSUMER.MSG.NEXT.C.${name}`,
      JSON.stringify({ batch: count, expires: EXPIRES_NS }),
      { isComplete: (received) => received.length >= count },
    );
    assert.equal(taken.filter(({ replyTo }) => replyTo.startsWith('$JS.ACK.')).length, count, `messages for ${name}`);
    if (ack === undefined) return;
    for (const { replyTo } of taken) {
      const [answer] = await client.request(replyTo, ack);
      assert.equal(answer && answer.headers + answer.payload, '', `${ack} to ${replyTo}`);
    }
  };
}

/** Calls the API, and expects this header in the answer. */
export function answersWithHeader(
  call: string,
  body: object,
  requestHeaders: string | undefined,
  header: RegExp,
): Step {
  return async (client) => {
    const [reply] = await client.request(`$JS.API.${call}`, JSON.stringify(body), { headers: requestHeaders });
    assert.match(reply?.headers ?? '', header, `${call}: ${reply?.payload ?? 'nothing'}`);
  };
}

/** Returns the body of a request to create a consumer of stream C. */
export const ofC = (config: object, more: object = {}): object => ({ stream_name: 'C', config, ...more });

/** Waits until the info of a consumer of stream C contains this. */
export function comesTo(name: string, expected: object): Step {
  return async (client) => {
    let failure: unknown;
    const looksRight = async (): Promise<boolean> => {
      try {
        await answers(`CONSUMER.INFO.C.${name}`, '', expected)(client);
        return true;
      } catch (error) {
        failure = error;
        return false;
      }
    };
    await waitFor(`consumer ${name} as expected`, looksRight).catch((error: unknown) => {
      throw (failure as Error | undefined) ?? error;
    });
  };
}
