/**
 * The gauges of a broker's role and replicas. They are read at each scrape, from state that
 * replication keeps anyway. Only a master knows its replicas, so slaves show only their role.
 */
import type { BrokerConfig } from '../config.ts';
import type { BrokerMeter } from '../metrics.ts';
import type { BrokerRole } from '../role.ts';
import type { Replication } from './replication.ts';

export interface ReplicationGaugeParts {
  readonly metrics: BrokerMeter;
  readonly config: Pick<BrokerConfig, 'brokerName'>;
  readonly role: Pick<BrokerRole, 'isMaster'>;
  readonly replication: Replication;
}

export function observeReplication(parts: ReplicationGaugeParts): void {
  const { config, metrics, replication, role } = parts;
  const labels = { broker_group: config.brokerName };
  const ofMaster = (value: () => number) => () =>
    role.isMaster ? [{ labels, value: value() }] : [];
  metrics.gantry_broker_master.observe(() => [{ labels, value: Number(role.isMaster) }]);
  metrics.gantry_replication_lag_bytes.observe(
    ofMaster(() => {
      // A connection that has not reported the end of its log may not be a replica at all.
      const replicas = replication.replicas.facts().filter(({ replicaEnd }) => replicaEnd >= 0);
      return Math.max(0, ...replicas.map(({ behindBytes }) => behindBytes));
    }),
  );
  const { core, elections, hasElections } = replication;
  if (!hasElections) return;
  if (elections.term !== undefined) {
    metrics.gantry_dledger_term.observe(() => [{ labels, value: elections.term ?? 0 }]);
  }
  metrics.gantry_replicas_in_sync.observe(ofMaster(() => core.countInSync(elections.quorum)));
  metrics.gantry_replicas_in_sync_min.observe(ofMaster(() => elections.quorum.inSyncMin));
}
