/** Logs who asked for a change and who was refused, and counts the refusals. */
import { counter, type Meter } from '../../runtime/metrics/mod.ts';
import type { Clock, Facts, Log } from '../../runtime/mod.ts';

export const accessMetrics = {
  gantry_access_refusals_total: counter(
    'Requests that failed `authentication` or `authorization`. With `accessLogOnly` they are counted and served.',
    ['check'],
  ),
} as const;

/** Creates the series with the value 0, so that Prometheus sees the first refusal as an increase. */
export function showAccessMetrics(metrics: Meter<typeof accessMetrics>): void {
  for (const check of ['authentication', 'authorization']) {
    metrics.gantry_access_refusals_total.labelled({ check });
  }
}

export interface AuditParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Meter<typeof accessMetrics>;
}

/** Limits the logged refusals, so that an unauthenticated caller cannot fill the disk. */
const REFUSALS_A_SECOND_MAX = 20;

export class Audit {
  readonly #parts: AuditParts;
  #second = -1;
  #lines = 0;
  #leftOut = 0;

  constructor(parts: AuditParts) {
    this.#parts = parts;
  }

  noteChange(facts: Facts): void {
    this.#parts.log.info('Allowed a change', { audit: true, ...facts });
  }

  noteRefusal(check: 'authentication' | 'authorization', isServed: boolean, facts: Facts): void {
    const { clock, log, metrics } = this.#parts;
    metrics.gantry_access_refusals_total.labelled({ check }).add(1);
    const second = Math.floor(clock.monotonicMs() / 1000);
    if (second !== this.#second) {
      this.#second = second;
      this.#lines = 0;
    }
    if (++this.#lines > REFUSALS_A_SECOND_MAX) {
      this.#leftOut++;
      return;
    }
    const leftOut = this.#leftOut > 0 ? { leftOut: this.#leftOut } : {};
    this.#leftOut = 0;
    const sentence = isServed ? 'Would refuse a request' : 'Refused a request';
    log.warn(sentence, { audit: true, check, ...facts, ...leftOut });
  }
}
