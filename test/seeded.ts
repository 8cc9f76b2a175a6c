/** Gives every property the same inputs in each run with the same seed. */
import { configureGlobal } from 'fast-check';
import { byForm, firstSeed } from './form.ts';

configureGlobal({ seed: firstSeed, numRuns: byForm({ quick: 100, gate: 100, long: 1000 }) });
