/** The option of brokers and proxies for the fair shares of tenants. */
import { integer } from './options.ts';

export const shareOptions = {
  fairSharePercent: integer({
    fallback: 75,
    min: 0,
    max: 100,
    doc: 'While several tenants are active, they divide this much of the time of the event loop by their weights. Less keeps latencies lower, and more allows higher rates. 0 switches fair shares off. An option of Gantry.',
  }),
  fairShareDelayFactor: integer({
    fallback: 100,
    min: 0,
    max: 1000,
    doc: 'A tenant that stays above its share pays this many times for long steps that delay tenants within theirs. More keeps their latencies lower, and less allows it a higher rate. An option of Gantry.',
  }),
};
