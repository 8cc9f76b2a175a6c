/** Shows who blocks the removal of the oldest file, and how near the refusal of sends is. */
import type { RetentionStore } from '../../../store/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { DiskTrend } from './disk-trend.ts';

export function observeBlocker(
  metrics: BrokerMeter,
  store: RetentionStore,
  trend: Pick<DiskTrend, 'findForecast'>,
): void {
  const one = (valueOf: () => number) => () => [{ labels: {}, value: valueOf() }];
  metrics.gantry_retention_blocked.observe(() => {
    const { blocker } = store.retention;
    if (blocker === undefined) return [];
    const { group = '', holder, topic = '' } = blocker;
    return [{ labels: { holder, consumer_group: group, topic }, value: 1 }];
  });
  metrics.gantry_disk_refuse_ratio.observe(one(() => store.refuseRatio));
  metrics.gantry_disk_full_in_seconds.observe(() => {
    const forecast = trend.findForecast();
    return forecast === undefined ? [] : [{ labels: {}, value: forecast.fullInMs / 1000 }];
  });
  metrics.gantry_store_early_removals_total.observe(one(() => store.retention.earlyRemovals));
}
