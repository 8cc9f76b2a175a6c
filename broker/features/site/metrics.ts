/** The metrics of a second site. */
import { gauge } from '../../../runtime/metrics/mod.ts';

const replicated = ['broker_group'] as const;

export const siteMetrics = {
  gantry_site_primary: gauge(
    'With two sites, whether this one is the primary: 1 or 0. Only on its elected broker.',
    replicated,
  ),
  gantry_site_state: gauge(
    'With two sites, 1 for the state of this broker: `primary`, `standby`, `waiting` (no site takes messages), `conflict` (both do), or `replica` if it is not elected.',
    ['broker_group', 'state'],
  ),
  gantry_standby_lag_seconds: gauge(
    'The age of the copy at the standby, if there is one. On the elected broker of each site.',
    replicated,
  ),
  gantry_site_lost_messages: gauge(
    'Messages that the other site lacked at its promotion, and that this broker keeps until they are resent or discarded.',
    replicated,
  ),
  gantry_standby_complete_until_seconds: gauge(
    'The standby has all that was acknowledged before this Unix time; 0 if unknown. On the elected broker of each site.',
    replicated,
  ),
};
