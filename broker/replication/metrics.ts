/** The metrics of replication. */
import { gauge } from '../../runtime/metrics/mod.ts';

const replicated = ['broker_group'] as const;

export const replicationMetrics = {
  gantry_broker_master: gauge(
    'Whether this broker is the master of its group: 1 or 0.',
    replicated,
  ),
  gantry_replicas_in_sync: gauge(
    'Brokers of the group that are in sync, including the master. Only on a master with controllers or DLedger.',
    replicated,
  ),
  gantry_replicas_in_sync_min: gauge(
    'With fewer brokers in sync, the group refuses messages. Only on a master with controllers or DLedger.',
    replicated,
  ),
  gantry_dledger_term: gauge(
    'The Raft term of a broker in a DLedger group. It grows with each election.',
    replicated,
  ),
  gantry_replication_lag_bytes: gauge(
    'Bytes of the log that the slowest connected replica lacks. Only on a master.',
    replicated,
  ),
};
