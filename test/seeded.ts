/** Gives every property the same inputs in each run with the same seed. */
import { configureGlobal } from 'fast-check';
import { firstSeed, runsOf } from './levels/level.ts';

configureGlobal({ seed: firstSeed, numRuns: runsOf(100) });
