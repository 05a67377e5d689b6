/**
 * Demonstrates that acknowledged messages survive: with three nodes and a replicated stream, it kills the stream's
 * leader several times while messages are published, then reads and compares all messages. Exits with 1 if an
 * acknowledged message is lost or stored twice.
 *
 * `--server <path>` runs it against another executable with the same flags.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect, type JetStreamManager, type NatsConnection } from 'nats';
import { startCluster } from '../src/launcher/index.ts';
import { buildIfChanged } from './build-if-changed.ts';
import { AcknowledgedPublisher, type PublishReport } from './acknowledged-publisher.ts';
import { Progress } from './progress.ts';
import { refuseUnsupportedSystem } from './supported-system.ts';
import { exitWithUsageIfAsked } from './usage.ts';

exitWithUsageIfAsked(import.meta.filename);

refuseUnsupportedSystem();

const NODES = 3;
const MESSAGES = 200_000;
const STREAM = 'DEMO';
const SUBJECTS = 10;
/** Planned number of messages. A slow machine publishes fewer, which the report mentions. */
const PUBLISH_TIME_LIMIT_MS = 60_000;
/** The current leader is killed after these shares of the messages, or of the time. */
const KILL_AT = [0.25, 0.6];
/** Time until a killed node is started again. */
const DOWN_MS = 2000;
const READY_TIMEOUT_MS = 180_000;
/** Time limit for the next message while reading the stream. */
const READ_SILENCE_MS = 60_000;
const READ_BATCH = 2000;

const { values } = parseArgs({ options: { server: { type: 'string' } } });

await buildIfChanged(console.log);
console.log(`Starting ${NODES} nodes ...`);
const cluster = await startCluster({
  nodes: NODES,
  executable: values.server,
  timeoutMs: READY_TIMEOUT_MS,
  log: (line, name) => {
    // The other nodes log errors about the killed node, which are expected here.
    if (line.includes('[FTL]')) console.error(`${name} | ${line}`);
  },
});
process.exit(await demo().finally(() => cluster.stop()));

async function demo(): Promise<number> {
  const connection = await connect({
    servers: cluster.urls,
    maxReconnectAttempts: -1,
    reconnectTimeWait: 100,
  });
  const manager = await connection.jetstreamManager();
  await manager.streams.add({
    name: STREAM,
    subjects: ['demo.*'],
    num_replicas: NODES,
    // Longer than the run, so that every repeated message is recognised as a duplicate.
    duplicate_window: 30 * 60 * 1e9,
  });
  const published = await publishAndKill(connection);
  const seen = await readBack(connection, manager);
  await connection.close();
  return judge(published, seen);
}

interface Published {
  readonly report: PublishReport;
  /** 1 for each message that was acknowledged. */
  readonly acked: Uint8Array;
  /** Number of killed leaders. */
  readonly killed: number;
}

async function publishAndKill(connection: NatsConnection): Promise<Published> {
  const progress = new Progress('Publishing', MESSAGES);
  const killings: Promise<void>[] = [];
  const beganMs = performance.now();
  const isDue = (acknowledged: number): boolean => {
    const share = KILL_AT[killings.length];
    if (share === undefined) return false;
    return acknowledged >= share * MESSAGES || performance.now() - beganMs >= share * PUBLISH_TIME_LIMIT_MS;
  };
  const publisher = new AcknowledgedPublisher(connection.jetstream(), {
    count: MESSAGES,
    subject: (index) => `demo.${index % SUBJECTS}`,
    onProgress: (acknowledged) => {
      progress.update(acknowledged);
      if (isDue(acknowledged)) killings.push(killLeader(progress));
    },
    timeLimitMs: PUBLISH_TIME_LIMIT_MS,
  });
  const report = await publisher.run();
  await Promise.all(killings);
  progress.finish();
  return { report, acked: publisher.acked, killed: killings.length };
}

/** Kills the process of the stream's leader, and starts it again after a pause. */
async function killLeader(progress: Progress): Promise<void> {
  const leader = await cluster.leaderOf(STREAM);
  await leader.kill();
  progress.note(`kill -9 ${leader.name}, the leader of the stream`);
  await delay(DOWN_MS);
  await leader.start();
  progress.note(`${leader.name} started again`);
}

/** Counts how often each message is in the stream. */
async function readBack(connection: NatsConnection, manager: JetStreamManager): Promise<Uint8Array> {
  const { state } = await manager.streams.info(STREAM);
  const progress = new Progress('Reading back', state.messages);
  const seen = new Uint8Array(MESSAGES);
  const consumer = await connection.jetstream().consumers.get(STREAM);
  const messages = await consumer.consume({ max_messages: READ_BATCH });
  const giveUp = setTimeout(() => {
    messages.stop();
  }, READ_SILENCE_MS);
  let read = 0;
  for await (const message of messages) {
    giveUp.refresh();
    const index = Number(message.string());
    seen[index] = (seen[index] ?? 0) + 1;
    read += 1;
    progress.update(read);
    if (message.info.pending === 0) break;
  }
  clearTimeout(giveUp);
  progress.finish();
  return seen;
}

function judge({ report, acked, killed }: Published, seen: Uint8Array): number {
  let read = 0;
  let lost = 0;
  let duplicated = 0;
  for (const [index, times] of seen.entries()) {
    read += times;
    if (times === 0 && acked[index] === 1) lost += 1;
    if (times > 1) duplicated += times - 1;
  }
  console.log(`
acknowledged   ${report.acknowledged} of ${report.published} (${report.retries} sent again)
read           ${read}
lost           ${lost}
duplicated     ${duplicated}
longest pause  ${Math.round(report.longestPauseMs)} ms between two acknowledgements, ${killed} leaders killed`);
  const complete = report.acknowledged === report.published;
  if (!complete) console.error('Not every message was acknowledged.');
  return complete && lost === 0 && duplicated === 0 ? 0 : 1;
}
