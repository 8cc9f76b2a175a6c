/** The metric of contained errors, which every server has. */
import type { Runtime } from '../mod.ts';
import type { Meter } from './meter.ts';
import { counter } from './rows.ts';

export const internalErrorMetrics = {
  gantry_internal_errors_total: counter(
    'Unexpected exceptions that failed a request or postponed a message, while the server went on.',
  ),
} as const;

export function showInternalErrors(
  { internalErrors }: Pick<Runtime, 'internalErrors'>,
  metrics: Meter<typeof internalErrorMetrics>,
): void {
  metrics.gantry_internal_errors_total.observe(() => [{ labels: {}, value: internalErrors.count }]);
}
