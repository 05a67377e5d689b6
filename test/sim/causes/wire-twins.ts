/** A frame must arrive as it was sent. Raft takes a garbled one for a lost one, so it would only become slower. */
import { decodeRaft, encodeRaft } from '../../../src/cluster/wire/raft-frames.ts';
import type { NodeId } from '../../../src/base/brand.ts';
import type { RaftTransport } from '../../../src/raft/index.ts';
import type { History } from '../history.ts';

/** Appends and their replies are so frequent that a sample of them is enough. */
const APPENDS_PER_CHECK = 16;

export function withWireTwins(transport: RaftTransport, from: NodeId, history: History): RaftTransport {
  let appends = 0;
  return {
    ...transport,
    send(to, frame, link) {
      const isAppends = !('kind' in frame) && frame.every(({ message }) => message.kind.startsWith('append'));
      if (!isAppends || ++appends % APPENDS_PER_CHECK === 0) {
        const path = changedPart(frame, decodeRaft(encodeRaft(frame), { from, to }));
        history.check(
          path === undefined,
          () => `${from} sends ${'kind' in frame ? frame.kind : 'messages'}, whose ${path} arrives changed`,
        );
      }
      transport.send(to, frame, link);
    },
  };
}

function changedPart(sent: unknown, received: unknown): string | undefined {
  if (sent === received || sent === undefined) return undefined;
  if (typeof sent !== 'object' || typeof received !== 'object' || sent === null || received === null) return '';
  if (sent instanceof Uint8Array)
    return Buffer.compare(sent, Buffer.from(received as Uint8Array)) === 0 ? undefined : '';
  for (const [name, part] of Object.entries(sent)) {
    const path = changedPart(part, Reflect.get(received, name));
    if (path !== undefined) return `.${name}${path}`;
  }
  return undefined;
}
