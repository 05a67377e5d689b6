/** Owns the ports file, which says on which ports a server listens if it was told to choose any free ones. */
import { isAllInterfaces } from '../../base/platform/listen-host.ts';
import { writePortsFile } from '../cli/index.ts';
import type { ServerState } from './server-state.ts';

export interface FurtherPorts {
  /** Undefined: there is no such listener. */
  readonly cluster: number | undefined;
  readonly leafNodes: number | undefined;
}

export class PortsFile {
  readonly #program: string;
  #remove: (() => void) | undefined;

  constructor(program: string) {
    this.#program = program;
  }

  /**
   * Writes the file to the directory in the options, and removes an earlier one. Writes nothing if there is no such
   * option. @throws the error of the file system
   */
  write(state: ServerState, further: FurtherPorts): void {
    const { portsFileDir } = state.options;
    this.remove();
    if (portsFileDir === undefined) return;
    this.#remove = writePortsFile(portsFileDir, this.#program, listeningPorts(state, further));
  }

  remove(): void {
    this.#remove?.();
    this.#remove = undefined;
  }
}

function listeningPorts(
  { options, clientPort, monitoringPort, webSocketPort }: ServerState,
  further: FurtherPorts,
): Parameters<typeof writePortsFile>[2] {
  const { host, monitoring, cluster, webSocket, leafNodes } = options;
  return {
    nats: [url('nats', host, clientPort)],
    ...(monitoring !== undefined && {
      monitoring: [url(monitoring.secure ? 'https' : 'http', monitoring.host, monitoringPort)],
    }),
    ...(further.cluster !== undefined && { cluster: [url('nats', cluster!.host, further.cluster)] }),
    ...(webSocketPort !== undefined && {
      websocket: [url(webSocket!.tls ? 'wss' : 'ws', webSocket!.host, webSocketPort)],
    }),
    ...(leafNodes?.listener && { leafnodes: [url('nats', leafNodes.listener.host, further.leafNodes ?? 0)] }),
  };
}

function url(scheme: string, host: string, port: number): string {
  return `${scheme}://${isAllInterfaces(host) ? '127.0.0.1' : host}:${port}`;
}
