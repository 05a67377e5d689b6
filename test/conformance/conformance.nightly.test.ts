/** Runs the scenarios on a single server, or on the server in TARGET. */
import { conformanceOf, target } from './run-scenarios.ts';

conformanceOf(`conformance of ${target ?? 'a single server'}`, 1);
