/** The gauges of a broker's role and replicas. Only a master knows its replicas. */
import type { BrokerMeter } from '../metrics.ts';
import type { Replica } from './driver.ts';

export function observeReplication(metrics: BrokerMeter, replica: Replica): void {
  const { config, core, elections, role } = replica;
  const show = (value: number | false = false) =>
    value === false ? [] : [{ labels: { broker_group: config.brokerName }, value }];
  metrics.gantry_broker_master.observe(() => show(Number(role.isMaster)));
  metrics.gantry_replication_lag_bytes.observe(() => {
    // Skip connections that have not reported a log end: they may not be replicas at all.
    const replicas = replica.driver.replicas.senders.filter(({ replicaEnd }) => replicaEnd >= 0);
    return show(role.isMaster && Math.max(0, ...replicas.map(({ behindBytes }) => behindBytes)));
  });
  metrics.gantry_dledger_term.observe(() => show(elections.term));
  const ofLeader = (value: number) =>
    show((core.isStandingBy || (role.isMaster && core.isElected)) && value);
  metrics.gantry_replicas_in_sync.observe(() => ofLeader(core.countInSync(elections.quorum)));
  metrics.gantry_replicas_in_sync_min.observe(() => ofLeader(elections.quorum.inSyncMin));
}
