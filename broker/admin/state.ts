/** The current state of the broker, collected for tools. */
import { SCHEDULE_TOPIC } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { QueueStore, RetentionStore } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { DelayProgress } from '../delays/delay-progress.ts';
import type { DelayTopic } from '../delays/delay-topic.ts';
import { parseTime } from '../options/times.ts';
import type { PopService } from '../pop/pop-service.ts';
import { type Intake, WAITING_MAX } from '../storing/intake.ts';
import type { TimerCounts } from '../timers/timer-counts.ts';
import type { Timers } from '../timers/timers.ts';
import { sumUndecided } from '../transactions/transaction-gauges.ts';
import type { Transactions } from '../transactions/transactions.ts';
import type { RuntimeFacts } from './runtime-info.ts';

export interface StateParts
  extends Pick<
    RuntimeFacts,
    'bootMs' | 'version' | 'sent' | 'delivered' | 'statistics' | 'backups' | 'group' | 'forecast'
  > {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly store: QueueStore & RetentionStore;
  readonly delays: DelayProgress;
  readonly delayTopic: DelayTopic;
  readonly timers: Pick<Timers, 'facts'> | undefined;
  readonly timerCounts: TimerCounts;
  readonly intake: Pick<Intake, 'longestWaitMs' | 'times' | 'waiting'>;
  readonly transactions: Pick<Transactions, 'isLoaded' | 'openCount' | 'shown'>;
  readonly pop: Pick<PopService, 'unacked' | 'waitingNotes'>;
}

export function brokerState(parts: StateParts): RuntimeFacts {
  const { clock, config, store, sent, delivered, statistics, bootMs } = parts;
  const { delays, delayTopic, intake, transactions } = parts;
  // Levels that are no longer configured may still have messages.
  const stored = store.queuesOf(SCHEDULE_TOPIC).map(({ queueId }) => queueId + 1);
  const levels = Math.max(delayTopic.levels, ...stored);
  const facts = store.facts();
  return {
    bootMs,
    version: parts.version,
    nowMs: clock.wallMs(),
    isWritable: facts.isWritable,
    startAcceptMs: config.startAcceptSendRequestTimeStamp,
    cluster: config.brokerClusterName,
    backups: parts.backups,
    group: parts.group,
    sent,
    delivered,
    statistics,
    sendTimes: {
      slowestMs: intake.times.slowestMs,
      lastMinute: intake.times.lastMinute(clock.monotonicMs()),
    },
    waitingSends: {
      count: intake.waiting,
      max: WAITING_MAX,
      longestMs: intake.longestWaitMs,
    },
    log: {
      minOffset: facts.minOffset,
      appendedEnd: facts.maxOffset,
      flushedEnd: facts.flushedEnd,
      dispatchBehindBytes: facts.dispatchBehindBytes,
      earliestMs: facts.earliestStoreTimestamp ?? -1,
    },
    retention: { pauses: store.expiry.read().gaps, startMs: parseTime(config.retentionStartsAt) },
    delayed: Array.from({ length: levels }, (_, index) => ({
      level: index + 1,
      next: delays.next(index + 1),
      end: delayTopic.queueOf(index + 1).maxOffset,
    })).filter(({ end }) => end > 0),
    openTransactions: transactions.openCount,
    undecided: { isExact: transactions.isLoaded, ...sumUndecided(transactions, clock.wallMs()) },
    pop: parts.pop,
    disks: store.disks,
    room: { refuseRatio: store.refuseRatio, blockedBy: store.retention.blocker?.text },
    forecast: parts.forecast,
    timed: {
      ...(parts.timers?.facts() ?? { notOnWheel: 0, lateMs: 0 }),
      waiting: parts.timerCounts.waiting,
    },
  };
}
