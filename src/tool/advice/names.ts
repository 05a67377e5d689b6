/** Advises the user when the name of a stream or consumer is unknown or already taken. */
import type { StreamInfo } from '@nats-io/jetstream';
import type { Context } from '../context.ts';
import { HOLDING_PREFIX, unfinishedOf, unfinishedText } from '../streams/unfinished-work.ts';
import { didYouMean } from '../suggestion.ts';
import type { Advice, Failure } from './adviser.ts';

export async function unknownStream({ input: { stream } }: Failure, context: Context): Promise<Advice> {
  if (typeof stream !== 'string') return undefined;
  const names = await (await context.api()).list<string>('STREAM.NAMES', 'streams');
  if (names.includes(stream)) return undefined;
  for (const name of names.filter((each) => each.startsWith(HOLDING_PREFIX))) {
    const { config } = await (await context.api()).request<StreamInfo>(`STREAM.INFO.${name}`);
    const unfinished = unfinishedOf(config);
    if (unfinished?.work === 'restore' && unfinished.stream === stream) return unfinishedText(config);
  }
  return `No stream is called ${stream}${didYouMean(stream, names) || '. List them with: millrace stream ls'}`;
}

export async function unknownConsumer({ input: { stream, consumer } }: Failure, context: Context): Promise<Advice> {
  if (typeof stream !== 'string' || typeof consumer !== 'string') return undefined;
  const names = await (await context.api()).list<string>(`CONSUMER.NAMES.${stream}`, 'consumers');
  if (names.includes(consumer)) return undefined;
  const remedy = didYouMean(consumer, names) || `. List them with: millrace consumer ls ${stream}`;
  return `${stream} has no consumer ${consumer}${remedy}`;
}

export function streamExists({ input, config: { name } }: Failure): Advice {
  if (typeof name !== 'string' || 'bucket' in input) return undefined;
  return `Choose another name, or change the existing stream with: millrace stream edit ${name}`;
}

export function consumerExists({ input: { stream }, config: { name } }: Failure): Advice {
  if (typeof stream !== 'string' || typeof name !== 'string') return undefined;
  return `Choose another name, or change the existing consumer with: millrace consumer edit ${stream} ${name}`;
}
