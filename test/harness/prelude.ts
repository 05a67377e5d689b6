/** Runs before the code of each test file. */
import { watchCaughtBugs, watchSilentLogger } from './logged-exceptions.ts';

watchSilentLogger();
watchCaughtBugs();
