/**
 * Runs a server for the launcher, and answers the launcher's calls (base/launch-protocol.ts). No other server loads
 * this folder, and none gets a runtime whose time can be moved.
 */
import { createInterface } from 'node:readline';
import { ignoreLostLeadership } from '../../base/errors.ts';
import type { Answer, CallName, Launch, Notice, Question, Reply, Request } from '../../base/launch-protocol.ts';
import { MQTT_SESSIONS_STREAM } from '../../base/api/mqtt-session-api.ts';
import { SkippingRuntime } from '../../base/runtime.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { ConfigError, emptyOverrides, type LoadedOptions, loadOptions, otherMachines } from '../../config/index.ts';
import type { ConnectionReport, FrontEnd } from '../../server/index.ts';
import { systemMachine } from '../assembly/machine.ts';
import { programName } from '../cli/version.ts';
import { run } from '../run.ts';
import { RelayedPeers } from './relayed-peers.ts';
import { TimeSkipper } from './time-skipper.ts';

type Handlers = { readonly [Name in CallName]: (question: Question<Name>) => Answer<Name> | Promise<Answer<Name>> };

export async function runLaunched(): Promise<void> {
  // If the launcher is gone, its guard is about to end this process.
  process.stdout.on('error', () => undefined);
  const input = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const first = await input.next();
  if (first.done === true) return;
  const handlers = await start(JSON.parse(first.value) as Launch);
  for await (const line of input) void answer(handlers, JSON.parse(line) as Request);
}

async function start(launch: Launch): Promise<Handlers> {
  let { settings } = launch;
  const load = (): LoadedOptions => {
    const loaded = loadOptions({ file: settings.file, flags: emptyOverrides(), env: process.env, launch: settings });
    send({ dials: otherMachines(loaded.options) });
    return loaded;
  };
  const program = programName(process.argv[1]);
  const { options, warnings, advice } = loadOrExit(load, program);
  const runtime = new SkippingRuntime();
  runtime.skippedMs = launch.skippedMs;
  const peers = await RelayedPeers.open(launch);
  const server = await run(
    { kind: 'run', program, options, warnings: [...warnings, ...advice], reload: load },
    { ...systemMachine(), runtime, peers },
  );
  const { frontEnd, node, mqtt } = server.controlled;
  const skipper = new TimeSkipper(runtime, node, mqtt?.broker);
  reportClients(frontEnd);
  return {
    setTime: (question) => skipper.setTime(question),
    cutOff: (ports) => {
      peers.cutOff(ports);
      return null;
    },
    dropClients: () => {
      for (const connection of [...frontEnd.connections()]) connection.close('Kicked');
      return null;
    },
    reload: (changed) => {
      const before = settings;
      settings = changed;
      const refusal = server.reload();
      if (refusal !== undefined) settings = before;
      return refusal ?? null;
    },
    empty: () => (node === undefined || options.jetStream === undefined ? 'empty' : empty(node.cluster)),
  };
}

function reportClients(frontEnd: FrontEnd): void {
  const clients = new Set<number>();
  const connected = ({ clientType, connectionId }: ConnectionReport): void => {
    if (clientType !== 'mqtt') send({ clients: clients.add(connectionId).size });
  };
  for (const client of frontEnd.connections()) if (client.identity !== undefined) connected(client.report());
  frontEnd.watchConnections({
    connected,
    disconnected: ({ connectionId, reason }) => {
      // A stopping server closes its clients, but they still count, because they will reconnect.
      if (reason !== 'Server Shutdown' && clients.delete(connectionId)) send({ clients: clients.size });
    },
  });
}

function loadOrExit(load: () => LoadedOptions, program: string): LoadedOptions {
  try {
    return load();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`${program}: ${error.message}\n`);
    return process.exit(1);
  }
}

async function answer<Name extends CallName>(handlers: Handlers, request: Request<Name>): Promise<void> {
  send({ id: request.id, answer: await handlers[request.name](request.question) });
}

function send(message: Notice | Reply): void {
  process.stdout.write(`${JSON.stringify(message)}\n`);
}

/** See `LaunchCalls.empty`. */
async function empty(cluster: ClusterNode): Promise<Answer<'empty'>> {
  const { catalogue, meta } = cluster;
  await cluster.catalogueIsCurrent();
  const streams = catalogue.accounts().flatMap((account) => catalogue.streams(account));
  if (streams.some(({ name }) => name === MQTT_SESSIONS_STREAM)) return 'needsRestart';
  if (streams.length === 0) return 'empty';
  if (meta.status?.role === 'leader') {
    const deletions = streams.map(({ account, name }) => meta.writer.change({ kind: 'deleteStream', account, name }));
    await Promise.all(deletions).catch(ignoreLostLeadership);
  }
  return catalogue.accounts().every((account) => catalogue.streams(account).length === 0) ? 'empty' : 'notYet';
}
