/**
 * The broker's runtime info for tools and dashboards: strings under RocketMQ's keys. Clients parse some
 * of the values, so every key that clients know is present, even if it means nothing in Gantry.
 */
import type { Clock } from '../../runtime/mod.ts';
import type { QueueStore, RetentionStore } from '../../store/mod.ts';
import type { DeliveryCounts } from '../clients/delivery-counts.ts';
import type { BrokerConfig } from '../config.ts';
import { type Intake, WAITING_MAX } from '../storing/intake.ts';
import type { SendCounts } from '../storing/send-counts.ts';
import type { Statistics } from './statistics.ts';

interface InfoParts {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly options: { readonly version?: string };
  readonly bootMs: number;
  readonly store: QueueStore & RetentionStore;
  readonly intake: Intake;
  readonly sent: SendCounts;
  readonly delivered: DeliveryCounts;
  readonly statistics: Statistics;
}

const RATES: Readonly<Record<string, string>> = {
  putTps: 'BROKER_PUT_NUMS',
  getFoundTps: 'BROKER_FOUND',
  getMissTps: 'BROKER_MISSED',
  getTotalTps: 'BROKER_PULLS',
  getTransferredTps: 'BROKER_GET_NUMS',
};
/** Number of samples in 10 s, 60 s and 600 s. */
const WINDOWS = [1, 6, 60];
/** The ranges of `putMessageDistributeTime`, each with its exclusive upper bound. */
const TIMES: readonly (readonly [range: string, endMs: number])[] = [
  ['<=0ms', 1],
  ['0~10ms', 10],
  ['10~50ms', 50],
  ['50~100ms', 100],
  ['100~200ms', 200],
  ['200~500ms', 500],
  ['500ms~1s', 1000],
  ['1~2s', 2000],
  ['2~3s', 3000],
  ['3~4s', 4000],
  ['4~5s', 5000],
  ['5~10s', 10_000],
  ['10s~', Number.POSITIVE_INFINITY],
];
/** The requests that have their own thread pool in RocketMQ. Gantry never queues these requests. */
const POOLS = ['pull', 'litePull', 'query', 'ack'];

/** The entries about the kernel. Each feature adds its own by the hook `info`. */
export function runtimeInfo(parts: InfoParts): Record<string, string> {
  return {
    ...identity(parts),
    ...totals(parts),
    ...rates(parts),
    ...times(parts),
    ...storage(parts),
    ...absent(),
  };
}

function identity({ bootMs, clock, config, options: { version }, store }: InfoParts) {
  return {
    brokerActive: String(store.facts().isWritable),
    brokerVersion: '479',
    brokerVersionDesc: 'V5_3_3',
    ...(version !== undefined && { gantryVersion: version }),
    bootTimestamp: String(bootMs),
    runtime: duration(clock.wallMs() - bootMs),
    startAcceptSendRequestTimeStamp: String(config.startAcceptSendRequestTimeStamp),
  };
}

function totals({
  config: { brokerClusterName: cluster },
  delivered,
  sent,
  statistics,
}: InfoParts) {
  const average = sent.messages === 0 ? 0 : sent.bytes / sent.messages;
  return {
    putMessageTimesTotal: String(sent.messages),
    putMessageFailedTimes: String(sent.refused),
    putMessageSizeTotal: String(sent.bytes),
    putMessageAverageSize: double(average),
    msgPutTotalYesterdayMorning: String(statistics.atMidnight('BROKER_PUT_NUMS', cluster, 1)),
    msgPutTotalTodayMorning: String(statistics.atMidnight('BROKER_PUT_NUMS', cluster, 0)),
    msgPutTotalTodayNow: String(sent.messages),
    msgGetTotalYesterdayMorning: String(statistics.atMidnight('BROKER_GET_NUMS', cluster, 1)),
    msgGetTotalTodayMorning: String(statistics.atMidnight('BROKER_GET_NUMS', cluster, 0)),
    msgGetTotalTodayNow: String(delivered.messages),
  };
}

