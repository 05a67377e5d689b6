/**
 * Public interface of leafnode/: connections to servers outside this cluster. Only loaded if they are configured.
 *
 * A link starts in accepting-stage.ts or soliciting-stage.ts, and continues in open-link.ts. A server that stops lets
 * both backlogs pass (link-ending.ts), ends its output, and reads until the other side ends too. A link that the other
 * server has given up handles only the input that it has read, because the rest would arrive after the next link's
 * messages.
 *
 * A reload, or a change to standby, closes a link at once and drops its input. Reading on would hold up the next link,
 * and lose new messages instead. Handling the held input in one go would overrun the readers for which the link had
 * paused.
 *
 * Two Millrace servers extend the protocol in ways that other servers ignore: see link-replacement.ts, link-pulse.ts
 * and stored-flag.ts. They also skip an oversized message, and keep the link open.
 */
import { loadCompress } from '../archive/index.ts';
import { LeafNodes, type LeafNodesParts } from './leaf-nodes.ts';

export type { RefusedLogin } from './accepting-stage.ts';
export type { LeafNetwork, LeafNodes, LinkWatcher } from './leaf-nodes.ts';
export type { OpenLink } from './open-link.ts';

/**
 * Resolves when the listener is ready. Connections to other servers are opened as these become available. @throws
 * errors of `listen`
 */
export async function startLeafNodes(parts: Omit<LeafNodesParts, 'compress'>): Promise<LeafNodes> {
  const { compression = 'off' } = parts.options.listener ?? {};
  const leafNodes = new LeafNodes({ ...parts, compress: compression === 'off' ? undefined : await loadCompress() });
  await leafNodes.start();
  return leafNodes;
}
