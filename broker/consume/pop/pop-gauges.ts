/** The gauges of POP, read at each scrape. */
import { REVIVE_GROUP, reviveTopic } from '../../../protocol/mod.ts';
import type { PopService } from './pop-service.ts';
import { visibleMsOf } from './state.ts';

export function observePop(pop: PopService): void {
  const { clock, config, metrics, offsets, store } = pop.parts;
  const revive = reviveTopic(config.brokerClusterName);
  const one = (value: () => number) => () => [{ labels: {}, value: value() }];
  const byQueue = (value: (queueId: number) => number) => () =>
    Array.from({ length: config.reviveQueueNum }, (_, queueId) => ({
      labels: { queue_id: String(queueId) },
      value: pop.state === undefined ? 0 : Math.max(0, value(queueId)),
    }));
  metrics.gantry_held_pops.observe(one(() => pop.polls.held.count));
  metrics.rocketmq_pop_checkpoint_buffer_size.observe(one(() => pop.state?.openCount ?? 0));
  metrics.rocketmq_pop_offset_buffer_size.observe(one(() => pop.state?.unexported.moved.size ?? 0));
  metrics.rocketmq_pop_revive_lag_milliseconds.observe(
    byQueue(
      (queueId) =>
        store.topic(revive).queue(queueId).maxOffset -
        1 -
        (offsets.find(revive, REVIVE_GROUP, queueId) ?? -1),
    ),
  );
  metrics.rocketmq_pop_revive_latency_milliseconds.observe(
    byQueue((queueId) => {
      const first = pop.state?.firstDue;
      return first?.reviveQueueId === queueId ? clock.wallMs() - visibleMsOf(first) : 0;
    }),
  );
}
