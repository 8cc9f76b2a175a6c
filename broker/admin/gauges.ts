/**
 * Gauges that are computed at each scrape from data that the broker keeps anyway.
 *
 * A gauge with a value for each topic, group or client is a generator, so that the scrape can pause
 * between any two values. The generator yields `undefined` to allow a pause without giving a value.
 */

import {
  isDerivedTopic,
  isSystemGroup,
  isSystemTopic,
  languageName,
  SCHEDULE_TOPIC,
  versionName,
} from '../../protocol/mod.ts';
import type { HistogramSeries } from '../../runtime/metrics/mod.ts';
import { countPaths } from '../clients/client-paths.ts';
import type { Member } from '../clients/consumers.ts';
import type { Delivered } from '../clients/delivery-counts.ts';
import { type Lag, Lags } from '../clients/lag.ts';
import type { PopService } from '../consume/pop/pop-service.ts';
import type { Kernel } from '../kernel/kernel.ts';

const STORAGE = { storage_type: 'local', storage_medium: 'disk' } as const;

/** The gauges of the kernel. Each feature adds its own. */
export function observeKernel(kernel: Kernel, pop: PopService): void {
  observeTables(kernel);
  observeTraffic(kernel);
  observeConnections(kernel);
  observeLag(kernel, pop);
  observeStorage(kernel);
}

type Out = Pick<Delivered, 'topic' | 'group' | 'messages' | 'bytes'>;

/** RocketMQ reports the length of these request queues. Gantry has no such queues, and reports 0. */
const withoutQueue = [
  'ack',
  'admin',
  'async_put',
  'client_manager',
  'consumer_manager',
  'heartbeat',
  'lite_pull',
  'pull',
  'query_message',
  'reply',
  'transaction',
];

function observeTables({ config, groups, intake, metrics, polling, topics }: Kernel): void {
  const gauge = (value: () => number) => () => [{ labels: {}, value: value() }];
  metrics.rocketmq_broker_permission.observe(gauge(() => config.brokerPermission));
  metrics.rocketmq_topic_number.observe(gauge(() => topics.size));
  metrics.rocketmq_consumer_group_number.observe(gauge(() => groups.size));
  metrics.rocketmq_processor_watermark.observe(() => [
    { labels: { processor: 'send' }, value: intake.waiting },
    ...withoutQueue.map((processor) => ({ labels: { processor }, value: 0 })),
  ]);
  metrics.gantry_held_pulls.observe(gauge(() => polling.held.count));
}

function observeTraffic({ metrics, delivered, sent: counts }: Kernel): void {
  /** Derives the send totals from the size histograms, so that a send updates only one metric. */
  const sent = (value: (sizes: HistogramSeries) => number) =>
    function* () {
      for (const { labels, series } of metrics.rocketmq_message_size.read()) {
        yield { labels, value: value(series) };
      }
    };
  metrics.rocketmq_messages_in_total.observe(sent(({ count }) => count));
  metrics.rocketmq_throughput_in_total.observe(sent(({ sum }) => sum));

  /** Shows the delivery of delayed messages as if a consumer group were reading the delay topic. */
  const delayed = (): Out => ({
    topic: SCHEDULE_TOPIC,
    group: 'SCHEDULE_CONSUMER',
    messages: counts.delayedMessages,
    bytes: counts.delayedBytes,
  });
  const out = (value: (pair: Out) => number) =>
    function* () {
      const observed = (pair: Out) =>
        isShown(pair.topic) ? { labels: outLabels(pair), value: value(pair) } : undefined;
      for (const pair of delivered.all()) yield observed(pair);
      if (counts.delayedMessages > 0) yield observed(delayed());
    };
  metrics.rocketmq_messages_out_total.observe(out(({ messages }) => messages));
  metrics.rocketmq_throughput_out_total.observe(out(({ bytes }) => bytes));
}

const consumeModes: ReadonlyMap<string, string> = new Map([
  ['CONSUME_ACTIVELY', 'pull'],
  ['CONSUME_PASSIVELY', 'push'],
  ['CONSUME_POP', 'pop'],
]);

function observeConnections({ config, consumers, metrics, producers }: Kernel): void {
  metrics.gantry_group_clients.observe(() => {
    const port = config.groupListenPort;
    const members = port === 0 ? [] : [...producers.members(), ...consumers.members()];
    const counts = Object.entries(countPaths(members, port));
    return counts.map(([path, value]) => ({ labels: { path }, value }));
  });
  metrics.rocketmq_producer_connections.observe(() => countKinds(producers.members(), {}));
  metrics.rocketmq_consumer_connections.observe(function* () {
    // Copy the list. Otherwise a group that rejoins during the scrape would be shown twice.
    const groups = [...consumers.all()];
    for (const { name, members, consumeType = 'unknown' } of groups) {
      const ofGroup = {
        consumer_group: name,
        consume_mode: consumeModes.get(consumeType) ?? 'unknown',
        is_system: String(isSystemGroup(name)),
      };
      yield* countKinds(members.values(), ofGroup);
    }
  });
}

