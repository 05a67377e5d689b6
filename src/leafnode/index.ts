/** Public interface of leafnode/: connections to servers outside this cluster. Only loaded if they are configured. */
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
