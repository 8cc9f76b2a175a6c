/** Counts and logs what a server refuses at a limit. */
import { counter, type Meter } from '../../../runtime/metrics/mod.ts';
import {
  type Clock,
  type Facts,
  Overload,
  type Runtime,
  SampledWarning,
} from '../../../runtime/mod.ts';

export const refusalMetrics = {
  gantry_limit_refusals_total: counter(
    'Requests, clients and connections that were refused at a limit, except for those in `gantry_remoting_dropped_total`.',
    ['limit'],
  ),
} as const;

export type NoteRefusal = (limit: string, facts: Facts, count?: number) => void;

export function refusalsOf(
  runtime: Pick<Runtime, 'clock' | 'log'>,
  metrics: Meter<typeof refusalMetrics>,
): NoteRefusal {
  const warnings = new Map<string, SampledWarning>();
  return (limit, facts, count = 1) => {
    const warning =
      warnings.get(limit) ?? new SampledWarning(runtime, 'Refused clients at a limit');
    warnings.set(limit, warning);
    warning.raise({ limit, ...facts });
    metrics.gantry_limit_refusals_total.labelled({ limit }).add(count);
  };
}

export function overloadOf(clock: Clock, noteRefusal: NoteRefusal): Overload {
  return new Overload(clock, (count) => noteRefusal('waitingTime', {}, count));
}
