/**
 * Fixes the random seed of property tests, so that a test only fails because of a change. PROPERTY_SEED=n uses another
 * seed.
 */
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) });

export default fc;
