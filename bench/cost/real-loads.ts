/** Puts load on the two real parts that the simulator replaces: a gRPC link, and the batch log with LevelDB. */
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { FRAME } from '../../src/cluster/links.ts';
import { Outbox } from '../../src/cluster/outbox.ts';
import type { Outlet } from '../../src/cluster/transport/endpoint.ts';
import { GrpcEndpoint } from '../../src/cluster/transport/grpc-endpoint.ts';
import { decodePacket } from '../../src/cluster/wire/packet.ts';
import { encodeNodes } from '../../src/cluster/wire/link-frames.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { openNodeStorage } from '../../src/storage/index.ts';
import { entryKey } from '../../src/storage/keys.ts';
import { describe } from '../../test/cluster-unit/link-harness.ts';
import type { Load } from '../../test/cost/simulated-loads.ts';
import { temporaryDirectory } from '../../test/harness/temporary-directory.ts';
import { ManualRuntime } from '../../test/harness/manual-runtime.ts';

/** A message of the simulated load, as a log entry or a frame. */
const BODY = Buffer.alloc(640, 'x');
const GROUPS = 10;
const NAMES = { node: 'n1' as NodeId, clusterName: '', logger: silentLogger };

/** Frames that are sent and received in this process, one at a time. */
export const frames: Load = async (use) => {
  const runtime = new SystemRuntime();
  const listen = { host: '127.0.0.1', port: 0 };
  const [sender, receiver] = [0, 1].map(() => new GrpcEndpoint({ ...NAMES, listen, runtime }));
  let open: (outlet: Outlet) => void;
  const opened = new Promise<Outlet>((resolve) => (open = resolve));
  const port = await sender!.listen(listen.host, 0, {
    greeted: () => encodeNodes([]),
    attached: () => ({ welcome: describe('n1', ''), open, ended: () => undefined }),
  });
  let arrived = (): boolean => true;
  const hello = {
    from: describe('n2', ''),
    protocol: 2,
    oldestProtocol: 2,
    cluster: '',
    secret: '',
    to: '',
    link: 0,
    session: 1,
  };
  const intake = receiver!.attach(
    `${listen.host}:${port}`,
    { hello, prove: () => hello },
    { welcomed: () => undefined, packet: (packet) => decodePacket(packet, arrived), ended: () => undefined },
  );
  const outlet = await opened;
  const outbox = new Outbox(outlet.write.bind(outlet), runtime, Infinity);
  await use((count) => {
    return new Promise((resolve) => {
      let left = count;
      arrived = () => {
        if (left-- > 0) outbox.push(FRAME.raft, BODY, false);
        else resolve();
        return true;
      };
      arrived();
    });
  });
  intake.cancel();
  sender!.stop();
};

/** Synced writes of one entry each. The clock advances by a millisecond for each, so the index gathers equally many. */
export const writes: Load = async (use) => {
  const runtime = new ManualRuntime();
  const storage = await openNodeStorage({ ...NAMES, runtime, directory: temporaryDirectory('cost'), bootstrap: true });
  let written = 0;
  await use(async (count) => {
    for (const end = written + count; written < end; written++) {
      const batch = storage.begin();
      batch.put(entryKey((1 + (written % GROUPS)) as GroupId, (1 + written) as LogIndex), BODY, { isNew: true });
      await storage.commit(batch);
      runtime.advance(1);
    }
  });
  await storage.close();
};
