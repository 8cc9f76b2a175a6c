/** The gauges of a group with two sites. Only the elected broker of a site shows them. */
import type { BrokerMeter } from '../metrics.ts';
import type { Site } from './site.ts';

export function observeSite(metrics: BrokerMeter, site: Site | undefined): void {
  const show = (read: (status: Site['status']) => number) => () => {
    const status = site?.isUsed === true ? site.status : undefined;
    if (status?.own.isElected !== true) return [];
    return [{ labels: { broker_group: status.own.brokerName }, value: read(status) }];
  };
  metrics.gantry_site_primary.observe(show(({ own }) => Number(own.isPrimary)));
  metrics.gantry_standby_complete_until_seconds.observe(
    show(({ own, peer }) => ((own.isPrimary ? peer : own)?.completeUntilMs ?? 0) / 1000),
  );
}
