/** The metrics of light queues and lite topics. */
import { gauge } from '../../../runtime/metrics/mod.ts';

export const liteMetrics = {
  gantry_light_queues: gauge('Number of light queues, lite topics included.'),
  gantry_lite_subscriptions: gauge('Subscriptions to lite topics, of all clients together.'),
};
