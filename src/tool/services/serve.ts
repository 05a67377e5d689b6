/** The command `service serve`, which runs an echo service for testing clients. */
import { command } from '../command.ts';
import { onInterruption } from '../context.ts';
import { UsageError } from '../failure.ts';
import { printMessage } from '../output/index.ts';
import { argument, count, flag, pairs, text, withDefault } from '../parameters/index.ts';
import { ServiceInstance } from './instance.ts';

export const SERVE = command({
  summary: 'Run an echo service for testing clients',
  details: `Requests go to NAME.echo. Several instances share them. The answer has the headers of the request, Handler with the id of
the instance, and Subject. Runs until Ctrl-C unless --count is given.`,
  parameters: {
    name: argument('NAME', 'Name of the service: letters, digits, _ and -'),
    header: pairs('Header of the answers', ':', { short: 'H' }),
    description: withDefault(text('Description'), 'Echo service of the command line'),
    version: withDefault(text('Version', { placeholder: 'X.Y.Z' }), '1.0.0'),
    count: count('Stop after this many requests', { short: 'n' }),
    quiet: flag('Do not print the requests', { short: 'q' }),
  },
  examples: ['service serve shop', 'service serve shop --header "Region: eu"'],
  run: async ({ name, header = [], description, version, count: limit, quiet }, context) => {
    if (!/^[\w-]+$/.test(name)) throw new UsageError(`"${name}" is not the name of a service`);
    if (!/^\d+\.\d+\.\d+([-+][\w.+-]+)?$/.test(version))
      throw new UsageError(`"${version}" is not a version such as 1.0.0`);
    if (limit === undefined) context.output.whenClosed = 'end';
    const signal = context.untilInterrupted();
    const connection = await context.connect({ reconnects: true });
    const { headers: noHeaders } = await import('@nats-io/transport-node');
    const subject = `${name}.echo`;
    const instance = new ServiceInstance(connection, { name, description, version, endpoint: 'echo', subject });
    await connection.flush();
    context.note(`Answering on ${subject} as instance ${instance.id}`);
    onInterruption(signal, () => {
      instance.stop();
    });
    let answered = 0;
    for await (const request of instance.requests()) {
      answered += 1;
      if (!quiet) await printMessage(context.output, request, 'full', answered);
      const headers = noHeaders();
      for (const [key, values] of request.headers ?? []) for (const value of values) headers.append(key, value);
      headers.set('Handler', instance.id);
      headers.set('Subject', request.subject);
      for (const [key, value] of header) headers.set(key, value);
      request.respond(request.data, { headers });
      if (answered === limit) instance.stop();
    }
    // After Ctrl-C the server may be gone.
    if (!signal.aborted) await connection.flush();
  },
});
