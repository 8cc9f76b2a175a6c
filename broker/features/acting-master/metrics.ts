/** The metrics of a slave that acts as master. */
import { gauge } from '../../../runtime/metrics/mod.ts';

const replicated = ['broker_group'] as const;

export const actingMetrics = {
  gantry_broker_acting_master: gauge(
    'Whether this slave acts for its master: 1 or 0. Only with enableSlaveActingMaster.',
    replicated,
  ),
  gantry_escape_held_messages: gauge(
    'Messages that an acting master must pass on, and that no other group has taken yet.',
    replicated,
  ),
};
