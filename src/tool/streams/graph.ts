/** The command `stream graph`, which draws live charts of a stream's messages. */
import { command } from '../command.ts';
import { charts } from '../output/index.ts';
import { Rate, watch, WATCHING } from '../watching.ts';
import { NAME, streamInfo } from './configure.ts';

export const GRAPH = command({
  summary: 'Draw live charts of stored and removed messages',
  details: 'Runs until Ctrl-C unless --count is given.',
  parameters: { stream: NAME, ...WATCHING },
  examples: ['stream graph ORDERS', 'stream graph ORDERS --count 10 --interval 5s'],
  run: async ({ stream, ...watching }, context) => {
    const api = await context.api();
    const series = { messages: [] as number[], stored: [] as number[], removed: [] as number[] };
    const [stored, removed] = [new Rate(), new Rate()];
    const baseline = async (): Promise<void> => {
      const { state } = await streamInfo(api, stream);
      stored.next(state.last_seq);
      removed.next(state.last_seq - state.messages);
    };
    const look = async (): Promise<string> => {
      const { state } = await streamInfo(api, stream);
      series.messages.push(state.messages);
      series.stored.push(stored.next(state.last_seq));
      series.removed.push(removed.next(state.last_seq - state.messages));
      return charts(context.output, [
        [`Messages of ${stream}`, series.messages],
        ['Stored per second', series.stored],
        ['Removed per second', series.removed],
      ]);
    };
    await watch(watching, context, look, { baseline });
  },
});
