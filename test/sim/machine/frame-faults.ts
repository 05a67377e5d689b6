/**
 * Loses, duplicates and reorders Raft's frames. The simulated network does none of that within a connection, and breaks
 * links too rarely to show that Raft copes with it.
 */
import type { RaftFrame, RaftTransport } from '../../../src/raft/index.ts';
import type { Process } from './process.ts';

export interface SentFrame {
  /** The IP address of the sender's machine. */
  readonly fromHost: string;
  readonly to: string;
  readonly frame: RaftFrame;
}

export interface FrameFaults {
  /** Chooses frames that are lost, whatever the other fields say. */
  isLost: ((sent: SentFrame) => boolean) | undefined;
  /** The node whose incoming frames are affected. Undefined: all nodes. */
  receiver: string | undefined;
  lossChance: number;
  duplicateChance: number;
  /** Each copy of a frame waits up to this long before it is sent. 0: frames are sent at once, and the chances don't apply. */
  maxDelayMs: number;
}

export const NO_FRAME_FAULTS: Readonly<FrameFaults> = {
  isLost: undefined,
  receiver: undefined,
  lossChance: 0,
  duplicateChance: 0,
  maxDelayMs: 0,
};

/** `faults` may change at any time. */
export function withFrameFaults(transport: RaftTransport, faults: FrameFaults, process: Process): RaftTransport {
  const sendLater: RaftTransport['send'] = (to, frame, link) => {
    // The host reuses its list of messages.
    const copy = 'kind' in frame ? frame : [...frame];
    process.after(faults.maxDelayMs * process.random(), () => {
      transport.send(to, copy, link);
    });
  };
  return {
    ...transport,
    send(to, frame, link) {
      if (faults.isLost?.({ fromHost: process.host, to, frame })) return;
      if (faults.maxDelayMs === 0 || to !== (faults.receiver ?? to)) transport.send(to, frame, link);
      else if (process.random() >= faults.lossChance) {
        sendLater(to, frame, link);
        if (process.random() < faults.duplicateChance) sendLater(to, frame, link);
      }
    },
  };
}
