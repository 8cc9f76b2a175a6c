/** For the tests of single cases: the retention without a wait. */
import { brokerRequests } from '../../../protocol/mod.ts';
import { Violation } from '../checks/violation.ts';
import type { Host } from '../host.ts';
import type { Cluster } from './cluster.ts';

/** Removes old files until each of the brokers has lost the log before `end`. */
export async function expire(
  cluster: Cluster,
  hosts: readonly Host[],
  end: number = cluster.brokerOn(cluster.master)?.store.writtenEnd ?? 0,
): Promise<void> {
  const { code } = brokerRequests.DELETE_EXPIRED_COMMITLOG;
  const hasExpired = (host: Host): boolean => (cluster.brokerOn(host)?.store.minOffset ?? 0) > end;
  await cluster.configure(hosts, ['fileReservedTime=0']);
  for (let round = 0; !hosts.every(hasExpired); round++) {
    if (round === 60) throw new Violation('old messages are not removed');
    await cluster.simulation.run(1000);
    for (const host of hosts) void cluster.ask(host, { code });
  }
  await cluster.configure(hosts, ['fileReservedTime=72']);
}
