/** Owns the devices of a real store: the files of the operating system, and LevelDB. */
import { systemFiles } from '../base/platform/system-files.ts';
import { LevelDisk } from './log/level-disk.ts';
import type { StoreDevices } from './store-devices.ts';

export const systemDevices: StoreDevices = { files: systemFiles, indexes: LevelDisk };
