/** The metrics of kept dead letters. */
import { gauge } from '../../../runtime/metrics/mod.ts';

export const deadLetterMetrics = {
  gantry_dead_letters_waiting: gauge(
    'Dead letters that nobody has resent or consumed. Only the master shows it. Of the letters after the oldest one that waits, only 63 are checked.',
    ['consumer_group'],
  ),
};
