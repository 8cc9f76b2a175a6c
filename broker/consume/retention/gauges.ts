/** The gauges of retention: what keeps the disk full, and what was removed unread. */

import type { RemovedUnread } from '../../../protocol/bodies/mod.ts';
import type { RetentionStore } from '../../../store/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { Losses } from '../../tables/offsets/losses.ts';
import type { DiskTrend } from './disk-trend.ts';

/** Shows who blocks the removal of the oldest file, and how near the refusal of sends is. */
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

/** Shows the counts of messages that were removed unread as metrics. */
export function observeLosses(metrics: BrokerMeter, losses: Losses): void {
  const shown = (valueOf: (entry: RemovedUnread) => number) => () =>
    losses.all().map((entry) => ({
      labels: { consumer_group: entry.group, topic: entry.topic, cause: entry.cause },
      value: valueOf(entry),
    }));
  metrics.gantry_removed_unread_messages_total.observe(shown(({ count }) => count));
  metrics.gantry_removed_unread_timestamp_seconds.observe(shown(({ lastMs }) => lastMs / 1000));
}