function observeLag(kernel: Kernel, pop: PopService): void {
  const { features, metrics } = kernel;
  const lags = new Lags({ ...kernel, pop });
  const shown = (value: (lag: Lag) => number | undefined) =>
    function* () {
      for (const lag of lags.all()) {
        const isPause = lag === undefined || lag instanceof Promise;
        const found = isPause ? undefined : value(lag);
        if (isPause) yield lag;
        else yield found === undefined ? undefined : { labels: lag.labels, value: found };
      }
    };
  const delivery = (value: (lag: Lag) => number | undefined) =>
    shown((lag) => (lag.hasMembers ? value(lag) : undefined));
  metrics.rocketmq_consumer_lag_messages.observe(function* () {
    yield* shown(({ messages }) => messages)();
    for (const lag of features.answer('otherLags')?.all() ?? []) {
      const kind = { is_retry: 'false', is_system: 'false' };
      yield lag && {
        labels: { consumer_group: lag.group, topic: lag.parent, ...kind },
        value: lag.messages,
      };
    }
  });
  metrics.rocketmq_consumer_lag_latency_milliseconds.observe(shown(({ latencyMs }) => latencyMs));
  metrics.rocketmq_consumer_inflight_messages.observe(delivery(({ inflight }) => inflight));
  metrics.rocketmq_consumer_ready_messages.observe(
    delivery(({ messages, inflight }) => messages - inflight),
  );
  metrics.rocketmq_consumer_queueing_latency_milliseconds.observe(
    delivery(({ queueingMs }) => queueingMs),
  );
  metrics.gantry_consumer_lag_groups_left_out.observe(function* () {
    const value = yield* lags.countGroupsLeftOut();
    yield { labels: {}, value };
  });
}

function observeStorage({ metrics, store, clock }: Kernel): void {
  const gauge = (value: () => number) => () => [{ labels: STORAGE, value: value() }];
  const one = (value: () => number) => () => [{ labels: {}, value: value() }];
  metrics.rocketmq_storage_size_bytes.observe(
    gauge(() => {
      const { totalBytes, freeBytes } = store.disks.log;
      return totalBytes - freeBytes;
    }),
  );
  metrics.gantry_disk_total_bytes.observe(one(() => store.disks.fullest.totalBytes));
  metrics.gantry_disk_free_bytes.observe(one(() => store.disks.fullest.freeBytes));
  metrics.gantry_store_clean_failures_total.observe(one(() => store.facts().cleanFailures));
  const { compaction } = store;
  const byTopic = (name: 'bytes' | 'incompleteQueues' | 'uncopied') => () =>
    compaction.facts().map((facts) => ({ labels: { topic: facts.topic }, value: facts[name] }));
  metrics.gantry_compacted_bytes.observe(byTopic('bytes'));
  metrics.gantry_compacted_uncopied_messages.observe(byTopic('uncopied'));
  metrics.gantry_compacted_incomplete_queues.observe(byTopic('incompleteQueues'));
  metrics.gantry_compactions_total.observe(one(() => compaction.counts.compactions));
  metrics.gantry_compaction_failures_total.observe(one(() => compaction.counts.failures));
  const { rawLog } = store;
  metrics.gantry_log_scanned_bytes_total.observe(one(() => rawLog.damageCounts.scannedBytes));
  metrics.gantry_log_scans_total.observe(one(() => rawLog.damageCounts.passes));
  metrics.gantry_log_damages_total.observe(one(() => rawLog.damageCounts.found));
  metrics.gantry_log_repaired_bytes_total.observe(one(() => rawLog.damageCounts.repairedBytes));
  metrics.gantry_log_damaged_bytes.observe(one(() => rawLog.damageCounts.lostBytes));
  metrics.gantry_index_missing_bytes.observe(one(() => store.missingFromIndex));
  metrics.rocketmq_storage_flush_behind_bytes.observe(
    gauge(() => store.writtenEnd - store.flushedEnd),
  );
  metrics.rocketmq_storage_dispatch_behind_bytes.observe(
    gauge(() => store.facts().dispatchBehindBytes),
  );
  metrics.rocketmq_storage_message_reserve_time_milliseconds.observe(
    gauge(() => {
      const { earliestStoreTimestamp } = store.facts();
      return earliestStoreTimestamp === undefined ? 0 : clock.wallMs() - earliestStoreTimestamp;
    }),
  );
}

function outLabels({ topic, group }: Out) {
  return { topic, consumer_group: group, is_system: String(isSystem(topic, group)) };
}

type ClientLabels = Readonly<Record<'language' | 'version' | 'protocol_type', string>>;

function* countKinds<L extends object>(members: Iterable<Member>, more: L) {
  const counts = new Map<string, { readonly labels: ClientLabels & L; value: number }>();
  for (const member of members) {
    const language = languageName(member.language).toLowerCase();
    const version = versionName(member.version).toLowerCase();
    const key = `${language} ${version}`;
    const count = counts.get(key) ?? {
      labels: { language, version, protocol_type: 'remoting', ...more },
      value: 0,
    };
    count.value++;
    counts.set(key, count);
    yield undefined;
  }
  yield* counts.values();
}

function isShown(topic: string): boolean {
  return !isDerivedTopic(topic);
}

function isSystem(topic: string, group: string): boolean {
  return isSystemTopic(topic) || isSystemGroup(group);
}
