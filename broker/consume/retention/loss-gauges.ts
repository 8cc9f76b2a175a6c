/** Shows the counts of messages that were removed unread as metrics. */
import type { RemovedUnread } from '../../../protocol/bodies/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { Losses } from '../../tables/offsets/losses.ts';

export function observeLosses(metrics: BrokerMeter, losses: Losses): void {
  const shown = (valueOf: (entry: RemovedUnread) => number) => () =>
    losses.all().map((entry) => ({
      labels: { consumer_group: entry.group, topic: entry.topic, cause: entry.cause },
      value: valueOf(entry),
    }));
  metrics.gantry_removed_unread_messages_total.observe(shown(({ count }) => count));
  metrics.gantry_removed_unread_timestamp_seconds.observe(shown(({ lastMs }) => lastMs / 1000));
}
