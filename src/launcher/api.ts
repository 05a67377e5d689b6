/**
 * The types of `import … from 'millrace'`. The build ships this file as the package's declarations, so it has no
 * imports and no code.
 */
/// <reference lib="esnext.disposable" />

/**
 * Starts one server with JetStream on loopback, and resolves once it serves clients. Rejects with the server's own
 * message if it can't start. The server does not keep this process alive, and ends with it.
 */
export declare function startServer(options?: ServerOptions): Promise<Server>;

/** Like `startServer`, but starts the nodes `n1`, `n2` and so on as one cluster, and resolves once all are healthy. */
export declare function startCluster(options?: ClusterOptions): Promise<Cluster>;

/**
 * `true` opens a listener on a free port, and `false` closes that of the configuration. A number is the first node's
 * port, and the other nodes count up from it.
 */
export type Listener = boolean | number;

/** A path, or a `URL` that begins with `file:`. */
export type Path = string | { readonly href: string };

export interface NodeOptions {
  /**
   * Text of a configuration file. Its server name, store, log destination and addresses for clients, monitoring and the
   * cluster are replaced, and other listeners move to loopback. Without `isolate`, it still connects to other machines.
   */
  readonly config?: string | undefined;
  /** A configuration file, instead of `config`. */
  readonly configFile?: Path | undefined;
}

export interface ServerOptions extends NodeOptions {
  /** A store opens only under the name that made it. Default: `standalone`, which fits a server that had no name. */
  readonly name?: string | undefined;
  /**
   * Cuts every tie of the configuration to the outside, such as leaf remotes and resolvers, and gives all its listeners
   * free ports. Use it with any configuration from production.
   */
  readonly isolate?: boolean | undefined;
  /** Folder for data that is kept. In a cluster, each node has a subfolder. Default: a temporary folder. */
  readonly storeDir?: Path | undefined;
  /** The first node's port for clients. Default: free ports. */
  readonly port?: number | undefined;
  readonly mqtt?: Listener | undefined;
  readonly websocket?: Listener | undefined;
  /** HTTP for `/healthz`, `/metrics` and the console. Always on in a cluster. */
  readonly monitoring?: Listener | undefined;
  /** `true` prints the log to standard error, and a function gets each line. Default: the log is dropped. */
  readonly log?: boolean | ((line: string, nodeName: string) => void) | undefined;
  /** Further environment variables. Nodes inherit those of this process, except for `NODE_OPTIONS`. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** Time limit for a start, and for each other wait for the servers. Default: one minute. */
  readonly timeoutMs?: number | undefined;
  /** Path of another build of the server. */
  readonly executable?: Path | undefined;
}

export interface ClusterOptions extends Omit<ServerOptions, 'name'> {
  /** Their number, or for each a configuration that is read after the shared one. Default: 3. */
  readonly nodes?: number | readonly NodeOptions[] | undefined;
  /** The first node's port for the other nodes. Default: free ports. */
  readonly clusterPort?: number | undefined;
}

/** A server in a child process. It keeps its ports and data while it is down. */
export interface ServerNode {
  readonly name: string;
  /** For example `nats://127.0.0.1:20417`. */
  readonly url: string;
  /** Undefined, like the next three, if the node has no such listener. */
  readonly monitoringUrl: string | undefined;
  readonly mqttUrl: string | undefined;
  readonly websocketUrl: string | undefined;
  readonly leafnodeUrl: string | undefined;
  readonly storeDir: string;
  /** Undefined while the node is down. */
  readonly pid: number | undefined;
  readonly state: 'running' | 'frozen' | 'down';
  /** Ends the node as `SIGTERM` does: it hands over its leaderships and answers open requests first. */
  stop: () => Promise<void>;
  /** Ends the node as `kill -9` does. */
  kill: () => Promise<void>;
  /** Ends the node as `SIGUSR2` does: it tells its clients to leave, and gives them `lame_duck_grace_period` for it. */
  drain: () => Promise<void>;
  /** Closes the connections of all its clients. They may connect again at once. */
  dropClients: () => Promise<void>;
  /**
   * Replaces the node's own configuration, or without an argument reads its files again, as `SIGHUP` does. Rejects with
   * the server's reason if that keeps the old one.
   */
  reload: (config?: string) => Promise<void>;
  /** Suspends the node, whose connections stay open but silent, as if its machine hung. */
  freeze: () => void;
  resume: () => void;
  /** Starts the node again, and resolves once it has caught up. Without a majority, it only waits until it listens. */
  start: () => Promise<void>;
  /** Resolves when the node is down, with the reason, such as `signal SIGKILL`. Keeps this process alive until then. */
  ended: () => Promise<string>;
}

export interface AdvanceOptions {
  /**
   * How long the clock waits, in real time, for the next answer to a delivery. Use 0 for a worker that never answers.
   * Default: a second, and less each time that a consumer's workers let it pass. The servers' time is held meanwhile.
   */
  readonly workerTimeoutMs?: number | undefined;
}

/** A single server and a whole cluster both offer these members. */
export interface Launched extends AsyncDisposable {
  /**
   * Moves the time of streams and consumers ahead, by milliseconds or by a text such as `'90s'` or `'1d12h'`. Resolves
   * when all that was due has happened, in order. Connections, pull requests, logins and elections keep real time.
   */
  advanceTime: (duration: string | number, options?: AdvanceOptions) => Promise<void>;
  /** The time of streams and consumers: that of this process, plus all that was skipped, less the waits for workers. */
  now: () => Date;
  /**
   * Deletes all streams and buckets, and returns to real time. Clients stay connected, unless the nodes must start
   * afresh: because one is down, frozen or cut off, or because MQTT was used. Then it waits until they are back.
   */
  reset: () => Promise<void>;
}

export interface Server extends ServerNode, Launched {
  /**
   * Stops the server, frees its ports and removes its temporary store, as the end of `await using` does. With
   * `restartable`, it keeps them for `start()`.
   */
  stop: (options?: { readonly restartable?: boolean }) => Promise<void>;
}

export interface Cluster extends Launched {
  readonly nodes: readonly ServerNode[];
  /** The `url` of each node, for a client's `servers` option. */
  readonly urls: string[];
  /**
   * Resolves with the node that leads the stream or bucket, after an election if need be. `account` is needed only
   * if several accounts have a stream of this name. Rejects if no running node has the stream.
   */
  leaderOf: (stream: string, account?: string) => Promise<ServerNode>;
  /** Cuts `nodes` off from the others, as if packets were dropped. They still reach each other, and their clients. */
  partition: (nodes: readonly ServerNode[]) => Promise<void>;
  /** Ends all partitions, and resolves once the running nodes have caught up. */
  heal: () => Promise<void>;
  /** Like a node's `reload`, but for all nodes, and for the configuration that they share. */
  reload: (config?: string) => Promise<void>;
  /** Stops all nodes, frees their ports and removes their temporary stores, as the end of `await using` does. */
  stop: () => Promise<void>;
}
