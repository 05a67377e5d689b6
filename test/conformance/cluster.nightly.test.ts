/** Runs the scenarios on a cluster. conformance.nightly.test.ts runs them on the server in TARGET. */
import { conformanceOf, target } from './run-scenarios.ts';

if (target === undefined) conformanceOf('conformance of a cluster', 3);
