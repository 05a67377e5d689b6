/** Runs a trial: a cluster starts, a load runs on it, faults strike, and checkers judge the result. */
import { inspect } from 'node:util';

const LOG_LINES = 30;
/** Lines that every start, every short-lived stream and every refused client causes, and frames of native stacks. */
const ROUTINE = /term=1 role=(leader|follower)|stream\.left|Healthcheck| - [cm]id:|^ *\d+: 0x/;

export interface Findings {
  /** Numbers that show how hard the trial was, and what clients noticed. */
  readonly figures?: Readonly<Record<string, number>>;
  /** For each promise, the cases in which it was broken. */
  readonly promises?: Readonly<Record<string, readonly string[]>>;
}

export interface Report extends Required<Findings> {
  readonly name: string;
}

/** The services that the parts of a trial get. */
export interface Rig {
  /** Prints a line of progress. */
  readonly say: (line: string) => void;
  /** Calls `release` when the trial ends, however it ends. The last one added runs first. */
  readonly atEnd: (release: () => unknown) => void;
}

export interface Cluster {
  readonly nodes: readonly { readonly name: string; log(): Promise<string> }[];
}

export type Load = object & {
  /** Stops the clients after the last fault, and gathers what the checkers need. */
  finish?(): Promise<unknown>;
};

export interface Parts<C extends Cluster, L extends Load, F extends Findings> {
  readonly cluster: ((rig: Rig) => Promise<C>) & Pick<Trial, 'settings'>;
  readonly load: (cluster: C, rig: Rig) => Promise<L>;
  /** Resolves after the last fault, with what the faults themselves have found. */
  readonly faults: (scene: { readonly cluster: C; readonly load: L }, rig: Rig) => Promise<F>;
  readonly checkers: readonly ((scene: {
    readonly cluster: NoInfer<C>;
    readonly load: NoInfer<L>;
    readonly faults: NoInfer<F>;
  }) => Findings | Promise<Findings>)[];
}

export interface Trial {
  readonly name: string;
  /** The namespaces that the run must enter for this trial. */
  readonly needs?: 'mounts' | 'pods' | undefined;
  /** The settings with which the trial starts local nodes. */
  readonly settings?: object | undefined;
  /** Never rejects: an error counts as a broken promise. */
  run(print?: (line: string) => void): Promise<Report>;
}

export function trial<C extends Cluster, L extends Load, F extends Findings>(
  parts: Pick<Trial, 'name' | 'needs'> & Parts<C, L, F>,
): Trial {
  const { name, needs, cluster } = parts;
  return { name, needs, settings: cluster.settings, run: (print = console.log) => run(name, parts, print) };
}

async function run<C extends Cluster, L extends Load, F extends Findings>(
  name: string,
  parts: Parts<C, L, F>,
  print: (line: string) => void,
): Promise<Report> {
  const beginMs = performance.now();
  const releases: (() => unknown)[] = [];
  const rig: Rig = {
    say: (line) => {
      print(`${name} ${((performance.now() - beginMs) / 1000).toFixed(1).padStart(6)} s  ${line}`);
    },
    atEnd: (release) => void releases.unshift(release),
  };
  const [figures, promises, errors] = [{}, {}, [] as string[]];
  const add = (findings: Findings): void => {
    Object.assign(figures, findings.figures);
    Object.assign(promises, findings.promises);
  };
  const guarded = async (step: () => unknown): Promise<void> => {
    try {
      await step();
    } catch (error) {
      errors.push(inspect(error));
    }
  };
  let nodes: Cluster['nodes'] = [];
  await guarded(async () => {
    const cluster = await parts.cluster(rig);
    nodes = cluster.nodes;
    const load = await parts.load(cluster, rig);
    const faults = await parts.faults({ cluster, load }, rig);
    add(faults);
    await load.finish?.();
    for (const checker of parts.checkers) add(await checker({ cluster, load, faults }));
  });
  if (errors.length > 0 || isBroken({ promises })) {
    for (const node of nodes) print(`--- ${node.name}\n${endOf(await node.log().catch(String))}`);
  }
  for (const release of releases) await guarded(release);
  return { name, figures, promises: { ...promises, 'the trial runs to its end': errors } };
}

export function isBroken({ promises = {} }: Findings): boolean {
  return Object.values(promises).some((cases) => cases.length > 0);
}

function endOf(log: string): string {
  const lines = log.split('\n').filter((line) => !ROUTINE.test(line));
  return lines.slice(-LOG_LINES).join('\n');
}
