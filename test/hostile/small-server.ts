/** Runs a test against real servers with the smallest memory limit, and checks that they have kept to it. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { needsProc } from '../harness/needs-proc.ts';
import { type ServerOptions, type Servers, withServers } from '../harness/server-process.ts';

const LIMIT_BYTES = 256 * 2 ** 20;

export function withSmallServers(options: ServerOptions, use: (servers: Servers) => Promise<void>): Promise<void> {
  return withServers({ ...options, env: { MILLRACE_MEMORY_LIMIT: String(LIMIT_BYTES) } }, async (servers) => {
    await use(servers);
    for (const { name, isRunning, pid } of servers.nodes) {
      assert.ok(isRunning, `${name} has ended`);
      if (needsProc !== false) continue;
      const peakBytes = 1024 * Number(/VmHWM:\s+(\d+)/.exec(await readFile(`/proc/${pid}/status`, 'utf8'))![1]);
      assert.ok(peakBytes <= LIMIT_BYTES, `${name} took ${peakBytes} bytes`);
    }
  });
}
