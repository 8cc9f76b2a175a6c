/**
 * The broker's runtime info for tools and dashboards: strings under RocketMQ's keys. Clients parse some
 * of the values, so every key that clients know is present, even if it means nothing in Gantry.
 */
import type { StoreDisks } from '../../store/mod.ts';
import type { DeliveryCounts } from '../clients/delivery-counts.ts';
import type { Forecast } from '../retention/forecast.ts';
import type { SendCounts } from '../storing/send-counts.ts';
import type { Statistics } from './statistics.ts';

export interface RuntimeFacts {
  readonly version?: string | undefined;
  readonly bootMs: number;
  readonly nowMs: number;
  readonly isWritable: boolean;
  readonly startAcceptMs: number;
  readonly sent: SendCounts;
  readonly delivered: DeliveryCounts;
  readonly sendTimes: {
    readonly slowestMs: number;
    /** A histogram of the last minute: index i counts the messages that waited i milliseconds. */
    readonly lastMinute: Uint32Array;
  };
  readonly waitingSends: {
    readonly count: number;
    readonly max: number;
    readonly longestMs: number;
  };
  readonly cluster: string;
  readonly statistics: Statistics;
  readonly log: {
    readonly minOffset: number;
    readonly appendedEnd: number;
    readonly flushedEnd: number;
    readonly dispatchBehindBytes: number;
    /** Store time of the oldest message; -1 if there is none. */
    readonly earliestMs: number;
  };
  /** Messages do not age during `pauses`, or before `startMs`. */
  readonly retention: {
    readonly pauses: readonly { readonly fromMs: number; readonly toMs: number }[];
    readonly startMs: number | undefined;
  };
  /** For each delay level, the offset of the next message to deliver and the end of its queue. */
  readonly delayed: readonly {
    readonly level: number;
    readonly next: number;
    readonly end: number;
  }[];
  /** Includes the given-up ones. */
  readonly openTransactions: number;
  readonly undecided: {
    readonly isExact: boolean;
    readonly open: number;
    readonly givenUp: number;
    readonly oldestOpenMs: number;
  };
  /** Counts of unacknowledged messages (if known), and of POP records stored as timed messages. */
  readonly pop: { readonly unacked: number | undefined; readonly waitingNotes: number };
  readonly disks: StoreDisks;
  /** When the fullest disk refuses sends, and who would keep the oldest file of the log then. */
  readonly room: { readonly refuseRatio: number; readonly blockedBy: string | undefined };
  readonly forecast?: Forecast | undefined;
  /** Runtime info about backups, and about tiered storage and encryption keys if they are used. */
  readonly backups?: Readonly<Record<string, string>> | undefined;
  /** Runtime info for the other brokers of this broker's group, if the group has elections. */
  readonly group?: Readonly<Record<string, string>> | undefined;
  readonly timed: {
    readonly waiting: number;
    readonly notOnWheel: number;
    readonly lateMs: number;
  };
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

export function runtimeInfo(facts: RuntimeFacts): Record<string, string> {
  return {
    ...identity(facts),
    ...totals(facts),
    ...rates(facts),
    ...times(facts),
    ...delays(facts),
    ...timed(facts),
    // Only Gantry reports this. A broker must not be removed while it has open transactions.
    openTransactions: String(facts.openTransactions),
    // Without those that are given up. Absent while the broker does not know the number.
    ...(facts.undecided.isExact && { pendingTransactions: String(facts.undecided.open) }),
    givenUpTransactions: String(facts.undecided.givenUp),
    oldestOpenTransactionMs: String(facts.undecided.oldestOpenMs),
    ...popped(facts.pop),
    ...storage(facts),
    ...room(facts),
    ...aging(facts.retention),
    ...facts.backups,
    ...facts.group,
    ...absent(),
  };
}

function identity({ bootMs, nowMs, isWritable, startAcceptMs, version }: RuntimeFacts) {
  return {
    brokerActive: String(isWritable),
    brokerVersion: '479',
    brokerVersionDesc: 'V5_3_3',
    ...(version !== undefined && { gantryVersion: version }),
    bootTimestamp: String(bootMs),
    runtime: duration(nowMs - bootMs),
    startAcceptSendRequestTimeStamp: String(startAcceptMs),
  };
}

function totals({ sent, delivered, statistics, cluster }: RuntimeFacts) {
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

function rates({ statistics, cluster }: RuntimeFacts) {
  const entries = Object.entries(RATES).map(([key, name]) => {
    const windows = WINDOWS.map((back) => {
      return double(statistics.rate(name, cluster, 'tenMinutes', back)?.perSecond ?? 0);
    });
    return [key, windows.join(' ')] as const;
  });
  return Object.fromEntries(entries);
}

function times({ delivered, sendTimes, waitingSends }: RuntimeFacts) {
  const { lastMinute, slowestMs } = sendTimes;
  let beginMs = 0;
  const ranges = TIMES.map(([range, endMs]) => {
    const count = sum(lastMinute.subarray(beginMs, endMs));
    beginMs = endMs;
    return `[${range}]:${count} `;
  });
  return {
    putMessageEntireTimeMax: String(Math.ceil(slowestMs)),
    getMessageEntireTimeMax: String(Math.ceil(delivered.slowestMs)),
    putMessageDistributeTime: ranges.join(''),
    putLatency99: percentile(lastMinute, 0.99).toFixed(2),
    putLatency999: percentile(lastMinute, 0.999).toFixed(2),
    sendThreadPoolQueueSize: String(waitingSends.count),
    sendThreadPoolQueueCapacity: String(waitingSends.max),
    sendThreadPoolQueueHeadWaitTimeMills: String(Math.floor(waitingSends.longestMs)),
  };
}

function delays({ delayed }: RuntimeFacts) {
  return Object.fromEntries(
    delayed.map(({ level, next, end }) => [`scheduleMessageOffset_${level}`, `${next},${end}`]),
  );
}

function timed({ cluster, statistics, timed: { waiting, notOnWheel, lateMs } }: RuntimeFacts) {
  const rate = (name: string): string =>
    double(statistics.rate(name, cluster, 'tenMinutes', 1)?.perSecond ?? 0);
  return {
    timerReadBehind: String(Math.floor(lateMs / 1000)),
    timerOffsetBehind: String(notOnWheel),
    timerCongestNum: String(waiting),
    timerEnqueueTps: rate('TIMER_ENQUEUED'),
    timerDequeueTps: rate('TIMER_DEQUEUED'),
  };
}

function storage({ log, disks, nowMs }: RuntimeFacts) {
  const { folder, totalBytes, freeBytes, usedRatio } = disks.log;
  return {
    commitLogMinOffset: String(log.minOffset),
    commitLogMaxOffset: String(log.appendedEnd),
    commitLogDiskRatio: double(usedRatio),
    [`commitLogDiskRatio_${folder}`]: double(usedRatio),
    consumeQueueDiskRatio: double(disks.queues.usedRatio),
    commitLogDirCapacity: `Total : ${size(totalBytes)}, Free : ${size(freeBytes)}.`,
    dispatchBehindBytes: String(log.dispatchBehindBytes),
    remainHowManyDataToFlush: size(log.appendedEnd - log.flushedEnd),
    earliestMessageTimeStamp: String(log.earliestMs < 0 ? nowMs : log.earliestMs),
  };
}

function room({ disks, forecast, room: { blockedBy, refuseRatio } }: RuntimeFacts) {
  const { freeBytes, totalBytes } = disks.fullest;
  return {
    diskFillRatio: (totalBytes === 0 ? 1 : 1 - freeBytes / totalBytes).toFixed(4),
    diskRefuseRatio: refuseRatio.toFixed(4),
    diskTotalBytes: String(totalBytes),
    ...(blockedBy !== undefined && { retentionBlockedBy: blockedBy }),
    ...(forecast !== undefined && {
      diskFullInSeconds: String(Math.round(forecast.fullInMs / 1000)),
      diskFillBytesPerSecond: String(Math.round(forecast.bytesPerMs * 1000)),
    }),
  };
}

function aging({ pauses, startMs }: RuntimeFacts['retention']) {
  const retentionPauses = pauses.map(({ fromMs, toMs }) => `${fromMs}:${toMs}`).join(' ');
  return {
    ...(pauses.length > 0 && { retentionPauses }),
    ...(startMs !== undefined && { retentionStartTimestamp: String(startMs) }),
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

function popped({ unacked, waitingNotes }: RuntimeFacts['pop']): Record<string, string> {
  if (unacked === undefined) return {};
  return { popUnackedMessages: String(unacked), popTimerNotes: String(waitingNotes) };
}
