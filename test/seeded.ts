/** Gives every property the same inputs in each run. `SEED=n` tries others. */
import { configureGlobal } from 'fast-check';

configureGlobal({ seed: Number(process.env['SEED'] ?? 1) });
