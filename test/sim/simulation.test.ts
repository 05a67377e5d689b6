/** Tests a random run with clients, and that its seed replays exactly. */
import { testReplay } from './runs.ts';

testReplay('clients');
