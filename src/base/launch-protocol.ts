/**
 * The messages between the launcher and a server that it has started: lines of JSON on the server's standard input and
 * output. Only the parent process holds these pipes, so no client, flag or configuration file can make such a call.
 *
 * The launcher sends a `Launch`, and the server reads its configuration and sends a `Notice`. `Request`s follow, and
 * each gets a `Reply` once the server is ready.
 */

/** The launcher sets it to its own process id. A server listens to its input only if that is its parent's. */
export const LAUNCHER_VARIABLE = 'MILLRACE_LAUNCHER';

export const LOOPBACK = '127.0.0.1';
export const LOCAL_CLUSTER = 'local';

/** A listener that the configuration may have. */
export interface OptionalListener {
  /** True opens it, false closes it, and undefined leaves that to the configuration. */
  readonly isWanted: boolean | undefined;
  /** The port if it is wanted, or if the configured one can't be used. */
  readonly port: number;
}

/** Undefined: the node has no such listener. */
export interface NodePorts {
  readonly client: number;
  readonly cluster: number | undefined;
  readonly monitoring: number | undefined;
  readonly mqtt: OptionalListener;
  readonly websocket: OptionalListener;
  readonly leafnode: OptionalListener;
}

/** The launcher imposes these settings on a node, whatever its configuration says. */
export interface LaunchSettings {
  readonly name: string;
  /** Whether this is a single server, or the first node of a cluster. */
  readonly isFirst: boolean;
  readonly isolate: boolean;
  readonly ports: NodePorts;
  /** The cluster ports of all nodes. */
  readonly routes: readonly number[];
  /** The launcher's temporary folder. The node writes its ports file there, once all its listeners are open. */
  readonly folder: string;
  readonly storeDir: string;
  /** The file to load, which includes the next two. */
  readonly file: string;
  /** The user's configuration for all nodes, and for this one alone. */
  readonly sharedFile: string | undefined;
  readonly ownFile: string | undefined;
}

export interface Launch {
  readonly settings: LaunchSettings;
  readonly skippedMs: number;
  /** The cluster ports of the nodes from which this one is cut off. Undefined: its links need no relays. */
  readonly cutOff: readonly number[] | undefined;
}

export interface TimeQuestion {
  /** How far the node's time is to be ahead of the system clock. */
  readonly skippedMs: number;
  /** The other nodes that this one can reach. */
  readonly peers: readonly string[];
  /** False if the launcher has asked just before, for the same time. */
  readonly isFirst: boolean;
  /** True holds the node's time, until a question says otherwise. Only then does the node wait for workers. */
  readonly isHeld: boolean;
  /** Undefined: workers are ignored. */
  readonly workers: WorkerQuestion | undefined;
}

export interface WorkerQuestion {
  /** How long to wait for the next answer to the deliveries that are out. */
  readonly timeoutMs: number;
  /** False: the wait gets shorter for workers that have let it pass. */
  readonly isFixed: boolean;
  /** When this number changes, the messages that the streams have then become the backlog. */
  readonly generation: number;
}

/** `idle`: no delivery had to be waited for. `backlog`: one was of a message of the backlog, for the first time. */
export type WorkerReport = 'idle' | 'busy' | 'backlog';

export interface TimeReport {
  /** Time until the node's next deadline. Undefined: it has none. */
  readonly dueInMs: number | undefined;
  /** A stream whose due work is not done yet, or that has no leader yet. */
  readonly awaited: string | undefined;
  /** True if no consumer has delivered anything since the last report. */
  readonly isQuiet: boolean;
  readonly workers: WorkerReport;
  /** By how much the present hold has set the node's time back. */
  readonly heldMs: number;
}

/** The question and the answer of each call. */
export interface LaunchCalls {
  /** Sets the node's time, and lets what is due happen. */
  setTime: [TimeQuestion, TimeReport];
  /** See `Launch.cutOff`. */
  cutOff: [readonly number[], null];
  dropClients: [null, null];
  /** Answers with the reason if the node refuses the configuration. */
  reload: [LaunchSettings, string | null];
  /** Deletes all streams if the node leads the cluster. It declines if the MQTT broker has state in memory. */
  empty: [null, 'empty' | 'notYet' | 'needsRestart'];
}

export type CallName = keyof LaunchCalls;
export type Question<Name extends CallName> = LaunchCalls[Name][0];
export type Answer<Name extends CallName> = LaunchCalls[Name][1];

export interface Request<Name extends CallName = CallName> {
  readonly id: number;
  readonly name: Name;
  readonly question: Question<Name>;
}

export interface Reply {
  readonly id: number;
  readonly answer: Answer<CallName>;
}

export type Notice =
  /** When the server has read its configuration, at its start or for a reload: the other machines that it will dial. */
  | { readonly dials: readonly string[] }
  /** When it has changed: the number of NATS clients that are logged in. */
  | { readonly clients: number };
