/** The command `consumer graph`, which draws live charts of a consumer's deliveries. */
import { command } from '../command.ts';
import { charts } from '../output/index.ts';
import { Rate, watch, WATCHING } from '../watching.ts';
import { consumerInfo, NAME, STREAM } from './configure.ts';

export const GRAPH = command({
  summary: 'Draw live charts of deliveries, outstanding acks and unprocessed messages',
  details: 'Runs until Ctrl-C unless --count is given.',
  parameters: { stream: STREAM, consumer: NAME, ...WATCHING },
  examples: ['consumer graph ORDERS worker'],
  run: async ({ stream, consumer, ...watching }, context) => {
    const api = await context.api();
    const series = { delivered: [] as number[], unacknowledged: [] as number[], pending: [] as number[] };
    const delivered = new Rate();
    const baseline = async (): Promise<number> =>
      delivered.next((await consumerInfo(api, stream, consumer)).delivered.consumer_seq);
    const look = async (): Promise<string> => {
      const info = await consumerInfo(api, stream, consumer);
      series.delivered.push(delivered.next(info.delivered.consumer_seq));
      series.unacknowledged.push(info.num_ack_pending);
      series.pending.push(info.num_pending);
      return charts(context.output, [
        [`Delivered by ${consumer} per second`, series.delivered],
        ['Outstanding acks', series.unacknowledged],
        ['Unprocessed', series.pending],
      ]);
    };
    await watch(watching, context, look, { baseline });
  },
});
