/** Implements store-devices.ts for a real machine, with the operating system's files and LevelDB. */
import { systemFiles } from '../base/platform/system-files.ts';
import { LevelDisk } from './log/level-disk.ts';
import type { StoreDevices } from './store-devices.ts';

/** Threads of Node's pool. The executable sets the variable; without it there are four. */
const POOL_THREADS = Number(process.env['UV_THREADPOOL_SIZE']) || 4;
/** The other threads are left for writes, and for what a stalled disk must not stop: log lines, DNS and zlib. */
const READS_AT_ONCE = Math.ceil(POOL_THREADS / 2);

export const systemDevices: StoreDevices = { files: systemFiles, indexes: LevelDisk, readsAtOnce: READS_AT_ONCE };
