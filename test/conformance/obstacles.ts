/** Lists the scenarios that can't be played by some ways in, and why. */
import type { Scenario } from './scenario.ts';
import { isThroughImports, type Way } from './ways-in.ts';

export interface Obstacle {
  readonly on: 'links' | 'imports' | 'both';
  readonly why: string;
  /** Set if the reference server passes. Otherwise ways-in.nightly.test.ts confirms that it fails too. */
  readonly isOurs?: true;
  readonly titles: readonly string[];
}

const ACKS_WITHOUT_CONSUMER = [
  'messages acked by flow control can not be acked through their reply subject',
  'acks to a consumer without acks have no responder',
];

const OBSTACLES: readonly Obstacle[] = [
  {
    on: 'both',
    why: 'a link carries every call for its domain, and the status of an import names the imported subject',
    titles: ['a pull request for a missing consumer has no responder'],
  },
  {
    on: 'both',
    why: 'the audit names the link, or the importing account',
    titles: ['calls about consumers are audited, but not pull requests and resets'],
  },
  {
    on: 'links',
    why: 'the messages have left before the other side learns that their inbox is closed',
    titles: ['messages to a closed inbox are delivered again immediately'],
  },
  {
    on: 'links',
    why: 'it expects a server without a domain',
    titles: [
      'the longer subject acks as well, whatever comes behind',
      'a batch is stored by its commit, and not before',
    ],
  },
  {
    on: 'imports',
    why: 'a request through a service import is not exported again',
    titles: ['subscribers get the original subject'],
  },
  {
    on: 'both',
    isOurs: true,
    why: 'an ack without a time may be meant for a stream of the same name elsewhere',
    titles: ['an ack whose sequence is no number is not answered; its time and the rest are not looked at'],
  },
  {
    on: 'links',
    isOurs: true,
    why: "a link clears the last digit of a start time's nanoseconds, which may be its own tag",
    titles: ['times in a configuration are returned as they were sent'],
  },
  {
    on: 'links',
    isOurs: true,
    why: 'we announce the subjects of acks for each stream, and not for each consumer',
    titles: [
      ...ACKS_WITHOUT_CONSUMER,
      'an ack with a wrong number of tokens has no responder',
      'flow-control answers have no responder if the consumer has no flow control',
    ],
  },
];

/**
 * Through imports, these fail if another node than the client's leads the stream. That node doesn't see the inbox behind
 * an import's reply subject, and refuses no ack that may be meant for a stream of the importing account.
 */
export const NEEDING_LOCAL_LEADER: ReadonlySet<string> = new Set([
  ...ACKS_WITHOUT_CONSUMER,
  'an ack with a wrong number of tokens has no responder',
  'if the inbox of a request has no subscriber, the next request is served',
]);

/** A decoy would rightly take part in these: by its advisories, or as a responder. */
const WITHOUT_DECOYS = new Set([
  ...ACKS_WITHOUT_CONSUMER,
  'advisories report the creation and deletion of consumers',
  'the subject of an advisory contains the non-ASCII name of the consumer',
]);

export function decoysFor({ title, streams }: Scenario): readonly string[] {
  return WITHOUT_DECOYS.has(title) ? [] : streams;
}

export function obstacleTo({ title }: Scenario, way: Way): Obstacle | undefined {
  const other = isThroughImports(way) ? 'links' : 'imports';
  return OBSTACLES.find(({ on, titles }) => on !== other && titles.includes(title));
}
