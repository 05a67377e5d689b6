/** Owns loading the code of leaf links, which only a server with a `leafnodes` block needs. */

let code: Promise<typeof import('../../leafnode/index.ts')> | undefined;

/** See `loadMqtt`. */
export function loadLeafNodes(): NonNullable<typeof code> {
  return (code ??= import('../../leafnode/index.ts'));
}
