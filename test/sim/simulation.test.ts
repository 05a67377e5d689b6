/** Tests a short random run in which nodes lose power, and that its seed replays exactly. */
import { testReplay } from './runs.ts';

testReplay('clients', { workloads: ['pipelines'], fault: 'powerCut', durationMs: 1000 });
