/**
 * `npm run bench -- mqtt [options]`: MQTT with Millrace, beside the brokers that PEER=/path/to/nats-server and
 * MOSQUITTO=/usr/sbin/mosquitto name. Each run has fresh servers. The brokers alternate, and the table shows medians.
 *
 *     --cases A,B      one, hundred, qos1, reconnect, crowd; default: these. Also: reconnect-clean, retained, retained-one
 *     --runs 3         a broker that fails a case is not run again in it
 *     --devices 10000  a tenth of them publish in the case qos1
 *     --seconds 2      of each measured flow of messages
 *     --limit 45       seconds for all devices to connect
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { MILLRACE } from '../test/harness/server-process.ts';
import { median, sumOf } from './contest.ts';
import { type Broker, mosquitto, natsBroker, type StartBroker } from './mqtt-brokers.ts';
import { type Flow, runFlow, withDevices } from './mqtt-load.ts';

const FEW_DEVICES = 10;
/** Time for a broker to finish its writes and to free garbage, before its memory is read. */
const REST_MS = 5000;

const { values } = parseArgs({
  options: {
    cases: { type: 'string', default: 'one,hundred,qos1,reconnect,crowd' },
    runs: { type: 'string', default: '3' },
    devices: { type: 'string', default: '10000' },
    seconds: { type: 'string', default: '2' },
    limit: { type: 'string', default: '45' },
  },
});
const [runs, devices, seconds, limitSeconds] = (['runs', 'devices', 'seconds', 'limit'] as const).map((option) => {
  if (/^[1-9]\d*$/.test(values[option])) return Number(values[option]);
  throw new Error(`--${option} must be a whole number above 0, not "${values[option]}"`);
}) as [number, number, number, number];

interface Case {
  /** One for each figure that `measure` returns. */
  readonly rows: readonly string[];
  readonly measure: (start: StartBroker) => Promise<readonly number[]>;
}

async function withBroker<T>(starting: Promise<Broker>, use: (broker: Broker) => Promise<T>): Promise<T> {
  const broker = await starting;
  try {
    return await use(broker);
  } finally {
    await broker.servers.stop('SIGKILL');
  }
}

function flowCase(title: string, nodes: number, flow: Omit<Flow, 'seconds'>): Case {
  return {
    rows: [`${title}: deliveries/s`],
    measure: (start) =>
      withBroker(start(nodes), async ({ ports }) => [(await runFlow(ports, { ...flow, seconds })).rate]),
  };
}

function reconnectCase({ clean = false, retained = 0, nodes = 3 }): Case {
  const sessions = `${devices} ${clean ? 'clean' : 'persistent'} sessions reconnect, ${nodes} node(s): s`;
  return {
    rows: [sessions, `  processor s, with ${retained} retained messages each`, '  refused attempts'],
    measure: (start) =>
      withBroker(start(nodes), ({ servers, ports }) =>
        withDevices(ports, { count: devices, clean, retained, limitSeconds }, async (reconnect) => {
          const cpuSeconds = (): Promise<number> => sumOf(servers, (node) => node.cpuSeconds());
          const before = await cpuSeconds();
          const round = await reconnect();
          return [round.seconds, (await cpuSeconds()) - before, round.refused];
        }),
      ),
  };
}

/** Measures one node with `count` idle devices: its memory, and its processor time for a publish that none matches. */
function besideDevices(start: StartBroker, count: number): Promise<{ residentBytes: number; publishUs: number }> {
  const flow = { qos: 1, publishers: 1, subscribers: 1, inFlight: 100, warmSeconds: 0 } as const;
  return withBroker(start(1), ({ servers, ports }) =>
    withDevices(ports, { count, clean: false, limitSeconds }, async () => {
      if (count > FEW_DEVICES) await delay(REST_MS);
      const residentBytes = await servers.first.residentBytes();
      await runFlow(ports, { ...flow, seconds }); // Warms the broker up.
      const cpuSeconds = (): Promise<number> => sumOf(servers, (node) => node.cpuSeconds());
      const before = await cpuSeconds();
      const published = await runFlow(ports, { ...flow, seconds });
      return { residentBytes, publishUs: (((await cpuSeconds()) - before) * 1e6) / published.count };
    }),
  );
}