function rates({ config, statistics }: InfoParts) {
  const rate = (name: string, back: number): string =>
    double(statistics.rate(name, config.brokerClusterName, 'tenMinutes', back)?.perSecond ?? 0);
  const entries = Object.entries(RATES).map(
    ([key, name]) => [key, WINDOWS.map((back) => rate(name, back)).join(' ')] as const,
  );
  return {
    ...Object.fromEntries(entries),
    timerEnqueueTps: rate('TIMER_ENQUEUED', 1),
    timerDequeueTps: rate('TIMER_DEQUEUED', 1),
  };
}

function times({ clock, delivered, intake }: InfoParts) {
  // Index i counts the messages of the last minute that waited i milliseconds.
  const lastMinute = intake.times.lastMinute(clock.monotonicMs());
  let beginMs = 0;
  const ranges = TIMES.map(([range, endMs]) => {
    const count = sum(lastMinute.subarray(beginMs, endMs));
    beginMs = endMs;
    return `[${range}]:${count} `;
  });
  return {
    putMessageEntireTimeMax: String(Math.ceil(intake.times.slowestMs)),
    getMessageEntireTimeMax: String(Math.ceil(delivered.slowestMs)),
    putMessageDistributeTime: ranges.join(''),
    putLatency99: percentile(lastMinute, 0.99).toFixed(2),
    putLatency999: percentile(lastMinute, 0.999).toFixed(2),
    sendThreadPoolQueueSize: String(intake.waiting),
    sendThreadPoolQueueCapacity: String(WAITING_MAX),
    sendThreadPoolQueueHeadWaitTimeMills: String(Math.floor(intake.longestWaitMs)),
  };
}

function storage({ clock, store }: InfoParts) {
  const { disks } = store;
  const log = store.facts();
  const { folder, totalBytes, freeBytes, usedRatio } = disks.log;
  return {
    commitLogMinOffset: String(log.minOffset),
    commitLogMaxOffset: String(log.maxOffset),
    commitLogDiskRatio: double(usedRatio),
    [`commitLogDiskRatio_${folder}`]: double(usedRatio),
    consumeQueueDiskRatio: double(disks.queues.usedRatio),
    commitLogDirCapacity: `Total : ${size(totalBytes)}, Free : ${size(freeBytes)}.`,
    dispatchBehindBytes: String(log.dispatchBehindBytes),
    remainHowManyDataToFlush: size(log.maxOffset - log.flushedEnd),
    earliestMessageTimeStamp: String(log.earliestStoreTimestamp ?? clock.wallMs()),
  };
}

/** Values for parts that only RocketMQ has: pools of threads and buffers, and mapped pages. */
function absent() {
  const pools = POOLS.flatMap((pool) => [
    [`${pool}ThreadPoolQueueSize`, '0'],
    [`${pool}ThreadPoolQueueCapacity`, '10000'],
    [`${pool}ThreadPoolQueueHeadWaitTimeMills`, '0'],
  ]);
  return {
    ...Object.fromEntries(pools),
    EndTransactionQueueSize: '0',
    EndTransactionThreadPoolQueueCapacity: '100000',
    dispatchMaxBuffer: '0',
    pageCacheLockTimeMills: '0',
    // Gantry has no transient store pool. RocketMQ reports this value when that pool is off.
    remainTransientStoreBufferNumbs: '2147483647',
  };
}

function sum(counts: Uint32Array): number {
  return counts.reduce((total, count) => total + count, 0);
}

/** The latency in milliseconds at the quantile `share`; 0 if there are no messages. */
function percentile(counts: Uint32Array, share: number): number {
  const wanted = sum(counts) * share;
  let done = 0;
  return counts.findIndex((count) => {
    done += count;
    return done >= wanted;
  });
}

/** Formats a number as Java prints doubles: always with a fraction. */
function double(value: number): string {
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

function size(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return unit === 0 ? `${value} B` : `${value.toFixed(1)} ${units[unit]}`;
}

function duration(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  const days = Math.floor(seconds / 86_400);
  const hours = Math.floor((seconds % 86_400) / 3600);
  const minutes = Math.floor((seconds % 3600) / 60);
  return `[ ${days} days, ${hours} hours, ${minutes} minutes, ${seconds % 60} seconds ]`;
}
