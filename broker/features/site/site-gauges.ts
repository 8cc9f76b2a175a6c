/** The gauges of a group with two sites. Most are reported only by a site's elected broker. */
import { findStandbyLagMs, siteStateOf } from '../../../protocol/bodies/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { Site } from './site.ts';

export function observeSite(metrics: BrokerMeter, site: Site | undefined): void {
  const show = (read: (status: Site['status']) => number) => () => {
    const status = site?.isUsed === true ? site.status : undefined;
    if (status?.own.isElected !== true) return [];
    return [{ labels: { broker_group: status.own.brokerName }, value: read(status) }];
  };
  const lagSeconds = show((status) => (findStandbyLagMs(status) ?? Number.NaN) / 1000);
  metrics.gantry_standby_lag_seconds.observe(() => lagSeconds().filter(({ value }) => value >= 0));
  metrics.gantry_site_state.observe(() => {
    if (site?.isUsed !== true) return [];
    const { status } = site;
    const state = status.own.isElected ? siteStateOf(status) : 'replica';
    return [{ labels: { broker_group: status.own.brokerName, state }, value: 1 }];
  });
  metrics.gantry_site_lost_messages.observe(() => {
    // Lost messages are still reported after the second site is removed.
    if (site === undefined || (!site.isUsed && site.lost.messageCount === 0)) return [];
    return [{ labels: { broker_group: site.report.brokerName }, value: site.lost.messageCount }];
  });
  metrics.gantry_site_primary.observe(show(({ own }) => Number(own.isPrimary)));
  metrics.gantry_standby_complete_until_seconds.observe(
    show(({ own, peer }) => ((own.isPrimary ? peer : own)?.completeUntilMs ?? 0) / 1000),
  );
}