const crowdCase: Case = {
  rows: [
    'an idle device with two filters of QoS 1: resident KiB',
    `a QoS 1 publish beside ${FEW_DEVICES} sessions: processor µs`,
    `  beside ${devices} sessions`,
    '  ratio',
  ],
  measure: async (start) => {
    const many = await besideDevices(start, devices);
    const few = await besideDevices(start, FEW_DEVICES);
    const kibibytes = (many.residentBytes - few.residentBytes) / 1024 / (devices - FEW_DEVICES);
    return [kibibytes, few.publishUs, many.publishUs, many.publishUs / few.publishUs];
  },
};

const UNACKNOWLEDGED = { qos: 0, publishers: 1, inFlight: 1, warmSeconds: 1 } as const;
const publishers = Math.ceil(devices / 10);
const CASES: Readonly<Record<string, Case>> = {
  one: flowCase('QoS 0, one to one', 1, { ...UNACKNOWLEDGED, subscribers: 1 }),
  hundred: flowCase('QoS 0, one to 100', 1, { ...UNACKNOWLEDGED, subscribers: 100 }),
  qos1: flowCase(`QoS 1, ${publishers} to one, three nodes`, 3, {
    qos: 1,
    publishers,
    subscribers: 1,
    inFlight: 1,
    warmSeconds: 4,
  }),
  reconnect: reconnectCase({}),
  'reconnect-clean': reconnectCase({ clean: true }),
  retained: reconnectCase({ retained: 10 }),
  'retained-one': reconnectCase({ retained: 10, nodes: 1 }),
  crowd: crowdCase,
};

const { PEER, MOSQUITTO, ALWAYS = '1' } = process.env;
const BROKERS: (readonly [label: string, start: StartBroker])[] = [['millrace', natsBroker(MILLRACE)]];
if (PEER !== undefined) BROKERS.push(['peer', natsBroker(PEER)]);
if (PEER !== undefined && ALWAYS !== '0') BROKERS.push(['always', natsBroker(PEER, 'sync_interval: always')]);
if (MOSQUITTO !== undefined) BROKERS.push(['mosquitto', mosquitto(MOSQUITTO)]);

function printRow(cells: readonly string[]): void {
  console.log(cells.map((cell, at) => (at === 0 ? cell.padEnd(58) : cell.padStart(12))).join(''));
}

async function runCase({ rows, measure }: Case): Promise<void> {
  const results = BROKERS.map((): (readonly number[])[] => []);
  const failures = new Map<string, string>();
  for (let run = 0; run < runs; run++) {
    for (const [at, [label, start]] of BROKERS.entries()) {
      if (failures.has(label)) continue;
      await measure(start).then(
        (figures) => results[at]!.push(figures),
        (error: unknown) => failures.set(label, String(error).trim().split('\n').at(-1)!),
      );
    }
  }
  for (const [row, title] of rows.entries()) {
    const cells = BROKERS.map(([label], at) => {
      if (failures.has(label)) return 'failed';
      const figure = median(results[at]!.map((figures) => figures[row]!));
      return figure >= 100 ? figure.toFixed(0) : String(Number(figure.toPrecision(3)));
    });
    printRow([title, ...cells]);
  }
  for (const [label, why] of failures) console.log(`  ${label}: ${why}`);
  if (failures.has('millrace')) process.exitCode = 1;
}

const chosen = values.cases.split(',').map((name) => {
  const found = CASES[name];
  if (found === undefined) throw new Error(`the cases are ${Object.keys(CASES).join(', ')}, not "${name}"`);
  return found;
});
printRow(['', ...BROKERS.map(([label]) => label)]);
for (const each of chosen) await runCase(each);
